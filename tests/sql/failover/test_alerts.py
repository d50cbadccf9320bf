"""E-mails and webhooks across the loss, suspension and shutdown of an alert's owner, counted at their servers."""

import collections
import email
import signal
import socketserver
import threading
import time

from sql.streaming.alert_receiver import Receiver
from support.cluster import Cluster, ClusterTest, retry
from support.node import IS_LONG
from support.waiting import Failure

IN_DOUBT_MAX = 8
BURST = 12
OWNERSHIP_LEASE_SECONDS = 2


class GatedSession(socketserver.StreamRequestHandler):
    """An SMTP session that calls server.gate("recipient") before a message is transmitted, and gate("stored") afterwards."""

    def handle(self):
        self.server.sessions.add(self)
        try:
            self.converse()
        except OSError:
            pass  # the sender was killed
        finally:
            self.server.sessions.remove(self)

    def converse(self):
        self.wfile.write(b"220 test\r\n")
        for line in self.rfile:
            if line.startswith(b"RCPT"):
                self.server.gate("recipient")
            if line.startswith(b"DATA"):
                self.wfile.write(b"354 continue\r\n")
                lines = []
                while (line := self.rfile.readline()) != b".\r\n":
                    if not line:
                        return
                    lines.append(line)
                self.server.messages.append(email.message_from_bytes(b"".join(lines)))
                self.server.gate("stored")
            self.wfile.write(b"221 bye\r\n" if line.startswith(b"QUIT") else b"250 ok\r\n")


class AlertFailoverTest(ClusterTest):
    def setUp(self):
        self.cluster = self.manage(Cluster())
        self.mail = self.cluster.mail
        self.mail.RequestHandlerClass = GatedSession
        self.mail.sessions = set()
        self.open_gate()
        self.receiver = self.enterContext(Receiver())
        self.fired = 0

    def open_gate(self):
        self.mail.gate = lambda _: None

    def fire_and_hold(self, stage, count):
        """Fires a burst, and waits until `count` e-mails are held at `stage`. Returns the event that releases them."""
        released, held = threading.Event(), []
        self.addCleanup(released.set)

        def gate(at):
            if at == stage and len(held) < IN_DOUBT_MAX:
                held.append(at)
                released.wait()

        self.mail.gate = gate
        self.fire()
        retry(lambda: len(held) >= count)
        return released

    def create_alert(self):
        self.cluster[0].sql("CREATE TABLE orders (n int) WITH (partitions = 1)")
        return self.cluster[0].sql(
            "CREATE ALERT ordered AS SELECT n FROM orders NOTIFY email(to => 'resend@shop.example', subject => '{{n}}'),"
            "email(to => 'skip@shop.example', subject => '{{n}}', on_doubt => 'skip'),"
            f"webhook(url => '{self.receiver.url}/')"
        )

    def fire(self):
        self.burst = range(self.fired, self.fired + BURST)
        self.fired += BURST
        self.cluster.live().sql("INSERT INTO orders VALUES " + ", ".join(f"({n})" for n in self.burst))

    def states(self):
        firings = self.cluster.live().request("/api/firings?limit=1000")["firings"]
        return {firing["row"]["n"]: firing["state"] for firing in firings if firing["row"]["n"] in self.burst}

    def received(self, recipient):
        subjects = (int(mail["Subject"]) for mail in list(self.mail.messages) if recipient in mail["To"])
        return collections.Counter(n for n in subjects if n in self.burst)

    def wait_for_webhooks(self):
        self.eventually(lambda: {body["row"]["n"] for body in self.receiver.bodies()}, set(range(self.fired)))

    def settle(self):
        """Waits for the outcomes of the burst, checks what holds after any fault, and returns the rows that are unknown."""
        self.expect(lambda: sum(state in ("sent", "unknown") for state in self.states().values()), BURST)
        unknown = {n for n, state in retry(self.states).items() if state == "unknown"}
        self.eventually(lambda: set(self.received("resend")), set(self.burst))
        self.wait_for_webhooks()
        self.assertLessEqual(max(self.received("skip").values()), 1)
        self.assertEqual(set(self.received("skip")) | unknown, set(self.burst))
        self.assertLessEqual(len(unknown) + self.received("resend").total() - BURST, IN_DOUBT_MAX)
        return unknown

    def check_shutdown(self, owner):
        count = len(self.mail.messages)
        self.mail.gate = lambda at: at == "stored" and time.sleep(0.3)  # a slow server, so that responses are outstanding
        self.fire()
        retry(lambda: len(self.mail.messages) > count)
        self.assertEqual(owner.stop(signal.SIGTERM), 0)
        self.open_gate()
        owner.start()
        self.assertEqual(self.settle(), set())
        self.assertEqual(len(self.mail.messages), count + 2 * BURST)
        self.assertEqual(sum(body["row"]["n"] in self.burst for _, _, body in self.receiver.requests), BURST)

    def check_crash(self, owner, restarts):
        logged = len(owner.log)
        released = self.fire_and_hold("stored", IN_DOUBT_MAX)
        # E-mails that await their responses delay neither each other, nor the webhooks, nor the flushes that precede those.
        self.wait_for_webhooks()
        self.assertNotIn("the mail server is unavailable", owner.log[logged:])
        retry(lambda: self.received("skip") and self.received("resend"))
        owner.kill()
        released.set()
        if restarts:
            owner.start()
        self.assertTrue(self.settle())
        mails = list(self.mail.messages)
        self.assertEqual(len({mail["Message-ID"] for mail in mails}), len({(mail["To"], mail["Subject"]) for mail in mails}))
        self.assertIn("skip@shop.example", self.cluster.live().request("/api/firings?state=unknown")["firings"][0]["error"])

    def test_single_node(self):
        # Property: a shutdown repeats nothing, and a crash affects only the messages in flight. Fails if an outcome is lost at
        # shutdown, or if a message with on_doubt => 'skip' is repeated.
        node = self.cluster.grow(1)[0]
        self.assertFalse(self.create_alert().get("warning"))
        with self.assertRaisesRegex(Failure, "'resend', 'skip'"):
            node.sql("CREATE ALERT a AS SELECT n FROM orders NOTIFY email(to => 'a@b.example', on_doubt => 'drop')")
        self.check_shutdown(node)
        self.check_crash(node, restarts=True)

    def test_owner_fails(self):
        # Property: the same holds when the job moves, and a frozen owner does not complete its SMTP sessions after a takeover.
        # Fails if the stale owner sends a message.
        self.cluster.grow(3)
        self.assertIn("loopback", self.create_alert()["warning"])
        self.cluster.wait_for_replicas()
        self.check_shutdown(self.cluster.owner("ordered"))

        self.cluster.wait_for_replicas()
        released = self.fire_and_hold("recipient", IN_DOUBT_MAX)
        self.wait_for_webhooks()  # a pause between the check of ownership and the write would repeat one
        stale = self.cluster.owner("ordered")
        stale.pause()
        lease_end = time.monotonic() + OWNERSHIP_LEASE_SECONDS  # the takeover can be faster
        self.assertTrue(self.settle())
        retry(lambda: time.monotonic() > lease_end)
        count, calls = len(self.mail.messages), len(self.receiver.requests)
        released.set()
        stale.resume()
        retry(lambda: "another member has taken it over" in stale.log and not self.mail.sessions)
        self.assertEqual((len(self.mail.messages), len(self.receiver.requests)), (count, calls))

        self.cluster.wait_for_replicas()
        self.check_crash(self.cluster.owner("ordered"), restarts=False)

    if IS_LONG:

        def test_resend_after_failover(self):
            # Property: failed messages move with their job, and RESEND sends only those, with their IDs.
            self.cluster.grow(3)
            self.create_alert()
            self.receiver.status = 410
            self.fire()
            completed = "SELECT count(*) FROM weir.deliveries WHERE state <> 'pending'"
            self.expect(lambda: self.cluster.live().query(completed), [str(3 * BURST)])
            self.cluster.wait_for_replicas()
            self.cluster.owner("ordered").stop(signal.SIGKILL)
            self.expect(self.states, dict.fromkeys(self.burst, "failed"))
            self.receiver.status = 202
            retry(lambda: self.cluster.live().sql("ALTER ALERT ordered RESEND"))
            self.settle()
            rejected, accepted = (
                {body["id"] for _, _, body in calls} for calls in (self.receiver.rejected, self.receiver.requests)
            )
            self.assertEqual(accepted, rejected)

        def test_one_relay(self):
            # Property: an alert runs on the node with a relay, and its e-mails wait while that node is down. Fails if they
            # count as sent on another node.
            for has_relay in (False, False, True):
                node = self.cluster.add()
                node.has_relay = has_relay
                node.start()
            self.cluster.grow(0)
            self.create_alert()
            self.expect(lambda: self.cluster.owner("ordered"), node)
            self.fire()
            self.settle()
            self.cluster.wait_for_replicas()
            node.stop(signal.SIGTERM)
            self.fire()
            retry(lambda: "weir.smtp.url" in str(self.cluster.live().objects()["ordered"]["warnings"]))
            self.expect(self.states, dict.fromkeys(self.burst, "pending"))
            node.start()
            self.assertEqual(self.settle(), set())
            self.assertEqual(len(self.mail.messages), 4 * BURST)
