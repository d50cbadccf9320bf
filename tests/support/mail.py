"""An SMTP server that keeps the messages it receives."""

import email
import socketserver
import sys
import threading


class MailSession(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 test\r\n")
        for line in self.rfile:
            verb = line[:4].upper()
            if verb == b"RCPT" and self.server.defers:
                self.wfile.write(b"451 try again later\r\n")
            elif verb == b"DATA":
                self.wfile.write(b"354 continue\r\n")
                self.server.messages.append(email.message_from_bytes(self.read_data()))
                self.wfile.write(b"250 accepted\r\n")
            else:
                self.wfile.write(b"221 bye\r\n" if verb == b"QUIT" else b"250 ok\r\n")

    def read_data(self):
        lines = []
        while (line := self.rfile.readline()) not in (b".\r\n", b""):
            lines.append(line)
        return b"".join(lines)


class MailServer(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 64

    def __init__(self):
        super().__init__(("127.0.0.1", 0), MailSession)
        self.defers = False
        self.messages = []
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()  # shutdown() waits for the next poll

    def handle_error(self, request, client_address):
        if not isinstance(sys.exception(), ConnectionError):  # a node does not wait for the reply to QUIT
            super().handle_error(request, client_address)

    def server_close(self):
        self.shutdown()  # the thread would keep polling the descriptor, and so hold open the next socket that reuses it
        super().server_close()
