services:
  web:
    image: localhost/nginx
    restart: unless-stopped
    ports:
      - "8080:80"
    volumes:
      - ./nginx.conf:/etc/nginx/sites-enabled/default:ro
      - ./html:/var/www/html:ro
      - ./uploads:/var/www/uploads:ro
    depends_on:
      - app

  app:
    image: localhost/php
    restart: unless-stopped
    command: ${PHP_FLAGS:---nodaemonize}
    env_file: site.env
    environment:
      VERSION: ${VERSION}
    volumes:
      - ./html:/var/www/html:ro
      - ./uploads:/var/www/uploads
    mem_limit: 256m
    depends_on:
      db:
        condition: service_healthy
      cache:
        condition: service_started

  db:
    image: localhost/postgres
    container_name: site-db
    restart: unless-stopped
    ports:
      - "127.0.0.1:5432:5432"
    volumes:
      - db:/data
    shm_size: 128mb
    healthcheck:
      test: ["CMD-SHELL", "nc localhost 5432 </dev/null"]
      interval: 1s
      retries: 5

  cache:
    image: localhost/redis
    restart: unless-stopped
    command: --protected-mode no --save ""

volumes:
  db:
