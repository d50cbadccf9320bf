"""The release of Apache Kafka that Weir is compared with. Comparisons with the default release omit what 4.4 has added."""

import os

DEFAULT, NEWEST = "4.3.1", "4.4.0"
PEER_VERSION = os.environ.get("KAFKA_PEER_VERSION") or DEFAULT
NEWEST_FEATURES = "weir.initial.release.version=4.4"

# The first version of each API that needs 4.4.
NEW_VERSIONS = {
    "ApiVersions": 5,
    "DeleteGroups": 3,
    "StreamsGroupDescribe": 1,
    "StreamsGroupHeartbeat": 1,
    "StreamsGroupTopologyDescriptionUpdate": 0,
    "TxnOffsetCommit": 6,
    "UnregisterController": 0,
}
# Prefixes of option names.
NEW_OPTIONS = (
    "errors.deadletterqueue.",
    "group.streams.assignors",
    "group.streams.rack.aware.",
    "group.streams.topology.",
    "log.remote.copy.lag.",
    "max.decompressed.message.bytes",
    "remote.copy.lag.",
    "sasl.oauthbearer.allow.unverified.",
    "streams.assignor.name",
    "streams.rack.aware.",
)


def common_version(api, highest):
    """Limits a version to what the peer supports; -1 if it lacks the API."""
    return highest if PEER_VERSION == NEWEST or api not in NEW_VERSIONS else min(highest, NEW_VERSIONS[api] - 1)


def is_common_option(name):
    return not name.startswith("weir.") and (PEER_VERSION == NEWEST or not name.startswith(NEW_OPTIONS))
