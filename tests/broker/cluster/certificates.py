"""Operator-provided certificates."""

import os
import subprocess

from support.waiting import WAIT_SECONDS


def make_certificates(folder):
    """Writes node.key, a key and certificate for all nodes, and returns the path of the CA certificate."""
    names = ("ca.key", "ca.pem", "node.key", "node.request", "node.crt", "names")
    authority_key, authority, key, request, certificate, for_whom = (os.path.join(folder, name) for name in names)

    def openssl(*words):
        subprocess.run(["openssl", *words], check=True, capture_output=True, timeout=WAIT_SECONDS)

    curve = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
    openssl("req", "-x509", *curve, "-keyout", authority_key, "-out", authority, "-subj", "/CN=authority", "-days", "30")
    openssl("req", *curve, "-keyout", key, "-out", request, "-subj", "/CN=node")
    with open(for_whom, "w", encoding="utf-8") as file:
        file.write("subjectAltName=IP:127.0.0.1,DNS:localhost\n")
    by = ["-CA", authority, "-CAkey", authority_key, "-CAcreateserial", "-extfile", for_whom, "-days", "30"]
    openssl("x509", "-req", "-in", request, "-out", certificate, *by)
    with open(key, "a", encoding="utf-8") as both, open(certificate, encoding="utf-8") as file:
        both.write(file.read())
    return authority
