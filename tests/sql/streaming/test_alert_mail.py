"""The headers and links of e-mails, and their delivery to a server with logins and limits, through the real program."""

import base64
import contextlib
import email
import email.policy
import http.server
import itertools
import json
import ssl
import subprocess
import threading
from pathlib import Path

from support.mail import MailServer, MailSession
from support.node import IS_LONG, NodeTest, temporary_directory
from support.waiting import Failure

USERS = "CREATE TABLE users (id int, name text, link text) WITH (partitions = 1, idle_timeout = '100 milliseconds')"
WELCOME = "CREATE OR REPLACE ALERT {} AS SELECT * FROM users NOTIFY email(to => '{{{{name}}}} <u{{{{id}}}}@shop.example>'{})"


class ProviderSession(MailSession):
    def setup(self):
        if self.server.tls:
            self.request = self.server.tls.wrap_socket(self.request, server_side=True)
        super().setup()

    def finish(self):
        super().finish()
        self.request.close()

    def say(self, reply):
        self.wfile.write(reply.encode() + b"\r\n")

    def handle(self):
        provider, accepted = self.server, 0
        provider.sessions.append(verbs := [])
        self.say("220 provider")
        with contextlib.suppress(OSError):
            for line in self.rfile:
                verbs.append(verb := line[:4].decode())
                if verb == "EHLO":
                    self.say("250-provider\r\n250 AUTH GSSAPI PLAIN XOAUTH2")
                elif verb == "AUTH":
                    self.say("334 ")
                    provider.logins.append((line.split()[1], base64.b64decode(self.rfile.readline())))
                    self.say("535 5.7.3 revoked" if provider.revoked in provider.logins[-1][1] else "235 ok")
                elif verb == "MAIL" and accepted == provider.session_limit:
                    break
                elif verb == "DATA":
                    self.say("354 continue")
                    mail = email.message_from_bytes(self.read_data(), policy=email.policy.default)
                    rejection = provider.rejection
                    (provider.rejected if rejection else provider.messages).append(mail)
                    if provider.loses_reply:
                        break
                    accepted += 1
                    self.say(rejection or "250 accepted")
                else:
                    self.say("250 ok")


class Provider(MailServer):
    tls = session_limit = rejection = loses_reply = None
    revoked = b"Bearer revoked"

    def __init__(self):
        super().__init__()
        self.RequestHandlerClass = ProviderSession
        self.sessions, self.logins, self.rejected = [], [], []


class TokenSession(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        form = self.rfile.read(int(self.headers["Content-Length"])).decode()
        self.server.requests.append((base64.b64decode(self.headers["Authorization"].split()[1]), form))
        status, response = self.server.responses.pop(0)
        body = json.dumps(response).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class AlertMailTest(NodeTest):
    def setUp(self):
        self.provider = self.enterContext(Provider())
        self.ids = itertools.count()

    def start(self, *overrides, prefix="smtp://"):
        self.node = self.start_node(f"weir.smtp.url={prefix}127.0.0.1:{self.provider.server_address[1]}", *overrides)
        self.node.sql(USERS)
        return self.node

    def add_users(self, count, name="Ann", link=""):
        self.node.sql("INSERT INTO users VALUES " + ", ".join(f"({next(self.ids)}, '{name}', '{link}')" for _ in range(count)))

    def firings(self, field):
        return sorted(firing.get(field) or "" for firing in self.node.request("/api/firings?limit=1000")["firings"])

    def test_headers_and_links(self):
        # Property: a pending e-mail keeps its headers and its ID across a sending limit, a crash and an edit. Fails if a 5xx
        # reply about a quota discards it, or if a value changes on its way through a header or a link.
        node, name = self.start(), 'Zoë "Z" & Co, #1'
        encoded = "Zo%C3%AB%20%22Z%22%20%26%20Co%2C%20%231"
        for argument in ("reply_to => 'a@x, b@x'", "unsubscribe_url => 'http://x/'", "unsubscribe_url => 'https://x/a b'"):
            with self.assertRaisesRegex(Failure, argument.split()[0]):
                node.sql(WELCOME.format("welcome", ", " + argument))
        arguments = """, reply_to => 'Help <help@shop.example>', unsubscribe_url => '{{link}}&n={{name}}',
            body => '{{alert.url}} https://x/{{name}} {{name}}', html => '<a href="{{link}}&amp;n={{name}}">'"""
        node.sql(WELCOME.format("welcome", arguments))
        self.provider.rejection = "550-Daily sending quota exceeded.\r\n550 See the help pages."
        self.add_users(1, name, "https://x/u?t=1")
        self.eventually(lambda: "sending limit" in str(self.firings("error")))
        [firing] = self.firings("id")
        self.add_users(1, link="mailto:x")
        self.eventually(lambda: self.firings("state"), ["failed", "pending"])
        node.sql(WELCOME.format("welcome", ""))
        node.restart()
        self.provider.rejection = None
        self.eventually(lambda: self.firings("state"), ["failed", "sent"])
        [mail] = self.provider.messages
        self.assertEqual(mail["Message-ID"], self.provider.rejected[0]["Message-ID"])
        self.assertEqual([address.display_name for address in mail["To"].addresses], [name])
        self.assertEqual(mail["Reply-To"], "Help <help@shop.example>")
        self.assertEqual(mail["List-Unsubscribe"], f"<https://x/u?t=1&n={encoded}>")
        self.assertEqual(mail["List-Unsubscribe-Post"], "List-Unsubscribe=One-Click")
        self.assertEqual(
            [part.get_content().strip() for part in mail.iter_parts()],
            [f"{node.url}/alerts/{firing} https://x/{encoded} {name}", f'<a href="https://x/u?t=1&amp;n={encoded}">'],
        )

    def test_connections_are_reused(self):
        # Property: a connection that the server closes between e-mails costs no attempt, and one that it closes after DATA
        # leaves the e-mail in doubt. Fails if that e-mail is repeated on a new connection.
        self.start().sql(WELCOME.format("welcome", ", on_doubt => 'skip'"))
        self.provider.session_limit = 5
        self.add_users(100)
        self.eventually(lambda: self.firings("state"), ["sent"] * 100)
        self.assertEqual(set(self.firings("attempts")), {1})
        self.assertLess(len(self.provider.sessions), 60)
        self.provider.session_limit, self.provider.loses_reply = None, True
        self.add_users(1)
        self.eventually(lambda: self.firings("state"), ["sent"] * 100 + ["unknown"])
        self.assertEqual(len(self.provider.messages), 101)

    def test_alerts_back_off_together(self):
        # Property: during a sending limit, alerts show its reason without contacting the server, and send afterwards. Fails if
        # each alert probes the server.
        self.start().sql("; ".join(WELCOME.format(f"welcome_{i}", "") for i in range(20)))
        self.provider.rejection = "550 5.4.5 enough for today"
        self.add_users(1)
        self.eventually(lambda: str(self.firings("error")).count("5.4.5"), 20)
        self.provider.rejection = None
        self.eventually(lambda: self.firings("state"), ["sent"] * 20)
        self.assertLess(len(self.provider.rejected), 20)
        self.assertEqual(len(self.provider.messages), 20)

    def enable_tls(self):
        """Returns a directory with the provider's certificate, in the file `ca`."""
        folder = Path(self.enterContext(temporary_directory()))
        request = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=mail -addext subjectAltName=IP:127.0.0.1"
        subprocess.run([*request.split(), "-keyout", "key", "-out", "ca"], cwd=folder, check=True, capture_output=True)
        self.provider.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.provider.tls.load_cert_chain(folder / "ca", folder / "key")
        return folder

    def test_oauth_tokens(self):
        # Property: a node requests a token, replaces it when it is revoked or expires, and otherwise reuses it. Fails if an
        # error of the token endpoint fails the e-mail.
        endpoint = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), TokenSession))
        threading.Thread(target=endpoint.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(endpoint.shutdown)
        oauth = [f"token.endpoint.url=http://127.0.0.1:{endpoint.server_port}/", "client.id=weir", "client.secret=a+b"]
        options = [f"weir.alerts.truststore.location={self.enable_tls()}/ca", *(f"weir.smtp.oauth.{one}" for one in oauth)]
        self.provider.session_limit = 1
        grants = {"scope=mail/.default": "client_credentials&scope=mail%2F.default"}
        if IS_LONG:
            grants["refresh.token=1//r"] = "refresh_token&refresh_token=1%2F%2Fr"
        for option, grant in grants.items():
            lifetimes = {"revoked": 3600, "brief": 0, "lasting": 3600}
            endpoint.requests, endpoint.responses = [], [(401, {"error": "invalid_client"})]
            endpoint.responses += [(200, {"access_token": token, "expires_in": time}) for token, time in lifetimes.items()]
            self.provider.logins.clear()
            self.start(*options, f"weir.smtp.oauth.{option}", prefix="smtps://ann@").sql(WELCOME.format("welcome", ""))
            for count in (1, 2, 3):
                self.add_users(1)
                self.eventually(lambda: self.firings("state"), ["sent"] * count)
            expected = [(b"XOAUTH2", f"user=ann\1auth=Bearer {token}\1\1".encode()) for token in [*lifetimes, "lasting"]]
            self.assertEqual(self.provider.logins, expected)
            self.assertEqual(endpoint.requests, [(b"weir:a%2Bb", f"grant_type={grant}")] * 4)

    def test_logins_and_tags(self):
        # Property: nodes trust a private CA, avoid GSSAPI and use a rotated secret at once. The tag in message IDs differs
        # between them, and survives an edit and a crash.
        folder = self.enable_tls()
        files = [f"weir.alerts.truststore.location={folder}/ca", f"weir.smtp.password.file={folder}/secret"]

        def send(secret):
            (folder / "secret").write_text(secret + "\n")
            count = len(self.firings("state"))
            self.add_users(1)
            self.eventually(lambda: self.firings("state"), ["sent"] * (count + 1))
            return self.provider.logins[-1], self.provider.messages[-1]["Message-ID"].split("_")[1]

        self.start(*files, prefix="smtps://ann@").sql(WELCOME.format("welcome", ""))
        login, tag = send("sesame")
        self.assertEqual(login, (b"PLAIN", b"\0ann\0sesame"))
        if IS_LONG:
            self.node.sql(WELCOME.format("welcome", "").replace("FROM users", "FROM users WHERE id >= 0"))
            self.node.restart()
            self.assertEqual(send("sesame")[1], tag)
        self.start(*files, "weir.smtp.auth.mechanism=xoauth2", prefix="smtps://ann@").sql(WELCOME.format("welcome", ""))
        for token in ["x" * 5000, "rotated"][: 2 if IS_LONG else 1]:
            login, other_tag = send(token)
            self.assertEqual(login, (b"XOAUTH2", f"user=ann\1auth=Bearer {token}\1\1".encode()))
            self.assertNotEqual(other_tag, tag)
