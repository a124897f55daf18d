services:
  vpn:
    image: localhost/openvpn
    restart: unless-stopped
    command: --config /vpn/client.conf --verb ${VERBOSITY:-1}
    cap_add:
      - NET_ADMIN
    devices:
      - /dev/net/tun:/dev/net/tun
    volumes:
      - ./vpn:/vpn:ro
    ports:
      - 8081:80
    healthcheck:
      test: busybox timeout 2 wget -q -O /dev/null http://10.200.0.1:8000/
      interval: 1s
      retries: 30

  app:
    image: localhost/nginx
    restart: unless-stopped
    network_mode: service:vpn
    environment:
      - VERSION=${VERSION}
    depends_on:
      vpn:
        condition: service_healthy
