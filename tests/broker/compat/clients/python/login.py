"""Converts the credentials in COMPAT_LOGIN (JSON: protocol, mechanism, username, password, ca; or tokens, a URL) to each
library's settings."""

import json
import os

WHO = json.loads(os.environ.get("COMPAT_LOGIN", "null"))


def librdkafka(bootstrap):
    known = {"bootstrap.servers": bootstrap}
    if WHO and WHO["mechanism"] == "OAUTHBEARER":
        known.update(
            {
                "security.protocol": WHO["protocol"],
                "sasl.mechanism": "OAUTHBEARER",
                "sasl.oauthbearer.method": "oidc",
                "sasl.oauthbearer.client.id": WHO["username"],
                "sasl.oauthbearer.client.secret": WHO["password"],
                "sasl.oauthbearer.token.endpoint.url": WHO["tokens"],
            }
        )
    elif WHO:
        known.update(
            {
                "security.protocol": WHO["protocol"],
                "sasl.mechanism": WHO["mechanism"],
                "sasl.username": WHO["username"],
                "sasl.password": WHO["password"],
                "ssl.ca.location": WHO["ca"],
            }
        )
    return known


def purepython(bootstrap):
    known = {"bootstrap_servers": bootstrap}
    if WHO:
        known.update(
            security_protocol=WHO["protocol"],
            sasl_mechanism=WHO["mechanism"],
            sasl_plain_username=WHO["username"],
            sasl_plain_password=WHO["password"],
            ssl_cafile=WHO["ca"],
        )
    return known
