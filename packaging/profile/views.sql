-- The SQL workload of the training run: each common operator, over typed and jsonb columns.
CREATE SOURCE orders (
  id bigint, customer int, status text, amount numeric(10,2), weight float8, details jsonb, at timestamptz,
  WATERMARK FOR at AS at - INTERVAL '5 seconds'
) WITH (topic = 'orders', format = 'json');
CREATE SOURCE customers (id int, name text, address ROW(city text, zip int)) WITH (topic = 'customers', format = 'json');

CREATE VIEW items AS
  SELECT id, customer, amount, at, (details->>'product')::bigint AS product, details->>'note' AS note,
         (details->>'due')::timestamp AS due
  FROM orders WHERE status <> 'cancelled';

CREATE MATERIALIZED VIEW totals AS
  SELECT customer, count(*) AS orders, sum(amount * 1.19) AS gross, avg(weight) AS weight, max(at) AS latest,
         count(DISTINCT status) FILTER (WHERE amount > 20) AS statuses
  FROM orders GROUP BY customer;

CREATE MATERIALIZED VIEW best_customers AS SELECT customer, gross FROM totals ORDER BY gross DESC LIMIT 10;

CREATE MATERIALIZED VIEW above_average AS
  SELECT count(*) AS customers, min(gross) AS least FROM totals WHERE gross >= (SELECT avg(gross) FROM totals);

CREATE MATERIALIZED VIEW notes AS
  SELECT CASE WHEN note LIKE '%gift%' THEN 'gift' ELSE lower(split_part(note, ' ', 1)) END AS word,
         date_trunc('hour', due) AS due, count(*) AS items
  FROM items GROUP BY 1, 2;

CREATE MATERIALIZED VIEW per_minute AS
  SELECT window_start, customer, sum(amount) AS amount
  FROM HOP(orders, at, INTERVAL '20 seconds', INTERVAL '1 minute') GROUP BY window_start, customer;

CREATE MATERIALIZED VIEW visits AS
  SELECT customer, window_start, count(*) AS orders
  FROM SESSION(orders, at, INTERVAL '30 seconds') GROUP BY customer, window_start;

CREATE MATERIALIZED VIEW per_city AS
  SELECT (c.address).city, count(DISTINCT i.product) AS products, max(i.note) AS note
  FROM items AS i LEFT JOIN customers AS c ON c.id = i.customer GROUP BY 1;

CREATE MATERIALIZED VIEW repeated AS
  SELECT a.id, b.id AS next_id, b.amount
  FROM orders AS a JOIN orders AS b ON a.customer = b.customer AND b.at > a.at AND b.at <= a.at + INTERVAL '2 seconds';

CREATE MATERIALIZED VIEW largest AS
  SELECT * FROM (SELECT *, row_number() OVER (PARTITION BY product ORDER BY amount DESC) AS place FROM items) AS ranked
  WHERE place <= 3;

CREATE MATERIALIZED VIEW balances AS
  SELECT id, sum(amount) OVER history AS balance, at - lag(at) OVER history AS pause
  FROM orders WINDOW history AS (PARTITION BY customer ORDER BY at);

CREATE SINK published_totals FROM totals WITH (topic = 'totals');
