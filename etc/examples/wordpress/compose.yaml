name: blog
x-protect: failover

services:
  web:
    image: wordpress:7
    restart: unless-stopped
    x-routes: [{host: "${SITE:?set SITE in .env}", port: 80}]
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_NAME: blog
      WORDPRESS_DB_USER: blog
      WORDPRESS_DB_PASSWORD: ${DB_PASSWORD:?set DB_PASSWORD in .env}
    volumes: ["html:/var/www/html"]
    # Check a static file. PHP pages return 503 while WordPress updates itself, and
    # an unhealthy container would be restarted in the middle of that update.
    healthcheck:
      test: curl -fsSo /dev/null http://localhost/license.txt
    depends_on:
      db: {condition: service_healthy}
    mem_limit: 512m

  db:
    image: mariadb:11
    restart: unless-stopped
    environment:
      MARIADB_DATABASE: blog
      MARIADB_USER: blog
      MARIADB_PASSWORD: ${DB_PASSWORD}
      MARIADB_RANDOM_ROOT_PASSWORD: "1"
    volumes: ["db:/var/lib/mysql"]
    healthcheck:
      test: healthcheck.sh --connect --innodb_initialized
      start_period: 2m    # crash recovery can take a while
    mem_limit: 1g

volumes:
  html:
  db:
