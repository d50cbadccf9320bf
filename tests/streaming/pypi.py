"""Makes pinned packages from PyPI importable. The first use installs them into a virtual environment below ~/.cache/weir."""

import os
import site
import subprocess
import sys
import sysconfig
from pathlib import Path


def require(version, *names):
    """All packages in `names` have this version, except those that are written as NAME==VERSION."""
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
    home = cache / "weir" / f"{names[0]}-{version}-{sys.implementation.cache_tag}"
    if not (home / "complete").exists():
        packages = [name if "==" in name else f"{name}=={version}" for name in names]
        subprocess.run([sys.executable, "-m", "venv", "--clear", home], check=True)
        subprocess.run([home / "bin/python", "-m", "pip", "install", "--quiet", "--only-binary", ":all:", *packages], check=True)
        (home / "complete").touch()
    site.addsitedir(sysconfig.get_path("purelib", "venv", {"base": home}))
