"""The downloads of tests/streaming and tests/data, as arguments of require(). `prepare` installs STREAMING and DATA."""

from .downloads import environment_with, require

STREAMING = {
    "psycopg": ("3.3.10", "psycopg", "psycopg-binary"),
    "pyjwt": ("2.16.0", "pyjwt[crypto]"),
    "tpch": ("1.5.5", "duckdb", "duckdb-extension-tpch"),
    "webhooks": ("1.4.2", "standardwebhooks", "stripe==17.2.0", "slack-sdk==3.53.0", "openapi-spec-validator==0.9.0"),
}
PSYCOPG = ("psycopg==3.3.10", "psycopg-binary==3.3.10")
DATA = {
    "adbc-driver-postgresql": ("1.13.0", "adbc-driver-postgresql"),
    "botocore": ("1.45.8", "botocore"),
    "cloudevents": ("2.2.0", "cloudevents"),
    "confluent-kafka": ("2.16.1", "confluent-kafka[avro,json,protobuf]"),
    "connectorx": ("0.4.6", "connectorx"),
    "dbt-postgres": ("1.10.0", "dbt-postgres", "dbt-core==1.10.23"),
    "django": ("5.2.20", "django", *PSYCOPG),
    "duckdb": ("1.5.5", "duckdb", "duckdb-extension-postgres-scanner"),
    "fastavro": ("1.12.1", "fastavro"),
    "polars": ("2.2.0", "polars"),
    "protobuf": ("6.33.1", "protobuf"),
    "psycopg": STREAMING["psycopg"],
    "pyarrow": ("27.0.0", "pyarrow"),
    "pyiceberg": ("0.12.0", "pyiceberg"),
    "pymysql": ("1.1.2", "pymysql"),
}
# Only the tier `full` needs these, so they are installed on their first use.
LONG_DATA = {
    "ibis": ("12.0.0", "ibis-framework[postgres]", "packaging==26.4", "sqlglot==30.8.0", *PSYCOPG),
    "pandas": ("3.1.2", "pandas", "sqlalchemy==2.1.10", *PSYCOPG),
    "sqlmesh": ("0.236.4", "sqlmesh", "psycopg2-binary==2.9.13"),
}
MINIO = ("minio-server", "2025.01.20.14.49.07", "minio")  # for require_program()
OPENSEARCH = ("opensearch", "3.5.0", "opensearch")
SEAWEEDFS = ("seaweedfs", "4.18", "weed")
ICEBERG_JAVA = "1.10.1"  # for iceberg_classpath()
POSTGRES = {18: ("postgresql", "18.6", "initdb")}  # by major version
MYSQL = {"mysql8.4": ("mysql-server", "8.4.2", "mysqld"), "mysql9": ("mysql-server", "9.6.0", "mysqld")}  # by flavor


def require_pinned(*names):
    for name in names:
        require(*(STREAMING | DATA)[name])


def python_with(name):
    """The interpreter of the environment that has this pinned package."""
    return environment_with(*(DATA | LONG_DATA)[name]) / "bin/python"
