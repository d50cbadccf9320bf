SELECT 1 AS a UNION ALL SELECT 1 UNION ALL SELECT 2 ORDER BY 1;
--> 1
--> 1
--> 2
SELECT 1 AS a UNION SELECT 1 UNION SELECT 2 ORDER BY a;
--> 1
--> 2
SELECT product FROM products EXCEPT SELECT product FROM events ORDER BY 1;
--> desk
SELECT product FROM products INTERSECT SELECT product FROM events ORDER BY 1;
--> lamp
--> mug
--> pan
--> pen
--> rug
SELECT product FROM events INTERSECT SELECT product FROM events WHERE event = 'view' ORDER BY 1;
--> lamp
--> mug
--> pan
--> pen
--> rug
--> NULL
SELECT city FROM shoppers UNION SELECT kind FROM products ORDER BY 1;
--> Berlin
--> Paris
--> kitchen
--> living
--> office
--> NULL
SELECT 1, 'a' UNION ALL SELECT 2.5, 'b' ORDER BY 1;
--> 1|a
--> 2.5|b
SELECT NULL AS a UNION ALL SELECT 3 ORDER BY 1;
--> 3
--> NULL
(SELECT id FROM events ORDER BY id DESC LIMIT 2) UNION ALL (SELECT id FROM shoppers ORDER BY id LIMIT 1) ORDER BY 1;
--> 1
--> 11
--> 12
SELECT 1 AS a UNION ALL SELECT 2 INTERSECT SELECT 2 ORDER BY 1;
--> 1
--> 2
(SELECT 1 AS a UNION ALL SELECT 2) INTERSECT SELECT 2 ORDER BY 1;
--> 2
SELECT 1 AS a EXCEPT SELECT 2 UNION ALL SELECT 1 ORDER BY 1;
--> 1
--> 1
VALUES (1, 'x'), (2, 'y');
--> 1|x
--> 2|y
SELECT column1 + 1 AS n FROM (VALUES (1), (2), (3)) v ORDER BY 1 DESC;
--> 4
--> 3
--> 2
SELECT v.a, v.b FROM (VALUES (1, NULL), (2, 'z')) AS v (a, b) ORDER BY 1;
--> 1|NULL
--> 2|z
SELECT DISTINCT event FROM events ORDER BY event;
--> cart
--> purchase
--> view
SELECT DISTINCT city, since IS NULL FROM shoppers ORDER BY 1, 2;
--> Berlin|f
--> Paris|f
--> NULL|f
--> NULL|t
SELECT DISTINCT ON (shopper) shopper, id, event FROM events ORDER BY shopper, id DESC;
--> 1|8|purchase
--> 2|6|purchase
--> 3|11|cart
--> 9|10|view
--> NULL|12|view
SELECT DISTINCT ON (event) event, product FROM events ORDER BY event, at DESC NULLS LAST;
--> cart|vase
--> purchase|mug
--> view|pen
SELECT id FROM events ORDER BY quantity DESC NULLS LAST, id LIMIT 4;
--> 12
--> 3
--> 8
--> 1
SELECT id FROM events ORDER BY quantity, id DESC OFFSET 9;
--> 3
--> 12
--> 10
SELECT id FROM events ORDER BY at NULLS FIRST, id LIMIT 2 OFFSET 1;
--> 1
--> 2
SELECT name FROM shoppers ORDER BY length(name) DESC, name FETCH FIRST 2 ROWS ONLY;
--> Dora
--> Ada
SELECT id AS shopper FROM events ORDER BY shopper LIMIT 2;
--> 1
--> 2
SELECT count(*) FROM (SELECT id FROM events LIMIT 5) few;
--> 5
SELECT sum(id) FROM (SELECT id FROM events ORDER BY id DESC LIMIT 3) last_ones;
--> 33
SELECT id FROM events LIMIT 0;
