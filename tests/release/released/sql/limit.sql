-- One view passes the memory limit and stops; the other view of its job continues.
CREATE SOURCE sizes (id int, bytes int) WITH (topic = 'sizes', format = 'json');
CREATE MATERIALIZED VIEW too_large AS SELECT id, length(max(repeat('x', bytes))) AS bytes FROM sizes GROUP BY id;
CREATE MATERIALIZED VIEW beside_too_large AS SELECT count(*) AS n, sum(bytes) AS bytes FROM sizes;
