"""The downloads of the tests and tools, as arguments of require(). The `prepare` scripts install those of the tier `ci`."""

from .downloads import environment_with, require

STREAMING = {
    "psycopg": ("3.3.11", "psycopg", "psycopg-binary"),
    "pyjwt": ("2.16.0", "pyjwt[crypto]"),
    "tpch": ("1.5.5", "duckdb", "duckdb-extension-tpch"),  # the extension has no build for a later DuckDB
    "webhooks": ("1.4.2", "standardwebhooks", "stripe==17.2.0", "slack-sdk==3.53.1", "openapi-spec-validator==0.9.0"),
}
PSYCOPG = ("psycopg==3.3.11", "psycopg-binary==3.3.11")
DATA = {
    "adbc-driver-postgresql": ("1.13.0", "adbc-driver-postgresql"),
    "botocore": ("1.45.15", "botocore"),
    "cloudevents": ("2.2.0", "cloudevents"),
    "confluent-kafka": ("2.16.2", "confluent-kafka[avro,json,protobuf]"),
    "connectorx": ("0.4.6", "connectorx"),
    # Later releases of dbt-core require a dbt-core-experimental-parser that has no wheel.
    "dbt-postgres": ("1.11.0", "dbt-postgres", "dbt-core==1.12.0"),
    "django": ("6.1.4", "django", *PSYCOPG),
    "duckdb": ("2.0.0", "duckdb", "duckdb-extension-postgres-scanner"),  # the extension has no build for a later DuckDB
    "fastavro": ("1.16.0", "fastavro"),
    "polars": ("2.2.0", "polars"),
    "protobuf": ("7.37.1", "protobuf"),
    "psycopg": STREAMING["psycopg"],
    "pyarrow": ("27.0.0", "pyarrow"),
    "pyiceberg": ("0.12.0", "pyiceberg"),
    "pymysql": ("1.2.4", "pymysql"),
}
# Only the tier `full` needs these, so they are installed on their first use.
LONG_DATA = {
    # With the latest sqlglot, Ibis generates invalid SQL, such as DROP VIEW without a name.
    "ibis": ("12.0.0", "ibis-framework[postgres]", "packaging==26.4", "sqlglot==30.8.0", *PSYCOPG),
    "pandas": ("3.1.2", "pandas", "sqlalchemy==2.1.11", *PSYCOPG),
    "sqlmesh": ("0.236.4", "sqlmesh", "psycopg2-binary==2.9.13"),
}
TOOLS = {
    "aiosmtpd": ("1.4.6", "aiosmtpd"),
    "mkdocs": ("1.6.1", "mkdocs", "mkdocs-material==9.8.4", "markdown-it-py==4.4.0", "pygments==3.0.0"),
    "pyyaml": ("6.0.5", "pyyaml"),
}
MINIO = ("minio-server", "2025.01.20.14.49.07", "minio")  # for require_program()
OPENSEARCH = ("opensearch", "3.5.0", "opensearch")
PYTHON = ("python", "3.14.8", "python3")  # the oldest version that the wheel supports
SEAWEEDFS = ("seaweedfs", "4.18", "weed")
POSTGRES = {18: ("postgresql", "18.6", "initdb")}  # by major version
MYSQL = {"mysql8.4": ("mysql-server", "8.4.2", "mysqld"), "mysql9": ("mysql-server", "9.6.0", "mysqld")}  # by flavor


def require_pinned(*names):
    for name in names:
        require(*(STREAMING | DATA | TOOLS)[name])


def python_with(name):
    """The interpreter of the environment that has this pinned package."""
    return environment_with(*(DATA | LONG_DATA | TOOLS)[name]) / "bin/python"
