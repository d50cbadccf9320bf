"""Random ACLs for the user of a differential run, identical on both brokers."""

import random

from cases_security import PLAIN_USERS, SECURE
from support.waiting import eventually

USER = "gina"
PASSWORD = PLAIN_USERS[USER]
SETTINGS = [setting for setting in SECURE if not setting.startswith(("group.", "offsets."))]

TOPIC, GROUP, CLUSTER, TRANSACTION = 2, 3, 4, 5
LITERAL, PREFIXED = 3, 4
DENY, ALLOW = 2, 3
OPERATIONS = {  # the operations that Kafka accepts for each resource type; 2 is ALL
    TOPIC: [2, 3, 3, 4, 4, 5, 6, 7, 8, 8, 10, 11],
    GROUP: [2, 3, 3, 6, 8, 8],
    CLUSTER: [2, 5, 7, 8, 9, 10, 11, 12],
    TRANSACTION: [2, 4, 8],
}
NAMES = {TOPIC: ["*", "d0", "d1", "d2", "n0", "n1"], GROUP: ["*", "g0", "g1", "g2"], TRANSACTION: ["*"]}
PREFIXES = {TOPIC: ["d", "n", "n1", "missing"], GROUP: ["g", "g1"], TRANSACTION: ["t"]}
EVERY = {"ResourceTypeFilter": 1, "PatternTypeFilter": 1, "Operation": 1, "PermissionType": 1}


class Rights:
    def __init__(self, sides, seed):
        self.sides, self.rng, self.rules = sides, random.Random(f"rights {seed}"), []

    def __str__(self):
        return " ".join(self.known(self.sides[0])) or "none"

    def rule(self):
        kind = self.rng.choice([TOPIC, TOPIC, TOPIC, GROUP, GROUP, CLUSTER, TRANSACTION])
        name, pattern = "kafka-cluster", LITERAL
        if kind != CLUSTER:
            pattern = self.rng.choice([LITERAL, PREFIXED])
            name = self.rng.choice((NAMES if pattern == LITERAL else PREFIXES)[kind])
        return {
            "ResourceType": kind,
            "ResourceName": name,
            "ResourcePatternType": pattern,
            "Principal": self.rng.choice(["User:" + USER, "User:*"]),
            "Host": self.rng.choice(["*", "*", "127.0.0.1", "10.9.8.7"]),
            "Operation": self.rng.choice(OPERATIONS[kind]),
            "PermissionType": self.rng.choice([ALLOW, ALLOW, ALLOW, DENY]),
        }

    def draw(self):
        """Replaces the ACLs with new random ones on both brokers."""
        self.rules = [self.rule() for _ in range(self.rng.randrange(9))]
        for side in self.sides:
            side.admin.call("DeleteAcls", 3, {"Filters": [EVERY]})
            made = side.admin.call("CreateAcls", 3, {"Creations": self.rules})
            assert not any(row["ErrorCode"] for row in made["Results"]), made
        self.settle()

    def known(self, side):
        found = side.admin.call("DescribeAcls", 3, EVERY)["Resources"]
        return sorted(
            repr((one["ResourceType"], one["ResourceName"], one["PatternType"], sorted(repr(rule) for rule in one["Acls"])))
            for one in found
        )

    def settle(self):
        """Waits for both brokers, which may apply an ACL shortly after its creation."""
        eventually(lambda: self.known(self.sides[0]) == self.known(self.sides[1]), what="equal ACLs on both brokers")
