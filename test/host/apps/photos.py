"""photos.py api|worker - the uploads of the storm's shop (cases/data/storm_photos.py).

The API stores a file, then a row that refers to it, then a job in RabbitMQ. The
worker that holds an advisory lock in PostgreSQL does the jobs; the other one waits
for that lock. Both keep their connections open, without timeouts or heartbeats, and
reconnect only after an error. So a connection that is not reset blocks them forever."""
import contextlib
import functools
import http.server
import json
import os
import sys
import time

import amqp
import psycopg2

QUEUE = "jobs"


class Connections(contextlib.ExitStack):
    @functools.cached_property
    def db(self):
        db = psycopg2.connect(host="db", user="postgres", connect_timeout=5, keepalives=0,
                              application_name=os.environ["TASK"])
        self.callback(db.close)
        db.autocommit = True
        return db.cursor()

    @functools.cached_property
    def mq(self):
        mq = amqp.Connection("mq", confirm_publish=True, connect_timeout=5)
        self.callback(mq.collect)
        mq.connect()
        channel = mq.channel()
        channel.queue_declare(QUEUE, durable=True, auto_delete=False)
        return channel


def sync(path):
    fd = os.open(path, os.O_RDONLY | (os.O_CREAT if path != "/files" else 0))
    os.fsync(fd)
    os.close(fd)


def upload(c, n):
    sync(f"/files/{n}")
    sync("/files")
    c.db.execute("insert into photos values (%s, 'stored')", [n])
    c.mq.basic_publish(amqp.Message(str(n), delivery_mode=2), routing_key=QUEUE)
    c.db.execute("update photos set state = 'queued' where n = %s and state = 'stored'", [n])


def inventory(c):
    c.db.execute("select n, state from photos")
    return [(n, state, os.path.exists(f"/files/{n}")) for n, state in c.db]


class Api(http.server.BaseHTTPRequestHandler):
    """POST /N uploads a photo. GET / lists the number, state and presence of each."""
    connections = Connections()

    def answer(self, work, *args):
        try:
            status, body = 200, work(Api.connections, *args)
        except (OSError, psycopg2.Error, amqp.AMQPError) as e:
            status, body = 409, repr(e)  # a 5xx would roll a deployment back
            print(body, flush=True)
            Api.connections.close()
            Api.connections = Connections()
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def do_GET(self):
        self.answer(inventory)

    def do_POST(self):
        self.answer(upload, int(self.path[1:]))

    def log_message(self, *_):
        pass


def work(c):
    def do(job):
        c.db.execute("update photos set state = 'done' where n = %s", [int(job.body)])
        c.mq.basic_ack(job.delivery_tag)
    c.db.execute("select pg_advisory_lock(1)")
    c.mq.basic_consume(QUEUE, callback=do)
    while True:
        c.mq.connection.drain_events()


if sys.argv[1] == "api":
    http.server.HTTPServer(("", 8000), Api).serve_forever()
while True:
    try:
        with Connections() as connections:
            work(connections)
    except (OSError, psycopg2.Error, amqp.AMQPError) as error:
        print(repr(error), flush=True)
        time.sleep(1)
