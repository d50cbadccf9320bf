"""The REST API of the schema registry, its storage and its ACLs."""

import json
import signal
import socket
import ssl
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from registry_support import Client, RegistryTest, record


class Api(RegistryTest):
    def test_subjects_versions_and_deletion(self):
        """Property: responses and error codes are Confluent's.

        Fails if IDs or versions differ from Confluent's, or if reading creates the topic.
        """
        node = self.start_node()
        api = Client(node.url + "/registry")
        self.assertEqual(api("GET /subjects"), [])
        self.assertEqual(api("GET /schemas/ids/1"), "error 40403")
        self.assertEqual(api.register("a", "{"), "error 42201")
        self.assertNotIn("_schemas", node.command("topic", "list"))

        first, second = record("x"), record("x", "y?")
        self.assertEqual([api.register("a", first), api.register("a", second), api.register("b%2Fc", first)], [1, 2, 1])
        self.assertIn("_schemas", node.command("topic", "list"))
        self.assertEqual(api.register("a", json.dumps(json.loads(first), indent=2, sort_keys=True)), 1)
        self.assertEqual(api("GET /subjects"), ["a", "b/c"])
        self.assertEqual(api("GET /subjects?offset=1&limit=-1&deleted=False"), ["b/c"])
        self.assertEqual(api("GET /subjects/a/versions"), [1, 2])
        self.assertEqual(api("GET /subjects/a/versions/latest"), {"subject": "a", "version": 2, "id": 2, "schema": second})
        self.assertEqual(api("GET /subjects/a/versions/1/schema"), json.loads(first))
        self.assertEqual(api("GET /schemas/ids/1/versions"), [{"subject": "a", "version": 1}, {"subject": "b/c", "version": 1}])
        self.assertEqual([one["id"] for one in api("GET /schemas?latestOnly=true")], [2, 1])
        self.assertEqual(api("POST /subjects/a", {"schema": first})["version"], 1)
        for line, body, expected in [
            ("POST /subjects/a", {"schema": record("z")}, "error 40403"),
            ("GET /subjects/z/versions", None, "error 40401"),
            ("GET /subjects/a/versions/3", None, "error 40402"),
            ("GET /subjects/a/versions/0", None, "error 42202"),
            ("GET /subjects?deleted=maybe", None, "error 400"),
            ("GET /subjects/:.other:a/versions", None, "error 42208"),
            ("GET /associations/resources/-/a", None, "error 404"),
            ("PUT /subjects/a", {}, "error 405"),
            ("POST /subjects/a/versions", b"{", "error 400"),
            ("POST /subjects/a/versions", {"schema": first, "schemaType": "XML"}, "error 42201"),
            ("POST /subjects/a/versions", {"schema": first, "ruleSet": {"domainRules": [{"name": "r"}]}}, "error 422"),
            ("POST /subjects/a/versions", {"schema": first, "ruleSet": None, "metadata": {}}, {"id": 1}),
            ("PUT /config", {"compatibility": "SOME"}, "error 42203"),
            ("PUT /config/a", {"alias": "b"}, "error 422"),
            ("DELETE /subjects/a/versions/2?permanent=true", None, "error 40407"),
            ("DELETE /subjects/a/versions/latest", None, 2),
            ("DELETE /subjects/a/versions/2", None, "error 40406"),
            ("GET /subjects/a/versions", None, [1]),
            ("GET /subjects/a/versions?deleted=true", None, [1, 2]),
            ("GET /schemas/ids/2", None, {"schema": second}),
            ("POST /subjects/a/versions", {"schema": second}, {"id": 2}),
            ("DELETE /subjects/a?permanent=true", None, "error 40405"),
            ("DELETE /subjects/a", None, [1, 3]),
            ("DELETE /subjects/a", None, "error 40404"),
            ("GET /subjects?deletedOnly=true", None, ["a"]),
            ("DELETE /subjects/a?permanent=true", None, [1, 2, 3]),
            ("GET /schemas/ids/2", None, "error 40403"),
            ("GET /schemas/ids/1/subjects", None, ["b/c"]),
        ]:
            self.assertEqual(api(line, body), expected, line)

        self.assertEqual(Client(api.url, headers={"Origin": "http://other.example"}).register("z", first), "error 403")
        self.assertEqual(Client(api.url, headers={"Content-Type": "text/plain"}).register("z", first), "error 415")
        self.assertEqual(Client(api.url, headers={"Host": "other.example"})("GET /subjects"), "error 403")
        self.assertEqual(node.stop(signal.SIGTERM), 0)

    def test_compatibility_references_and_modes(self):
        """Property: levels, references and modes restrict changes.

        Fails if a level checks the wrong direction or versions, or if a mode or a reference does not prevent a change.
        """
        api = Client(self.start_server().registry_url)
        self.assertEqual(api("GET /config"), {"compatibilityLevel": "BACKWARD"})
        self.assertEqual(api("GET /config/s"), "error 40408")
        self.assertEqual(api("PUT /config/s", {"compatibility": "NONE"}), {"compatibility": "NONE"})
        for schema in (record("a"), record("a?", "b?")):
            self.assertIsInstance(api.register("s", schema), int)
        candidates = [record("a", "c?"), record("a", "b"), record("b?"), record("a", "c")]
        for level, expected in {
            "NONE": [True, True, True, True],
            "BACKWARD": [True, True, True, False],
            "BACKWARD_TRANSITIVE": [True, False, True, False],
            "FORWARD": [True, True, True, True],
            "FORWARD_TRANSITIVE": [True, True, False, True],
            "FULL": [True, True, True, False],
            "FULL_TRANSITIVE": [True, False, False, False],
        }.items():
            api("PUT /config/s", {"compatibility": level})
            answers = [api("POST /compatibility/subjects/s/versions", {"schema": schema}) for schema in candidates]
            self.assertEqual([answer["is_compatible"] for answer in answers], expected, level)
        self.assertEqual(api.register("s", record("b?")), "error 409")
        self.assertIn("version 1", api.message)
        answer = api("POST /compatibility/subjects/s/versions/latest?verbose=true", {"schema": record("b?")})
        self.assertEqual(answer, {"is_compatible": True, "messages": []})
        self.assertEqual(api("DELETE /config/s"), {"compatibilityLevel": "FULL_TRANSITIVE"})
        self.assertEqual(api("GET /config/s?defaultToGlobal=true"), {"compatibilityLevel": "BACKWARD"})

        outer = json.dumps({"type": "record", "name": "Outer", "fields": [{"name": "item", "type": "Item"}]})
        references = [{"name": "Item", "subject": "item", "version": 1}]
        self.assertEqual(api.register("outer", outer, references=references), "error 42201")
        self.assertEqual(api.register("item", record("a", name="Item")), 3)
        self.assertEqual(api.register("outer", outer, references=references), 4)
        self.assertEqual(api("GET /schemas/ids/4")["references"], references)
        self.assertEqual(api("GET /subjects/item/versions/1/referencedby"), [4])
        self.assertEqual(api("DELETE /subjects/item"), "error 42206")
        self.assertEqual([api("DELETE /subjects/outer"), api("DELETE /subjects/item")], [[1], [1]])
        self.assertEqual(api("DELETE /subjects/item?permanent=true"), "error 42206")

        self.assertEqual(api.register("old", '"int"', id=100), "error 42205")
        self.assertEqual(api("PUT /mode", {"mode": "IMPORT"}), "error 42205")
        self.assertEqual(api("PUT /mode/old", {"mode": "IMPORT"}), {"mode": "IMPORT"})
        self.assertEqual([api.register("old", '"int"', id=100, version=7) for _ in range(2)], [100, 100])
        self.assertEqual(api.register("old", '"long"', id=100), "error 42205")
        self.assertEqual(api.register("old", '"long"', id=101, version=7), "error 42205")
        self.assertEqual(api("DELETE /mode/old"), {"mode": "IMPORT"})
        self.assertEqual(api.register("old", '"long"'), 101)
        self.assertEqual(api("GET /subjects/old/versions"), [7, 8])
        api("PUT /mode", {"mode": "READONLY"})
        self.assertEqual([api.register("old", '"long"'), api.register("old", '"double"')], [101, "error 42205"])
        self.assertEqual(api("DELETE /subjects/old"), "error 42205")


class Imports(RegistryTest):
    def test_limits_and_invalid_defaults(self):
        """Property: an import leaves room for new schemas, and only an import may define an invalid default.

        Fails if an import blocks registration, a new invalid default is stored, or an imported one becomes unusable.
        """
        api = Client(self.start_node().url + "/registry")
        bad = record("d?").replace('"default":0', '"default":"x"')
        nested = '["null",{"type":"map","values":{"type":"array","items":' + bad + "}}]"
        outer = '{"type":"record","name":"Outer","fields":[{"name":"o","type":TYPE}]}'
        for schema in [bad, outer.replace("TYPE", nested)]:
            self.assertEqual(api.register("new", schema), "error 42201")
            self.assertIn("default of field Order.d", api.message)
        self.assertEqual(api("POST /compatibility/subjects/new/versions", {"schema": bad}), "error 42201")

        api("PUT /mode/old", {"mode": "IMPORT"})
        for members in [{"id": 2**31 - 1}, {"id": 2_000_000_001}, {"id": 1, "version": 2**31 - 1}]:
            self.assertEqual(api.register("old", bad, **members), "error 42205")
            self.assertIn("limit of 2000000000", api.message)
        self.assertEqual(api.register("old", bad, id=2_000_000_000), 2_000_000_000)
        api("DELETE /mode/old")
        self.assertEqual(api.register("old", bad), 2_000_000_000)
        references = [{"name": "Order", "subject": "old", "version": 1}]
        self.assertEqual(api.register("new", outer.replace("TYPE", '"Order"'), references=references), 2_000_000_001)
        self.assertEqual(api.register("old", record("d?")), 2_000_000_002)


class Storage(RegistryTest):
    def test_copy_of_a_compacted_topic(self):
        """Property: a copied topic keeps its state.

        Fails if Confluent's records are misread, or if compaction revives a version or frees an ID.
        """

        def load(records):
            node = self.start_node()
            node.command("topic", "create", "_schemas", "--partitions", "1", "--config", "cleanup.policy=compact")
            path = node.work / "records"
            path.write_text("".join(json.dumps({"key": key, "value": value}) + "\n" for key, value in records))
            node.command("produce", "_schemas", str(path), "--input", "json")
            return node, Client(node.url + "/registry")

        def version(subject, number, schema):
            key = {"subject": subject, "version": 1, "magic": 1, "keytype": "SCHEMA"}
            return key, {"subject": subject, "version": 1, "id": number, "schema": schema, "deleted": False}

        node, api = load(
            [
                ({"keytype": "NOOP", "magic": 0}, None),
                ({"keytype": "CONFIG", "subject": None, "magic": 0}, {"compatibilityLevel": "FULL"}),
                version("kept", 21, record("a")),
                version("gone", 41, record("b")),
                version(":.other:kept", 21, record("c")),
                ({"keytype": "DELETE_SUBJECT", "subject": "gone", "magic": 0}, {"subject": "gone", "version": 1}),
                ("not JSON", "at all"),
            ]
        )
        self.assertEqual([api("GET /subjects"), api("GET /config")], [["kept"], {"compatibilityLevel": "FULL"}])
        self.assertEqual(api.register("kept", record("a")), 21)
        self.assertEqual(api("DELETE /subjects/gone?permanent=true"), [1])

        latest = {}
        for key, value in node.sink_records("_schemas"):
            latest.pop(json.dumps(key), None)
            latest[json.dumps(key)] = (key, value)
        node, api = load(one for one in latest.values() if one[1] is not None)
        self.assertEqual(api("GET /subjects?deleted=true"), ["kept"])
        self.assertEqual(api.register("new", record("d")), 42)

    def test_topic_with_retention_is_rejected(self):
        """Property: writes require a compacted topic.

        Fails if schemas are stored where retention would delete them.
        """
        node = self.start_node()
        node.create_topic("_schemas")
        api = Client(node.url + "/registry")
        self.assertEqual(api.register("a", record("a")), "error 50001")
        self.assertIn("cleanup.policy", api.message)

    def test_concurrent_registration_in_a_cluster(self):
        """Property: all nodes agree on IDs and versions.

        Fails if two nodes assign one ID or version twice, if a read misses a completed write, or if a crash moves an ID.
        """
        first = self.start_server()
        servers = [first, *(self.start_server("--join", f"localhost:{first.port}") for _ in range(2))]
        clients = [Client(server.registry_url) for server in servers]

        def register(worker):
            ids = {}
            for step in range(5):
                for schema in (record(f"w{worker}s{step}?"), record(f"shared{step}?")):
                    ids[schema] = clients[worker % 3].register("all", schema)
                    self.assertEqual(clients[(worker + 1) % 3](f"GET /schemas/ids/{ids[schema]}"), {"schema": schema})
            return ids.items()

        with ThreadPoolExecutor(6) as pool:
            pairs = {pair for ids in pool.map(register, range(6)) for pair in ids}
        self.assertEqual(sorted(number for _, number in pairs), list(range(1, 36)))
        first.restart()
        for api in clients:
            self.assertEqual(api("GET /subjects/all/versions"), list(range(1, 36)))
            self.assertEqual({(one["schema"], one["id"]) for one in api("GET /schemas")}, pairs)
        self.assertEqual(clients[0].register("all", record("last?")), 36)


class Access(RegistryTest):
    def test_logins_and_acls(self):
        """Property: topic ACLs govern subjects.

        Fails if a user reads or changes a subject without the permission on its topic.
        """
        server = self.start_server("--host", socket.gethostname(), scheme="https")
        password = server.work / "password"
        password.write_text("a long test password")
        for user, *grants in (["admin"], ["writer", "--write", "orders"], ["reader", "--read", "orders"]):
            server.command("user", "add", user, "--password-file", password, *grants)
        context = ssl.create_default_context(cafile=next(server.work.glob("data/**/ca.pem")))
        admin, writer, reader = (
            Client(server.registry_url, f"{user}:{password.read_text()}", context) for user in ("admin", "writer", "reader")
        )
        self.assertEqual(Client(server.registry_url, context=context)("GET /subjects"), "error 401")
        self.assertEqual(Client(server.registry_url, "admin:wrong", context)("GET /subjects"), "error 401")
        self.assertEqual(admin.register("salaries-value", record("pay", name="Pay")), 1)
        self.assertEqual(writer.register("orders-value", record("a")), 2)
        self.assertEqual(reader("GET /subjects"), ["orders-value"])
        self.assertEqual([one["id"] for one in reader("GET /schemas")], [2])
        self.assertEqual(reader("GET /schemas/ids/2"), {"schema": record("a")})
        references = [{"name": "Pay", "subject": "salaries-value", "version": 1}]
        for api, line, body in [
            (reader, "GET /schemas/ids/1", None),
            (reader, "GET /subjects/salaries-value/versions", None),
            (reader, "GET /subjects/absent-value/versions", None),
            (reader, "POST /subjects/orders-value/versions", {"schema": record("a", "b?")}),
            (writer, "POST /subjects/orders-key/versions", {"schema": '["null","Pay"]', "references": references}),
            (writer, "DELETE /subjects/orders-value", None),
            (writer, "PUT /config/orders-value", {"compatibility": "NONE"}),
            (writer, "PUT /config", {"compatibility": "NONE"}),
        ]:
            self.assertEqual(api(line, body), "error 40301", line)
        server.command("acl", "allow", "writer", "all", "topic", "orders")
        self.assertEqual(writer("PUT /config/orders-value", {"compatibility": "NONE"}), {"compatibility": "NONE"})
        self.assertEqual(writer("PUT /mode/orders-value", {"mode": "IMPORT"}), "error 40301")

        login = json.dumps({"user": "reader", "password": password.read_text()}).encode()
        request = urllib.request.Request(
            f"https://127.0.0.1:{server.port + 2}/api/login", login, {"Content-Type": "application/json"}
        )
        with reader.opener.open(request) as response:
            headers = {"Authorization": "Bearer " + json.load(response)["token"], "Host": "registry.example"}
        bearer = Client(server.registry_url, context=context, headers=headers)
        self.assertEqual(bearer("POST /subjects/orders-value", {"schema": record("a")})["id"], 2)
        self.eventually(lambda: "RegisterSchema" in server.command("audit", "--user", "writer"), True)
