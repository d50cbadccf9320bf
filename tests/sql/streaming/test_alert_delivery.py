"""Webhooks and e-mails reach receivers that fail in many ways, across crashes and restores."""

import contextlib
import email
import http.server
import json
import random
import threading

from alert_receiver import Receiver
from support.mail import MailServer, MailSession
from support.node import IS_LONG, NodeTest

CLOSE = "close the connection"
WEBHOOK_FAULTS = [304, 400, 401, 403, 404, 405, 408, 409, 413, 422, 429, 500, 503, CLOSE]
MAIL_FAULTS = [
    ("DATA", "554 5.2.252 SendAsDenied; not allowed to send as weir@shop.example"),
    ("DATA", "554 Message rejected: Email address is not verified"),
    ("DATA", "451 4.3.0 try again later"),
    ("DATA", CLOSE),
    ("RCPT", "553 5.7.1 <weir@shop.example>: Sender address rejected: not owned by user"),
    ("RCPT", "550 5.1.0 <weir@shop.example>: Sender address rejected: User unknown"),
    ("RCPT", "554 5.7.1 Relay access denied"),
]
POISON, GONE = -1, -2
ROUNDS = 3


class FaultyReceiver:
    """Fails one attempt with each of `faults`, and always those of the rows in `rejections`."""

    def __init__(self, rejections):
        self.rejections, self.faults, self.lock = rejections, [], threading.Lock()
        self.accepted, self.ids = set(), set()

    def fault_for(self, row):
        with self.lock:
            return self.rejections.get(row) or (self.faults.pop() if self.faults else None)


class FaultyWebhookSession(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        receiver, body = self.server.receiver, json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        row = body["row"]["n"]
        receiver.ids |= {(row, self.headers["Weir-Id"]), (row, body["id"])}
        if not (fault := receiver.fault_for(row)):
            receiver.accepted.add(row)
        if fault != CLOSE:
            self.send_response(fault or 204)
            self.end_headers()

    def log_message(self, *_):
        pass


class FaultyMailSession(MailSession):
    def handle(self):
        receiver, row, stage, fault = self.server.receiver, None, None, None
        self.wfile.write(b"220 test\r\n")
        with contextlib.suppress(OSError):
            for line in self.rfile:
                verb = line[:4].decode()
                if verb == "RCPT":
                    row = int(line.partition(b"<")[2].partition(b"@")[0])
                    stage, fault = receiver.fault_for(row) or (None, None)
                elif verb == "DATA":
                    self.wfile.write(b"354 continue\r\n")
                    if not (message_id := email.message_from_bytes(self.read_data())["Message-ID"]):
                        break  # the node was killed
                    receiver.ids.add((row, message_id))
                    if not fault:
                        receiver.accepted.add(row)
                if verb == stage and fault == CLOSE:
                    break
                self.wfile.write((fault if verb == stage else "250 ok").encode() + b"\r\n")


class AlertDeliveryTest(NodeTest):
    def deliveries(self, node, condition):
        return node.query(f"SELECT channel, data->>'n' FROM weir.deliveries WHERE {condition} ORDER BY 1, 2")

    def test_failing_receivers(self):
        # Property: each receiver gets exactly the rows of the query, each with one ID. Only the messages that it rejects while it
        # accepts others fail, and RESEND delivers those after a crash. Fails if an outage fails a message or one blocks the rest.
        for seed in range(8 if IS_LONG else 1):
            with self.subTest(seed=seed):
                self.run_seed(random.Random(seed))

    def run_seed(self, rng):
        hook, mail = self.enterContext(Receiver()), self.enterContext(MailServer())
        hook.RequestHandlerClass, mail.RequestHandlerClass = FaultyWebhookSession, FaultyMailSession
        hook.receiver = FaultyReceiver({POISON: 422, GONE: 410})
        mail.receiver = FaultyReceiver({POISON: ("DATA", "554 5.7.1 spam"), GONE: ("RCPT", "550 5.1.1 unknown")})
        receivers = {hook.receiver: WEBHOOK_FAULTS, mail.receiver: MAIL_FAULTS}
        faults = {receiver: rng.sample(kinds, len(kinds)) for receiver, kinds in receivers.items()}
        node = self.start_node(f"weir.smtp.url=smtp://127.0.0.1:{mail.server_address[1]}")
        node.sql("CREATE TABLE orders (n int PRIMARY KEY, is_large bool)")
        node.sql("CREATE MATERIALIZED VIEW large AS SELECT n FROM orders WHERE is_large")
        node.sql(f"CREATE ALERT hook AS SELECT n FROM large NOTIFY webhook(url => '{hook.url}/')")
        node.sql("CREATE ALERT mail AS SELECT n FROM large NOTIFY email(to => '{{n}}@buyer.example')")
        rows = set()

        def order(*numbers):
            node.sql("INSERT INTO orders VALUES " + ", ".join(f"({n}, true), ({n + 10**6}, false)" for n in numbers))
            rows.update(numbers)

        def wait_for_rows(*omitted):
            self.eventually(lambda: [receiver.accepted for receiver in receivers], [rows - set(omitted)] * 2)

        def failed_after_another_order():
            order(len(rows))
            return self.deliveries(node, "state = 'failed'")

        poisoned, killed = rng.randrange(ROUNDS), rng.randrange(ROUNDS)
        for round_ in range(ROUNDS):
            for receiver in receivers:
                receiver.faults = faults[receiver][round_::ROUNDS]
            order(*range(len(rows), len(rows) + rng.randint(3, 6)), *([POISON, GONE] if round_ == poisoned else []))
            if round_ == killed:
                self.eventually(lambda: len(hook.receiver.faults) < len(WEBHOOK_FAULTS) // ROUNDS)
                node.restart()
            wait_for_rows(POISON, GONE)
            self.assertEqual([receiver.faults for receiver in receivers], [[], []])

        failed = [f"{channel}|{row}" for channel in ("email", "webhook") for row in (POISON, GONE)]
        self.eventually(failed_after_another_order, failed, poll_seconds=(0.3, 0.3))
        node.restart()
        self.eventually(failed_after_another_order, failed, poll_seconds=(0.3, 0.3))
        for receiver in receivers:
            receiver.rejections = {}
        order(len(rows))
        wait_for_rows(POISON, GONE)
        node.query("ALTER ALERT hook RESEND", "ALTER ALERT mail RESEND")
        wait_for_rows()
        self.assertEqual(set(map(int, node.query("SELECT n FROM large"))), rows)
        self.eventually(lambda: self.deliveries(node, "state <> 'sent'"), [])
        for receiver in receivers:
            self.assertEqual((len(receiver.ids), len({message_id for _, message_id in receiver.ids})), (len(rows), len(rows)))

    def test_waiting_messages_and_a_restore(self):
        # Property: without a mail server, an e-mail waits with a warning and the alert keeps running. A restored node repeats
        # the messages that the original sent after the backup with their IDs, also those that had not fired yet.
        hook = self.enterContext(Receiver())
        original = self.new_node()
        original.has_relay = False
        original.start()
        original.sql("CREATE TABLE orders (n int) WITH (partitions = 1, idle_timeout = '100 milliseconds')")
        original.sql(f"CREATE ALERT a AS SELECT n FROM orders NOTIFY email(to => 'a@b.example'), webhook(url => '{hook.url}/')")
        original.sql("INSERT INTO orders VALUES (1)")
        self.eventually(lambda: self.deliveries(original, "state = 'pending' AND error LIKE 'no mail server%'"), ["email|1"])
        self.assertIn("weir.smtp.url", str(original.objects()["a"]["warnings"]))
        self.assertNotEqual(original.objects()["a"]["state"], "stopped")
        original.sql("ALTER ALERT a PAUSE")
        original.sql("INSERT INTO orders VALUES (2)")
        original.command("backup", "--to", original.work / "backup")
        original.has_relay = True
        original.restart()
        restored = self.start_node()
        restored.command("restore", original.work / "backup")
        for node in (original, restored):
            node.sql("ALTER ALERT a RESUME")
        for node in (original, restored):
            self.eventually(lambda node=node: len(self.deliveries(node, "state = 'sent'")), 4)
        self.assertEqual((len(original.mails()), restored.mails()), (2, original.mails()))
        self.assertEqual(sorted(body["row"]["n"] for body in hook.bodies()), [1, 2])
