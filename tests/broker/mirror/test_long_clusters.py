"""Mirrors between clusters of three nodes, with elections on both sides."""

from clients import TIMEOUT_MS, Producer, config_entries
from load import wait_for_progress, writing
from mirrored import MirrorTest, log_of, wait, write_every_kind, write_with_ids_of


def leader_of(client, topic):
    return client.server.named(wait(lambda: max(client.partition(topic)["LeaderId"], 0)))


def recover(client):
    client.server.start().wait_for_replicas()


def each_leader(client, topic):
    """Makes each of the three replicas of the first partition its leader, and yields."""
    for _ in range(3):
        client.elect_next(topic)
        yield


def stored_bytes(client, topic):
    return b"".join(batch.data for batch in client.batches(topic))


class ClustersTest(MirrorTest):
    def test_elections_and_a_to_b_to_a(self):
        a, b = self.start_weir(nodes=3), self.start_weir(nodes=3)
        a.create_topic("load", partitions=3)
        a.create_topic("kinds")
        forth = self.create_mirror(a, b)
        with writing(a, "load"):
            for side in (a, b, a, b):
                write_every_kind(a, "kinds")
                side.elect_next("load")
                wait_for_progress(forth, "load")
                leader_of(side, "load").kill()
                wait_for_progress(forth, "load")
                recover(side)
        # The log start must not move to the offset at which a new leader resumed.
        for index, _ in enumerate(each_leader(b, "kinds")):
            a.delete_records("kinds", 3 + 3 * index)
            forth.wait_until_equal("kinds")
        a.commit("readers", "kinds", 20)
        forth.promote()
        for _ in each_leader(b, "load"):
            forth.wait_until_equal("load")

        # A batch that was copied back would have a new leader epoch.
        original = stored_bytes(a, "load")
        write_every_kind(b, "kinds")
        b.commit("readers", "kinds", 30)
        with writing(b, "load"):
            back = self.create_mirror(b, a, name="back")
            for side in (a, b):
                side.elect_next("load")
                wait_for_progress(back, "load")
        back.promote()
        for _ in each_leader(a, "load"):
            back.wait_until_equal("load", "kinds")
            self.assertTrue(stored_bytes(a, "load").startswith(original))
        self.assertEqual(a.committed("readers", "kinds").offset, 30)
        write_every_kind(a, "kinds")

    def test_disaster_and_failback(self):
        """Fails if a follower keeps the copied producer state, an open transaction or a truncated record."""
        a, b = self.start_weir(nodes=3), self.start_weir(nodes=3)
        a.create_topic("events")
        unfinished = Producer(a, "unfinished")
        producers = [one for one in (Producer(b) for _ in range(5)) if one.id != unfinished.id]
        write_with_ids_of(producers, a, "events")
        unfinished.append("events", ["unfinished"])
        forth = self.create_mirror(a, b)
        forth.wait_until_equal("events")
        common = stored_bytes(a, "events")
        for node in b.server:
            node.stop()
        a.append("events", ["never copied"] * 50)
        unfinished.commit()
        for node in a.server:
            node.kill()
        recover(b)

        forth.promote("--force")
        leader_of(b, "events").kill()
        self.assert_stored(producers.pop(), "events")
        recover(b)
        for _ in each_leader(b, "events"):
            self.assert_stored(producers.pop(), "events")
            self.assertNotIn("unfinished", b.values("events"))

        recover(a)
        # This replica misses the truncation.
        leader_of(a, "events").stop()
        back = self.create_mirror(b, a, "--truncate", name="back")
        back.wait_until_equal("events")
        recover(a)
        for _ in each_leader(a, "events"):
            b.append("events", ["later"])
            back.wait_until_equal("events")
            self.assertTrue(stored_bytes(a, "events").startswith(common))

    def test_unclean_election_in_the_source(self):
        """One mirror is down during the election and must compare batches. The other still knows the source's leader epoch."""
        source, stopped, suspended = self.start_weir(nodes=3), self.start_weir(), self.start_weir()
        topic = {"Name": "events", "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": [{"BrokerIds": [2, 3]}]}
        source.call("CreateTopics", Topics=[topic | {"Configs": config_entries(["min.insync.replicas=1"])}], TimeoutMs=TIMEOUT_MS)
        source.append("events", ["common"])
        mirrors = [self.create_mirror(source, target) for target in (stopped, suspended)]
        first, leader, follower = source.server
        follower.stop()
        source.append("events", ["lost"])
        for mirror in mirrors:
            mirror.wait_until_equal("events")
        before = log_of(source, "events")

        stopped.server.stop()
        suspended.server.pause()
        leader.kill()
        follower.start()
        wait(lambda: {broker["NodeId"] for broker in source.call("Metadata", Topics=[])["Brokers"]}, {1, 3})
        first.command("cluster", "elect", "--topic", "events", "--yes")
        wait(lambda: source.partition("events")["LeaderId"], 3)
        self.assertEqual([source.append("events", ["anew"]) for _ in range(3)], [1, 2, 3])
        stopped.server.start()
        suspended.server.resume()
        for mirror in mirrors:
            mirror.wait_for_error("events", "diverge")
            self.assertEqual(log_of(mirror.target, "events"), before)
            mirror.create("--replace", "--truncate").wait_until_equal("events")
