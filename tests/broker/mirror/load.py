"""Writes that continue while a test injects faults."""

import contextlib
import itertools
import threading
from concurrent.futures import ThreadPoolExecutor

from clients import CODECS, Producer
from mirrored import wait


@contextlib.contextmanager
def writing(client, topic):
    """Appends batches of every codec to all partitions until the block ends."""
    producer, stopping = Producer(client), threading.Event()

    def write():
        for number, (codec, partition) in enumerate(itertools.cycle(itertools.product(CODECS, client.partitions(topic)))):
            producer.append(topic, [number] * (1 + number % 7), partition, codec=codec)
            if stopping.wait(0.02):
                return

    with ThreadPoolExecutor() as pool:
        writer = pool.submit(write)
        try:
            yield
        finally:
            stopping.set()
            writer.result()


def wait_for_progress(mirror, topic):
    """Waits until each partition of the copy has a record that the source does not have yet."""
    ends = {partition: mirror.source.end(topic, partition) for partition in mirror.source.partitions(topic)}
    wait(lambda: all(mirror.target.end(topic, partition) > end for partition, end in ends.items()), what=f"offsets after {ends}")
