"""Clients that connect and never authenticate."""

import contextlib
import multiprocessing
import os
import socket
import struct
import threading
import time

from case import case
from many_connections import open_many
from protocol import Connection, Gone, batch, string
from support.waiting import eventually

SASL_HANDSHAKE, SASL_AUTHENTICATE = 17, 36
MEMORY_KIB, CONNECTIONS = 512 << 10, 4000
LOGINS = 100
LOG_LINES_PER_SECOND = 20


def log_in(connection, name="well", password="of-well"):
    """Returns the error code of a PLAIN authentication."""
    assert connection.call(SASL_HANDSHAKE, 1, string("PLAIN")).take("h") == 0
    message = f"\0{name}\0{password}".encode()
    return connection.call(SASL_AUTHENTICATE, 0, struct.pack(">i", len(message)) + message).take("h")


class Crowd:
    """A process whose threads put load on the broker until they are stopped."""

    def __init__(self, port, habits):
        self.over, self.wrong = multiprocessing.Event(), multiprocessing.SimpleQueue()
        self.process = multiprocessing.Process(target=self.bother, args=(port, habits), daemon=True)
        self.process.start()

    def bother(self, port, habits):
        threads = [threading.Thread(target=self.repeat, args=(port, habit)) for habit in habits]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()

    def repeat(self, port, habit):
        while not self.over.is_set():
            try:
                with contextlib.suppress(Gone, OSError):
                    habit(port)
            except AssertionError as error:
                self.wrong.put(str(error))
                return

    def stop(self):
        """Returns the errors."""
        self.over.set()
        self.process.join()
        return [] if self.wrong.empty() else [self.wrong.get()]


def silent(port):
    """Keeps more connections open than may be unauthenticated."""
    links = open_many(port, CONNECTIONS // 2, lambda index: b"")
    time.sleep(0.5)
    for link in links:
        link.close()


def slow(port):
    """Sends frames of the maximum size without their last byte."""
    size = (16 << 10) - 4
    frame = struct.pack(">ihhih", size, 18, 0, 1, -1) + bytes(size - 11)
    links = open_many(port, 500, lambda index: frame)
    time.sleep(2)
    for link in links:
        link.close()


def flooding(port):
    """Sends a frame larger than any SASL message, as fast as the broker reads it."""
    with socket.create_connection(("127.0.0.1", port), 5) as link:
        link.sendall(struct.pack(">ihhih", 50 << 20, 17, 1, 1, -1))
        while True:
            link.sendall(bytes(64 << 10))


def guessing(port):
    connection = Connection(port)
    try:
        assert log_in(connection, "admin", "guessed") == 58
    finally:
        connection.close()


def write_one(port):
    """Authenticates and writes a record, retrying on disconnect as clients do. Returns the number of attempts."""
    tries = 0

    def attempt():
        nonlocal tries
        tries += 1
        with contextlib.closing(Connection(port)) as connection:
            assert log_in(connection) == 0, "a valid password was rejected"
            assert connection.produce("well", [(0, batch([b"x" * 100]))])[0][1] == 0
        return tries

    return eventually(attempt, what="a login", ignoring=Gone)


@case()
def crowds_before_login(context):
    """With idle, slow, flooding and guessing clients, memory stays below 512 MiB and others log in and write.

    The unit test Logins.a_crowd_does_not_delay_a_valid_login bounds the time of a login, in simulation.
    """
    broker = context.broker(os.path.join(context.folder, "data"))
    port, asking = broker.port, broker.spare_port
    broker.settings += [
        f"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{port + 1},SASL_PLAINTEXT://127.0.0.1:{asking}",
        f"advertised.listeners=PLAINTEXT://127.0.0.1:{port},SASL_PLAINTEXT://127.0.0.1:{asking}",
        "sasl.enabled.mechanisms=PLAIN",
        'sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_well="of-well";',
        f"max.connections={CONNECTIONS}",
    ]
    broker.start()
    broker.make_topic("well")
    started, earlier_lines = time.monotonic(), broker.log.count("\n")
    crowd = Crowd(asking, [silent, silent, slow, flooding, flooding, *([guessing] * 8)])
    context.on_end(crowd.stop)
    times, tries, most = [], 0, 0
    for _ in range(LOGINS):
        began = time.monotonic()
        tries += write_one(asking)
        times.append(time.monotonic() - began)
        most = max(most, broker.memory_kib())
        time.sleep(0.05)
    wrong = crowd.stop()
    assert not wrong, wrong
    times.sort()
    assert broker.is_alive(), broker.log_tail()
    assert most < MEMORY_KIB, f"the broker used {most >> 10} MiB"
    lines = broker.log.count("\n") - earlier_lines
    seconds = time.monotonic() - started
    assert lines < LOG_LINES_PER_SECOND * seconds, f"{lines} log lines in {seconds:.0f} s"
    slowest = f"the slowest after {times[-1] * 1000:.0f} ms"
    return f"{len(times)} logins in {tries} tries, {slowest}; at most {most >> 10} MiB; {lines} log lines"
