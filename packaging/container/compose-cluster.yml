# Three nodes on one host, for development and tests. They use neither TLS nor authentication.
#
#   ./dev package && docker compose -f packaging/container/compose-cluster.yml up
#
#   node     Kafka from containers   Kafka from the host   SQL              web console
#   weir-1   weir-1:9092             localhost:9092        localhost:5433   http://localhost:8080/
#   weir-2   weir-2:9092             localhost:9192        localhost:5434   http://localhost:8081/
#   weir-3   weir-3:9092             localhost:9292        localhost:5435   http://localhost:8082/
name: weir-cluster

# The cluster forms when all three nodes are running, so none may wait for another with depends_on.
x-node: &node
  image: weir
  entrypoint: [weir, serve, --data-dir, /var/lib/weir, --insecure, --join, "weir-1,weir-2,weir-3"]
  ulimits:
    nofile: 1048576
  stop_grace_period: 2m
  restart: unless-stopped

x-listeners: &listeners
  WEIR_LISTENERS: PLAINTEXT://:9092,HOST://:9094,CONTROLLER://:9093
  WEIR_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT

services:
  weir-1:
    <<: *node
    build:
      context: ../..
      dockerfile: packaging/container/Dockerfile
    command: [--host, weir-1]
    environment:
      <<: *listeners
      WEIR_NODE_ID: "1"
      WEIR_ADVERTISED_LISTENERS: PLAINTEXT://weir-1:9092,HOST://localhost:9092
    ports:
      - 127.0.0.1:9092:9094
      - 127.0.0.1:5433:5433
      - 127.0.0.1:8080:8080
    volumes:
      - data-1:/var/lib/weir

  weir-2:
    <<: *node
    pull_policy: never  # weir-1 builds the image
    command: [--host, weir-2]
    environment:
      <<: *listeners
      WEIR_NODE_ID: "2"
      WEIR_ADVERTISED_LISTENERS: PLAINTEXT://weir-2:9092,HOST://localhost:9192
    ports:
      - 127.0.0.1:9192:9094
      - 127.0.0.1:5434:5433
      - 127.0.0.1:8081:8080
    volumes:
      - data-2:/var/lib/weir

  weir-3:
    <<: *node
    pull_policy: never  # weir-1 builds the image
    command: [--host, weir-3]
    environment:
      <<: *listeners
      WEIR_NODE_ID: "3"
      WEIR_ADVERTISED_LISTENERS: PLAINTEXT://weir-3:9092,HOST://localhost:9292
    ports:
      - 127.0.0.1:9292:9094
      - 127.0.0.1:5435:5433
      - 127.0.0.1:8082:8080
    volumes:
      - data-3:/var/lib/weir

volumes:
  data-1:
  data-2:
  data-3:
