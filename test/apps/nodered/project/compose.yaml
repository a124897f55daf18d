services:
  node-red:
    image: localhost:5000/node-red:4.1.8
    environment:
      - TZ=Europe/Amsterdam
    ports:
      - "1880:1880"
    networks:
      - node-red-net
    volumes:
      - ./data:/data
  mosquitto:
    image: localhost:5000/mosquitto:2.0
    restart: unless-stopped
    ports:
      - "1883:1883"
    networks:
      - node-red-net
    volumes:
      - ./mosquitto/mosquitto.conf:/mosquitto/config/mosquitto.conf
networks:
  node-red-net:
