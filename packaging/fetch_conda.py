"""Downloads a package from conda-forge, verifies it, unpacks it below ~/.cache/weir, and prints that directory.

usage: fetch_conda.py SUBDIR/FILE.conda SHA256

As with conda, $CONDA_CHANNEL_ALIAS names a mirror; it can be a file: URL. Needs no conda client.
"""

import fcntl
import hashlib
import http.client
import io
import os
import sys
import tarfile
import tempfile
import urllib.request
import zipfile
from pathlib import Path

ATTEMPTS = 3
TIMEOUT_SECONDS = 60


def download(url: str) -> bytes:
    for _ in range(ATTEMPTS):
        try:
            request = urllib.request.Request(url, headers={"User-Agent": "weir-packaging"})
            with urllib.request.urlopen(request, timeout=TIMEOUT_SECONDS) as response:
                return bytes(response.read())
        except (OSError, ValueError, http.client.HTTPException) as error:
            reason = str(error)
    sys.exit(f"cannot download {url}: {reason}; check the network, or set CONDA_CHANNEL_ALIAS to the URL of a mirror")


def unpack(archive: bytes, home: Path) -> None:
    with tempfile.TemporaryDirectory(dir=home.parent) as work, zipfile.ZipFile(io.BytesIO(archive)) as members:
        (payload,) = (name for name in members.namelist() if name.startswith("pkg-"))
        files = Path(work, "files")
        with tarfile.open(fileobj=members.open(payload), mode="r|zst") as contents:
            contents.extractall(files, filter="tar")
        files.rename(home)


def fetch(package: str, sha256: str) -> Path:
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache").resolve() / "weir"
    cache.mkdir(parents=True, exist_ok=True)
    home = cache / f"{Path(package).stem}-{sha256[:16]}"
    with open(f"{home}.lock", "a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not home.exists():
            server = os.environ.get("CONDA_CHANNEL_ALIAS") or "https://conda.anaconda.org"
            url = f"{server.rstrip('/')}/conda-forge/{package}"
            archive = download(url)
            if (actual := hashlib.sha256(archive).hexdigest()) != sha256:
                sys.exit(f"{url} has the SHA-256 checksum {actual}, expected {sha256}; try again, or use another mirror")
            unpack(archive, home)
    return home


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    print(fetch(sys.argv[1], sys.argv[2]))
