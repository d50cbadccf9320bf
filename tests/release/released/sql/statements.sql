-- Each line is executed alone, so each object has a job of its own. Planner version 1 inlines the views that it reads.
CREATE MATERIALIZED VIEW grand_total AS SELECT sum(total) AS total, max(n) AS most FROM totals;
CREATE MATERIALIZED VIEW doubled_total AS SELECT total * 2 AS total FROM grand_total;
CREATE MATERIALIZED VIEW named_totals AS SELECT name, total FROM totals JOIN customers USING (customer);
CREATE MATERIALIZED VIEW busiest_day AS SELECT page, max(n) AS n FROM tumbling GROUP BY page;
CREATE SINK out_separate FROM totals;
CREATE ALERT separate AS SELECT customer FROM totals WHERE n >= 7;
-- The sinks whose topics reject their records until just before the node stops.
CREATE SINK owed_rows AS SELECT id, repeat(product, 20) AS padding FROM orders;
CREATE SINK owed_keyed AS SELECT customer, repeat(max(product), 20) AS padding, count(*) AS n FROM orders GROUP BY customer;
-- Rows wait in the alert's state for as long as the source allows records to be late.
CREATE SOURCE slow_readings (sensor text, level int, at timestamptz, WATERMARK FOR at AS at - INTERVAL '2 hours') WITH (topic = 'readings', format = 'json');
CREATE ALERT held_back AS SELECT sensor, level FROM slow_readings WHERE sensor LIKE 'mail%';
-- A view that was replaced, and one that was dropped.
CREATE MATERIALIZED VIEW replaced AS SELECT count(*) AS n FROM orders;
CREATE OR REPLACE MATERIALIZED VIEW replaced AS SELECT count(*) AS n, max(id) AS newest FROM orders;
CREATE MATERIALIZED VIEW dropped AS SELECT count(*) AS n FROM clicks;
DROP MATERIALIZED VIEW dropped;
