"""A node that runs on the host or in the emulated ARM64 system, with the same data directory and ports."""

import shlex
import signal
import subprocess

import machine
from support.node import Node
from support.waiting import WAIT_SECONDS

# 9p lacks O_TMPFILE, so the node works on a copy of the data directory.
SERVE = """
mkdir -p {work} && cd {work}
cp -r /share/program /opt/weir
[[ ! -d /share/data ]] || cp -r --preserve=mode,timestamps /share/data .
/opt/weir/bin/weir {arguments} &
node=$! status=0
touch /share/signal
while [[ ! -s /share/signal ]] && kill -0 $node; do sleep 0.5; done
[[ ! -s /share/signal ]] || kill -"$(</share/signal)" $node
wait $node || status=$?
while busybox pidof weir weir-sql >/dev/null; do sleep 0.1; done
rm -rf /share/data
find data -type s -delete
cp -r --preserve=mode,timestamps data /share
exit $status
"""


class MovableNode(Node):
    """Set `is_on_arm` while the node is stopped. Its clients run on the host."""

    is_on_arm = False

    def command_line(self):
        command = super().command_line()
        if not self.is_on_arm:
            return command
        (self.work / "signal").unlink(missing_ok=True)
        (self.work / "program").mkdir(exist_ok=True)
        subprocess.run(["tar", "-C", self.work / "program", "--strip-components=1", "-xf", machine.tarball()], check=True)
        script = SERVE.format(work=shlex.quote(str(self.work)), arguments=shlex.join(command[1:]))
        return machine.boot_command(self.work, script, [self.port, self.port + 2, self.port + 3])

    def is_ready(self):
        """A connection that is opened during the boot would wait for TCP retransmissions."""
        return (not self.is_on_arm or (self.work / "signal").exists()) and super().is_ready()

    def stop(self, how=signal.SIGTERM):
        """Signals the node, and not the emulator."""
        if not self.is_on_arm or self.process is None:
            return super().stop(how)
        (self.work / "signal").write_text(str(how.value))
        try:
            self.process.wait(WAIT_SECONDS)
        finally:
            super().stop(signal.SIGKILL)
        status = machine.script_status(self.work)
        return -how if status == 128 + how else status
