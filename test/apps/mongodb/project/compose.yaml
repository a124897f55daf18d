services:
  mongo-express:
    image: localhost:5000/mongo-express:1.0.0
    restart: always
    environment:
      ME_CONFIG_MONGODB_URL: mongodb://mongodb:27017/?replicaSet=rs0
      ME_CONFIG_MONGODB_ENABLE_ADMIN: "true"
      ME_CONFIG_BASICAUTH_USERNAME: ann
      ME_CONFIG_BASICAUTH_PASSWORD: a-l0ng-s3cret-of-ann
    ports:
      - "8081:8081"
    depends_on:
      - mongodb
  mongodb-fix-permission-container:
    image: localhost:5000/mongo:7.0.34
    restart: on-failure
    user: "0"
    volumes:
      - mongodb_data:/data/db
    command: chown -R 1001 /data/db
  mongodb:
    image: localhost:5000/mongo:7.0.34
    restart: always
    user: "1001"
    command: mongod --replSet rs0 --bind_ip_all
    volumes:
      - mongodb_data:/data/db
    depends_on:
      mongodb-fix-permission-container:
        condition: service_completed_successfully
    healthcheck:
      test: netstat -ltn | grep -q ':27017 '
      interval: 10s
      retries: 10
  mongodb-init-container:
    image: localhost:5000/mongo-express:1.0.0
    restart: on-failure
    volumes:
      - ./initiate.js:/app/initiate.js:ro
    command: node /app/initiate.js
    depends_on:
      mongodb:
        condition: service_healthy
volumes:
  mongodb_data:
