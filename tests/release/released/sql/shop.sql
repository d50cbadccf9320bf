-- Every kind of operator and accumulator in one file, and therefore in one job. The archives hold the state of this exact text.
CREATE SOURCE orders (
  id bigint, customer int, product text, quantity int, small smallint, price numeric(10,2), ratio numeric, weight double precision,
  paid boolean, day date, took interval, details jsonb, local timestamp, at timestamptz,
  WATERMARK FOR at AS at - INTERVAL '5 seconds'
) WITH (topic = 'orders', format = 'json');
CREATE TABLE carts (
  id bigint PRIMARY KEY, customer int, product text, quantity int, small smallint, price numeric(10,2), ratio numeric,
  weight double precision, paid boolean, day date, took interval, details jsonb, local timestamp, at timestamptz
) WITH (partitions = 2);
CREATE TABLE customers (customer int PRIMARY KEY, name text NOT NULL, city text DEFAULT 'unknown');
CREATE TABLE stock (shop int, product text, amount int, PRIMARY KEY (shop, product));
CREATE TABLE notes (author text, word text);
CREATE SOURCE clicks (page text, visitor int, at timestamptz, WATERMARK FOR at AS at - INTERVAL '1 minute')
  WITH (topic = 'clicks', format = 'json', time_unit = 'milliseconds');

-- Map, latest, once.
CREATE VIEW purchases AS SELECT id, customer, upper(product) AS product, price * quantity AS worth, at FROM orders WHERE paid;
CREATE MATERIALIZED VIEW large_purchases AS SELECT id, product, worth FROM purchases WHERE worth > 50;
CREATE MATERIALIZED VIEW repeated_rows AS SELECT product FROM orders WHERE quantity > 3;
CREATE MATERIALIZED VIEW record_columns AS SELECT _key, _partition, _offset, _timestamp, _headers FROM orders WHERE id % 7 = 0;
CREATE MATERIALIZED VIEW all_carts AS SELECT * FROM carts;
CREATE MATERIALIZED VIEW all_stock AS SELECT * FROM stock;
CREATE MATERIALIZED VIEW words AS SELECT author, count(*) AS n FROM notes GROUP BY author;
CREATE MATERIALIZED VIEW constant AS SELECT * FROM (VALUES (1, 'one'), (2, 'two')) AS v(n, word);
CREATE MATERIALIZED VIEW series AS SELECT n, count(id) AS orders FROM generate_series(0, 6) AS n LEFT JOIN orders ON quantity = n GROUP BY n;

-- Windows.
CREATE MATERIALIZED VIEW tumbling AS
  SELECT window_start, page, count(*) AS n, count(DISTINCT visitor) AS visitors, max(visitor) AS highest
  FROM TUMBLE(clicks, at, INTERVAL '1 day') GROUP BY window_start, page;
CREATE MATERIALIZED VIEW hopping AS
  SELECT window_end, count(*) AS n, sum(visitor) AS total FROM HOP(clicks, at, INTERVAL '6 hours', INTERVAL '1 day') GROUP BY window_end;
CREATE MATERIALIZED VIEW hourly AS
  SELECT window_start, sum(worth) AS worth FROM TUMBLE(purchases, at, INTERVAL '1 hour') GROUP BY window_start;

-- Joins.
CREATE MATERIALIZED VIEW inner_join AS SELECT o.id, c.name FROM orders AS o JOIN customers AS c USING (customer);
CREATE MATERIALIZED VIEW left_join AS SELECT -k.id AS id, c.city FROM carts AS k LEFT JOIN customers AS c ON c.customer = k.customer;
CREATE MATERIALIZED VIEW right_join AS
  SELECT c.name, k.id FROM carts AS k RIGHT JOIN customers AS c ON c.customer = k.customer AND k.quantity > 3;
CREATE MATERIALIZED VIEW full_join AS SELECT k.id, s.shop, s.product FROM carts AS k FULL JOIN stock AS s ON s.product = k.product;
CREATE MATERIALIZED VIEW cross_join AS SELECT c.name, s.shop, sum(s.amount) AS amount FROM customers AS c CROSS JOIN stock AS s GROUP BY 1, 2;
CREATE MATERIALIZED VIEW natural_join AS SELECT city, count(*) AS n FROM customers NATURAL JOIN carts GROUP BY city;
CREATE MATERIALIZED VIEW range_join AS SELECT c.name, count(*) AS n FROM customers AS c JOIN stock AS s ON s.amount < c.customer * 4 GROUP BY 1;
CREATE MATERIALIZED VIEW self_join AS SELECT -a.id AS id, -b.id AS next FROM carts AS a JOIN carts AS b ON b.id = a.id + 1;
CREATE MATERIALIZED VIEW three_way_join AS
  SELECT c.city, s.shop, sum(o.quantity) AS quantity FROM orders AS o, customers AS c, stock AS s
  WHERE c.customer = o.customer AND s.product = o.product GROUP BY 1, 2;

-- Set operations and subqueries.
CREATE MATERIALIZED VIEW union_all AS SELECT customer FROM carts UNION ALL SELECT customer FROM customers UNION ALL VALUES (-1);
CREATE MATERIALIZED VIEW union_distinct AS SELECT product FROM orders UNION SELECT product FROM stock;
CREATE MATERIALIZED VIEW in_both AS SELECT customer FROM carts INTERSECT SELECT customer FROM customers;
CREATE MATERIALIZED VIEW in_one AS SELECT customer FROM orders EXCEPT SELECT customer FROM customers;
CREATE MATERIALIZED VIEW subquery_in AS SELECT id FROM orders WHERE product IN (SELECT product FROM stock WHERE amount > 5);
CREATE MATERIALIZED VIEW subquery_not_in AS SELECT id FROM orders WHERE customer NOT IN (SELECT customer FROM customers);
CREATE MATERIALIZED VIEW subquery_exists AS
  SELECT name FROM customers AS c WHERE EXISTS (SELECT 1 FROM carts AS k WHERE k.customer = c.customer AND k.paid);
CREATE MATERIALIZED VIEW subquery_not_exists AS
  SELECT id FROM orders AS o WHERE NOT EXISTS (SELECT 1 FROM carts AS k WHERE k.id = o.id);
CREATE MATERIALIZED VIEW subquery_scalar AS SELECT -id AS id FROM carts WHERE price > (SELECT avg(price) FROM orders);
CREATE MATERIALIZED VIEW subquery_correlated AS
  SELECT name, (SELECT count(*) FROM orders AS o WHERE o.customer = c.customer) AS orders,
         ARRAY(SELECT id FROM carts AS k WHERE k.customer = c.customer ORDER BY id) AS carts
  FROM customers AS c;
CREATE MATERIALIZED VIEW subquery_all AS SELECT id FROM orders WHERE quantity <> ALL (SELECT amount FROM stock);
CREATE MATERIALIZED VIEW with_query AS
  WITH spent AS (SELECT customer, sum(worth) AS total FROM purchases GROUP BY customer)
  SELECT customer, total FROM spent WHERE total > (SELECT min(total) FROM spent);

-- Failed rows, and a group whose result fails until a later record repairs it.
CREATE MATERIALIZED VIEW failed_rows AS SELECT id, 60 / quantity AS share FROM carts;
CREATE MATERIALIZED VIEW failed_input AS SELECT product, sum(60 / quantity) AS share FROM carts GROUP BY product;
CREATE MATERIALIZED VIEW failed_result AS SELECT customer, 60 / (count(*) - 4) AS share FROM orders GROUP BY customer;

-- Aggregates, DISTINCT, ranks and expansion over rows that only arrive.
CREATE MATERIALIZED VIEW orders_sums AS
  SELECT product, count(*) AS n, count(quantity) AS counted, count(*) FILTER (WHERE paid) AS paid, sum(small) AS small,
         sum(quantity) AS quantity, sum(id) AS ids, sum(price) AS price, sum(ratio) AS ratio, sum(weight) AS weight, sum(took) AS took,
         avg(quantity) AS avg_quantity, avg(id) AS avg_id, avg(price) AS avg_price, avg(weight) AS avg_weight, avg(took) AS avg_took,
         bool_and(paid) AS all_paid, bool_or(paid) AS any_paid
  FROM orders GROUP BY product;
CREATE MATERIALIZED VIEW orders_extremes AS
  SELECT customer, min(quantity) AS min_quantity, max(id) AS max_id, min(price) AS min_price, max(weight) AS max_weight,
         min(product) AS min_product, max(product) AS max_product, min(day) AS min_day, max(took) AS max_took, max(at) AS max_at,
         min(local) AS min_local, max(price) FILTER (WHERE paid) AS max_paid
  FROM orders GROUP BY customer;
CREATE MATERIALIZED VIEW orders_distinct AS
  SELECT paid, count(DISTINCT customer) AS customers, count(DISTINCT product) FILTER (WHERE quantity > 2) AS products,
         sum(DISTINCT quantity) AS quantities, avg(DISTINCT price) AS price, count(DISTINCT details) AS details
  FROM orders GROUP BY paid;
CREATE MATERIALIZED VIEW orders_collected AS
  SELECT customer, string_agg(product, ',' ORDER BY id DESC) AS products, string_agg(DISTINCT product, '+') AS kinds,
         array_agg(quantity ORDER BY id) AS quantities, jsonb_agg(details ORDER BY id) AS details,
         jsonb_object_agg(id::text, price) AS prices, bit_and(quantity) AS all_bits, bit_or(quantity) AS any_bits,
         bit_xor(id) AS odd_bits, percentile_cont(0.5) WITHIN GROUP (ORDER BY weight) AS median,
         percentile_disc(0.25) WITHIN GROUP (ORDER BY price) AS quartile, mode() WITHIN GROUP (ORDER BY product) AS usual
  FROM orders GROUP BY customer;
CREATE MATERIALIZED VIEW orders_statistics AS
  SELECT round(stddev(quantity)::numeric, 6) AS stddev, round(stddev_pop(price)::numeric, 6) AS stddev_pop,
         round(variance(weight)::numeric, 6) AS variance, round(var_pop(quantity)::numeric, 6) AS var_pop,
         round(corr(weight, quantity)::numeric, 6) AS corr, round(covar_pop(weight, quantity)::numeric, 6) AS covar_pop,
         round(covar_samp(weight, quantity)::numeric, 6) AS covar_samp, round(regr_slope(weight, quantity)::numeric, 6) AS slope,
         round(regr_intercept(weight, quantity)::numeric, 6) AS intercept, round(regr_r2(weight, quantity)::numeric, 6) AS r2,
         regr_count(weight, quantity) AS pairs
  FROM orders;
CREATE MATERIALIZED VIEW orders_pairs AS SELECT DISTINCT product, paid FROM orders;
CREATE MATERIALIZED VIEW orders_top AS SELECT id, price FROM orders ORDER BY price DESC NULLS LAST, id LIMIT 4 OFFSET 1;
CREATE MATERIALIZED VIEW orders_newest AS SELECT DISTINCT ON (customer) customer, id, product FROM orders ORDER BY customer, id DESC;
CREATE MATERIALIZED VIEW orders_ranked AS
  SELECT id, row_number() OVER (PARTITION BY product ORDER BY id) AS place, rank() OVER (ORDER BY quantity) AS rank,
         dense_rank() OVER (ORDER BY quantity) AS dense, percent_rank() OVER (ORDER BY quantity) AS percent,
         cume_dist() OVER (ORDER BY quantity) AS share, ntile(3) OVER (ORDER BY id) AS third, lag(price) OVER (ORDER BY id) AS before,
         lead(quantity, 2, 0) OVER (ORDER BY id) AS after, first_value(id) OVER (PARTITION BY product ORDER BY id) AS first,
         last_value(id) OVER (PARTITION BY product ORDER BY id) AS last, nth_value(id, 2) OVER (PARTITION BY product ORDER BY id) AS second,
         sum(quantity) OVER (ORDER BY id ROWS BETWEEN 2 PRECEDING AND CURRENT ROW) AS moving, count(*) OVER (PARTITION BY customer) AS n
  FROM orders;
CREATE MATERIALIZED VIEW orders_best_two AS
  SELECT product, id FROM (SELECT *, row_number() OVER (PARTITION BY product ORDER BY weight DESC, id) AS place FROM orders) AS r
  WHERE place <= 2;
CREATE MATERIALIZED VIEW orders_tags AS
  SELECT tag, count(*) AS n FROM orders, jsonb_array_elements_text(details->'tags') AS tag GROUP BY tag;
CREATE MATERIALIZED VIEW orders_letters AS
  SELECT id, part, n FROM orders, unnest(string_to_array(product, ' ')) WITH ORDINALITY AS p(part, n) WHERE id % 5 = 0;

-- The same over rows that are updated and deleted.
CREATE MATERIALIZED VIEW carts_sums AS
  SELECT product, count(*) AS n, count(quantity) AS counted, count(*) FILTER (WHERE paid) AS paid, sum(small) AS small,
         sum(quantity) AS quantity, sum(id) AS ids, sum(price) AS price, sum(ratio) AS ratio, sum(weight) AS weight, sum(took) AS took,
         avg(quantity) AS avg_quantity, avg(id) AS avg_id, avg(price) AS avg_price, avg(weight) AS avg_weight, avg(took) AS avg_took,
         bool_and(paid) AS all_paid, bool_or(paid) AS any_paid
  FROM carts GROUP BY product;
CREATE MATERIALIZED VIEW carts_extremes AS
  SELECT customer, min(quantity) AS min_quantity, max(id) AS max_id, min(price) AS min_price, max(weight) AS max_weight,
         min(product) AS min_product, max(product) AS max_product, min(day) AS min_day, max(took) AS max_took, max(at) AS max_at,
         min(local) AS min_local, max(price) FILTER (WHERE paid) AS max_paid
  FROM carts GROUP BY customer;
CREATE MATERIALIZED VIEW carts_distinct AS
  SELECT paid, count(DISTINCT customer) AS customers, count(DISTINCT product) FILTER (WHERE quantity > 2) AS products,
         sum(DISTINCT quantity) AS quantities, avg(DISTINCT price) AS price, count(DISTINCT details) AS details
  FROM carts GROUP BY paid;
CREATE MATERIALIZED VIEW carts_collected AS
  SELECT customer, string_agg(product, ',' ORDER BY id DESC) AS products, string_agg(DISTINCT product, '+') AS kinds,
         array_agg(quantity ORDER BY id) AS quantities, jsonb_agg(details ORDER BY id) AS details,
         jsonb_object_agg(id::text, price) AS prices, bit_and(quantity) AS all_bits, bit_or(quantity) AS any_bits,
         bit_xor(id) AS odd_bits, percentile_cont(0.5) WITHIN GROUP (ORDER BY weight) AS median,
         percentile_disc(0.25) WITHIN GROUP (ORDER BY price) AS quartile, mode() WITHIN GROUP (ORDER BY product) AS usual
  FROM carts GROUP BY customer;
CREATE MATERIALIZED VIEW carts_statistics AS
  SELECT round(stddev(quantity)::numeric, 6) AS stddev, round(stddev_pop(price)::numeric, 6) AS stddev_pop,
         round(variance(weight)::numeric, 6) AS variance, round(var_pop(quantity)::numeric, 6) AS var_pop,
         round(corr(weight, quantity)::numeric, 6) AS corr, round(covar_pop(weight, quantity)::numeric, 6) AS covar_pop,
         round(covar_samp(weight, quantity)::numeric, 6) AS covar_samp, round(regr_slope(weight, quantity)::numeric, 6) AS slope,
         round(regr_intercept(weight, quantity)::numeric, 6) AS intercept, round(regr_r2(weight, quantity)::numeric, 6) AS r2,
         regr_count(weight, quantity) AS pairs
  FROM carts;
CREATE MATERIALIZED VIEW carts_pairs AS SELECT DISTINCT product, paid FROM carts;
CREATE MATERIALIZED VIEW carts_top AS SELECT id, price FROM carts ORDER BY price DESC NULLS LAST, id LIMIT 4 OFFSET 1;
CREATE MATERIALIZED VIEW carts_newest AS SELECT DISTINCT ON (customer) customer, id, product FROM carts ORDER BY customer, id DESC;
CREATE MATERIALIZED VIEW carts_ranked AS
  SELECT id, row_number() OVER (PARTITION BY product ORDER BY id) AS place, rank() OVER (ORDER BY quantity) AS rank,
         dense_rank() OVER (ORDER BY quantity) AS dense, percent_rank() OVER (ORDER BY quantity) AS percent,
         cume_dist() OVER (ORDER BY quantity) AS share, ntile(3) OVER (ORDER BY id) AS third, lag(price) OVER (ORDER BY id) AS before,
         lead(quantity, 2, 0) OVER (ORDER BY id) AS after, first_value(id) OVER (PARTITION BY product ORDER BY id) AS first,
         last_value(id) OVER (PARTITION BY product ORDER BY id) AS last, nth_value(id, 2) OVER (PARTITION BY product ORDER BY id) AS second,
         sum(quantity) OVER (ORDER BY id ROWS BETWEEN 2 PRECEDING AND CURRENT ROW) AS moving, count(*) OVER (PARTITION BY customer) AS n
  FROM carts;
CREATE MATERIALIZED VIEW carts_best_two AS
  SELECT product, id FROM (SELECT *, row_number() OVER (PARTITION BY product ORDER BY weight DESC, id) AS place FROM carts) AS r
  WHERE place <= 2;
CREATE MATERIALIZED VIEW carts_tags AS
  SELECT tag, count(*) AS n FROM carts, jsonb_array_elements_text(details->'tags') AS tag GROUP BY tag;
CREATE MATERIALIZED VIEW carts_letters AS
  SELECT id, part, n FROM carts, unnest(string_to_array(product, ' ')) WITH ORDINALITY AS p(part, n) WHERE id % 5 = 0;

-- Views, sinks and an alert over views of the same job.
CREATE MATERIALIZED VIEW totals AS SELECT customer, count(*) AS n, sum(price) AS total FROM orders GROUP BY customer;
CREATE MATERIALIZED VIEW total_range AS SELECT min(total) AS least, max(total) AS most, count(DISTINCT n) AS sizes FROM totals;
CREATE MATERIALIZED VIEW total_spread AS SELECT customer, most - total AS gap FROM totals, total_range;
CREATE MATERIALIZED VIEW frequent AS SELECT customer, count(*) AS n FROM carts GROUP BY customer HAVING count(*) >= 3;
CREATE SINK out_keyed FROM frequent WITH (partitions = 2);
CREATE SINK out_rows AS SELECT id, price FROM orders;
CREATE SINK out_text AS SELECT concat_ws(';', id, product) AS line FROM orders WITH (format = 'text');
CREATE SINK out_keyed_txn FROM totals WITH (transactional = true, partitions = 2);
CREATE SINK out_rows_txn AS SELECT id, product FROM orders WHERE paid WITH (transactional = true);
CREATE SINK out_table FROM customers;
CREATE ALERT regular AS SELECT customer FROM totals WHERE n >= 6;
