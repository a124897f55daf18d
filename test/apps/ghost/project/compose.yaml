services:
  caddy:
    image: localhost:5000/caddy:2.11.2
    restart: always
    ports:
      - "80:80"
      - "443:443"
    environment:
      DOMAIN: ${DOMAIN:?DOMAIN is required}
    volumes:
      - ./caddy:/etc/caddy
      - caddy_data:/data
      - caddy_config:/config
    depends_on:
      - ghost
    networks:
      - ghost_network
  ghost:
    image: localhost:5000/ghost:6.20.0
    restart: always
    env_file:
      - .env
    environment:
      url: http://${DOMAIN:?DOMAIN is required}
      database__client: mysql
      database__connection__host: db
      database__connection__user: ghost
      database__connection__password: ${DATABASE_PASSWORD:?DATABASE_PASSWORD is required}
      database__connection__database: ghost
    volumes:
      - ${UPLOAD_LOCATION:-./data/ghost}:/var/lib/ghost/content
    depends_on:
      db:
        condition: service_healthy
    networks:
      - ghost_network
  db:
    image: localhost:5000/mysql:8.4.2
    restart: always
    expose:
      - "3306"
    environment:
      MYSQL_USER: ghost
      MYSQL_PASSWORD: ${DATABASE_PASSWORD:?DATABASE_PASSWORD is required}
      MYSQL_DATABASE: ghost
    volumes:
      - ${MYSQL_DATA_LOCATION:-./data/mysql}:/var/lib/mysql
    healthcheck:
      test: netstat -ltn | grep -q ':3306 '
      interval: 1s
      retries: 120
      start_period: 30s
      start_interval: 10s
    networks:
      - ghost_network
volumes:
  caddy_data:
  caddy_config:
networks:
  ghost_network:
