"""app.py - a guestbook. GET lists the latest entries, and POST adds its body as an entry."""
import contextlib
import signal
import sqlite3
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

ENTRY_MAX = 1000  # bytes


def query(sql, *values):
    with contextlib.closing(sqlite3.connect("/data/guestbook.db")) as db, db:
        return db.execute(sql, values).fetchall()


class Guestbook(BaseHTTPRequestHandler):
    timeout = 10

    def reply(self, status, text=""):
        body = text.encode()
        self.send_response(status)
        self.send_header("Content-Type", "text/plain; charset=utf-8")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        rows = query("SELECT text FROM entries ORDER BY rowid DESC LIMIT 100")
        self.reply(200, "".join(text + "\n" for text, in rows))

    def do_POST(self):
        length = int(self.headers.get("Content-Length", 0))
        if not 0 < length <= ENTRY_MAX:
            return self.reply(400, f"An entry must have 1 to {ENTRY_MAX} bytes.\n")
        query("INSERT INTO entries VALUES (?)", self.rfile.read(length).decode(errors="replace"))
        return self.reply(201)


query("PRAGMA journal_mode=WAL")
query("CREATE TABLE IF NOT EXISTS entries (text TEXT)")
with ThreadingHTTPServer(("", 8000), Guestbook) as server:
    # On SIGTERM, stop accepting connections and finish the open requests.
    server.daemon_threads = False
    signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=server.shutdown).start())
    server.serve_forever()
