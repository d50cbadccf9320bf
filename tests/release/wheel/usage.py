"""Tests as a user writes them. test_installed.py runs them with pytest, where the wheel is installed."""

import json
import os
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psycopg
import pytest
import weir_server
from confluent_kafka import Consumer, Producer

WAIT_SECONDS = 180


@pytest.fixture(scope="session")
def weir_options():
    return {"num.partitions": 2, "auto.create.topics.enable": True}


def produce(server):
    """Writes one record to `orders`, and returns the number of partitions."""
    producer = Producer({"bootstrap.servers": server.bootstrap_servers})
    producer.produce("orders", b'{"id":1}')
    assert producer.flush(WAIT_SECONDS) == 0
    return len(producer.list_topics("orders", WAIT_SECONDS).topics["orders"].partitions)


def count_orders(server):
    with psycopg.connect(server.sql_url) as connection:
        return connection.execute("SELECT count(*) FROM topics.orders").fetchone()[0]


class TestPassing:
    @pytest.mark.parametrize("protocol", ["classic", "consumer", "classic"])
    def test_each_test_has_an_empty_node(self, weir, protocol):
        assert produce(weir) == 2
        group = {"group.id": "g", "group.protocol": protocol, "auto.offset.reset": "earliest"}
        consumer = Consumer({"bootstrap.servers": weir.bootstrap_servers} | group)
        consumer.subscribe(["orders"])
        assert consumer.poll(WAIT_SECONDS).value() == b'{"id":1}'
        consumer.close()
        assert count_orders(weir) == 1

    @pytest.mark.parametrize("repetition", range(3))
    def test_a_session_has_one_node(self, weir_session, repetition):
        assert os.environ.setdefault("SESSION_NODE", str(weir_session.pid)) == str(weir_session.pid)

    @pytest.mark.weir({"num.partitions": 5})
    def test_the_marker_overrides_options(self, weir):
        assert produce(weir) == 5

    def test_a_transaction_commits(self, weir):
        producer = Producer({"bootstrap.servers": weir.bootstrap_servers, "transactional.id": "t"})
        producer.init_transactions(WAIT_SECONDS)
        producer.begin_transaction()
        producer.produce("orders", b"{}")
        producer.commit_transaction()

    def test_invalid_options_are_named(self):
        with pytest.raises(weir_server.StartError, match=r"num\.partitions"):
            weir_server.start({"num.partitions": 0})
        with pytest.raises(TypeError, match="listeners"):
            weir_server.start({"listeners": None})
        with pytest.warns(UserWarning, match=r"did you mean num\.partitions"):
            weir_server.start({"num.partition": 3}).stop()

    def test_variables_do_not_configure_it(self, monkeypatch):
        monkeypatch.setenv("WEIR_NUM_PARTITIONS", "7")
        with weir_server.start() as server:
            assert produce(server) == 1

    @pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGSTOP])
    def test_stop_cleans_up_after_a_signal(self, weir, number):
        os.kill(weir.pid, number)
        weir.stop()
        assert not weir.data_dir.exists()
        assert "is ready" in weir.log()

    def test_a_forked_child_does_not_stop_it(self):
        script = """if True:
            import os, sys, urllib.request, weir_server
            with weir_server.start() as server:
                if os.fork() == 0:
                    weir_server.start()
                    sys.exit()
                assert os.wait()[1] == 0
                urllib.request.urlopen(server.http_url + "/readyz").close()
                assert "stopping" not in server.log()
        """
        subprocess.run([sys.executable, "-c", script], check=True)


class TestFailing:
    @pytest.fixture
    def broken(self, weir):
        raise RuntimeError

    def test_call(self, weir, weir_session):
        raise RuntimeError

    def test_setup(self, broken):
        pass

    def test_without_a_node(self):
        raise RuntimeError


def test_until_killed(weir):
    """Runs twenty nodes, one with a SQL process, and a forked child that outlives pytest."""
    with ThreadPoolExecutor(19) as pool:
        servers = [weir, *pool.map(lambda _: weir_server.start(timeout=WAIT_SECONDS), range(19))]
        list(pool.map(produce, servers))
    assert count_orders(weir) == 1
    if os.fork() == 0:
        try:
            time.sleep(4 * WAIT_SECONDS)
        finally:
            os._exit(0)
    Path("started.json").write_text(json.dumps([server.bootstrap_servers for server in servers]))
    while True:
        time.sleep(0.1)
