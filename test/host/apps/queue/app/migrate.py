"""migrate.py - brings the tables up to date, and counts its runs."""
from tasks import sql

sql("create table if not exists entries (name text primary key, version int)")
sql("create table if not exists migrations (at timestamp)")
sql("insert into migrations values (now())")
