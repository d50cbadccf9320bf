"""Self-signed certificates, each of which is its own CA."""

import subprocess


def make_certificate(directory, name, alternative_name="DNS:localhost"):
    """Writes NAME.crt and NAME.key, and returns their paths."""
    certificate, key = directory / f"{name}.crt", directory / f"{name}.key"
    request = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"]
    request += ["-subj", f"/CN={name}", "-addext", f"subjectAltName={alternative_name}"]
    subprocess.run([*request, "-keyout", key, "-out", certificate], check=True, capture_output=True)
    return certificate, key
