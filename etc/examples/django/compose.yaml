name: shop
x-protect: failover

x-app: &app
  build: .
  image: localhost/shop
  environment:
    SITE: ${SITE:?set SITE in .env}
    SECRET_KEY: ${SECRET_KEY:?set SECRET_KEY in .env}
    DB_PASSWORD: ${DB_PASSWORD:?set DB_PASSWORD in .env}
  mem_limit: 512m

services:
  # Runs once for each new version. If it fails, web and worker are not updated.
  migrate:
    <<: *app
    command: python -m django migrate
    depends_on:
      db: {condition: service_healthy}

  web:
    <<: *app
    command: gunicorn shop.wsgi --bind 0.0.0.0:8000 --workers 2
    restart: unless-stopped
    x-routes: [{host: "${SITE}", port: 8000}]
    deploy: {replicas: 2}
    healthcheck:
      test: [CMD, python, -c, "import urllib.request as r; r.urlopen('http://localhost:8000/health')"]
    depends_on:
      migrate: {condition: service_completed_successfully}
      redis: {condition: service_started}

  worker:
    <<: *app
    command: python -m celery --app shop.tasks worker --concurrency 2
    restart: unless-stopped
    stop_grace_period: 1m    # time to finish the current jobs
    depends_on:
      migrate: {condition: service_completed_successfully}
      redis: {condition: service_started}

  db:
    image: postgres:17
    restart: unless-stopped
    environment:
      POSTGRES_USER: shop
      POSTGRES_PASSWORD: ${DB_PASSWORD}
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck: {test: pg_isready -h localhost -U shop}
    mem_limit: 1g

  redis:
    image: redis:7
    command: --appendonly yes    # queued jobs survive a restart
    restart: unless-stopped
    volumes: ["queue:/data"]
    mem_limit: 256m

volumes:
  db:
  queue:
