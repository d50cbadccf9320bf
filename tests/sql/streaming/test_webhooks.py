"""INSERT endpoints that take the bodies, fields and headers of webhooks, and verify their signatures."""

import base64
import hmac
import json
import time
from datetime import UTC, datetime

import test_endpoints
from support.pins import require_pinned

require_pinned("webhooks")

import standardwebhooks  # noqa: E402
import stripe  # noqa: E402
from slack_sdk.signature import SignatureVerifier  # noqa: E402

SECRET = "whsec_" + base64.b64encode(b"a key of twenty-four byte").decode()


def github(body, secret, _seconds):
    return {"X-Hub-Signature-256": "sha256=" + hmac.digest(secret.encode(), body.encode(), "sha256").hex()}


def shopify(body, secret, _seconds):
    return {"X-Shopify-Hmac-SHA256": base64.b64encode(hmac.digest(secret.encode(), body.encode(), "sha256")).decode()}


def signed_by_stripe(body, secret, seconds):
    signature = stripe.WebhookSignature._compute_signature(f"{seconds}.{body}", secret)
    header = f"t={seconds},v1={'0' * 64},v1={signature},v0=00"
    stripe.WebhookSignature.verify_header(body, header, secret, tolerance=None)
    return {"Stripe-Signature": header}


def standard(body, secret, seconds):
    signature = standardwebhooks.Webhook(secret).sign("msg_1", datetime.fromtimestamp(seconds, UTC), body)
    return {"webhook-id": "msg_1", "webhook-timestamp": str(seconds), "webhook-signature": f"v1,b2xk {signature}"}


def slack(body, secret, seconds):
    signature = SignatureVerifier(secret).generate_signature(timestamp=str(seconds), body=body)
    return {"X-Slack-Request-Timestamp": str(seconds), "X-Slack-Signature": signature}


SENDERS = {"github": github, "hmac_sha256": shopify, "stripe": signed_by_stripe, "standard_webhooks": standard, "slack": slack}


class WebhookTest(test_endpoints.EndpointTest):
    def test_signatures(self):
        """Fails if a request is stored with another secret, body or time, or if a changed secret does not take effect."""
        self.start("CREATE TABLE events (scheme text, n int)")
        file = self.node.work / "secret"
        file.write_text(SECRET + "\n")
        now, good, other = int(time.time()), '{"n":  1, "note": "é"}', "whsec_b3RoZXI="
        for scheme, sign in SENDERS.items():
            header = ", signature_header = 'X-Shopify-Hmac-Sha256'" if sign is shopify else ""
            self.node.query(
                f"CREATE ENDPOINT {scheme} (n int FROM FIELD 'n')"
                f" WITH (signature = '{scheme}', secret = '${{file:{file}}}'{header})"
                f" AS INSERT INTO events VALUES ('{scheme}', :n)"
            )
            bad = '{"n": 2}'
            rejected = [{}, sign(good, SECRET, now), sign(bad, other, now), self.listener.authorization(1)]
            if sign not in (github, shopify):
                rejected += [sign(bad, SECRET, now - 1000), sign(bad, SECRET, now + 1000)]
            for headers in rejected:
                self.assertEqual(self.call(f"/{scheme}", bad, headers=headers)[0], 401, headers)
            self.rows(f"/{scheme}", good.encode(), headers=sign(good, SECRET, now))
        self.assertEqual(self.node.query("SELECT * FROM events ORDER BY 1"), [f"{scheme}|1" for scheme in sorted(SENDERS)])
        for secret, status in ((other, 200), ("", 503)):
            file.write_text(secret)
            headers = github('{"n": 3}', secret, now)
            self.eventually(lambda headers=headers: self.call("/github", '{"n": 3}', headers=headers)[0], status)

    def test_example_ignores_a_repeated_delivery(self):
        """Fails if the manual's example does not store a large event exactly once."""
        self.start(test_endpoints.WEBHOOK_EXAMPLE)
        event = json.dumps({"id": "evt_1", "type": "charge.succeeded", "data": "x" * 900_000})
        headers = signed_by_stripe(event, SECRET, int(time.time()))
        self.assertEqual(self.call("/stripe", event, headers=headers), test_endpoints.UNAVAILABLE)
        self.assertIn("STRIPE_WEBHOOK_SECRET}: the variable is not set", self.node.log)
        self.node.server_environment["STRIPE_WEBHOOK_SECRET"] = SECRET
        self.node.restart()
        self.listener.wait_until_ready()
        for _ in range(2):
            self.rows("/stripe", event, headers=headers)
        self.assertEqual(
            self.node.query("SELECT id, type, length(event ->> 'data') FROM payments"), ["evt_1|charge.succeeded|900000"]
        )
        self.assertEqual(len(self.node.sink_records("payments")), 1)

    def test_bodies_fields_and_headers(self):
        """Fails if a content type changes the body, or if a parameter is taken from another source than it declares."""
        self.start(
            "CREATE TABLE calls (a text, b text, raw bytea);"
            "CREATE ENDPOINT raw (body bytea FROM BODY, type text FROM HEADER 'content-type', tenant text DEFAULT NULL)"
            " WITH (access = 'public') AS INSERT INTO calls VALUES (:type, :tenant, :body) RETURNING *;"
            "CREATE ENDPOINT sms (sender text FROM FIELD 'From', words text FROM FIELD 'Body' DEFAULT '')"
            " WITH (access = 'public') AS INSERT INTO calls VALUES (:sender, :words) RETURNING a, b"
        )
        found = self.rows("/raw?tenant=t", b"\0\xff<a>", headers={"Content-Type": "application/xml"})
        self.assertEqual(found, [{"a": "application/xml", "b": "t", "raw": "\\x00ff3c613e"}])
        self.assertEqual(self.call("/raw", "x"), (400, {"error": 'missing header "content-type"'}))
        self.assertEqual(self.call("/raw?type=x", "x", headers={"Content-Type": "a/b"})[0], 400)
        part = '--B\r\nContent-Disposition: form-data; name="{}"\r\n\r\n{}\r\n'
        multipart = part.format("From", "+1") + part.format("Body", "a\r\nb") + part.format("More", "") + "--B--\r\n"
        for kind, body in [
            ("application/x-www-form-urlencoded", "From=%2B1&Body=a%0D%0Ab&More=1"),
            ("multipart/form-data; boundary=B", multipart),
            ("text/plain", json.dumps({"From": "+1", "Body": "a\r\nb", "More": {}})),
        ]:
            self.assertEqual(self.rows("/sms", body, headers={"Content-Type": kind}), [{"a": "+1", "b": "a\r\nb"}])
        self.assertEqual(self.call("/sms", multipart[:-9], headers={"Content-Type": "multipart/form-data; boundary=B"})[0], 400)
        self.assertEqual(self.call("/sms", {"sender": "+1"}), (400, {"error": 'missing field "From"'}))
