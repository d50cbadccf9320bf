"""Calls the HTTP routes that search and encode records."""

import base64
import json
import urllib.error
import urllib.parse
import urllib.request

from support.waiting import WAIT_SECONDS


def encode(node, schema_id, text, **more):
    """The encoded bytes, or the error as a string."""
    body = json.dumps({"schema_id": schema_id, "json": text, **more}).encode()
    request = urllib.request.Request(f"{node.url}/api/encode", body, {"Content-Type": "application/json"})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=WAIT_SECONDS) as response:
            return base64.b64decode(json.load(response)["base64"])
    except urllib.error.HTTPError as error:
        return json.load(error)["error"]


def search(node, topic, **parameters):
    """The last page of a search, with the records and the counts of all pages."""
    total = {"records": [], "searched": 0, "skipped": 0}
    while True:
        page = node.request(f"/api/topics/{topic}/records?{urllib.parse.urlencode(parameters, doseq=True)}")
        total = {name: value + page.get(name, 0) for name, value in total.items()}
        if page.get("end_reached", page.get("before") is None):
            return page | total
        cursor = "before" if "before" in page else "from"
        parameters[cursor] = page[cursor]
