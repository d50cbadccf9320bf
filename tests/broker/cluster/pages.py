"""A minimal HTTP client for a node."""

import base64
import http.client
import json
import re
import ssl
import urllib.request

from support.waiting import WAIT_SECONDS

PORT = 2  # offset from the client port


def basic(user, password):
    return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()


def ask(node, login, verb, path, body=None, trusted=None):
    """Returns (status, JSON). Uses HTTPS if `trusted` names a CA certificate."""
    port = node.port + PORT
    if trusted:
        way = http.client.HTTPSConnection(
            node.host, port, timeout=WAIT_SECONDS, context=ssl.create_default_context(cafile=trusted)
        )
    else:
        way = http.client.HTTPConnection(node.host, port, timeout=WAIT_SECONDS)
    try:
        fields = {"Content-Type": "application/sql" if path == "/sql" else "application/json"} if body else {}
        way.request(verb, path, body, fields | ({"Authorization": login} if login else {}))
        answer = way.getresponse()
        if answer.status == 503:  # a node that is still starting responds in plain text
            return answer.status, None
        return answer.status, json.loads(answer.read() or b"null")
    finally:
        way.close()


def metric(node, name):
    with urllib.request.urlopen(f"http://{node.host}:{node.port + PORT}/metrics", timeout=WAIT_SECONDS) as page:
        return int(re.search(rf"^{re.escape(name)} (\d+)$", page.read().decode(), re.MULTILINE)[1])


def store_and_read(asked, topic, first, partitions):
    """Writes a hundred numbers starting at `first` across all partitions of the topic, and reads the topic back."""
    numbers = "\n".join(json.dumps({"n": n}) for n in range(first, first + 100))
    status, answer = asked("POST", f"/topics/{topic}?key=n", numbers)
    assert (status, answer["stored"], len(answer["partitions"])) == (200, 100, partitions), (status, answer)
    status, answer = asked("GET", f"/api/topics/{topic}/records?limit=1000")
    found = sorted(json.loads(record["value"])["n"] for record in answer["records"])
    assert found == list(range(first + 100)), (status, found)
