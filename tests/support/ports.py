"""Reserves TCP ports, so that concurrent tests never choose the same one."""

import atexit
import contextlib
import random
import socket

# Below the kernel's ephemeral ports.
PORTS = range(20000, 32000)
ATTEMPTS_MAX = 10_000

_random = random.SystemRandom()  # tests seed the global generator


def free_ports(count):
    """The first of `count` consecutive free ports, which stay reserved until this process exits.

    A node binds its ports later, and releases them during a restart. The reservation is therefore an abstract Unix socket.
    """
    for _ in range(ATTEMPTS_MAX):
        first = _random.randrange(PORTS.start, PORTS.stop - count + 1)
        with contextlib.suppress(OSError), contextlib.ExitStack() as sockets:
            for port in range(first, first + count):
                sockets.enter_context(socket.socket(socket.AF_UNIX)).bind(f"\0weir-test-port-{port}")
                socket.create_server(("127.0.0.1", port)).close()
            atexit.register(sockets.pop_all().close)
            return first
    raise OSError(f"cannot reserve {count} consecutive ports from {PORTS.start} to {PORTS.stop - 1}")


def is_listening(port, host="127.0.0.1"):
    try:
        socket.create_connection((host, port), 1).close()
    except OSError:
        return False
    return True
