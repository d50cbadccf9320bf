"""What the measuring programs of this folder share: brokers, loads, and what a process has used.

A side is harness.Weir, harness.Kafka or Floor: it has a name, a port and a pid, and can be started, stopped and wiped.
"""

import contextlib
import ctypes
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(HERE))
sys.path.insert(0, os.path.join(ROOT, "tests", "broker", "compat"))

import harness  # noqa: E402
import wire  # noqa: E402
from support.ports import free_ports, is_listening  # noqa: E402

BUILD = os.path.join(ROOT, "build", "bench")
PROGRAMS = os.path.join(BUILD, "build")

# Files of deleted topics go at once on both sides, as the floor's do: else each run writes into page cache that the machine
# has to find first, and pays for that.
QUICK_DELETE = "log.segment.delete.delay.ms=100"

# A JVM is warm when JIT compilation takes less than this share of its CPU time.
COMPILER_SHARE_MAX = 0.1

# The consumer's default for receive.buffer.bytes, which ConsumerPerformance would raise to 2 MiB.
JAVA_RECEIVE_BUFFER_BYTES = 64 << 10

# A TLS listener beside the plaintext one, for the option tls=1 of the load generator.
TLS_PORT_OFFSET = 3
TLS_LISTENER = (
    "listeners=PLAINTEXT://127.0.0.1:{port+0},CONTROLLER://127.0.0.1:{port+1},SSL://127.0.0.1:{port+3}",
    "advertised.listeners=PLAINTEXT://127.0.0.1:{port+0},SSL://127.0.0.1:{port+3}",
    "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL",
    "ssl.keystore.type=PEM",
    "ssl.keystore.location={certificate}",
)


def build_programs():
    """The programs of this folder, in build/bench."""
    os.makedirs(os.path.join(BUILD, "build"), exist_ok=True)
    toolchain = os.path.join(HERE, "../../cmake/gcc.cmake")
    subprocess.run(["cmake", "-S", HERE, "-B", os.path.join(BUILD, "build"), "--toolchain", toolchain], check=True, stdout=subprocess.DEVNULL)
    subprocess.run(["cmake", "--build", os.path.join(BUILD, "build")], check=True, stdout=subprocess.DEVNULL)


# -- what a process has used, from /proc


def cpu_seconds(pid):
    """User and system time of all threads, from the process's CPU clock: /proc/PID/stat counts in steps of 10 ms."""
    clock = ctypes.c_int()
    if error := ctypes.CDLL(None).clock_getcpuclockid(int(pid), ctypes.byref(clock)):
        raise OSError(error, os.strerror(error))
    return time.clock_gettime(clock.value)


def compiler_seconds(nodes):
    """The CPU time of the JVMs' compiler threads."""
    seconds = 0
    for task in (task for broker in nodes for task in pathlib.Path(f"/proc/{broker.pid}/task").iterdir()):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has ended
            if "Compiler" in (task / "comm").read_text():
                seconds += int((task / "schedstat").read_text().split()[0]) / 1e9
    return seconds


def resident_kib(pid):
    with open(f"/proc/{pid}/status", encoding="utf-8") as file:
        return next(int(line.split()[1]) for line in file if line.startswith("VmRSS:"))


def descriptors(pid):
    return len(os.listdir(f"/proc/{pid}/fd"))


def evict_segments(side):
    """Removes the broker's .log files from the page cache."""
    for path in pathlib.Path(side.folder).rglob("*.log"):
        with contextlib.suppress(FileNotFoundError), open(path, "rb") as file:
            os.fdatasync(file)
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


class Measured:
    """CPU, time and memory of a broker around a piece of work."""

    def __init__(self, side):
        self.side = side

    def __enter__(self):
        self.cpu, self.begin = cpu_seconds(self.side.pid), time.monotonic()
        return self

    def __exit__(self, failure, *_):
        if failure:
            return              # the broker may be gone: what failed is to be seen, not this
        self.wall = time.monotonic() - self.begin
        self.cpu = cpu_seconds(self.side.pid) - self.cpu
        self.rss = resident_kib(self.side.pid) / 1024


# -- brokers


class Floor:
    name = "floor"

    def __init__(self, folder, flush):
        self.folder, self.flush = folder, flush
        self.port, self.process, self.count = free_ports(1), None, 0

    @property
    def pid(self):
        return self.process.pid

    def start(self):
        # a fresh one for every case: its files are its topics
        self.stop()
        os.makedirs(self.folder)
        self.process = subprocess.Popen([os.path.join(PROGRAMS, "floor"), str(self.port), self.folder] + (["flush"] if self.flush else []), stdout=subprocess.PIPE)
        assert self.process.stdout.readline() == b"ready\n"

    def alive(self):
        return self.process is not None and self.process.poll() is None

    def stop(self):
        if self.alive():
            self.process.terminate()
            self.process.wait()
            self.process.stdout.close()
        shutil.rmtree(self.folder, ignore_errors=True)

    wipe = stop


def side_named(name, folder, flush, overrides=(), both=()):
    """A broker in `folder`, not started. `flush`: it syncs before it acknowledges. `overrides` are settings for weir, `both` for
    Kafka too."""
    folder = os.path.join(folder, name)
    if name == "floor":
        return Floor(folder, flush)
    if name == "kafka":
        return harness.Kafka(folder, [QUICK_DELETE, *both, *(["log.flush.interval.messages=1"] if flush else [])])
    side = harness.Weir(harness.require_weir(), folder, [f"weir.flush.on.ack={'true' if flush else 'false'}", QUICK_DELETE, *both, *overrides])
    side.name = name
    return side


def await_listening(side, process):
    """Polls more often than eventually(), because the wait may be part of a measurement."""
    while not is_listening(side.port):
        assert process.poll() is None, "the broker ended while starting"
        time.sleep(0.01)


def wipe(sides):
    for side in sides:
        try:
            side.wipe()
        except Exception as error:  # noqa: BLE001
            print(f"{side.name}: {error}", file=sys.stderr)


# -- loads


def line_of(program, side, words, options):
    """The command line of a program of this folder against a broker."""
    port = side.port + (TLS_PORT_OFFSET if options.get("tls") else 0)
    line = [os.path.join(PROGRAMS, program), words[0], "127.0.0.1", str(port), *words[1:]]
    for key, value in options.items():
        line += ["--" + key, str(value)]
    return line


def figures_in(text):
    """{name: number} of what such a program prints, "name number name number"."""
    told = text.split()
    return {told[index]: float(told[index + 1]) for index in range(0, len(told), 2)}


def figures_of(program, side, words, options, timeout=600):
    done = subprocess.run(line_of(program, side, words, options), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=timeout)
    if done.returncode:
        raise RuntimeError(f"{program} {words[0]} against {side.name}: {done.stderr.strip()}")
    return figures_in(done.stdout)


def in_parallel(lines):
    """Runs the command lines of load generators at once, and returns the figures of each."""
    running = [subprocess.Popen(line, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) for line in lines]
    try:
        outputs = [process.communicate(timeout=600) for process in running]
    finally:
        for process in running:
            process.kill()
    for process, (_, error) in zip(running, outputs):
        if process.returncode:
            raise RuntimeError(f"{' '.join(process.args)}: {error.strip()}")
    return [figures_in(output) for output, _ in outputs]


def beside(side, mode, topic, **options):
    """lone as a process of its own, for a load that goes on while something else is measured; whoever starts it ends it."""
    return subprocess.Popen(line_of("lone", side, [mode, topic], options), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


class Wire:
    """Topics and records on any side, over the wire."""

    def __init__(self, definitions, patience=60):
        self.definitions, self.patience = definitions, patience

    def connect(self, side):
        return wire.Connection(self.definitions, "127.0.0.1", side.port, timeout=self.patience)

    def create(self, connection, names, partitions, settings=None, allowed=(0,)):
        configs = [{"Name": key, "Value": value} for key, value in (settings or {}).items()]
        answer = connection.call("CreateTopics", 7, {"TimeoutMs": int(self.patience * 1000), "Topics": [
            {"Name": name, "NumPartitions": partitions, "ReplicationFactor": 1, "Configs": configs} for name in names]})
        codes = {topic["ErrorCode"] for topic in answer["Topics"]}
        assert codes <= set(allowed), answer["Topics"][0]

    def widen(self, connection, name, partitions):
        answer = connection.call("CreatePartitions", 3, {"TimeoutMs": int(self.patience * 1000), "ValidateOnly": False, "Topics": [
            {"Name": name, "Count": partitions, "Assignments": None}]})
        assert answer["Results"][0]["ErrorCode"] == 0, answer

    def await_served(self, connection, names, partitions):
        """Returns when every partition answers ListOffsets."""
        deadline = time.monotonic() + self.patience
        waiting = {name: set(range(partitions)) for name in names}
        while waiting and time.monotonic() < deadline:
            some = list(waiting)[:10]
            answer = connection.call("ListOffsets", 7, {"ReplicaId": -1, "Topics": [
                {"Name": name, "Partitions": [{"PartitionIndex": index, "Timestamp": -1} for index in sorted(waiting[name])]}
                for name in some]})
            for topic in answer["Topics"]:
                waiting[topic["Name"]] -= {part["PartitionIndex"] for part in topic["Partitions"] if part["ErrorCode"] == 0}
                if not waiting[topic["Name"]]:
                    del waiting[topic["Name"]]
            if any(name in waiting for name in some):
                time.sleep(0.005)
        assert not waiting, f"{len(waiting)} topics did not come"

    def produce(self, connection, name, partition, records):
        """One batch; the error code."""
        answer = connection.call("Produce", 9, {"Acks": -1, "TimeoutMs": 10000, "TopicData": [
            {"Name": name, "PartitionData": [{"Index": partition, "Records": records}]}]})
        return answer["Responses"][0]["PartitionResponses"][0]["ErrorCode"]

    def first_ack(self, side, process, name, partition, records, create=False):
        """Returns when a broker that is starting has acknowledged a batch; a client that tries every 2 ms."""
        deadline = time.monotonic() + self.patience
        while time.monotonic() < deadline:
            assert process.poll() is None, f"{side.name} ended while starting"
            try:
                with self.connect(side) as connection:
                    if create:
                        self.create(connection, [name], 1, allowed=(0, 36))       # 36: it is there, of an attempt before
                        create = False
                    while self.produce(connection, name, partition, records) != 0:
                        assert time.monotonic() < deadline, f"{side.name} acknowledged nothing"
                        time.sleep(0.002)
                    return
            except (ConnectionError, wire.Closed):
                time.sleep(0.002)
        raise RuntimeError(f"{side.name} acknowledged nothing")


class Bench:
    """Loads against the sides of one run. A side named floor has no topics."""

    def __init__(self, definitions, scale, flush):
        # a sync costs milliseconds: less work says as much
        self.scale, self.flush = scale * (0.2 if flush else 1), flush
        self.wire = Wire(definitions, 240)
        self.made = 0

    # One request may make 10,000 things, the topic is one of them: the rest comes by CreatePartitions.
    PARTITIONS_AT_FIRST = 5000

    def topic(self, side, partitions, settings=None):
        if side.name == "floor":
            return "floor"
        self.made += 1
        name = f"bench-{self.made}"
        with self.wire.connect(side) as connection:
            self.wire.create(connection, [name], min(partitions, self.PARTITIONS_AT_FIRST), settings)
            if partitions > self.PARTITIONS_AT_FIRST:
                self.wire.widen(connection, name, partitions)
            self.wire.await_served(connection, [name], partitions)
        return name

    def drop(self, side, name):
        if side.name == "floor":
            return
        with self.wire.connect(side) as connection:
            connection.call("DeleteTopics", 6, {"TimeoutMs": 20000, "Topics": [{"Name": name}]})
        time.sleep(1)           # until its files are gone

    def lone(self, side, mode, topic, **options):
        return figures_of("lone", side, [mode, topic], options)

    def java_consume(self, side, topic, count):
        """Reads `count` records from the start, in a new group. Returns the number that arrived."""
        line = [harness.PEER, "tool", "ConsumerPerformance", "--bootstrap-server", f"127.0.0.1:{side.port}", "--topic", topic,
                "--num-records", str(count), "--timeout", "60000", "--hide-header", "--socket-buffer-size", str(JAVA_RECEIVE_BUFFER_BYTES)]
        done = subprocess.run(line, stdout=subprocess.PIPE, text=True, timeout=900, check=True)
        return int(done.stdout.splitlines()[-1].split(",")[4])

    def librdkafka_consume(self, side, topic, count):
        """The same with kcat, without a group."""
        line = ["kcat", "-C", "-q", "-b", f"127.0.0.1:{side.port}", "-t", topic, "-o", "beginning", "-c", str(count), "-e", "-f", "%p:%o\n"]
        return len(set(subprocess.run(line, stdout=subprocess.PIPE, timeout=900, check=True).stdout.split()))

    def perf(self, side, topic, count, size, throughput, *properties):
        line = [harness.PEER, "tool", "ProducerPerformance", "--topic", topic, "--num-records", str(count), "--record-size", str(size),
                "--throughput", str(throughput), "--bootstrap-server", f"127.0.0.1:{side.port}", "--command-property", "acks=all",
                "enable.idempotence=false", "buffer.memory=134217728", *properties]
        done = subprocess.run(line, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=900,
                              env=dict(os.environ, TOOL_HEAP="1g"))
        last = done.stdout.strip().splitlines()[-1] if done.stdout.strip() else ""
        if done.returncode or not last.startswith(f"{count} records sent"):
            raise RuntimeError(f"ProducerPerformance against {side.name}: {last} {done.stderr[-400:]}")
        p99 = re.search(r"([\d.]+) ms 99th", last)
        p999 = re.search(r"([\d.]+) ms 99\.9th", last)
        return {"records": count, "mib": count * size / 1048576, "p99_us": float(p99.group(1)) * 1e3, "p999_us": float(p999.group(1)) * 1e3}
