"""Debezium's PostgreSQL connector in a standalone Kafka Connect worker. The jars are fetched from Maven Central on first use."""

import contextlib
import subprocess
import tarfile
from pathlib import Path

from support.downloads import install_once
from support.ports import free_ports

VERSION = "3.7.1.Final"
PEER = Path(__file__).resolve().parents[1] / "peers/kafka"
# The defaults of Kafka's connect-standalone.sh.
JVM_OPTIONS = ["-Xms256M", "-Xmx2G", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35"]
JSON_CONVERTER = "org.apache.kafka.connect.json.JsonConverter"


def plugin_directory():
    def install(home):
        artifact = f"-Dartifact=io.debezium:debezium-connector-postgres:{VERSION}:tar.gz:plugin"
        subprocess.run(["mvn", "--batch-mode", "--quiet", "dependency:copy", artifact, f"-DoutputDirectory={home}"], check=True)
        with tarfile.open(next(home.glob("*.tar.gz"))) as archive:
            archive.extractall(home / "plugins")

    return install_once(f"debezium-{VERSION}", install) / "plugins"


def write_properties(path, properties):
    path.write_text("".join(f"{name}={value}\n" for name, value in properties.items()))
    return path


@contextlib.contextmanager
def running_debezium(node, postgres, tables, schemas=False):
    """Captures `tables` into the topics debezium.public.TABLE of `node`. Yields the worker's process."""
    worker = {
        "bootstrap.servers": f"127.0.0.1:{node.port}",
        "key.converter": JSON_CONVERTER,
        "value.converter": JSON_CONVERTER,
        "key.converter.schemas.enable": str(schemas).lower(),
        "value.converter.schemas.enable": str(schemas).lower(),
        "offset.storage.file.filename": node.work / "offsets",
        "plugin.path": plugin_directory(),
        "plugin.discovery": "service_load",
        "listeners": f"http://127.0.0.1:{free_ports(1)}",
    }
    connector = {
        "name": "debezium",
        "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
        "plugin.name": "pgoutput",
        "database.hostname": "127.0.0.1",
        "database.port": postgres.port,
        "database.user": "postgres",
        "database.password": "unused",
        "database.dbname": "postgres",
        "topic.prefix": "debezium",
        "table.include.list": ",".join(f"public.{table}" for table in tables),
        "publication.autocreate.mode": "filtered",
    }
    files = [
        write_properties(node.work / "worker.properties", worker),
        write_properties(node.work / "source.properties", connector),
    ]
    classpath = subprocess.run([PEER, "classpath", "connect"], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
    command = ["java", *JVM_OPTIONS, "-cp", classpath, "org.apache.kafka.connect.cli.ConnectStandalone", *files]
    with open(node.work / "worker.log", "w") as log:
        process = subprocess.Popen(command, stdout=log, stderr=log)
    try:
        yield process
    finally:
        process.kill()
        process.wait()
