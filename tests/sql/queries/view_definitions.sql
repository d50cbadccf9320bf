-- Column lists and ORDER BY in views.
CREATE VIEW dearest (article, cost) AS SELECT product, price, kind FROM products ORDER BY price DESC;
SELECT * FROM dearest;
--> desk|249.99|NULL
--> rug|120.00|living
--> lamp|49.00|living
--> pan|29.90|kitchen
--> mug|4.50|kitchen
--> pen|1.25|office
SELECT article FROM dearest AS d WHERE d.cost < 200 LIMIT 2 OFFSET 1;
--> lamp
--> pan
SELECT article FROM dearest ORDER BY article LIMIT 2;
--> desk
--> lamp
SELECT count(*), count(DISTINCT kind) FROM dearest;
--> 6|3
CREATE VIEW scarcest (a, b) AS SELECT product, product FROM products ORDER BY stock NULLS FIRST;
SELECT * FROM scarcest;
--> desk|desk
--> lamp|lamp
--> rug|rug
--> pan|pan
--> mug|mug
--> pen|pen
CREATE VIEW three_scarcest AS SELECT upper(b) FROM scarcest LIMIT 3;
WITH w AS (SELECT * FROM three_scarcest) SELECT * FROM (SELECT * FROM w) AS s;
--> DESK
--> LAMP
--> RUG
SELECT ARRAY(SELECT a FROM scarcest), (SELECT article FROM dearest LIMIT 1);
--> {desk,lamp,rug,pan,mug,pen}|desk
SELECT product, (SELECT article FROM dearest WHERE cost < price LIMIT 1) FROM products ORDER BY 1;
--> desk|rug
--> lamp|pan
--> mug|pen
--> pan|mug
--> pen|NULL
--> rug|lamp
SELECT * FROM scarcest JOIN dearest ON a = article ORDER BY a LIMIT 1;
--> desk|desk|desk|249.99|NULL
CREATE VIEW busiest (what) AS SELECT event, count(*) FROM events GROUP BY event ORDER BY count(*);
SELECT * FROM busiest;
--> purchase|2
--> cart|3
--> view|7
CREATE VIEW all_ids (n) AS SELECT id FROM shoppers UNION SELECT shopper FROM events ORDER BY id DESC;
SELECT n FROM all_ids LIMIT 3;
--> NULL
--> 9
--> 5
-- Aggregates, window functions and LIMIT follow the order of a view or subquery.
SELECT array_agg(a), string_agg(a, '-') FILTER (WHERE a > 'm'), array_agg(DISTINCT a) FROM scarcest;
--> {desk,lamp,rug,pan,mug,pen}|rug-pan-mug-pen|{desk,lamp,mug,pan,pen,rug}
SELECT jsonb_agg(t) FROM (SELECT product FROM products ORDER BY price LIMIT 2) AS t;
--> [{"product": "pen"}, {"product": "mug"}]
WITH w AS (SELECT product FROM products ORDER BY price) SELECT * FROM w LIMIT 2;
--> pen
--> mug
SELECT article, row_number() OVER (), rank() OVER (), lag(article) OVER (), last_value(article) OVER (RANGE CURRENT ROW),
  count(*) OVER (), sum(cost) OVER (ROWS 1 PRECEDING), array_agg(article) OVER () FROM dearest WHERE cost < 30;
--> pan|1|1|NULL|pen|3|29.90|{pan,mug,pen}
--> mug|2|1|pan|pen|3|34.40|{pan,mug,pen}
--> pen|3|1|mug|pen|3|5.75|{pan,mug,pen}
SELECT product, (SELECT array_agg(article) FROM dearest WHERE cost > price) FROM products WHERE product = 'pan';
--> pan|{desk,rug,lamp}
CREATE VIEW wrong (a, b) AS SELECT id FROM shoppers;
--> error: CREATE VIEW specifies more column names than columns
CREATE MATERIALIZED VIEW wrong (a, b) AS SELECT id FROM shoppers;
--> error: too many column names were specified
CREATE VIEW wrong (name) AS SELECT id, name FROM shoppers;
--> error: column "name" specified more than once
DROP VIEW dearest, scarcest, busiest, all_ids CASCADE;
