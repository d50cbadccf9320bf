"""Operator-provided certificates, in a cluster whose nodes authenticate each other with generated ones."""

import os
import subprocess

import load
from cases import case
from secure import SecureCluster
from support.waiting import WAIT_SECONDS, eventually

PARTITIONS = 6


def corporate(folder, host):
    """A file with the key, certificate and chain for `host`, signed by a CA that no node trusts."""
    made = os.path.join(folder, "corporate")
    os.makedirs(made)

    def openssl(*words):
        subprocess.run(["openssl", *words], check=True, capture_output=True, timeout=WAIT_SECONDS, cwd=made)

    new_key = ("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")
    openssl(
        *new_key,
        "-x509",
        "-days",
        "9",
        "-subj",
        "/CN=Corporate",
        "-addext",
        "keyUsage=keyCertSign",
        "-keyout",
        "ca.key",
        "-out",
        "ca",
    )
    openssl(*new_key, "-subj", f"/CN={host}", "-keyout", "key", "-out", "request")
    with open(os.path.join(made, "names"), "w", encoding="utf-8") as file:
        file.write(f"subjectAltName=IP:{host}\n")
    openssl("x509", "-req", "-in", "request", "-CA", "ca", "-CAkey", "ca.key", "-days", "9", "-extfile", "names", "-out", "own")
    whole = os.path.join(made, "whole.pem")
    with open(whole, "w", encoding="utf-8") as file:
        for part in ("key", "own", "ca"):
            with open(os.path.join(made, part), encoding="utf-8") as one:
                file.write(one.read())
    return whole


@case(made=SecureCluster, smoke=False)
def secure_imported(cluster, is_short):
    """A node presents another CA's certificate to clients. Running, joining and restarting nodes still use the generated one."""
    first, second, third = cluster.nodes
    cluster.start(first)
    cluster.invite()
    cluster.start(second)
    cluster.weir("cert", "import", corporate(cluster.folder, first.host))
    shown = (f"{first.host}:{first.port}", "--json")
    eventually(lambda: "CN=Corporate" in cluster.weir("cert", "show", *shown), what="clients see it")
    cluster.log_in()
    load.RECONNECT["ssl.ca.location"] = cluster.access(first, "trusted.pem")  # contains both CAs
    cluster.start(third)
    load.make_topic(cluster.bootstrap(), "numbers", PARTITIONS)
    writing = load.Load(cluster.bootstrap(), "numbers", PARTITIONS)
    writing.start()
    writing.await_progress()
    for node in (first, second):
        load.await_copies(cluster.bootstrap(), "numbers")
        writing.begin_pause()
        cluster.kill(node)
        writing.await_progress()
        cluster.start(node)
    load.await_copies(cluster.bootstrap(), "numbers")
    assert "CN=Corporate" in cluster.weir("cert", "show", *shown)
    writing.finish()
