"""Packs and unpacks the directories that a released version wrote."""

import subprocess


def pack(archive, folder, *names):
    """Omits weir-spare, which only reserves disk space with random bytes."""
    subprocess.run(["tar", "-C", folder, "--exclude=weir-spare", "-czf", archive, *names], check=True)


def unpack(archive, folder):
    folder.mkdir(exist_ok=True)
    subprocess.run(["tar", "-C", folder, "-xzpf", archive], check=True)
