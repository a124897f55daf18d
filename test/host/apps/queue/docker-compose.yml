x-python: &python
  image: localhost/python
  working_dir: /app
  volumes:
    - ./app:/app:ro
  environment:
    DATABASE: host=db user=postgres connect_timeout=2
    RQ_REDIS_URL: redis://redis

services:
  migrate:
    <<: *python
    command: python3 migrate.py
    depends_on:
      db:
        condition: service_healthy

  worker:
    <<: *python
    command: rq worker
    restart: always
    deploy:
      replicas: 2
    depends_on:
      migrate:
        condition: service_completed_successfully
      redis:
        condition: service_started

  db:
    image: localhost/postgres
    restart: always
    volumes:
      - db:/data
    healthcheck:
      test: nc localhost 5432 </dev/null
      interval: 1s
    networks: [default]

  redis:
    image: localhost/redis
    restart: always
    command: --protected-mode no --appendonly yes
    volumes:
      - redis:/data

networks:
  default:
    driver: bridge

volumes:
  db:
  redis:
