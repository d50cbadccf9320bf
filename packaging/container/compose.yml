# A single node for clients on the host (localhost:9092) and in other containers (weir:9094).
# SQL: psql -h localhost -p 5433. Web console: http://localhost:8080/
#
#   ./dev package && docker compose -f packaging/container/compose.yml up
services:
  weir:
    image: weir
    build:
      context: ../..
      dockerfile: packaging/container/Dockerfile
    command: [--insecure]  # without it, SQL and the web console require the access token in the log
    environment:
      WEIR_LISTENERS: PLAINTEXT://:9092,INSIDE://:9094,CONTROLLER://localhost:9093
      WEIR_ADVERTISED_LISTENERS: PLAINTEXT://localhost:9092,INSIDE://weir:9094
      WEIR_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,INSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT
    ports:  # loopback only, because these listeners do not require authentication
      - 127.0.0.1:9092:9092
      - 127.0.0.1:5433:5433
      - 127.0.0.1:8080:8080
    volumes:
      - data:/var/lib/weir
    ulimits:
      nofile: 1048576
    stop_grace_period: 2m
    restart: unless-stopped

volumes:
  data:
