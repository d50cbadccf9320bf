"""The recipes of docs/recipes.md on a real node. The expected results are computed in Python, from the same events."""

import json
import random
import re
import signal
from collections import defaultdict
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from pathlib import Path
from uuid import UUID

from support.postgres import PostgresTest

ROOT = Path(__file__).resolve().parents[3]
RECIPES = ROOT / "demo/recipes"
PAGE = (ROOT / "docs/recipes.md").read_text()
BLOCKS = re.findall(r"^```sql\n(.*?)^```$", PAGE, re.MULTILINE | re.DOTALL)
START = datetime(2026, 3, 28, 20, tzinfo=UTC)
MINUTE, HOUR, DAY = timedelta(minutes=1), timedelta(hours=1), timedelta(days=1)


def shown(value):
    """A value as psql prints it."""
    if isinstance(value, datetime):
        return f"{value:%Y-%m-%d %H:%M:%S}+00"
    return "" if value is None else str(value)


def grouped(events, key):
    groups = defaultdict(list)
    for event in events:
        groups[key(event)].append(event)
    return groups.items()


def total(events, field):
    return sum(event[field] for event in events)


def sessions_of(views):
    rows = []
    for user, own in grouped(sorted(views, key=lambda view: (view["at"], view["page"])), lambda view: view["user_id"]):
        sessions = []
        for view in own:
            if not sessions or view["at"] - sessions[-1][-1]["at"] > 30 * MINUTE:
                sessions.append([])
            sessions[-1].append(view)
        rows += [(user, session[0]["at"], session[-1]["at"], len(session), session[0]["page"]) for session in sessions]
    return rows


def funnel_of(steps):
    days = defaultdict(lambda: (set(), set(), set()))
    for user, own in grouped(steps, lambda step: step["user_id"]):
        for visit in (step["at"] for step in own if step["step"] == "visit"):
            reached = visit
            for name, users in zip(("visit", "cart", "purchase"), days[visit.date()], strict=True):
                times = [step["at"] for step in own if step["step"] == name and reached <= step["at"] <= visit + HOUR]
                if not times:
                    break
                reached = min(times)
                users.add(user)
    return [(day, *map(len, users)) for day, users in days.items()]


def balances_of(events):
    accounts = grouped(events, lambda event: event["account"])
    return [(name, total(own, "amount"), max(event["version"] for event in own)) for name, own in accounts]


class RecipesTest(PostgresTest):
    maxDiff = None

    def setUp(self):
        self.random = random.Random(1)

    def load(self, recipe, topic, partitions=3):
        self.node, self.topic = self.start_node(), topic
        if partitions:
            self.node.create_topic(topic, partitions)
        self.node.command("sql", "load", RECIPES / recipe)

    def send(self, events, partitions=3, **fields):
        values = [json.dumps(event, default=str) for event in events]
        self.node.produce(self.topic, [{"value": value, "partition": i % partitions, **fields} for i, value in enumerate(values)])

    def amount(self):
        return Decimal(self.random.randrange(1, 100_000)).scaleb(-2)

    def moment(self):
        """Multiples of ten minutes often fall exactly on the bounds of sessions and joins. They span midnight."""
        return START + self.random.randrange(48) * 10 * MINUTE

    def disordered_halves(self, events):
        events = events + self.random.choices(events, k=len(events) // 2)
        self.random.shuffle(events)
        return events[::2], events[1::2]

    def expect(self, view, rows):
        self.node.query(f"REFRESH MATERIALIZED VIEW {view}")
        expected = sorted("|".join(map(shown, row)) for row in rows)
        self.eventually(lambda: sorted(self.node.query(f"SELECT * FROM {view}")), expected)

    def expect_sink(self, topic, fields, rows):
        def written():
            values = [json.loads(value, parse_float=Decimal) for _, value in self.node.sink_records(topic)]
            return sorted((tuple(value[field] for field in fields) for value in values), key=str)

        self.eventually(lambda: topic in self.node.command("topic", "list").split())
        self.eventually(written, sorted(rows, key=str))

    def check_disorder(self, view, events, model):
        """Sends the events shuffled and with duplicates, and kills the node halfway. Returns what was sent."""
        first, second = self.disordered_halves(events)
        self.send(first)
        self.expect(view, model(first))
        self.node.restart()
        self.send(second)
        self.expect(view, model(first + second))
        return first + second

    def check_lateness(self, view, sent, model, newer, late):
        """Sends `newer` to every partition, which advances the watermark, and then the events `late`."""
        self.send([newer] * 3)
        rows = model(sent + [newer] * 3)
        self.expect(view, rows)
        self.eventually(lambda: datetime.fromisoformat(self.node.request(f"/views/{view}")["watermark"]) > START + 2 * DAY)
        self.send(late)
        self.eventually(lambda: f" {len(late)} late row" in self.node.psql(f"SELECT * FROM {view}").stderr)
        self.expect(view, rows)

    def test_page_shows_the_files(self):
        """Property: the page has each file verbatim. Fails if one of them changes alone, or if a recipe has no test."""
        files = {path.stem: path.read_text() for path in RECIPES.glob("*.sql")}
        self.assertEqual(dict(re.findall(r"`demo/recipes/([\w-]+)\.sql`.*?```sql\n(.*?)```", PAGE, re.DOTALL)), files)
        self.assertEqual(BLOCKS[len(files) :], BLOCKS[-2:], "only the two blocks that test_event_sourcing runs have no file")
        for name in files:
            self.assertIn(f"test_{name.replace('-', '_')}", dir(self))
            self.assertIn(f"```yaml\n{(RECIPES / f'{name}.test.yaml').read_text()}```", PAGE)

    def test_deduplication(self):
        """Property: each payment counts once. Fails if a duplicate passes after a crash, or after its state has expired."""

        def payment(name, paid_at):
            return {"id": name, "merchant": self.random.choice("abc"), "amount": self.amount(), "paid_at": paid_at}

        def totals_of(sent):
            unique = {one["id"]: one for one in sent}.values()
            return [(name, len(own), total(own, "amount")) for name, own in grouped(unique, lambda one: one["merchant"])]

        self.load("deduplication.sql", "payments")
        payments = [payment(f"p{number}", self.moment()) for number in range(200)]
        newer, marker = payment("newer", START + 3 * DAY), payment("marker", START + 3 * DAY)
        sent = self.check_disorder("merchant_totals", payments, totals_of)
        self.check_lateness("merchant_totals", sent, totals_of, newer, [payments[0], payment("late", START)])
        self.send([marker])
        self.expect_sink("payments.unique", ("id", "amount"), [(one["id"], one["amount"]) for one in [*payments, newer, marker]])

        def stored_rows(name):
            return sum(int(line.split("|")[5]) for line in self.node.query(f"SHOW STATISTICS FOR {name}"))

        self.eventually(lambda: stored_rows("merchant_totals") + stored_rows("payments_out") < 20, what="old payments to expire")

    def test_sessions(self):
        """Property: sessions do not depend on the order of arrival. Fails if they are not merged, closed or deleted."""
        self.load("sessions.sql", "page_views")
        views = [{"user_id": number % 15, "page": f"/{number}", "at": self.moment()} for number in range(200)]
        sent = self.check_disorder("sessions", views, sessions_of)
        self.check_lateness("sessions", sent, sessions_of, views[0] | {"at": START + 3 * DAY}, views[:1])
        after_ttl = [views[0] | {"at": START + 40 * DAY}] * 3
        self.send(after_ttl)
        self.expect("sessions", sessions_of(after_ttl))

    def test_funnel(self):
        """Property: steps count in the order of their event times, within an hour. Fails if arrival or repetition matters."""
        self.load("funnel.sql", "steps")
        names = ("visit", "cart", "purchase")
        steps = [{"user_id": number % 60, "step": self.random.choice(names), "at": self.moment()} for number in range(900)]
        for _, visited, added, purchased in funnel_of(steps):
            self.assertTrue(visited > added > purchased > 0)
        sent = self.check_disorder("daily_funnel", steps, funnel_of)
        visit = {"user_id": 99, "step": "visit", "at": START}
        self.check_lateness("daily_funnel", sent, funnel_of, visit | {"at": START + 3 * DAY}, [visit])

    def test_enrichment(self):
        """Property: the view has each customer's current country, and the sink the country when the order arrived.

        Fails if a change is lost while the node is down, or if an order is dropped or written again.
        """
        postgres = self.start_postgres()
        postgres.query("CREATE ROLE cdc LOGIN REPLICATION", "CREATE DATABASE crm OWNER cdc")
        countries, orders, enriched = {}, [], []

        def change(*statements):
            rows = postgres.query("SET ROLE cdc", *statements, "SELECT * FROM customers", database="crm")
            countries.clear()
            countries.update((int(row.split("|")[0]), row.split("|")[1]) for row in rows)

        def check_view():
            groups = grouped(orders, lambda order: countries.get(order["customer_id"]))
            self.expect("revenue_by_country", [(country, total(own, "total")) for country, own in groups])

        def check_new_orders():
            new = [{"id": len(orders) + number, "customer_id": number % 5, "total": self.amount()} for number in range(20)]
            new.append(new[0])
            self.send(new)
            orders.extend(new)
            enriched.extend((order["id"], order["total"], countries.get(order["customer_id"])) for order in new)
            check_view()
            self.expect_sink("orders.enriched", ("id", "total", "country"), enriched)

        change("CREATE TABLE customers (id int PRIMARY KEY, country text)")
        (postgres.directory / "crm.properties").write_text("password=unused\n")
        text = (RECIPES / "enrichment.sql").read_text().replace("/etc/weir", str(postgres.directory))
        file = postgres.directory / "enrichment.sql"
        file.write_text(re.sub(r"(?<=@)[^/]+", f"127.0.0.1:{postgres.port}", text))
        self.load(file, "orders")
        check_new_orders()
        # The view and the sink share a job, so the view shows when the lookup has a change.
        change("INSERT INTO customers VALUES (1, 'DE'), (2, 'FR'), (3, 'DE')")
        check_view()
        check_new_orders()
        self.node.stop(signal.SIGKILL)
        change("UPDATE customers SET country = 'PL' WHERE id = 1", "DELETE FROM customers WHERE id = 2")
        self.node.start()
        check_view()
        check_new_orders()

    def test_abandoned_visit(self):
        """Property: only three views and then leaving match. Fails if a purchase, a slow visit or a crash is handled wrongly."""
        start = datetime.now(UTC).replace(microsecond=0) - 50 * MINUTE
        names = {"v": "view", "p": "purchase", "l": "leave", "c": "click"}
        visits = ["vvvl", "vvl", "vvvpl", "vcvvvl", "vvv" + "c" * 27 + "lccc"]
        events = [
            {"user_id": user, "event": names[letter], "product": f"p{9 - minute}", "at": start + minute * MINUTE}
            for user, visit in enumerate(visits)
            for minute, letter in enumerate(visit)
        ]
        events.sort(key=lambda event: event["at"])
        self.load("abandoned-visit.sql", "activity", partitions=1)
        self.send(events[:15], partitions=1)
        self.expect("abandoned_visits", [])
        self.node.restart()
        self.send(events[15:], partitions=1)
        rows = [(0, "p9, p8, p7", start + 3 * MINUTE), (3, "p9, p7, p6, p5", start + 5 * MINUTE)]
        self.expect("abandoned_visits", rows)
        subjects = {f"User {user} left after viewing {products}" for user, products, _ in rows}
        self.eventually(lambda: {mail["Subject"] for mail in list(self.node.mail.messages)}, subjects)

    def test_silent_device(self):
        """Property: each silence sends one e-mail and one resolution. Fails if a crash or an old heartbeat sends another."""
        # Only firings of the last hour are sent. The heartbeats of the fan advance the event time.
        start = datetime.now(UTC).replace(microsecond=0) - 45 * MINUTE

        def beat(*beats):
            self.send([{"device": device, "at": start + minute * MINUTE} for device, minute in beats], partitions=1)

        def mails():
            """A message that is in doubt at the crash is repeated with the same ID."""
            return list({mail["Message-ID"]: mail for mail in list(self.node.mail.messages)}.values())

        def expect_subjects(*subjects):
            self.eventually(lambda: tuple(mail["Subject"] for mail in mails()), subjects)

        silent, resolved = "pump is silent", "[RESOLVED] pump is silent"
        self.load("silent-device.sql", "heartbeats", partitions=1)
        beat(("fan", 0), ("pump", 1), ("pump", 0), ("fan", 9), ("fan", 13))
        expect_subjects(silent)
        self.node.restart()
        beat(("pump", 1), ("pump", 0), ("fan", 20), ("pump", 22), ("fan", 23))
        expect_subjects(silent, resolved)
        beat(("fan", 31), ("fan", 40))
        expect_subjects(silent, resolved, silent)
        for mail, minute in zip(mails()[::2], (1, 22), strict=True):
            self.assertIn(f"{start + minute * MINUTE:%H:%M:%S}", mail.get_payload(decode=True).decode())

    def test_delayed_delivery(self):
        """Property: a reminder is written once, at its latest due time. Fails if it is early, or a crash repeats or loses it.

        Also fails if one that was canceled or postponed is written.
        """

        def delivered():
            lines = self.node.command("consume", "reminders.due", "--read-committed", "--json").splitlines()
            return [record for record in map(json.loads, lines) if record["key"].startswith(f"{seconds} ")]

        def expect_delivered(*names):
            self.eventually(lambda: sorted(record["key"].split()[1] for record in delivered()), sorted(names))

        def insert(name, due):
            return f"INSERT INTO reminders VALUES ('{seconds} {name}', '{due}')"

        def move(name, due):
            return f"UPDATE reminders SET due = '{due}' WHERE id = '{seconds} {name}'"

        self.load("delayed-delivery.sql", "reminders", partitions=1)
        self.eventually(lambda: "reminders.due" in self.node.command("topic", "list").split())
        # The sink must read the changes before the due time. A slow machine tries again with a longer delay.
        for seconds in (2, 8, 32, 128):
            due = datetime.now(UTC).replace(microsecond=0) + timedelta(seconds=seconds)
            later = due + timedelta(seconds=2)
            names = ("kept", "canceled", "postponed", "distant")
            self.node.query(*(insert(name, due) for name in names), insert("advanced", due + DAY), insert("overdue", START))
            self.eventually(delivered)
            changes = [move("postponed", later), move("distant", due + DAY), move("advanced", due)]
            self.node.query(*changes, f"DELETE FROM reminders WHERE id = '{seconds} canceled'", insert("marker", START))
            self.eventually(lambda: any(record["key"].endswith("marker") for record in delivered()))
            self.node.stop(signal.SIGKILL)
            if datetime.now(UTC) < due:
                break
            self.node.start()
        self.eventually(lambda: datetime.now(UTC) > due)
        self.node.start()
        expect_delivered("overdue", "marker", "kept", "advanced", "postponed")
        self.node.restart()
        self.node.query(insert("last", datetime.now(UTC).replace(microsecond=0) + timedelta(seconds=1)))
        expect_delivered("overdue", "marker", "kept", "advanced", "postponed", "last")
        for record in delivered():
            due = datetime.fromisoformat(json.loads(record["value"])["due"])
            self.assertGreaterEqual(record["timestamp"], due.timestamp() * 1000)

    def test_event_sourcing(self):
        """Property: the view, AS OF and a later view agree with the log. Fails if a version counts twice or is replaced."""
        as_of, turnover = BLOCKS[-2:]
        (append,) = re.findall(r"^    (INSERT INTO account_events .*);$", PAGE, re.MULTILINE)
        cutoff = int(datetime.fromisoformat(as_of.split("'")[1]).timestamp()) * 1000
        self.load("event-sourcing.sql", "account_events", partitions=None)
        log = [
            {"account": account, "version": version, "amount": self.amount()}
            for account in ("ann", "bob")
            for version in (1, 2, 3)
        ]
        for event in log:
            key = json.dumps({"account": event["account"], "version": event["version"]}, separators=(",", ":"))
            self.send([event | {"event_id": UUID(int=0)}], partitions=1, key=key, timestamp=cutoff)
        self.expect("balances", balances_of(log))
        earlier = self.node.query("SELECT * FROM balances")
        append = append.replace("$1", f"'{UUID(int=1)}'").replace("$2", f"'{UUID(int=2)}'")
        self.node.query(append)
        log += [{"account": "ann", "version": version, "amount": Decimal(amount)} for version, amount in ((4, -30), (5, -1))]
        self.node.restart()
        for repeated in (append, append.replace("'ann', 4", "'ann', 6")):
            self.assertIn("duplicate key", self.node.psql(repeated).stderr)
        self.expect("balances", balances_of(log))
        self.assertCountEqual(self.node.query(as_of), earlier)
        self.node.query(turnover)
        accounts = grouped(log, lambda event: event["account"])
        self.expect("turnover", [(account, sum(abs(event["amount"]) for event in own)) for account, own in accounts])
