"""A TCP relay on loopback that delays each HTTP GET. Responses pass through splice(2), so it uses little CPU time."""

import contextlib
import fcntl
import os
import socket
import socketserver
import threading
import time

from support.ports import free_ports

PIECE_BYTES = 1 << 20


class GetDelay(socketserver.ThreadingTCPServer):
    """Serves on `port` during a `with` block. The client must not pipeline its requests."""

    daemon_threads = allow_reuse_address = True
    request_queue_size = 128

    def __init__(self, upstream_port):
        self.port, self.upstream_port, self.seconds = free_ports(1), upstream_port, 0
        super().__init__(("127.0.0.1", self.port), None)

    def __enter__(self):
        threading.Thread(target=self.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def finish_request(self, client, _address):
        with socket.create_connection(("127.0.0.1", self.upstream_port)) as upstream:
            for end in (client, upstream):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            responses = threading.Thread(target=splice_all, args=(upstream, client), daemon=True)
            responses.start()
            with contextlib.suppress(OSError):
                while piece := client.recv(PIECE_BYTES):
                    if piece.startswith(b"GET /"):
                        time.sleep(self.seconds)
                    upstream.sendall(piece)
            with contextlib.suppress(OSError):
                upstream.shutdown(socket.SHUT_RDWR)
            responses.join()


def splice_all(source, target):
    outlet, inlet = os.pipe()
    with contextlib.suppress(PermissionError):  # the user's limit for pipe buffers
        fcntl.fcntl(inlet, fcntl.F_SETPIPE_SZ, PIECE_BYTES)
    with contextlib.suppress(OSError):
        while count := os.splice(source.fileno(), inlet, PIECE_BYTES):
            while count:
                count -= os.splice(outlet, target.fileno(), count)
        target.shutdown(socket.SHUT_RDWR)
    os.close(outlet)
    os.close(inlet)
