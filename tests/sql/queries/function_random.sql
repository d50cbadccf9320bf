-- Each result is certain, or fails with a probability below 1e-9.
SELECT count(DISTINCT r), min(r) >= 0, max(r) < 1, avg(r) BETWEEN 0.4 AND 0.6 FROM (SELECT random() AS r FROM generate_series(1, 500)) AS s;
--> 500|t|t|t
SELECT random() = random(), sum(random()) = sum(random()), count(DISTINCT random()) FROM events;
--> f|f|12
SELECT count(DISTINCT r) FROM (VALUES (random()), (random())) AS s (r);
--> 2
SELECT count(*) FROM (SELECT random() UNION SELECT random()) AS s;
--> 2
-- A value is drawn once, however often it is read.
SELECT bool_and(a = b) FROM (SELECT r AS a, r AS b FROM (SELECT random() AS r FROM events) AS s) AS t;
--> t
SELECT max(r) < 0.5 FROM (SELECT random() AS r FROM generate_series(1, 200)) AS s WHERE r < 0.5;
--> t
SELECT count(CASE floor(random() * 2) WHEN 0 THEN 'a' WHEN 1 THEN 'b' END), min(nullif(floor(random() * 2), 0)) FROM generate_series(1, 200);
--> 200|1
SELECT var_pop(random()) < 1e-9 FROM shoppers GROUP BY id;
--> t
--> t
--> t
--> t
--> t
WITH r AS (SELECT id, event, random() AS v FROM events) SELECT count(a.event) FROM r AS a JOIN r AS b USING (v) WHERE a.id > 2 AND b.id < 11;
--> 8
WITH r AS (SELECT g FROM generate_series(1, 200) AS g WHERE random() < 0.5) SELECT count(*) FROM (SELECT g FROM r WHERE g > 9 EXCEPT SELECT g FROM r) AS s;
--> 0
WITH r AS (SELECT e.id, s.id AS other, random() AS v FROM events AS e, shoppers AS s) SELECT count(*) FROM r AS a JOIN r AS b USING (v) WHERE a.id + 1 > a.other;
--> 50
SELECT count(*) FROM (SELECT random() AS r FROM events) AS s WHERE EXISTS (SELECT FROM shoppers WHERE id > r);
--> 12
SELECT count(DISTINCT r) FROM (SELECT (SELECT random()) AS r FROM events) AS s;
--> 1
SELECT floor(random() * 3), floor(random() * 3) + 1 FROM generate_series(1, 200) GROUP BY floor(random() * 3) ORDER BY 1;
--> 0|1
--> 1|2
--> 2|3
SELECT DISTINCT floor(random() * 3) FROM generate_series(1, 200) ORDER BY floor(random() * 3) DESC;
--> 2
--> 1
--> 0
SELECT count(DISTINCT m) FROM (SELECT max(random()) AS m FROM shoppers GROUP BY ROLLUP (id)) AS s;
--> 5
SELECT bool_and(a = b), sum(a) FROM (SELECT rank() OVER w AS a, row_number() OVER w AS b FROM events WINDOW w AS (ORDER BY random())) AS s;
--> t|78
-- Equal rows get different values, and rows that an operator retracts get none.
SELECT count(DISTINCT random()) FROM (SELECT 1 AS k FROM events) AS a JOIN (SELECT 1 AS k FROM shoppers) AS b USING (k);
--> 60
SELECT count(*), count(DISTINCT r) FROM (SELECT random() AS r FROM shoppers AS s FULL JOIN events AS e ON e.shopper = s.id) AS j;
--> 14|14
SELECT count(*) BETWEEN 400 AND 600 FROM (SELECT 1) AS a JOIN generate_series(1, 1000) AS b ON random() < 0.5;
--> t
SELECT count(*), max(g) > 20 FROM (SELECT g FROM generate_series(1, 200) AS g ORDER BY random() LIMIT 20) AS s;
--> 20|t
SELECT count(DISTINCT r) FROM (SELECT random() AS r, generate_series(1, 3)) AS s;
--> 3
SELECT count(DISTINCT r) FROM (SELECT string_to_table(string_agg(' ', random()::text), ' ') AS r FROM shoppers) AS s;
--> 5
SELECT random(1);
--> error: function random(integer) does not exist
-- ours
CREATE VIEW sample AS SELECT id FROM events WHERE random() < 0.5;
--> error: random() can only be used in ad hoc queries and endpoints
CREATE DASHBOARD sample (number 'Luck' AS SELECT random());
--> error: random() can only be used in ad hoc queries and endpoints
CREATE TABLE sample (r float8 DEFAULT random());
--> error: invalid default for column "r": random() can only be used in ad hoc queries and endpoints
CREATE SOURCE sample (a int, r AS random()) WITH (topic = 'sample');
--> error: random() can only be used in ad hoc queries and endpoints
SELECT (SELECT random() + shopper) FROM events;
--> error: random() is not supported in a correlated subquery
SELECT 1 FROM events LEFT JOIN shoppers ON random() < 0.5;
--> error: random() is not supported in the condition of an outer join, or before IN (SELECT ...)
SELECT 1 LIMIT random();
--> error: random() is not supported in LIMIT
