"""The client programs of the cases: fetched and built on first use below the cache directory, each from its own registry."""

import hashlib
import os
import shutil
import subprocess
import sys
import tarfile
import threading
from pathlib import Path

from harness import CACHE, HERE, PEER, Skip
from support.downloads import install_once

LIBRDKAFKA_PACKAGE = "@confluentinc/kafka-javascript"     # carries the whole source of librdkafka, its tests too
LIBRDKAFKA_VERSION = "1.11.1"
LIBRDKAFKA_TESTS = "package/deps/librdkafka/tests"
PGJDBC_VERSION = "42.7.15"


def require_tools(product, *commands):
    for command in commands:
        if not shutil.which(command):
            raise Skip(f"{command} is not installed; install {product} or newer")


def needed_by(cases):
    return list(dict.fromkeys(name for case in cases for name in (case.needs or "").split()))


def cached(name, sources, build):
    """The cache directory that build(directory) fills once for each content of the files `sources`."""
    def install(home):
        home.mkdir()
        build(str(home))

    digest = hashlib.sha256(b"".join(Path(source).read_bytes() for source in sources)).hexdigest()[:12]
    return str(install_once(f"compat-{name}-{digest}" if sources else f"compat-{name}", install))


class Clients:
    """The client programs, installed on first use below the cache directory; a missing toolchain is a skip that says so."""

    def __init__(self, folder):
        self.folder = folder        # the working directory of the build tools
        self.lock = threading.Lock()
        self.ready = {}

    def get(self, name):
        with self.lock:
            if name not in self.ready:
                try:
                    kind, _, version = name.partition("-")
                    self.ready[name] = getattr(self, "make_" + kind)(*([version] if version else []))
                except (Skip, RuntimeError, subprocess.TimeoutExpired) as reason:
                    self.ready[name] = reason
            if isinstance(self.ready[name], Exception):
                raise self.ready[name]
            return self.ready[name]

    def shell(self, line, timeout=1800, **options):
        options.setdefault("cwd", self.folder)
        done = subprocess.run(line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=timeout, **options)
        if done.returncode:
            raise RuntimeError(f"{' '.join(line)} failed: {done.stdout[-800:]}")
        return done.stdout

    def make_python(self):
        requirements = os.path.join(HERE, "clients", "python", "requirements.txt")

        def build(home):
            self.shell([sys.executable, "-m", "venv", home])
            self.shell([f"{home}/bin/python", "-m", "pip", "install", "--quiet", "--only-binary", ":all:", "-r", requirements])

        return os.path.join(cached("python-" + sys.implementation.cache_tag, [requirements], build), "bin", "python")

    def make_node(self):
        require_tools("Node.js 26", "node", "npm")
        package = os.path.join(HERE, "clients", "node", "package.json")

        def build(home):
            shutil.copy(package, home)
            self.shell(["npm", "install", "--no-audit", "--no-fund", "--silent"], cwd=home)

        return os.path.join(cached("node", [package], build), "node_modules")

    def make_go(self, folder="go"):
        require_tools("Go 1.27", "go")
        source = os.path.join(HERE, "clients", folder)
        program = f"{folder}-client"
        environment = dict(os.environ, GOFLAGS="-mod=readonly -buildvcs=false", GOTOOLCHAIN="local", CGO_ENABLED="0")

        def build(home):
            shutil.copytree(source, home, dirs_exist_ok=True)
            self.shell(["go", "build", "-o", program, "."], cwd=home, env=environment)

        return os.path.join(cached(program, sorted(Path(source).iterdir()), build), program)

    def make_sarama(self):
        return self.make_go("sarama")

    def make_kafkago(self):
        return self.make_go("kafkago")

    def make_rust(self, folder="rust"):
        """rust-rdkafka, with the librdkafka that it brings along; or the program in another folder."""
        require_tools("Rust 1.100", "cargo")
        source = os.path.join(HERE, "clients", folder)
        target = os.path.join(CACHE, "compat-" + folder)
        os.makedirs(target, exist_ok=True)
        self.shell(["cargo", "build", "--quiet", "--release", "--locked", "--manifest-path", os.path.join(source, "Cargo.toml"),
                    "--target-dir", target])
        return os.path.join(target, "release", "weir-compat-" + folder)

    def java_libraries(self, version):
        """The folder with this version of kafka-clients and what it needs."""
        require_tools("JDK 25", "javac")
        require_tools("Maven 3.10", "mvn")
        pom = os.path.join(HERE, "clients", "java", "pom.xml")
        return cached("java-" + version, [pom], lambda home: self.shell(
            ["mvn", "--batch-mode", "--quiet", "-f", pom, f"-Dkafka.version={version}", f"-Dlibs={home}", "package"]))

    def java_classes(self, name, class_path, *files):
        """The folder with the classes of these files below clients/."""
        sources = [os.path.join(HERE, "clients", file) for file in files]
        return cached(name + "-classes", sources, lambda home: self.shell(
            ["javac", "-nowarn", "-Xlint:none", "-d", home, "-cp", class_path, *sources]))

    def make_connect(self):
        return self.shell([PEER, "classpath", "connect"]).splitlines()[-1]

    def make_java(self, version):
        """(command, environment) of our small program, compiled against this version of kafka-clients."""
        libs = self.java_libraries(version)
        classes = self.java_classes("java-" + version, f"{libs}/*", "java/Client.java", "java/Member.java")
        return ["java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xshare:auto", "-Xmx256m", "-cp", f"{classes}:{libs}/*", "Client"]

    def make_shares(self):
        """(classes, libraries) of our program over Kafka's share consumer."""
        libs = self.java_libraries("4.4.0")
        return self.java_classes("shares", f"{libs}/*", "java/Shares.java"), libs

    def make_goshares(self):
        return self.make_go("goshares")

    def make_jdbc(self):
        """The command of our program over PostgreSQL's driver for Java."""
        require_tools("JDK 25", "javac")
        require_tools("Maven 3.10", "mvn")
        home = cached("jdbc-" + PGJDBC_VERSION, [], lambda home: self.shell(
            ["mvn", "--batch-mode", "--quiet", "dependency:copy", f"-Dartifact=org.postgresql:postgresql:{PGJDBC_VERSION}",
             f"-DoutputDirectory={home}"]))
        driver = os.path.join(home, f"postgresql-{PGJDBC_VERSION}.jar")
        classes = self.java_classes("jdbc-" + PGJDBC_VERSION, driver, "sql/Jdbc.java")
        return ["java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx256m", "-cp", f"{classes}:{driver}", "Jdbc"]

    def make_suite(self):
        """The folder of librdkafka's own tests, built once: about five minutes."""
        require_tools("Node.js 26", "npm")
        if not shutil.which("make"):
            raise Skip("make is not installed (apt-get install make)")
        return os.path.join(cached("librdkafka-" + LIBRDKAFKA_VERSION, [], self.build_suite), LIBRDKAFKA_TESTS)

    def build_suite(self, home):
        tests = os.path.join(home, LIBRDKAFKA_TESTS)
        self.shell(["npm", "pack", "--silent", "--ignore-scripts", f"{LIBRDKAFKA_PACKAGE}@{LIBRDKAFKA_VERSION}"], cwd=home)
        archive = [name for name in os.listdir(home) if name.endswith(".tgz")][0]
        with tarfile.open(os.path.join(home, archive)) as file:
            file.extractall(home, [one for one in file if one.name.startswith("package/deps/librdkafka/")])
        source = os.path.dirname(tests)
        low = ["nice", "-n", "15"]
        # no SASL: no test that runs here has use for it; one asks for TLS without speaking it
        self.shell(["./configure", "--disable-gssapi", "--disable-curl"], cwd=source)
        self.shell([*low, "make", f"-j{os.cpu_count()}", "libs"], cwd=source)
        self.shell([*low, "make", f"-j{os.cpu_count()}", "build"], cwd=tests)
