"""POST /topics/NAME keeps CloudEvents. The CloudEvents SDK encodes the requests, and decodes the Kafka records."""

# ruff: noqa: E402

import gzip
import http.client
import json
import re
import unittest
from pathlib import Path

from kafka_support import consume
from support.node import running_node
from support.pins import require_pinned
from support.waiting import WAIT_SECONDS, eventually

require_pinned("cloudevents")

from cloudevents.core.bindings import http as http_binding
from cloudevents.core.bindings import kafka as kafka_binding
from cloudevents.core.v1.event import CloudEvent

PAGE = (Path(__file__).resolve().parents[2] / "docs/http.md").read_text()
REQUIRED = {"specversion": "1.0", "id": "e1", "source": "/till", "type": "sale"}
BINARY = {f"ce-{name}": value for name, value in REQUIRED.items()}
STRUCTURED = {"Content-Type": "application/cloudevents+json"}
BATCHED = {"Content-Type": "Application/CloudEvents-Batch+JSON; charset=utf-8"}


def event(data, **attributes):
    return CloudEvent(REQUIRED | attributes, data)


def contents(one):
    return one.get_attributes(), one.get_data()


def decoded(record):
    return contents(
        kafka_binding.from_kafka_event(kafka_binding.KafkaMessage(dict(record.headers()), record.key(), record.value()))
    )


EVENTS = [
    event({"units": 2}, datacontenttype="application/json", subject='Zürich: 50%25 "off" + 😀', partitionkey="till 7/ä"),
    event([1, {"a": 2}], datacontenttype="application/json"),
    event({"features": [{}, {}]}, datacontenttype="application/geo+json"),
    event(" two\nlines ", datacontenttype="text/plain; charset=utf-8"),
    event("a,b\n1,2\n3,4\n", datacontenttype="text/csv"),
    event(b"\xff\x00" * 200_000, datacontenttype="application/octet-stream"),
    event(None, partitionkey="k"),
]


class CloudEventsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(running_node())

    def post(self, target, headers, body=b""):
        """Returns the status and the response. `headers` is a dictionary or a list of pairs, and nothing is implied."""
        body = body if isinstance(body, bytes) else json.dumps(body).encode()
        connection = http.client.HTTPConnection(self.node.url.removeprefix("http://"), timeout=WAIT_SECONDS)
        self.addCleanup(connection.close)
        pairs = list(headers.items() if isinstance(headers, dict) else headers)
        connection.putrequest("POST", f"/topics/{target}", skip_host="Host" in dict(pairs))
        for name, value in [*pairs, ("Content-Length", len(body))]:
            connection.putheader(name, value)
        connection.endheaders(body)
        response = connection.getresponse()
        return response.status, json.load(response)

    def store(self, target, headers, body=b"", count=1):
        status, response = self.post(target, headers, body)
        self.assertEqual((status, response.get("stored")), (200, count), response)
        return response

    def test_binary_mode(self):
        """Property: a record is what the SDK would produce. Fails if data is split or converted, or an attribute is changed."""
        expected = []
        for one in EVENTS:
            # The SDK writes a list in Python's notation.
            data = json.dumps(one.get_data()) if isinstance(one.get_data(), list) else one.get_data()
            sent = CloudEvent(one.get_attributes(), data)
            message = http_binding.to_binary_event(sent)
            self.store("binary", {name.title(): value for name, value in message.headers.items()}, message.body)
            expected.append(kafka_binding.to_binary_event(sent))
        for record, one, message in zip(consume(self.node, "binary"), EVENTS, expected, strict=True):
            self.assertEqual(decoded(record), contents(one))
            self.assertCountEqual(record.headers(), message.headers.items())
            self.assertEqual((record.key(), record.value()), (message.key and message.key.encode(), message.value or None))

    def test_structured_and_batched_mode(self):
        """Property: each event is one structured record. Fails if it gets ce_ headers or the media type of the batch."""
        messages = [http_binding.to_structured_event(one) for one in EVENTS]
        for message in messages:
            self.store("structured", message.headers | BINARY, message.body + b"\n")
        self.store("batched", BATCHED, b"[" + b", ".join(message.body for message in messages) + b"]", len(EVENTS))
        self.store("batched", BATCHED, [], 0)
        for topic in ("structured", "batched"):
            for record, one in zip(consume(self.node, topic), EVENTS, strict=True):
                message = kafka_binding.to_structured_event(one)
                self.assertEqual(decoded(record), contents(one))
                self.assertEqual(record.headers(), list(message.headers.items()))
                self.assertEqual((record.key(), record.value()), (message.key and message.key.encode(), message.value))

    def test_header_values(self):
        """Property: a value is unquoted, and then decoded once. Fails if that of a sender that does not encode is changed."""
        values = {
            r'"a \"b\" %41"': 'a "b" A',
            "%2541+%c3%a4": "%41+ä",
            "50% off": "50% off",
            '"a" or "b"': '"a" or "b"',
            '"': '"',
        }
        for sent in values:
            self.store("values", BINARY | {"ce-subject": sent, "Authorization-Note": "private"})
        headers = [dict(record.headers()) for record in consume(self.node, "values")]
        self.assertEqual([one["ce_subject"].decode() for one in headers], list(values.values()))
        self.assertCountEqual(headers[0], ["ce_specversion", "ce_id", "ce_source", "ce_type", "ce_subject"])

    def test_key_parameter(self):
        """Property: key=FIELD takes precedence. Fails if partitionkey is used or removed, or the data is trimmed."""
        data = b' {"till": 7}\n'
        self.store("keys?key=till", BINARY | {"ce-partitionkey": "p", "Content-Encoding": "gzip"}, gzip.compress(data))
        self.store("keys?key=source", STRUCTURED, REQUIRED | {"partitionkey": "p"})
        self.store("keys?key=id", BATCHED, [REQUIRED | {"partitionkey": "p"}])
        records = consume(self.node, "keys")
        self.assertEqual([record.key() for record in records], [b"7", b"/till", b"e1"])
        self.assertEqual((records[0].value(), dict(records[0].headers())["ce_partitionkey"]), (data, b"p"))

    def test_other_json_types(self):
        """Property: any +json type is JSON. Fails if one is rejected or read as CSV, or attributes are dropped in silence."""
        for media_type in ("application/vnd.api+json; charset=utf-8", "text/x+JSON"):
            self.assertNotIn("warnings", self.store("json", {"Content-Type": media_type}, [{"a": 1}, 2], 2))
            self.assertEqual(self.post("json", {"Content-Type": media_type}, b"a=1")[0], 400)
        self.assertIn("ce-specversion", self.store("json", {"ce-id": "1"}, 3)["warnings"][0])
        records = [(record.value(), record.headers()) for record in consume(self.node, "json")]
        self.assertEqual(records, [(value, None) for value in [b'{"a": 1}', b"2"] * 2 + [b"3"]])

    def test_rejected_requests(self):
        """Property: a rejected request has no effect. Fails if an invalid event, or one that another site can send, is stored."""
        large = gzip.compress(bytes((16 << 20) + 1), 1)
        for query, headers, body, status, text in [
            ("", {"ce-specversion": "1.0"}, {}, 400, "ce-id"),
            ("", BINARY | {"ce-type": ""}, {}, 400, "ce-type"),
            ("", BINARY | {"ce-subject": "%C0%A0"}, {}, 400, "UTF-8"),
            ("", [*BINARY.items(), ("CE-ID", "e2")], {}, 400, "repeated"),
            ("", BINARY | {"Content-Encoding": "gzip"}, large, 413, "larger than"),
            ("", BINARY | {"Content-Encoding": "gzip"}, gzip.compress(b"data")[:-4], 400, "gzip"),
            ("?envelope=true", BINARY, {"value": 1}, 400, "only key=FIELD"),
            ("?key=a", BINARY, b"text", 400, "requires JSON"),
            ("?key=a", STRUCTURED, REQUIRED, 400, "is missing"),
            ("", STRUCTURED, b"", 400, "JSON object"),
            ("", STRUCTURED, [REQUIRED], 400, "cloudevents-batch"),
            ("", STRUCTURED, json.dumps(REQUIRED).encode() * 2, 400, "the end of the input"),
            ("", STRUCTURED, REQUIRED | {"id": 7}, 400, '"id"'),
            ("", BATCHED, [{}], 400, '"specversion"'),
            ("", {"Content-Type": "text/plain"}, {}, 415, "unsupported"),
            ("?ce-specversion=1.0", {"Content-Type": "text/plain; a=b+json"}, {}, 415, "unsupported"),
            ("", {"Content-Type": "text/plain, a/b+json"}, {}, 415, "unsupported"),
            ("", {"Content-Type": "multipart/form-data; boundary=x"}, {}, 415, "unsupported"),
            ("", {"Content-Type": "application/x-www-form-urlencoded"}, b"a=1", 400, "expected"),
            ("", BINARY | {"Origin": "https://other.example"}, {}, 403, "cross-origin"),
            ("", BINARY | {"Host": "other.example"}, {}, 403, "Host"),
            ("", STRUCTURED | {"Sec-Fetch-Site": "cross-site"}, REQUIRED, 403, "cross-site"),
        ]:
            with self.subTest(query=query, headers=headers, text=text):
                actual, response = self.post(f"rejected{query}", headers, body)
                self.assertEqual(actual, status, response)
                self.assertIn(text, response["error"])
        self.assertNotIn("rejected", self.node.command("topic", "list").split())
        status, response = self.post("partial", BATCHED, [REQUIRED, REQUIRED | {"source": ""}, REQUIRED])
        self.assertEqual((status, response["stored"], len(consume(self.node, "partial"))), (400, 1, 1))

    def test_example_of_the_manual(self):
        """Property: the view counts each event once, in any mode. Fails if a retry counts, or if sources share their IDs."""
        for binding, units, attributes in [
            (http_binding.to_binary_event, 2, {}),
            (http_binding.to_binary_event, 2, {}),
            (http_binding.to_structured_event, 2, {}),
            (http_binding.to_structured_event, 3, {"source": "/web"}),
            (http_binding.to_binary_event, 1, {"id": "e2", "type": "refund"}),
        ]:
            message = binding(event({"units": units}, **attributes))
            self.store("events", message.headers, message.body)
        self.node.query(re.search(r"^### CloudEvents$.*?```sql\n(.*?)```", PAGE, re.MULTILINE | re.DOTALL)[1])
        eventually(lambda: sorted(self.node.query("SELECT * FROM units_by_type")), ["refund|1", "sale|5"])
