"""tasks.py - what the workers do."""
import os

import psycopg2

VERSION = 1


def sql(text, *values):
    with psycopg2.connect(os.environ["DATABASE"]) as db, db.cursor() as rows:
        rows.execute(text, values)
        return rows.fetchall() if rows.description else None


def sign(name):
    sql("insert into entries values (%s, %s) on conflict (name) do update "
        "set version = excluded.version", name, VERSION)
