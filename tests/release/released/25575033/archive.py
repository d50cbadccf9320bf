"""The options, the results and the base class of the tests that are specific to these archives."""

import re
from pathlib import Path

from release.released.common.archive_case import ArchiveCase
from release.released.common.deployment import Deployment
from release.released.common.results import fields
from rounds import COMPACTED_TOPICS, SOURCE_TOPICS, cluster_options, play, time_of
from shop import Shop
from support.waiting import Failure

BUCKET_URL = "file:///proc/self/cwd/bucket"
QUERIES = {
    "index": "SELECT id FROM latest WHERE k = 1",
    "table index": "SELECT count(*) FROM pg_indexes WHERE indexname = 'items_by_k'",
    "functions": "SELECT net(119), net(107, 7), label('7'), obj_description(oid, 'pg_proc') FROM pg_proc WHERE proname = 'label'",
    # After a restart, a view with a ttl on its keys may count too many late rows (docs/sql-streaming.md).
    "issues": "SELECT name, skipped_records, late_rows, failed_rows FROM weir.views"
    " WHERE skipped_records + late_rows + failed_rows > 0 AND name NOT IN ('expiring_groups', 'expiring_top')",
    "stopped": "SELECT name, state FROM weir.views WHERE state IN ('paused', 'stopped')",
    "connectors": "SELECT name, state FROM weir.connectors",
    "late": """SELECT _headers ->> '__connect.errors.connector.name', _headers ->> '__connect.errors.offset'"""
    """ FROM topics."ticks.late" """,
    "mirror": "SELECT mirror, source, state, topics, error, warning FROM weir.mirrors",
    "mirrored": "SELECT topic, partition, state, end_offset, error, warning FROM weir.mirror_partitions",
    "offsets": "SELECT topic, committed_offset FROM weir.consumer_lag WHERE group_id = 'readers'",
}
# The facts in warnings and notices. A result has the name and the groups of each match, so rewording changes only this table.
FACTS = {
    "undated versions": r"table (\S+) changed without events, so rows up to \d",
    "later large values": r"versions that begin up to \S+ may have later large",
    "accepted schema change": r"ALTER SOURCE (\w+) SNAPSHOT",
    "stopped table": r"table (public\.\w+) has stopped",
    "incomplete columns": r"lacks the values of columns? (.*?) in earlier rows",
    "skipped records": r"up to (\d+) records? that the sink skipped",
    "missed records": r"lacks up to (\d+) records that followed",
    "truncated rows": r"has the rows of a truncated (?:or rewritten )?table",
    "undecoded separator": r"[\x1e\x00]|%1[eE]",
}


def strings_in(value):
    if isinstance(value, dict | list):
        return [text for part in (value.values() if isinstance(value, dict) else value) for text in strings_in(part)]
    return [value] if isinstance(value, str) else []


def facts_in(value):
    text = "\n".join(strings_in(value))
    return {" ".join([name, *match.groups()]) for name, pattern in FACTS.items() for match in re.finditer(pattern, text)}


def without_past_errors(entry):
    """A connector reports its last error until the next restart."""
    return entry | {"connector": (entry.get("connector") or {}).get("warnings")}


def rejection(node, topic):
    """Empty if the topic is writable, and otherwise whether its mirror is the reason."""
    try:
        node.produce(topic, [{"value": "written locally"}])
    except Failure as error:
        return ["mirror" in str(error)]
    return []


class Release(Deployment):
    folder = Path(__file__).resolve().parent
    options = (
        f"weir.tier.url={BUCKET_URL}",
        "weir.tier.roll.ms=100",
        "remote.log.manager.task.interval.ms=300",
        "log.retention.check.interval.ms=300",
        "log.initial.task.delay.ms=0",
        "log.segment.delete.delay.ms=0",
        "weir.sql.memory.max=100000000",
    )
    database_class = Shop
    queries = QUERIES
    play = play

    def __init__(self, node_count, weir=None):
        super().__init__(node_count, weir)
        self.notices = {}  # what the statement of round 2 has returned, by object

    def expected_results(self):
        """The generator got a warning for the recreated tables that name their topics here."""
        rounds = super().expected_results()
        for results in rounds:
            if "notices" in results:
                results["notices"] = [one for one in results["notices"] if "dropped rows" not in one]
        return rounds

    def readers(self, subject):
        node = self[0]

        def active_firings():
            (alert,) = node.request(f"/api/active-firings?alert={subject}")["alerts"]
            return fields(alert["firings"], "since", "row")

        return {
            "warnings": lambda: [
                [name, fact] for name, entry in node.objects().items() for fact in facts_in(without_past_errors(entry))
            ],
            "notices": lambda: [[name, fact] for name, notice in self.notices.items() for fact in facts_in(notice)],
            "acknowledged": lambda: fields(node.request("/api/findings")["acknowledged"], "objects"),
            # The time of a captured change depends on the speed of the run.
            "fired": lambda: fields(node.request(f"/api/firings?alert={subject}")["firings"], "state", "row"),
            "active": active_firings,
            "options": lambda: set(cluster_options(node)) - {"min.insync.replicas"},  # only three nodes set it
            "rejected": lambda: rejection(node, subject),
            "bucket": lambda: [len(list(self.work.glob("bucket/*/*/*/manifest")))],
        }


class ReleaseCase(ArchiveCase):
    empty_topics = (*SOURCE_TOPICS, *COMPACTED_TOPICS, "remote")

    def open(self, name, node_count):
        return self.unpack(Release(node_count), name, time_of(1, 3))

    def start(self, name, node_count):
        deployment = self.open(name, node_count)
        deployment.mirror_peer.start()
        return deployment.start()
