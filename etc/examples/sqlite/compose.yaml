name: guestbook
x-protect: failover

services:
  # Keep one replica. On each deployment, the old container stops before the new
  # one opens the database, and requests wait in the meantime.
  web:
    build: .
    image: localhost/guestbook
    restart: unless-stopped
    x-routes: [{host: "${SITE:?set SITE in .env}", port: 8000}]
    # Mount the directory, not the file: SQLite keeps its write-ahead log next to
    # the database, and standbys and backups must capture both together.
    volumes: ["data:/data"]
    healthcheck:
      test: [CMD, python, -c, "import urllib.request as r; r.urlopen('http://localhost:8000/')"]
    mem_limit: 128m

volumes:
  data:
