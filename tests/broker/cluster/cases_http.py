"""HTTP users in a cluster: every node gives the same access, and a logout applies to all nodes."""

import os

import load
import pages
from cases import case
from secure import SecureCluster
from support.waiting import eventually

PARTITIONS = 6


def put(cluster, user, *rights):
    """Creates a user and returns its `Authorization` header."""
    password = os.path.join(cluster.folder, f"password-{user}")
    with open(password, "w", encoding="utf-8") as file:
        file.write("in the test\n")
    cluster.weir("user", "add", user, "--password-file", password, *rights)
    return pages.basic(user, "in the test")


@case(made=SecureCluster, smoke=False)
def http_everywhere(cluster, is_short):
    """A user reads and writes authorized topics through any node, and no others. A logout is permanent on all nodes."""
    cluster.begin()
    for topic in ("numbers", "hidden"):
        load.make_topic(cluster.bootstrap(), topic, PARTITIONS)
    alice = put(cluster, "alice", "--read", "numbers", "--write", "numbers")
    trusted = cluster.access(cluster.nodes[0], "ca.pem")

    def asked(node, login=alice):
        return lambda verb, path, body=None: pages.ask(node, login, verb, path, body, trusted)

    def expect(status, node, login, *question):
        answer = asked(node, login)(*question)
        assert answer[0] == status, (node.number, question, answer)
        return answer[1]

    for at, node in enumerate(cluster.nodes):
        pages.store_and_read(asked(node), "numbers", 100 * at, PARTITIONS)
        expect(403, node, alice, "GET", "/api/topics/hidden/records")
        expect(403, node, alice, "POST", "/topics/hidden", "{}")

    everything = put(cluster, "bob", "--write", "*")
    for node in cluster.nodes:  # one of them is the leader
        expect(400, node, everything, "POST", "/topics/__weir_audit", "{}")

    first, second, third = cluster.nodes
    credentials = '{"user":"alice","password":"in the test"}'
    goes, stays = ("Bearer " + expect(200, first, None, "POST", "/api/login", credentials)["token"] for _ in range(2))
    for node in cluster.nodes:
        expect(200, node, goes, "GET", "/api/about")
    expect(200, second, goes, "DELETE", "/api/login")
    cluster.kill(third)
    cluster.start(third)
    for node in cluster.nodes:
        eventually(lambda at=node: asked(at, goes)("GET", "/api/about")[0] == 401, what="the login is revoked")
        expect(200, node, stays, "GET", "/api/about")
