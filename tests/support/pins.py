"""The downloads of tests/streaming and tests/data, as arguments of require(). Their `prepare` scripts install all of them."""

from .downloads import require

STREAMING = {
    "psycopg": ("3.3.10", "psycopg", "psycopg-binary"),
    "tpch": ("1.5.5", "duckdb", "duckdb-extension-tpch"),
}
DATA = {
    "adbc-driver-postgresql": ("1.13.0", "adbc-driver-postgresql"),
    "botocore": ("1.45.8", "botocore"),
    "confluent-kafka": ("2.16.1", "confluent-kafka[avro,json,protobuf]"),
    "connectorx": ("0.4.6", "connectorx"),
    "dbt-postgres": ("1.10.0", "dbt-postgres", "dbt-core==1.10.23"),
    "duckdb": ("1.5.5", "duckdb", "duckdb-extension-postgres-scanner"),
    "fastavro": ("1.12.1", "fastavro"),
    "polars": ("2.2.0", "polars"),
    "protobuf": ("6.33.1", "protobuf"),
    "psycopg": STREAMING["psycopg"],
    "pyarrow": ("27.0.0", "pyarrow"),
    "pyiceberg": ("0.12.0", "pyiceberg"),
}
MINIO = ("minio-server", "2025.01.20.14.49.07", "minio")  # for require_program()
SEAWEEDFS = ("seaweedfs", "4.18", "weed")
ICEBERG_JAVA = "1.10.1"  # for iceberg_classpath()
POSTGRES = {18: ("postgresql", "18.6", "initdb")}  # by major version


def require_pinned(*names):
    for name in names:
        require(*(STREAMING | DATA)[name])
