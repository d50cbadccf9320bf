"""A node without users gives its files only to its owner, and serves other machines only with its access token.

The tests need root, for a second account and for a network namespace in which the node has an address outside loopback.
"""

import json
import os
import re
import shutil
import stat
import subprocess
from pathlib import Path

from support.http_target import HttpTarget
from support.node import NodeTest, SqlRunner, temporary_directory
from support.secure_node import OwnedNode
from support.server import PSQL
from support.waiting import WAIT_SECONDS

NOBODY = 65534
OUTSIDE = "192.0.2.1"
SECRET = "made-up-4711"


def run(*command, user=None, text="", **variables):
    """The output and the errors of a client of this account, or of `user`."""
    done = subprocess.run(
        command,
        input=text,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=WAIT_SECONDS,
        cwd="/",
        env={"PATH": os.environ["PATH"], "HOME": "/nonexistent", **variables},
        **({} if user is None else {"user": user, "group": user, "extra_groups": []}),
    )
    return done.stdout.strip()


def psql(node, sql, host="127.0.0.1", **options):
    return run(PSQL, "-XAtw", "-h", host, "-p", str(node.port + 3), "-U", "me", "weir", "-c", sql, **options)


def curl(node, path, *words, host="127.0.0.1", **options):
    """The body, a space and the status."""
    return run("curl", "-sSg", "-w", " %{http_code}", f"http://{host}:{node.port + 2}{path}", *words, **options)


def status(node, path, *words, **options):
    return int(curl(node, path, *words, **options).split()[-1])


def token_of(node):
    return re.findall(r"/\?token=(\w+)", node.log)[-1]


class LocalFiles(NodeTest):
    def start(self, *overrides):
        self.node = self.start_node(*overrides)
        self.file = self.node.work.resolve() / "private"  # only root can open that directory
        self.file.write_text(SECRET + "\n")
        self.source = f"CREATE SOURCE notes WITH (connector = 'file', path = '{self.file}')"
        self.target = self.enterContext(HttpTarget())

    def weir_as_nobody(self, *words, **options):
        """The build directory may be closed to other accounts."""
        program = f"/proc/self/fd/{self.enterContext(open(self.node.weir, 'rb')).fileno()}"
        os.set_inheritable(int(program.rpartition("/")[2]), True)
        command = [program, *words, "-b", self.node.bootstrap]
        done = subprocess.run(
            command,
            capture_output=True,
            text=True,
            timeout=WAIT_SECONDS,
            close_fds=False,
            cwd="/",
            env={"HOME": "/nonexistent"},
            user=NOBODY,
            group=NOBODY,
            extra_groups=[],
            **options,
        )
        return done.returncode, done.stderr

    def test_statements_of_another_account(self):
        """Property: another account names no file or variable in any statement. Fails if one is accepted or sends a secret."""
        self.start()
        url, file, variable = self.target.url, f"'${{file:{self.file}}}'", "'${env:HOME}'"
        database = f"postgres://me@{url.removeprefix('http://')}/shop"
        sink, lake = "CREATE SINK s FROM t WITH", "CREATE SINK s FROM t WITH (connector = 'lake'"
        registry = (
            f"WITH (topic = 't', format = 'avro', registry_url = '{url}', registry_user = 'me', registry_password = {file})"
        )
        cases = {
            self.source: "paths",
            f"{lake}, url = 'file://{self.node.work}/lake')": "paths",
            f"{lake}, catalog = '{url}', table = 'a.b')": "paths",
            f"{lake}, url = 's3://bucket/a', endpoint = '{url}')": "secret.variables",
            f"{sink} (connector = 'http', url = '{url}', token = {file})": "secret.paths",
            f"{sink} (connector = 'http', url = '{url}', header_x_note = {variable})": "secret.variables",
            f"{sink} (connector = 'http', url = '{url.replace('http', 'https')}', ca_file = '{self.file}')": "secret.paths",
            f"{sink} (connector = 'postgres', url = '{database}?sslrootcert={self.file}')": "secret.paths",
            f"CREATE SOURCE s WITH (connector = 'postgres', url = '{database}', tables = 't', password = {file})": "secret.paths",
            f"CREATE SOURCE s {registry}": "secret.paths",
            f"CREATE SOURCE s (n int) {registry}": "secret.paths",
            f"CREATE TABLE s (n int) {registry}": "secret.paths",
            f"CREATE ENDPOINT e WITH (signature = 'github', secret = {file}) AS INSERT INTO t VALUES (1)": "secret.paths",
        }
        self.assertIn("INSERT 0 1", psql(self.node, "CREATE TABLE t (n int); INSERT INTO t VALUES (1)", user=NOBODY))
        for statement, option in cases.items():
            with self.subTest(statement):
                self.assertIn(f"list them in weir.connectors.{option}", psql(self.node, statement, user=NOBODY))
        for path in "/sql", "/api/query":
            self.assertIn("only the node's owner", curl(self.node, path, "-d", self.source, user=NOBODY))
        self.assertIn("only the node's owner", curl(self.node, "/sql", "-d", self.source, "-H", f"X-Forwarded-For: {OUTSIDE}"))
        self.assertEqual((list(self.node.objects()), self.target.requests), (["t"], []))

    def test_objects_of_the_owner(self):
        """Property: the owner's objects keep their files, and no other account can redirect them.

        Fails if the owner needs an option, or another account changes the file, the destination or the position.
        """
        self.start()
        sink = f"CREATE OR REPLACE SINK s FROM notes WITH (connector = 'http', token = '${{file:{self.file}}}', url = '{{}}')"
        sink = sink.replace("{}", self.target.url)
        self.node.query(self.source)
        self.node.sql(sink)
        self.eventually(lambda: [headers["Authorization"] for _, _, headers, *_ in self.target.requests], [f"Bearer {SECRET}"])
        replaced = self.source.replace("CREATE", "CREATE OR REPLACE").replace("private", "log")
        for statement in replaced, sink.replace(self.target.url, self.target.url + "/other"):
            self.assertIn("only the node's owner", psql(self.node, statement, user=NOBODY))
        self.assertIn("CREATE SINK", psql(self.node, sink, user=NOBODY))
        position = "__weir_source.notes"
        self.assertIn("is reserved", psql(self.node, f"CREATE SINK p FROM notes WITH (topic = '{position}')", user=NOBODY))
        self.assertEqual(status(self.node, f"/topics/{position}", "-d", "{}", user=NOBODY), 403)
        self.node.create_topic("open")
        self.assertEqual(self.weir_as_nobody("produce", "open", input="one\n")[0], 0)
        self.assertIn("as the node's owner", self.weir_as_nobody("produce", position, input="{}\n")[1])
        backup = Path(self.enterContext(temporary_directory()))
        backup.chmod(0o777)
        self.assertEqual(self.weir_as_nobody("backup", "--to", str(backup / "b"))[0], 0)
        self.node.restart()
        with self.file.open("a") as file:
            file.write("later\n")
        self.eventually(lambda: self.node.query("SELECT count(*) FROM notes"), ["2"])

    def test_links_of_another_account(self):
        """Fails if an account that may write to a log's directory makes the owner's source read a private file."""
        self.start()
        logs = Path(self.enterContext(temporary_directory())).resolve()
        os.chown(logs, NOBODY, NOBODY)
        run("sh", "-c", f"cd {logs} && echo first >1.log && ln -s 1.log app.log && ln -s . here", user=NOBODY)
        for name, path in {"one": "app.log", "many": "here/app*.log"}.items():
            self.node.query(f"CREATE SOURCE {name} WITH (connector = 'file', path = '{logs / path}')")
            self.eventually(lambda name=name: self.node.query(f"SELECT * FROM {name}"), ["first"])
        run("ln", "-sfn", self.file, logs / "app.log", user=NOBODY)
        objects = self.node.objects
        self.eventually(lambda: [name for name in ("one", "many") if "another account" not in str(objects()[name])], [])
        self.assertEqual(self.node.query("SELECT * FROM one UNION ALL SELECT * FROM many"), ["first", "first"])
        secret = (
            f"CREATE SINK s FROM one WITH (connector = 'http', token = '${{file:{logs}/app.log}}', url = '{self.target.url}')"
        )
        self.assertIn("another account", self.node.psql(secret).stderr)

    def test_state_topics_of_the_owner(self):
        """Property: another account cannot create, delete or reconfigure the topics of the node's state, on any listener."""
        self.start("auto.create.topics.enable=true")
        self.node.query(self.source)
        self.eventually(lambda: self.node.query("SELECT count(*) FROM notes"), ["1"])
        position, new = "__weir_source.notes", "__weir_source.new"
        before = self.node.command("config", "get", "topic", position)
        for words in (
            ("topic", "delete", position),
            ("topic", "delete-records", position, "--before", "end"),
            ("topic", "alter", position, "--partitions", "2"),
            ("config", "set", "topic", position, "retention.ms=1"),
            ("topic", "create", "__weir_sql_catalog"),
            ("topic", "create", new),
        ):
            with self.subTest(words):
                self.assertIn("run the command as the node's owner", self.weir_as_nobody(*words)[1])
        self.assertNotEqual(self.weir_as_nobody("produce", new, input="{}\n")[0], 0)
        for method, path, body in (
            ("DELETE", f"/{position}", None),
            ("DELETE", f"/{position}/records?all=true", None),
            ("PATCH", f"/{position}/config", {"config": {"retention.ms": 1}}),
            ("POST", f"/{position}/partitions", {"count": 2}),
            ("POST", "", {"name": new}),
        ):
            words = ("-H", "Content-Type: application/json", "-d", json.dumps(body)) if body else ()
            self.assertEqual(status(self.node, f"/api/topics{path}", "-X", method, *words, user=NOBODY), 403, path)
        self.assertEqual(self.node.command("config", "get", "topic", position), before)
        self.assertEqual(status(self.node, "/api/topics", "--json", json.dumps({"name": new})), 200)  # it did not exist
        self.node.restart()
        with self.file.open("a") as file:
            file.write("later\n")
        self.eventually(lambda: self.node.query("SELECT count(*) FROM notes"), ["2"])

    def test_restore_of_another_account(self):
        """Property: another account's restore of SQL objects creates nothing, and the option that it advises works."""
        self.start()
        self.node.query(self.source)
        self.node.query("CREATE MATERIALIZED VIEW lines AS SELECT count(*) FROM notes")
        self.eventually(lambda: self.node.query("SELECT * FROM lines"), ["1"])
        backup = Path(self.enterContext(temporary_directory()))
        backup.chmod(0o777)
        self.assertEqual(self.weir_as_nobody("backup", "--to", str(backup / "b"))[0], 0)
        self.node = self.start_node()
        topics = self.node.command("topic", "list", "--all")
        code, errors = self.weir_as_nobody("restore", str(backup / "b"))
        self.assertNotEqual(code, 0)
        self.assertRegex(errors, "(?s)only the node's owner may restore SQL objects.*--no-sql")
        self.assertNotIn("weir acl", errors)
        self.assertEqual(self.node.command("topic", "list", "--all"), topics)
        code, errors = self.weir_as_nobody("restore", str(backup / "b"), "--no-sql")
        self.assertEqual(code, 0, errors)
        self.assertIn('topic "__weir_source.notes" is not restored', errors)
        self.assertIn("notes", self.node.command("topic", "list"))

    def test_listed_paths(self):
        """Property: a list applies to every account, and leaves the other lists to the owner."""
        self.start(f"weir.connectors.paths={os.path.realpath(os.environ.get('TMPDIR', '/tmp'))}")
        self.assertEqual(psql(self.node, self.source, user=NOBODY), "CREATE SOURCE")
        sink = f"CREATE SINK s FROM notes WITH (connector = 'http', url = '{self.target.url}', token = '${{file:{self.file}}}')"
        self.assertIn("only the node's owner", psql(self.node, sink, user=NOBODY))

    def test_the_nodes_own_connections(self):
        """Property: a webhook that calls its own node is not the owner. Fails if its statement creates the source."""
        self.start()
        headers = "header_content_type => 'application/sql'"
        body = self.source.replace("'", "''") + " /* {{alert.text}} */"
        alert = f"CREATE ALERT a AS SELECT n FROM t NOTIFY webhook(url => '{self.node.url}/sql', body => '{body}', {headers})"
        self.assertIn("CREATE ALERT", psql(self.node, f"CREATE TABLE t (n int); {alert}", user=NOBODY))
        self.assertIn("403", psql(self.node, "TEST ALERT a", user=NOBODY))
        self.assertNotIn("notes", self.node.objects())

    def test_mirrors_and_nodes_of_another_account(self):
        """Property: another account reaches no file through a mirror or a node of its own. Fails if either is accepted."""
        self.start()
        other = self.new_node()
        other.work.chmod(0o777)
        config = other.work / "source.properties"
        config.write_text(f"security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location={self.file}\n")
        config.chmod(0o644)
        create = ("mirror", "create", "m", "--from", self.target.url.removeprefix("http://"))
        self.assertIn("weir.connectors.secret.paths", self.weir_as_nobody(*create, "--source-config", str(config))[1])
        self.assertIn("only the node's owner", self.weir_as_nobody(*create, "--sql")[1])
        other.weir = shutil.copy(self.node.weir, other.work)
        other.popen_options |= {"user": NOBODY, "group": NOBODY, "extra_groups": [], "cwd": "/"}
        other.launch("--join", self.node.bootstrap)
        self.eventually(lambda: not other.is_alive() or " is ready in " in other.log, True)
        self.assertIn("is not authorized to join", other.log)
        self.assertEqual(len(json.loads(self.node.command("cluster", "--json"))["brokers"]), 1)

    def test_users_of_a_secured_node(self):
        """Property: a client that logs in is that user, even a superuser in a process of the owner."""
        node = self.new_node("super.users=User:admin", node_class=OwnedNode)
        node.require_login()
        node.start()
        node.command("user", "add", "admin", "--password-file", "-", text=SECRET + "\n")
        source = f"CREATE SOURCE notes WITH (connector = 'file', path = '{node.log_path.resolve()}')"
        self.assertIn("only the node's owner", curl(node, "/sql", "-u", f"admin:{SECRET}", "-d", source, host="localhost"))
        node.command("sql", "-c", source)


class AccessToken(NodeTest):
    def setUp(self):
        home = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        self.addCleanup(os.close, home)
        self.addCleanup(os.setns, home, os.CLONE_NEWNET)
        os.unshare(os.CLONE_NEWNET)
        subprocess.run(f"ip link set lo up && ip address add {OUTSIDE}/32 dev lo", shell=True, check=True)

    def open_node(self, *arguments):
        node = self.new_node()
        node.overrides += [f"weir.http.listener=0.0.0.0:{node.port + 2}", f"weir.postgres.listener=0.0.0.0:{node.port + 3}"]
        node.arguments += arguments
        return node

    def test_other_machines(self):
        """Property: another machine gets only metrics and probes without the token, and all with it, also after a restart."""
        node = self.open_node()
        node.start()
        token = token_of(node)
        self.assertEqual(stat.S_IMODE((node.work / "data/state/access/token").stat().st_mode), 0o600)
        node.restart()
        self.assertEqual(token_of(node), token)
        for path in "/metrics", "/healthz", "/readyz":
            self.assertEqual(status(node, path, host=OUTSIDE), 200)
        closed = [["/"], ["/views"], ["/api/login"], ["/registry/subjects"], ["/sql", "-d", "SELECT 1"], ["/topics/t", "-d", "1"]]
        for request in closed:
            with self.subTest(request):
                for wrong in [], ["-u", f"me:{token[:-1]}"], ["-u", f"{token}:"], ["-H", "X-Forwarded-For: 127.0.0.1"]:
                    self.assertEqual(status(node, *request, *wrong, host=OUTSIDE), 401)
                for right in ["-u", f"me:{token}"], ["--oauth2-bearer", token]:
                    self.assertEqual(status(node, *request, *right, host=OUTSIDE), 200)
                self.assertEqual(status(node, *request, user=NOBODY), 200)
        self.assertEqual(status(node, "/views", "-H", f"X-Forwarded-For: {OUTSIDE}"), 401)
        self.assertIn("no password supplied", psql(node, "SELECT 1", host=OUTSIDE))
        self.assertIn("is the access token", psql(node, "SELECT 1", host=OUTSIDE, PGPASSWORD=token[:-1]))
        self.assertEqual(psql(node, "SELECT 1", host=OUTSIDE, PGPASSWORD=token), "1")
        self.assertEqual(psql(node, "SELECT 1", user=NOBODY), "1")

    def test_commands(self):
        """Property: Weir's commands take the token from the variable or the link, and the log does not reveal a chosen token."""
        token = "a-token-of-the-operator"
        node = self.open_node()
        node.server_environment["WEIR_ACCESS_TOKEN"] = token
        node.overrides += [f"listeners=PLAINTEXT://:{node.port}", f"advertised.listeners=PLAINTEXT://{OUTSIDE}:{node.port}"]
        node.start()
        url = f"http://{OUTSIDE}:{node.port + 2}"
        query = (node.weir, "sql", "--server", f"{OUTSIDE}:{node.port + 3}", "-c", "SELECT 7")
        self.assertIn("WEIR_ACCESS_TOKEN", run(*query))
        self.assertEqual(run(*query, WEIR_ACCESS_TOKEN=token), "7")
        (node.work / "a.sql").write_text("CREATE TABLE a (n int)")
        load = (node.weir, "sql", "load", node.work / "a.sql", "--url")
        self.assertIn("WEIR_ACCESS_TOKEN", run(*load, url))
        self.assertIn("CREATE TABLE", run(*load, f"{url}/?token={token}"))
        self.assertNotIn("token", run(*load, url, WEIR_ACCESS_TOKEN=token))
        report = run(node.weir, "doctor", "--all", "-b", node.bootstrap)
        self.assertIn("no view, sink or alert has a warning", report)
        self.assertNotIn("weir.http.listener", report)
        self.assertEqual(status(node, "/registry/subjects", host=OUTSIDE), 200)  # as open as the Kafka listener
        self.assertNotIn(token, node.log + node.command("config", "get", "broker", "1"))

    def test_insecure(self):
        """Property: --insecure opens both listeners, and weir doctor reports them."""
        node = self.open_node("--insecure")
        node.start()
        self.assertEqual((status(node, "/views", host=OUTSIDE), psql(node, "SELECT 1", host=OUTSIDE)), (200, "1"))
        self.assertIn("weir.http.listener=0.0.0.0", run(node.weir, "doctor", "-b", node.bootstrap))

    def test_sql_run(self):
        """Property: weir sql run lends its connection to the cluster to no other account without the token."""
        node = self.start_node()
        (node.work / "a.sql").write_text(f"CREATE SOURCE a WITH (connector = 'file', path = '{node.log_path.resolve()}')")
        runner = self.start_node(node_class=SqlRunner, arguments=[node.work / "a.sql", "-b", node.bootstrap])
        self.assertEqual((status(runner, "/views"), psql(runner, "SELECT 1")), (200, "1"))
        self.assertEqual([status(runner, path, user=NOBODY) for path in ("/views", "/metrics")], [401, 200])
        self.assertIn("no password supplied", psql(runner, "SELECT 1", user=NOBODY))
        self.assertEqual(status(runner, "/views", "--oauth2-bearer", token_of(runner), user=NOBODY), 200)
        self.assertEqual(psql(runner, "SELECT 1", user=NOBODY, PGPASSWORD=token_of(runner)), "1")
