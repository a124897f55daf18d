"""shop.py VERSION [migrate] - the web server of test_year.py. POST /N stores order
N, and GET / lists all orders. Version 3 is broken, and so is the migration."""
import contextlib
import http.server
import signal
import sys
import threading
import time

import psycopg2

VERSION = sys.argv[1]
TIMEOUT_S = 50


def sql(text):
    """Waits for a database that restarts."""
    end = time.monotonic() + TIMEOUT_S
    while True:
        try:
            with contextlib.closing(psycopg2.connect(
                    host="db", user="postgres", connect_timeout=2,
                    keepalives_idle=2, tcp_user_timeout=5000)) as db, db:
                cursor = db.cursor()
                cursor.execute(text)
                return cursor.fetchall() if cursor.description else []
        except psycopg2.Error:
            if time.monotonic() > end:
                raise
            time.sleep(0.2)


class Shop(http.server.BaseHTTPRequestHandler):
    def answer(self, rows):
        body = " ".join([VERSION, *(str(n) for n, in rows)]).encode()
        self.send_response(500 if VERSION == "3" else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        self.answer(sql("select n from orders") if self.path == "/" else [])

    def do_POST(self):
        self.answer(sql(f"insert into orders values ({int(self.path[1:])}) "
                        "on conflict do nothing"))

    def log_message(self, *_):
        pass


if sys.argv[2:] == ["migrate"]:
    sql("delete from orders where n % 2 = 0")
    sys.exit()
if VERSION == "1":
    threading.Thread(target=sql, args=[
        "create table if not exists orders (n int primary key)"]).start()
with http.server.ThreadingHTTPServer(("", 8000), Shop) as server:
    server.daemon_threads = False
    signal.signal(signal.SIGTERM, lambda *_: threading.Thread(
        target=server.shutdown).start())
    server.serve_forever()
