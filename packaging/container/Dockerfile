# A container image of Weir, built from the Debian package that ./dev package creates:
#
#   docker build -f packaging/container/Dockerfile -t weir .
#   docker run -p 127.0.0.1:9092:9092 -p 127.0.0.1:5433:5433 -p 127.0.0.1:8080:8080 -v weir:/var/lib/weir weir
#
# SQL and the web console require the access token, which the node logs as a link. Append --insecure to open them.
# Set options with environment variables (WEIR_LOG_RETENTION_HOURS is log.retention.hours), or mount /etc/weir/server.properties.
FROM debian:12-slim

COPY build/package/weir_*.deb /tmp/
RUN apt-get update \
    && apt-get install -y --no-install-recommends adduser ca-certificates tzdata /tmp/weir_*_"$(dpkg --print-architecture)".deb \
    && rm -rf /var/lib/apt/lists/* /tmp/weir_*.deb

# The advertised address works for clients on the host. Change it for clients on other machines.
ENV WEIR_LISTENERS=PLAINTEXT://:9092,CONTROLLER://localhost:9093 \
    WEIR_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092 \
    WEIR_WEIR_HTTP_LISTENER=0.0.0.0:8080 \
    WEIR_WEIR_POSTGRES_LISTENER=0.0.0.0:5433

USER weir
VOLUME /var/lib/weir
# Kafka, SQL, and the web console
EXPOSE 9092 5433 8080
STOPSIGNAL SIGTERM
HEALTHCHECK --start-period=10m CMD ["weir", "cluster"]
ENTRYPOINT ["weir", "serve", "/etc/weir/server.properties", "--data-dir", "/var/lib/weir"]
