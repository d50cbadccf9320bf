"""An emulated ARM64 system: Debian's kernel with 16 KiB pages, and a minimal Debian in memory. It cannot reach a network."""

import hashlib
import lzma
import os
import re
import shlex
import shutil
import subprocess
from pathlib import Path

from support.downloads import install_once
from support.node import temporary_directory
from support.server import ROOT
from support.waiting import Failure

HERE = Path(__file__).resolve().parent
ADDRESS = "10.0.2.15"  # QEMU's default, which `init` assigns
PAGE_BYTES = 16 << 10
KERNEL = "linux-image-6.12-arm64-16k"
MODULES = ["virtio_mmio", "virtio_net", "9pnet_virtio", "9p", "tcp_diag"]
PACKAGES = "base-files base-passwd bash busybox coreutils dash diffutils dpkg findutils grep gzip libc-bin mawk passwd sed"
PACKAGES += " socat tar tzdata util-linux"


def package(pattern):
    folder = Path(os.environ.get("WEIR_ARM_PACKAGES") or ROOT / "build/package-arm64")
    found = list(folder.glob(pattern))
    if len(found) != 1:
        raise Failure(f"{folder} has {len(found)} files named {pattern}, but needs one; run ./dev package --arch arm64")
    return found[0]


def tarball():
    return package("weir-*-linux-arm64.tar.gz")


def unpack(directory, *packages):
    subprocess.run([ROOT / "packaging/make-sysroot", "arm64", directory, *packages], check=True)


def with_dependencies(files, names):
    """Maps the kernel modules to their content, in the order of loading. A module without a file is built in."""
    modules = {}
    for name in filter(files.get, names):
        content = lzma.decompress(files[name].read_bytes())
        modules |= with_dependencies(files, re.search(rb"\0depends=([^\0]*)", content)[1].decode().split(",")) | {name: content}
    return modules


def install_kernel(home):
    root = home / "root"
    unpack(root, KERNEL)
    next(root.glob("boot/vmlinuz-*")).rename(home / "vmlinuz")
    files = {path.name.removesuffix(".ko.xz"): path for path in root.rglob("*.ko.xz")}
    (home / "modules").mkdir()
    for number, (name, content) in enumerate(with_dependencies(files, MODULES).items()):
        (home / f"modules/{number:02}-{name}.ko").write_bytes(content)
    shutil.rmtree(root)


def install_system(home):
    root = home / "root"
    unpack(root, *PACKAGES.split())
    for unused in ("share/doc", "share/locale", "share/man", "lib/aarch64-linux-gnu/gconv"):
        shutil.rmtree(root / "usr" / unused)
    shutil.copytree(kernel() / "modules", root / "modules")
    shutil.copy(HERE / "init", root)
    subprocess.run("find . | cpio --quiet --create --format newc --owner 0:0 >../initrd", shell=True, cwd=root, check=True)
    shutil.rmtree(root)


def digest(*inputs):
    return hashlib.sha256(repr(inputs).encode()).hexdigest()[:8]


def kernel():
    return install_once(f"arm-kernel-{digest(KERNEL, MODULES)}", install_kernel)


def system():
    """Modules must match their kernel, so a newly downloaded kernel gets a new system."""
    inputs = (kernel() / "vmlinuz").stat().st_mtime, kernel().name, PACKAGES, (HERE / "init").read_text()
    return install_once(f"arm-system-{digest(*inputs)}", install_system)


def boot_command(share, script, ports=()):
    """The command that runs a bash script in a new system, where the directory `share` is /share.

    The loopback `ports` of the host lead to the same loopback ports of that system.
    """
    relays = [f"socat TCP-LISTEN:{port},bind={ADDRESS},fork,nodelay TCP:127.0.0.1:{port},nodelay &>/dev/null &" for port in ports]
    (share / "script").write_text("\n".join([*relays, script]))
    (share / "status").unlink(missing_ok=True)
    return [
        *shlex.split("qemu-system-aarch64 -machine virt -cpu neoverse-n1 -smp 2 -m 4G"),
        *shlex.split("-nodefaults -no-reboot -display none -serial stdio"),
        *("-kernel", kernel() / "vmlinuz", "-initrd", system() / "initrd"),
        *("-append", "quiet panic=-1 mitigations=off cryptomgr.notests"),
        *("-fsdev", f"local,id=share,security_model=none,path={str(share).replace(',', ',,')}"),
        *("-device", "virtio-9p-device,fsdev=share,mount_tag=share"),
        *("-netdev", "user,id=net,restrict=on" + "".join(f",hostfwd=tcp:127.0.0.1:{port}-:{port}" for port in ports)),
        *("-device", "virtio-net-device,netdev=net"),
    ]


def script_status(share):
    """None if the script has not ended."""
    return int((share / "status").read_text()) if (share / "status").exists() else None


def run(script, *files):
    """Runs a bash script that must succeed, with `files` in /share. Returns its output."""
    with temporary_directory() as name:
        share = Path(name)
        for file in files:
            shutil.copy(file, share)
        output = subprocess.check_output(boot_command(share, script), stdin=subprocess.DEVNULL, text=True, errors="replace")
        if script_status(share) != 0:
            raise Failure(f"the script ended with status {script_status(share)}:\n{output}")
        return output
