"""Debezium's connectors in a standalone Kafka Connect worker. The jars are fetched from Maven Central on first use."""

import contextlib
import subprocess
import tarfile
from pathlib import Path

from support.downloads import install_once
from support.ports import free_ports
from support.postgres import Postgres

VERSION = "3.8.0.Final"
PEER = Path(__file__).resolve().parents[1] / "support/peers/kafka"
# The defaults of Kafka's connect-standalone.sh.
JVM_OPTIONS = ["-Xms256M", "-Xmx2G", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35"]
JSON_CONVERTER = "org.apache.kafka.connect.json.JsonConverter"
MYSQL_POM = f"""<project><modelVersion>4.0.0</modelVersion>
<groupId>weir</groupId><artifactId>peer</artifactId><version>1</version>
<dependencies><dependency>
<groupId>io.debezium</groupId><artifactId>debezium-connector-mysql</artifactId><version>{VERSION}</version>
</dependency></dependencies></project>"""


def mysql_plugins():
    def install(home):
        home.mkdir()
        (home / "pom.xml").write_text(MYSQL_POM)
        copy = ["dependency:copy-dependencies", "-DincludeScope=runtime", f"-DoutputDirectory={home}/plugins/mysql"]
        subprocess.run(["mvn", "--batch-mode", "--quiet", *copy], cwd=home, check=True)

    return install_once(f"debezium-mysql-{VERSION}", install) / "plugins"


def postgres_plugins():
    def install(home):
        artifact = f"-Dartifact=io.debezium:debezium-connector-postgres:{VERSION}:tar.gz:plugin"
        subprocess.run(["mvn", "--batch-mode", "--quiet", "dependency:copy", artifact, f"-DoutputDirectory={home}"], check=True)
        with tarfile.open(next(home.glob("*.tar.gz"))) as archive:
            archive.extractall(home / "plugins")

    return install_once(f"debezium-{VERSION}", install) / "plugins"


def write_properties(path, properties):
    path.write_text("".join(f"{name}={value}\n" for name, value in properties.items()))
    return path


def postgres_options():
    return {
        "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
        "plugin.name": "pgoutput",
        "database.user": "postgres",
        "database.password": "unused",
        "database.dbname": "postgres",
        "publication.autocreate.mode": "filtered",
    }


def mysql_options(node):
    return {
        "connector.class": "io.debezium.connector.mysql.MySqlConnector",
        "database.user": "root",
        "database.server.id": 1,
        "schema.history.internal.kafka.bootstrap.servers": node.bootstrap,
        "schema.history.internal.kafka.topic": "schema-history",
    }


@contextlib.contextmanager
def running_debezium(node, server, tables, schemas=False, options=None):
    """Captures `tables` into the topics debezium.public.TABLE of `node`. Yields the worker's process.

    `server` is a Postgres, or a Mysql whose database is named public. `options` override those of the connector.
    """
    is_postgres = isinstance(server, Postgres)
    worker = {
        "bootstrap.servers": f"127.0.0.1:{node.port}",
        "key.converter": JSON_CONVERTER,
        "value.converter": JSON_CONVERTER,
        "key.converter.schemas.enable": str(schemas).lower(),
        "value.converter.schemas.enable": str(schemas).lower(),
        "offset.storage.file.filename": node.work / "offsets",
        "plugin.path": postgres_plugins() if is_postgres else mysql_plugins(),
        "plugin.discovery": "service_load",
        "listeners": f"http://127.0.0.1:{free_ports(1)}",
    }
    connector = {
        "name": "debezium",
        "database.hostname": "127.0.0.1",
        "database.port": server.port,
        "topic.prefix": "debezium",
        "table.include.list": ",".join(f"public.{table}" for table in tables),
        **(postgres_options() if is_postgres else mysql_options(node)),
        **(options or {}),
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
