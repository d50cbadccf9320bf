"""Apache Iceberg's REST catalog server, with its tables in a local directory."""

import hashlib
import os
import shutil
import subprocess
import unittest
from pathlib import Path

from .downloads import install_once
from .ports import free_ports, is_listening
from .server import ROOT, Server

POM = ROOT / "tests/support/peers/iceberg/pom.xml"
# These options minimize the CPU time of a short run.
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xms128m", "-Xmx512m"]


def iceberg_classpath():
    """Skips the test if the libraries are not installed and there is no Maven."""

    def install(home):
        if shutil.which("mvn") is None:
            raise unittest.SkipTest("Maven is needed to install Apache Iceberg")
        goals = ["validate", "dependency:copy-dependencies"]
        subprocess.run(["mvn", "-q", "-B", "-f", POM, *goals, f"-DoutputDirectory={home}"], check=True)

    digest = hashlib.sha256(POM.read_bytes()).hexdigest()[:8]
    return f"{install_once(f'iceberg-{digest}', install)}/*"


class IcebergCatalog(Server):
    """Keeps its tables across restarts. The server has no login, and no option to listen only on loopback."""

    def __init__(self, directory):
        self.directory = Path(directory)
        self.warehouse = self.directory / "warehouse"
        self.warehouse.mkdir(parents=True, exist_ok=True)
        self.port = free_ports(1)
        self.url = f"http://127.0.0.1:{self.port}"
        environment = {
            "PATH": os.environ["PATH"],
            "LC_ALL": "C.UTF-8",
            "CATALOG_REST_PORT": str(self.port),
            "CATALOG_WAREHOUSE": f"file://{self.warehouse}",
            "CATALOG_URI": f"jdbc:sqlite:{self.directory}/catalog.db?synchronous=off",
            "CATALOG_CLIENTS": "1",  # SQLite rejects concurrent writers
        }
        super().__init__(self.directory / "catalog.log", env=environment)

    def command_line(self):
        main = "org.apache.iceberg.rest.RESTCatalogServer"
        return [*JAVA, f"-Djava.io.tmpdir={self.directory}", "-cp", iceberg_classpath(), main]

    def is_ready(self):
        return is_listening(self.port)

    def client(self):
        """A catalog of pyiceberg, which the caller has installed."""
        from pyiceberg.catalog.rest import RestCatalog

        return RestCatalog("test", uri=self.url)
