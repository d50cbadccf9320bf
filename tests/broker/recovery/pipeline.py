"""A pipeline with every kind of SQL object, its outside targets, and a judge that reads only those and `weir recovery status`."""

import collections
import contextlib
import http.client
import json
import re
from pathlib import Path

from sql.streaming.alert_receiver import Receiver
from support.cluster import retry
from support.http_target import HttpTarget
from support.mysql import running_mysql
from support.node import temporary_directory
from support.pins import require_pinned
from support.postgres import running_postgres

require_pinned("pyarrow")

PARTITIONS = 2
CUSTOMERS = 5
TOPIC_SINKS = ("invoices", "receipts")
CONNECTOR_SINKS = ("warehouse", "lake", "balances", "service")
OUTPUTS = (*TOPIC_SINKS, "warehouse", "lake", "service", "paid")
SOURCES = ("shop", "store")  # of PostgreSQL and MySQL


def run(weir, *words):
    """`weir` is a Cluster, also for a single node."""
    return weir.live().command(*map(str, words))


def recoveries(weir):
    return [json.loads(line) for line in run(weir, "recovery", "status", "--json").splitlines()]


def register_schema(weir, kind):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", weir.live().port + 2)) as connection:
        body = json.dumps({"schema": json.dumps(kind)})
        connection.request("POST", f"/registry/subjects/{kind}/versions", body, {"Content-Type": "application/json"})
        return json.load(connection.getresponse()).get("id")


def take_jobs(weir, count):
    return run(weir, "consume", "jobs", "--share-group", "workers", "--max", count).split()


def first_open_job(weir):
    return weir.live().query("SELECT committed_offset FROM weir.consumer_lag WHERE group_id = 'workers'")


class Pipeline:
    """Order number n has one record. `places` has its partition and offset in the cluster that it was written to."""

    def __init__(self, test):
        self.test = test
        self.postgres = test.show_log_on_failure(test.enterContext(running_postgres()))
        self.mysql = test.show_log_on_failure(test.enterContext(running_mysql()))
        self.service = test.enterContext(HttpTarget())
        self.create_service = f"CREATE SINK service AS SELECT n FROM orders WITH (connector = 'http', url = '{self.service.url}')"
        self.receiver = test.enterContext(Receiver())
        self.lake = Path(test.enterContext(temporary_directory())).resolve()
        self.places = []
        self.schema_id = None
        self.ends = [0] * PARTITIONS
        self.postgres.query("CREATE TABLE stock (n int PRIMARY KEY)")
        self.mysql.create_user()
        self.mysql.query("CREATE DATABASE store; CREATE TABLE store.stock (n int PRIMARY KEY)")

    def deploy(self, weir, *topic_options):
        run(weir, "topic", "create", "orders", "--partitions", PARTITIONS, *topic_options)
        target = f"connector = 'postgres', url = '{self.postgres.url()}'"
        for statements in (
            f"""CREATE SOURCE orders (n int) WITH (topic = 'orders');
            CREATE SOURCE shop WITH ({target}, tables = 'stock');
            CREATE SOURCE store WITH (connector = 'mysql', url = '{self.mysql.url("store")}', tables = 'stock');
            CREATE TABLE customers (id int PRIMARY KEY);
            CREATE MATERIALIZED VIEW counts AS SELECT n % {CUSTOMERS} AS id, count(*) AS orders FROM orders GROUP BY 1""",
            "CREATE MATERIALIZED VIEW total AS SELECT sum(orders) AS orders FROM counts",
            "CREATE MATERIALIZED VIEW seen AS SELECT n FROM orders",
            "CREATE SINK invoices AS SELECT n FROM orders",
            "CREATE SINK receipts AS SELECT n FROM orders WITH (transactional = true)",
            f"CREATE SINK warehouse AS SELECT n FROM orders WITH ({target}, table = 'orders')",
            f"CREATE SINK balances FROM counts WITH ({target}, table = 'balances')",
            self.create_service,
            f"""CREATE SINK lake AS SELECT n FROM orders
                WITH (connector = 'lake', url = 'file://{self.lake}/orders', commit_interval = '100 ms')""",
            f"""CREATE ALERT paid AS SELECT n FROM orders
                NOTIFY webhook(url => '{self.receiver.url}/', body => '{{"n": {{{{n}}}}}}')""",
            f"INSERT INTO customers SELECT * FROM generate_series(1, {CUSTOMERS})",
        ):
            weir.live().query(statements)

    def use_as_client(self, weir, *topic_options):
        """Registers a schema, and lets a share group acknowledge two of three jobs."""
        self.schema_id = retry(lambda: register_schema(weir, "string"))
        run(weir, "topic", "create", "jobs", "--partitions", 1, *topic_options)
        run(weir, "config", "set", "group", "workers", "share.auto.offset.reset=earliest")
        weir.live().produce("jobs", [{"value": 0}, {"value": 1}])
        self.test.assertEqual(take_jobs(weir, 2), ["0", "1"])
        weir.live().produce("jobs", [{"value": 2}])
        retry(lambda: first_open_job(weir), ["2"])

    def order(self, weir, count):
        """Produces the next orders, adds them to the captured tables, and returns their numbers."""
        numbers = range(len(self.places), len(self.places) + count)
        for n in numbers:
            self.places.append((n % PARTITIONS, self.ends[n % PARTITIONS]))
            self.ends[n % PARTITIONS] += 1
        weir.live().produce("orders", [{"partition": n % PARTITIONS, "value": {"n": n}} for n in numbers])
        self.postgres.query(f"INSERT INTO stock SELECT * FROM generate_series({numbers[0]}, {numbers[-1]})")
        self.mysql.query(f"INSERT INTO store.stock VALUES {', '.join(f'({n})' for n in numbers)}")
        return set(numbers)

    def lake_rows(self):
        import pyarrow.parquet

        metadata = self.lake / "orders/metadata"
        version = (metadata / "version-hint.text").read_text()
        snapshots = json.loads((metadata / f"v{version}.metadata.json").read_text()).get("snapshots", [])

        def paths(url, suffix):
            return re.findall(rf"file://(/[\w/-]+\.{suffix})", Path(url.removeprefix("file://")).read_text("latin-1"))

        manifests = paths(snapshots[-1]["manifest-list"], "avro") if snapshots else []
        files = [file for manifest in manifests for file in paths(manifest, "parquet")]
        return [n for file in files for n in pyarrow.parquet.read_table(file)["n"].to_pylist()]

    def output(self, weir, name):
        """How often the target of an object has each order."""
        if name in TOPIC_SINKS:
            return collections.Counter(json.loads(value)["n"] for _, value in weir.live().sink_records(name))
        if name == "service":
            return collections.Counter(item["n"] for item in self.service.items())
        if name == "paid":
            return collections.Counter(body["n"] for _, _, body in self.receiver.requests)
        return collections.Counter(self.lake_rows() if name == "lake" else map(int, self.postgres.query("SELECT n FROM orders")))

    def outside(self):
        """All that a recovery must not change while it is open."""
        slots = self.postgres.query("SELECT slot_name FROM pg_replication_slots WHERE active ORDER BY 1")
        return [*(self.output(None, name) for name in ("warehouse", "lake", "service", "paid")), self.balances(), slots]

    def balances(self):
        return self.postgres.query("SELECT id, orders FROM balances ORDER BY id")

    def wait_for(self, weir, orders, names=OUTPUTS):
        for name in names:
            retry(lambda name=name: orders - self.output(weir, name).keys(), set(), what=f"the orders to reach {name}")

    def wait_until_current(self, weir, orders):
        self.wait_for(weir, orders)
        retry(self.balances, weir.live().query("REFRESH MATERIALIZED VIEW counts", "SELECT * FROM counts ORDER BY id"))
        self.wait_for_sources(weir)

    def wait_for_sources(self, weir):
        for name in SOURCES:
            count = f"SELECT count(*) FROM {name}.stock"
            retry(lambda count=count: weir.live().query(count), [str(len(self.places))], what=f"the captured table of {name}")


class Verdict:
    """What the last recovery of `weir` has listed. Create it before new orders are produced."""

    def __init__(self, pipeline, weir):
        self.pipeline, self.weir, self.test = pipeline, weir, pipeline.test
        forks = retry(lambda: recoveries(weir))[-1]["forks"]
        pipeline.ends = [fork["offset"] for fork in forks if fork["topic"] == "orders"]
        self.old = set(range(len(pipeline.places)))
        self.lost = {n for n in self.old if pipeline.places[n][1] >= pipeline.ends[pipeline.places[n][0]]}

    def effects(self, name):
        return [effect for effect in recoveries(self.weir)[-1]["effects"] if effect["object"] == name]

    def listed(self, name, kind):
        """The old orders within the ranges of an effect."""
        ranges = [one for one in self.effects(name) if one["effect"] == kind and one.get("topic") == "orders"]
        places = {(one["partition"], offset) for one in ranges for offset in range(one["first_offset"], one["end_offset"])}
        return {n for n in self.old if self.pipeline.places[n] in places}

    def check_output(self, name, new, in_doubt):
        """`in_doubt` has the orders for which the test has injected a lag."""
        self.pipeline.wait_for(self.weir, new, [name])
        counts = self.pipeline.output(self.weir, name)
        self.test.assertEqual({n: counts[n] for n in new if counts[n] != 1}, {}, f"new orders in {name}")
        repeated, may_repeat = {n for n in self.old if counts[n] > 1}, self.listed(name, "may_repeat")
        if any(one["effect"] == "may_repeat" and "topic" not in one for one in self.effects(name)):
            may_repeat |= in_doubt  # an alert also lists, without a range, the messages that it was sending
        self.test.assertLessEqual(repeated, may_repeat, f"{name} has repeated orders that are not listed")
        self.test.assertLessEqual(may_repeat | self.listed(name, "includes_lost"), in_doubt, f"a range of {name} is too wide")
        if name in ("warehouse", "lake"):  # the others cannot read their targets
            written = {n for n in self.lost if counts[n] > 0}
            retry(lambda: written - self.listed(name, "includes_lost"), set(), what=f"the lost orders of {name} to be listed")
        if name == "paid" and recoveries(self.weir)[-1]["kind"] != "promotion":
            self.test.assertIn("may_repeat", [one["effect"] for one in self.effects(name)])
        missing = {n for n in self.old if counts[n] == 0}
        if name not in TOPIC_SINKS:
            return self.test.assertEqual(missing, set(), f"{name} has lost rows")
        listed = sum(one["end_offset"] - one["first_offset"] for one in self.effects(name) if one["effect"] == "lacks_output")
        self.test.assertLessEqual(len(missing - self.lost), listed, f"{name} lacks orders that are not listed")

    def check_views(self, new):
        expected = len(self.old - self.lost) + len(new) + len(self.listed("counts", "includes_lost"))
        retry(lambda: self.weir.live().query("SELECT orders FROM total"), [str(expected)], what="the view of a view")
        retry(self.pipeline.balances, self.weir.live().query("SELECT * FROM counts ORDER BY id"), what="the keyed sink")

    def check_clients(self):
        schema_id = self.pipeline.schema_id
        retry(lambda: self.weir.live().request(f"/registry/schemas/ids/{schema_id}")["schema"], '"string"')
        self.test.assertGreater(retry(lambda: register_schema(self.weir, "long")), schema_id)
        self.test.assertEqual(take_jobs(self.weir, 1), ["2"])

    def resume_stopped_sinks(self):
        """As the manual says. A sink that can continue exactly must not need it."""

        def is_stopped(name):
            return any(one["effect"] == "stopped" for one in self.effects(name))

        def is_decided(name):
            state = self.weir.live().objects()[name]["connector"]["state"]
            return state == "running" or (state == "failed" and is_stopped(name))

        for name in ("balances", "service"):
            retry(lambda name=name: is_decided(name), what=f"sink {name} to compare its target")
            if is_stopped(name):
                self.weir.live().query(f"ALTER SINK {name} RESUME KEEP ROWS")
