"""Writers on all nodes append to shared accounts while nodes fail."""

import importlib
import json
import os
import random
import threading
import uuid
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from support.cluster import ClusterTest
from support.pins import require_pinned

IS_LONG = os.environ.get("WEIR_LONG") == "1"
WRITERS = 16
ACCOUNTS = ("ann", "bob", "cy", "di")
COMMANDS_PER_FAULT = 60
TABLE = """CREATE TABLE events (account text, version int, command uuid, amount int, PRIMARY KEY (account, version))
    WITH (on_conflict = 'error', partition_by = 'account', partitions = 3)"""
STATE = "SELECT coalesce(max(version), 0), coalesce(sum(amount), 0) FROM events WHERE account = %s"
APPEND = "INSERT INTO events VALUES (%s, %s, %s, %s), (%s, %s, %s, %s)"


class EventStoreTest(ClusterTest):
    def write(self, number):
        """A command is a withdrawal and its fee, or two deposits if the balance is too low."""
        chance, port = random.Random(number), self.cluster[number % 3].port + 3
        while not self.done.is_set():
            try:
                with self.psycopg.connect(host="127.0.0.1", port=port, user="me", dbname="weir", autocommit=True) as session:
                    while not self.done.is_set():
                        account, command = chance.choice(ACCOUNTS), uuid.uuid4()
                        version, balance = session.execute(STATE, [account]).fetchone()
                        first, second = (-30, -1) if balance >= 31 else (40, 10)
                        try:
                            session.execute(APPEND, [account, version + 1, command, first, account, version + 2, command, second])
                            self.acknowledged.append(str(command))
                        except self.psycopg.errors.UniqueViolation:
                            self.rejected.append(str(command))
            except self.psycopg.Error:  # the outcome is unknown
                self.done.wait(0.1)

    def wait_for_progress(self):
        goal = len(self.acknowledged) + COMMANDS_PER_FAULT
        self.expect(lambda: len(self.acknowledged) >= goal)

    def leader(self):
        (leader,) = self.expect(
            lambda: self.cluster.live().query("SELECT leader FROM weir.partitions WHERE topic = 'events' LIMIT 1")
        )
        return self.cluster.named(leader)

    def kill(self, node):
        node.kill()
        self.wait_for_progress()
        self.cluster.start()

    def freeze(self, node):
        node.pause(node.pids("both"))
        self.expect(lambda: self.leader() is not node)
        self.wait_for_progress()
        node.resume()

    def test_faults(self):
        """Property: each version has one winner, each acknowledged command remains, no command is half stored, and no balance is
        negative. Fails if a new leader accepts a stale read, or if a batch that is sent again counts as a conflict."""
        require_pinned("psycopg")
        self.psycopg = importlib.import_module("psycopg")
        self.cluster = self.start_cluster()
        self.cluster[0].query(TABLE)
        self.done, self.acknowledged, self.rejected = threading.Event(), [], []
        with ThreadPoolExecutor(WRITERS) as pool:
            writers = [pool.submit(self.write, number) for number in range(WRITERS)]
            try:
                for fault in [self.kill, self.freeze] * 2 if IS_LONG else [self.kill]:
                    self.cluster.wait_for_replicas()
                    self.wait_for_progress()
                    fault(self.leader())
                self.wait_for_progress()
            finally:
                self.done.set()
                for node in self.cluster.running():
                    node.resume()
            for writer in writers:
                writer.result()
        lines = self.cluster[0].command("consume", "events", "--json").splitlines()
        events = [json.loads(json.loads(line)["value"]) for line in lines]
        for account in ACCOUNTS:
            own, balance = [event for event in events if event["account"] == account], 0
            self.assertEqual([event["version"] for event in own], list(range(1, len(own) + 1)))
            for event in own:
                balance += event["amount"]
                self.assertGreaterEqual(balance, 0)
        stored = Counter(event["command"] for event in events)
        self.assertEqual(set(stored.values()), {2})
        self.assertEqual(set(self.acknowledged) - set(stored), set())
        self.assertEqual(set(self.rejected) & set(stored), set())
        self.assertTrue(self.rejected, "the writers never competed")
