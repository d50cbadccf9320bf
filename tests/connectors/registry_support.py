"""A client of the schema registry, and nodes for its tests."""

import base64
import json
import urllib.error
import urllib.request

from support.node import NodeTest
from support.ports import free_ports
from support.secure_node import OwnedNode
from support.waiting import WAIT_SECONDS

CONTENT_TYPE = "application/vnd.schemaregistry.v1+json"


def record(*fields, name="Order"):
    """An Avro record. A field is "name" for a required int, or "name?" for one with a default."""
    made = [{"name": field.rstrip("?"), "type": "int", **({"default": 0} if "?" in field else {})} for field in fields]
    return json.dumps({"type": "record", "name": name, "fields": made}, separators=(",", ":"))


class Client:
    def __init__(self, url, login=None, context=None, headers=None):
        self.url = url
        self.headers = {"Content-Type": CONTENT_TYPE, **(headers or {})}
        if login:
            self.headers["Authorization"] = "Basic " + base64.b64encode(login.encode()).decode()
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))

    def __call__(self, line, body=None):
        """Sends "METHOD /path". Returns the JSON of the response, or "error CODE"."""
        method, path = line.split()
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        request = urllib.request.Request(self.url + path, data, self.headers, method=method)
        try:
            with self.opener.open(request, timeout=WAIT_SECONDS) as response:
                assert response.headers["Content-Type"] == CONTENT_TYPE
                return json.load(response)
        except urllib.error.HTTPError as error:
            with error:
                answer = json.load(error)
            assert str(answer["error_code"])[:3] == str(error.code), answer
            self.message = answer["message"]
            return f"error {answer['error_code']}"

    def register(self, subject, schema, **members):
        """Returns the ID, or "error CODE"."""
        answer = self(f"POST /subjects/{subject}/versions", {"schema": schema, **members})
        return answer if isinstance(answer, str) else answer["id"]


class RegistryTest(NodeTest):
    def start_server(self, *arguments, scheme="http"):
        url = f"{scheme}://127.0.0.1:{free_ports(1)}"
        overrides = ("transaction.state.log.num.partitions=1", f"weir.registry.listener={url}")
        server = self.start_node(*overrides, node_class=OwnedNode, arguments=arguments)
        server.registry_url = url
        return server
