CREATE SOURCE typed (t text, n numeric(6,2), f float8, b bool, i interval, j jsonb, a text[], raw bytea) WITH (topic = 'typed');
CREATE SINK typed_out FROM typed;
CREATE VIEW total AS SELECT sum(f) AS f FROM typed;
CREATE VIEW metadata AS SELECT _key AS k, _partition AS p, _timestamp AS at, _headers ->> 'trace' AS trace FROM typed;

CREATE TABLE products (shop int, id int, price int NOT NULL DEFAULT 7, PRIMARY KEY (shop, id));
CREATE SINK product_events FROM products WITH (format = 'debezium');
CREATE SINK product_lines FROM products WITH (format = 'csv');
CREATE SOURCE copies (shop int, id int, price int, PRIMARY KEY (shop, id)) WITH (topic = 'product_events', format = 'debezium');
CREATE MATERIALIZED VIEW copied AS SELECT count(*) AS n FROM copies;

CREATE SOURCE scans (scan ROW(depot text, at timestamptz), WATERMARK FOR scan.at AS scan.at) WITH (topic = 'scans', time_unit = 'seconds');
CREATE VIEW scanned AS SELECT scan.depot, _timestamp AS at FROM scans;
CREATE SOURCE lines (id int, word text) WITH (topic = 'lines', format = 'csv', on_error = 'dead_letter');
CREATE MATERIALIZED VIEW words AS SELECT word FROM lines;

CREATE MATERIALIZED VIEW chart AS
  SELECT window_start, sum(amount) AS amount FROM TUMBLE(topics.shop.events, _timestamp, INTERVAL '1 minute') GROUP BY 1;
CREATE VIEW logged AS SELECT "app-log"._value AS line FROM topics."app-log";
