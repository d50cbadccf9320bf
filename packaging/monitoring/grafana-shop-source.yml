# A PostgreSQL data source for Weir's views. Copy this file to /etc/grafana/provisioning/datasources.
apiVersion: 1
datasources:
  - name: Weir
    uid: weir-sql
    type: grafana-postgresql-datasource
    url: localhost:5433
    user: grafana
    jsonData:
      database: weir
      sslmode: disable
      postgresVersion: 1500
      timescaledb: false
