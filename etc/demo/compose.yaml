name: guestbook
x-protect: failover
services:
  web:
    image: localhost/guestbook
    restart: always
    init: true
    x-routes: ["guestbook.test:80"]
    volumes: ["entries:/data"]
volumes:
  entries:
