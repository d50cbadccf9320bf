"""An MQTT client for tests that control each packet. Packets are (first byte, body)."""

import socket
import struct

from support.waiting import WAIT_SECONDS

PING = b"\xc0\x00"
PINGRESP = (0xD0, b"")
DISCONNECT = b"\xe0\x00"


def u16(number):
    return struct.pack(">H", number)


def string(text):
    return u16(len(text.encode())) + text.encode()


def sized(data):
    """`data` after its length as a variable byte integer."""
    size, length = len(data), b""
    while size > 127:
        length += bytes([size & 127 | 128])
        size >>= 7
    return length + bytes([size]) + data


def packet(first, body):
    return bytes([first]) + sized(body)


class Client:
    def __init__(self, port, source="127.0.0.1"):
        self.socket = socket.create_connection(("127.0.0.1", port), WAIT_SECONDS, (source, 0))
        self.input = self.socket.makefile("rb")
        self.level = 4

    def close(self):
        self.input.close()
        self.socket.close()

    def send(self, *packets):
        self.socket.sendall(b"".join(packets))

    def receive(self):
        """The next packet, or None if the server has closed the connection."""
        try:
            header = self.input.read(2)
            while header and header[-1] > 127 and (more := self.input.read(1)):
                header += more
            size = sum((byte & 127) << 7 * i for i, byte in enumerate(header[1:]))
            body = self.input.read(size)
        except ConnectionResetError:
            return None
        return (header[0], body) if len(header) > 1 and len(body) == size else None

    def properties(self, data=b""):
        return sized(data) if self.level == 5 else b""

    def connect(self, client_id="", level=4, clean=True, keep_alive=0, will=None, will_delay=0, login=()):
        """Returns (session present, return code). `will` is (topic, payload), and `login` is (user, password)."""
        self.level = level
        flags = 2 * clean | 4 * bool(will) | 0xC0 * bool(login)
        body = string("MQTT") + bytes([level, flags]) + u16(keep_alive)
        body += self.properties(b"" if clean else struct.pack(">BI", 0x11, 3600)) + string(client_id)
        if will:
            body += self.properties(struct.pack(">BI", 0x18, will_delay)) + b"".join(map(string, will))
        self.send(packet(0x10, body + b"".join(map(string, login))))
        return tuple(self.receive()[1][:2])

    def publish_packet(self, topic, payload, qos=1, packet_id=1, properties=b""):
        body = string(topic) + (u16(packet_id) if qos else b"") + self.properties(properties) + payload.encode()
        return packet(0x30 | qos << 1, body)

    def publish(self, *arguments, **options):
        """Returns the reason code of the acknowledgement, or None if the server has closed the connection."""
        self.send(self.publish_packet(*arguments, **options))
        response = self.receive()
        return response and (response[1] + b"\x00")[2]

    def disconnect_reason(self):
        """The reason code of the server's DISCONNECT, which must be its last packet."""
        (first, body), end = self.receive(), self.receive()
        return body[0] if (first, end) == (0xE0, None) else (first, body, end)
