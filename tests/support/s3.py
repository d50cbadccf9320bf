"""MinIO and SeaweedFS from conda-forge, on loopback ports and with one bucket."""

import contextlib
import hashlib
import hmac
import http.client
import json
import os
import signal
import time
import urllib.parse
from pathlib import Path
from xml.etree import ElementTree

from .downloads import require_program
from .pins import MINIO, SEAWEEDFS
from .ports import free_ports
from .server import Server
from .waiting import WAIT_SECONDS, Failure

KEY_ID, SECRET, BUCKET = "weir", "wJalr/K7MDENG+bPxRfi", "tier"


def signed_headers(method, host, path, query, body):
    now, digest = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), hashlib.sha256(body).hexdigest()
    headers = {"host": host, "x-amz-content-sha256": digest, "x-amz-date": now}
    names, scope = ";".join(headers), f"{now[:8]}/us-east-1/s3/aws4_request"
    request = "\n".join([method, path, query, *(f"{name}:{value}" for name, value in headers.items()), "", names, digest])
    key = f"AWS4{SECRET}".encode()
    for part in [*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(request.encode()).hexdigest()}"]:
        key = hmac.digest(key, part.encode(), "sha256")
    return headers | {
        "authorization": f"AWS4-HMAC-SHA256 Credential={KEY_ID}/{scope}, SignedHeaders={names}, Signature={key.hex()}"
    }


class S3Server(Server):
    """Keeps its files in the directory `work`. A `with` block starts and kills it."""

    def __init__(self, work, port):
        self.work, self.port = Path(work), port
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(work)}
        super().__init__(self.work / "s3.log", env=self.environment, cwd=work)

    def __enter__(self):
        with contextlib.ExitStack() as on_failure:
            on_failure.push(self)
            self.start()
            on_failure.pop_all()
        return self

    def __exit__(self, *_):
        self.stop(signal.SIGKILL)

    def is_ready(self):
        with contextlib.suppress(Failure):  # the bucket exists after a restart
            self.request("PUT")
        self.request("PUT", "ready", b"ready")
        self.request("DELETE", "ready")
        return True

    def tier_overrides(self, prefix="weir", proxy=None):
        """The options of a node that uses this server, directly or through a FaultProxy."""
        options = {
            "url": f"s3://{BUCKET}/{prefix}",
            "endpoint": f"http://127.0.0.1:{(proxy or self).port}",
            "region": "us-east-1",
        }
        options |= {"access.key.id": KEY_ID, "secret.access.key": SECRET}
        return [f"weir.tier.{name}={value}" for name, value in options.items()]

    def request(self, method, key="", body=b"", parameters=None):
        """Returns the body of the response, or raises Failure."""
        host, path = f"127.0.0.1:{self.port}", urllib.parse.quote(f"/{BUCKET}/{key}".rstrip("/"))
        query = urllib.parse.urlencode(sorted((parameters or {}).items()), quote_via=urllib.parse.quote)
        with contextlib.closing(http.client.HTTPConnection(host, timeout=WAIT_SECONDS)) as connection:
            connection.request(method, f"{path}?{query}".rstrip("?"), body, signed_headers(method, host, path, query, body))
            response = connection.getresponse()
            if response.status >= http.HTTPStatus.MULTIPLE_CHOICES:
                raise Failure(f"{method} {path}: {response.status} {response.read()}")
            return response.read()

    def objects(self, prefix=""):
        """The size of each object, by key."""
        found, parameters = {}, {"list-type": "2", "prefix": prefix}
        while True:
            page = ElementTree.fromstring(self.request("GET", parameters=parameters))
            found |= {entry.findtext("{*}Key"): int(entry.findtext("{*}Size")) for entry in page.findall("{*}Contents")}
            if page.findtext("{*}IsTruncated") != "true":
                return found
            parameters["continuation-token"] = page.findtext("{*}NextContinuationToken")


class Minio(S3Server):
    def __init__(self, work, port=None, **settings):
        """Each setting is a MINIO_* variable without that prefix."""
        super().__init__(work, port or free_ports(1))
        settings |= {"ROOT_USER": KEY_ID, "ROOT_PASSWORD": SECRET, "UPDATE": "off", "BROWSER": "off", "CI_CD": "on"}
        self.environment |= {f"MINIO_{name}": value for name, value in settings.items()}

    def command_line(self):
        options = ["--quiet", "--address", f"127.0.0.1:{self.port}", "--certs-dir", self.work / "certs"]
        return [require_program(*MINIO), "server", *options, self.work / "objects"]


class SeaweedFs(S3Server):
    PORT_OPTIONS = tuple(f"{part}.{kind}" for part in ("s3", "master", "volume", "filer") for kind in ("port", "port.grpc"))

    def __init__(self, work):
        super().__init__(work, free_ports(len(self.PORT_OPTIONS)))
        user = {"name": "weir", "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET}], "actions": ["Admin"]}
        (self.work / "s3.json").write_text(json.dumps({"identities": [user]}))

    def command_line(self):
        options = {name: self.port + index for index, name in enumerate(self.PORT_OPTIONS)}
        options |= {"ip": "127.0.0.1", "ip.bind": "127.0.0.1", "master.telemetry": "false", "master.peers": "none"}
        options |= {"dir": self.work, "volume.max": 32, "volume.preStopSeconds": 0, "filer.localSocket": self.work / "filer.sock"}
        options |= {"s3.config": self.work / "s3.json", "s3.port.iceberg": 0, "s3.localSocket": self.work / "s3.sock"}
        return [
            require_program(*SEAWEEDFS),
            "-logtostderr",
            "server",
            "-s3",
            *(f"-{name}={value}" for name, value in options.items()),
        ]
