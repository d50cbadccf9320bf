"""Clusters whose nodes authenticate each other with certificates."""

import os
import shutil
import socket
import subprocess
import time

import load
from cases import case
from secure import SecureCluster
from support.ports import is_listening
from support.waiting import WAIT_SECONDS, eventually

PARTITIONS = 6


def refused(cluster, node, sentence):
    """Checks that the node fails to start or keeps waiting, and logs the reason."""
    node.launch()
    eventually(lambda: sentence in node.log, what=f"node {node.number} says: {sentence}")
    if node.is_alive():
        cluster.kill(node)


def says_of_strangers(cluster, node):
    """Checks that the controller port serves neither plaintext clients nor clients without a certificate."""
    at = (node.host, node.port + 1)
    hello = bytes.fromhex("0000000a 0012 0000 00000001 ffff")  # ApiVersions 0
    with socket.create_connection(at, WAIT_SECONDS) as plain:
        plain.sendall(hello)
        assert plain.recv(100) == b"", "a controller responded to a plaintext request"
    ask = ["openssl", "s_client", "-quiet", "-connect", f"{at[0]}:{at[1]}", "-CAfile", cluster.access(node, "ca.pem")]
    vote = bytes.fromhex("0000000b 0034 0000 00000001 ffff 00")  # only nodes may send Vote
    done = subprocess.run(ask, input=vote, capture_output=True, timeout=WAIT_SECONDS, check=False)
    assert done.stdout == b"", done.stdout
    eventually(lambda: "without the certificate of a node" in node.log, what="the rejection is logged")


@case(made=SecureCluster, seconds=20)
def secure(cluster, is_short):
    """Three nodes join by invitation. Clients survive the restart of one, and a peer without a certificate is rejected."""
    cluster.begin()
    writing = load.begin_writing(cluster, PARTITIONS)
    says_of_strangers(cluster, cluster.nodes[0])
    load.kill_in_turn(cluster, writing, cluster.nodes[:1] if is_short else cluster.nodes)
    writing.finish()


@case(made=SecureCluster, smoke=False)
def secure_replaced(cluster, is_short):
    """The first node is lost with its disk. Another node invites its replacement, and no record is lost."""
    cluster.begin()
    writing = load.begin_writing(cluster, PARTITIONS)
    eventually(lambda: not cluster.picture()["topics_with_fewer"], what="the internal topics have three replicas")
    cluster.weir("cluster", "wait")
    load.await_copies(cluster.bootstrap(), "numbers")
    lost = cluster.nodes[0]
    lost_id = lost.id
    cluster.lose(lost)
    writing.await_progress()
    cluster.invite()
    cluster.start(cluster.add())
    cluster.weir("cluster", "remove", lost_id, "--yes")
    cluster.nodes.remove(lost)
    load.await_copies(cluster.bootstrap(), "numbers")
    writing.finish()


@case(made=SecureCluster, smoke=False)
def secure_secrets(cluster, is_short):
    """Expired, malformed and modified join secrets are each rejected with a message, and a valid one is accepted."""
    first, newcomer = cluster.nodes[:2]
    cluster.start(first)
    cluster.invite("--for", "1s")
    time.sleep(2)  # longer than the secret is valid
    refused(cluster, newcomer, "the join secret has expired")
    cluster.hand_over("no secret\n")
    refused(cluster, newcomer, "invalid join secret: it is truncated")
    good = cluster.weir("cluster", "invite").strip()
    cluster.hand_over(good[:-3] + ("AAA" if good[-3:] != "AAA" else "BBB"))
    refused(cluster, newcomer, "invalid join secret; run weir cluster invite")
    cluster.hand_over("")
    refused(cluster, newcomer, "the first line is empty")
    cluster.hand_over(good)
    cluster.start(newcomer)


@case(made=SecureCluster, smoke=False)
def secure_twice(cluster, is_short):
    """A second start on a running node's data directory fails and leaves the owner's sockets intact."""
    node = cluster.nodes[0]
    cluster.start(node)
    second = subprocess.run(
        cluster.command(node), stdin=subprocess.DEVNULL, capture_output=True, timeout=WAIT_SECONDS, check=False
    )
    assert second.returncode != 0, second
    cluster.weir("topic", "list")
    cluster.invite()


@case(made=SecureCluster, smoke=False)
def secure_strangers(cluster, is_short):
    """The join secret and certificates of one cluster are not valid in another."""
    first, newcomer, other = cluster.nodes
    cluster.alone.add(other)
    cluster.start(other)
    cluster.invite()  # to the other cluster
    cluster.start(first)
    newcomer_join = cluster.nodes
    cluster.nodes = [first, newcomer]
    refused(cluster, newcomer, "which is not the expected CA")
    cluster.invite()
    cluster.start(newcomer)
    cluster.stop(newcomer)
    cluster.nodes = newcomer_join
    cluster.stop(other)
    cluster.alone.clear()
    refused(cluster, other, "belongs to a different cluster than the join secret")
    for name in ("authority.pem", "server.pem"):
        shutil.copy(cluster.access(other, name), cluster.access(newcomer, name))
    cluster.alone.add(newcomer)  # like a restart, without a secret
    refused(cluster, newcomer, "signed by untrusted CA")
    eventually(lambda: "the peer rejected our certificate" in first.log, what="the peer logs the rejection")


@case(made=SecureCluster, smoke=False)
def secure_later(cluster, is_short):
    """A cluster created with --insecure is restarted without it. It keeps its data and requires authentication."""
    cluster.is_insecure = True
    cluster.start()
    load.make_topic(cluster.bootstrap(), "numbers", 1)
    load.write(cluster.bootstrap(), "numbers", 100)
    for node in cluster.nodes:
        cluster.stop(node)
    cluster.is_insecure, cluster.joins_controllers = False, True  # clients are served only once the quorum has formed
    first, *others = cluster.nodes
    first.launch()
    eventually(lambda: is_listening(first.port, first.host), what="the first node listens")
    cluster.invite()
    cluster.start(*others)
    eventually(lambda: [broker["fenced"] for broker in cluster.picture()["brokers"]] == [False] * 3, what="all serve")
    cluster.log_in()
    load.await_copies(cluster.bootstrap(), "numbers")
    assert load.end_of(cluster.bootstrap(), "numbers") == 100


def rounds_to_security(node):
    """A node's options in each round of the migration: both listeners, then the secure one first, then only the secure one."""
    clear = f"PLAINTEXT://{node.host}:{node.port},CONTROLLER://{node.host}:{node.port + 1}"
    safe = f"SASL_SSL://{node.host}:{node.port + 2},NODES://{node.host}:{node.port + 3}"
    return [
        f"listeners={listeners}\ncontroller.listener.names={controllers}\ninter.broker.listener.name={brokers}\n"
        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL,NODES:SSL\n"
        for listeners, controllers, brokers in (
            (f"{clear},{safe}", "CONTROLLER,NODES", "PLAINTEXT"),
            (f"{clear},{safe}", "NODES,CONTROLLER", "SASL_SSL"),
            (safe, "NODES", "SASL_SSL"),
        )
    ]


def restart_with(cluster, node, properties, *words):
    """A rolling restart: the next node follows when all replicas are in sync."""
    path = os.path.join(node.folder, "server.properties")
    with open(path, "w", encoding="utf-8") as file:
        file.write(properties)
    cluster.files[node] = [path, *words]
    cluster.stop(node)
    cluster.start(node)
    cluster.weir("cluster", "wait")


@case(made=SecureCluster, smoke=False)
def secure_in_turn(cluster, is_short):
    """A cluster created with --insecure is secured in a rolling restart while clients keep running."""
    cluster.is_insecure = True
    cluster.start()
    cluster.is_insecure = False
    writing = load.begin_writing(cluster, PARTITIONS)
    first = cluster.nodes[0]
    rounds = {node: rounds_to_security(node) for node in cluster.nodes}
    for number in range(2):
        for node in cluster.nodes:
            joins = ["--join", f"{first.host}:{first.port + 2}", "--secret-file", cluster.secret]
            restart_with(cluster, node, rounds[node][number], *(joins if number == 0 and node is not first else []))
            if number == 0 and node is first:
                cluster.invite()
            writing.await_progress()
    writing.finish()
    cluster.log_in()
    for node in cluster.nodes:
        node.port += 2  # clients have moved
    load.make_topic(cluster.bootstrap(), "later", PARTITIONS)
    writing = load.Load(cluster.bootstrap(), "later", PARTITIONS)
    writing.start()
    for node in cluster.nodes:
        rules = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\nsuper.users=User:admin\n"
        restart_with(cluster, node, rounds[node][2] + rules)
        writing.await_progress()
    writing.finish()
    with socket.socket() as plain:
        assert plain.connect_ex((first.host, first.port - 2)) != 0, "the plaintext listener is still open"


@case(made=SecureCluster, smoke=False)
def secure_renewal(cluster, is_short):
    """A node whose certificate expired while it was down issues itself a new one and rejoins."""
    cluster.begin()
    node = cluster.nodes[2]
    cluster.stop(node)
    expire(cluster, node)
    cluster.start(node)
    assert "created a certificate" in node.log


def expire(cluster, node):
    """Replaces the node's certificate with an expired one from the same CA."""
    authority, server = cluster.access(node, "authority.pem"), cluster.access(node, "server.pem")
    folder = os.path.join(node.folder, "ca")
    os.makedirs(folder)
    with open(os.path.join(folder, "index"), "w", encoding="utf-8"):
        pass
    with open(os.path.join(folder, "config"), "w", encoding="utf-8") as file:
        file.write(
            f"[ca]\ndefault_ca=here\n[here]\ndatabase={folder}/index\nnew_certs_dir={folder}\nrand_serial=yes\n"
            "default_md=sha256\npolicy=any\n[any]\norganizationalUnitName=optional\ncommonName=optional\n"
        )

    def openssl(*words):
        subprocess.run(["openssl", *words], check=True, capture_output=True, timeout=WAIT_SECONDS)

    request, made = os.path.join(folder, "request"), os.path.join(folder, "made")
    openssl("req", "-new", "-key", server, "-subj", "/OU=Weir node/CN=old", "-out", request)
    openssl(
        *("ca", "-batch", "-config", f"{folder}/config", "-cert", authority, "-keyfile", authority, "-in", request, "-out", made),
        *("-notext", "-startdate", "20200101000000Z", "-enddate", "20200201000000Z"),
    )
    with open(server, encoding="utf-8") as file:
        key = file.read().split("-----END PRIVATE KEY-----")[0] + "-----END PRIVATE KEY-----\n"
    with open(made, encoding="utf-8") as file, open(authority, encoding="utf-8") as signer:
        chain = file.read() + "-----BEGIN CERTIFICATE" + signer.read().split("-----BEGIN CERTIFICATE")[1]
    with open(server, "w", encoding="utf-8") as file:
        file.write(key + chain)
