SELECT s.name, e.event, e.product FROM shoppers s JOIN events e ON e.shopper = s.id ORDER BY e.id;
--> Ada|view|mug
--> Ada|view|pan
--> Ada|cart|mug
--> Ben|view|lamp
--> Ben|cart|lamp
--> Ben|purchase|lamp
--> Cem|view|rug
--> Ada|purchase|mug
--> Cem|view|mug
--> Cem|cart|vase
SELECT s.name, count(e.id) AS events FROM shoppers s LEFT JOIN events e ON e.shopper = s.id GROUP BY s.name ORDER BY s.name;
--> Ada|4
--> Ben|3
--> Cem|3
--> Dora|0
--> Eli|0
SELECT s.name, e.id FROM shoppers s RIGHT JOIN events e ON e.shopper = s.id ORDER BY e.id;
--> Ada|1
--> Ada|2
--> Ada|3
--> Ben|4
--> Ben|5
--> Ben|6
--> Cem|7
--> Ada|8
--> Cem|9
--> NULL|10
--> Cem|11
--> NULL|12
SELECT s.name, e.id FROM shoppers s FULL JOIN events e ON e.shopper = s.id ORDER BY e.id, s.name;
--> Ada|1
--> Ada|2
--> Ada|3
--> Ben|4
--> Ben|5
--> Ben|6
--> Cem|7
--> Ada|8
--> Cem|9
--> NULL|10
--> Cem|11
--> NULL|12
--> Dora|NULL
--> Eli|NULL
SELECT s.name, p.product FROM shoppers s CROSS JOIN products p WHERE p.price > 100 ORDER BY 1, 2;
--> Ada|desk
--> Ada|rug
--> Ben|desk
--> Ben|rug
--> Cem|desk
--> Cem|rug
--> Dora|desk
--> Dora|rug
--> Eli|desk
--> Eli|rug
SELECT s.name, p.product FROM shoppers s, products p WHERE p.kind = 'office' AND s.city = 'Berlin' ORDER BY 1;
--> Ada|pen
--> Cem|pen
SELECT e.id, p.price * e.quantity AS worth FROM events e JOIN products p USING (product) WHERE e.event = 'purchase' ORDER BY e.id;
--> 6|49.00
--> 8|9.00
SELECT product, price, id FROM products NATURAL JOIN events WHERE event = 'cart' ORDER BY id;
--> mug|4.50|3
--> lamp|49.00|5
SELECT a.id, b.id FROM events a JOIN events b ON a.shopper = b.shopper AND a.id < b.id AND a.event = 'cart' ORDER BY 1, 2;
--> 3|8
--> 5|6
SELECT s.id, e.id FROM shoppers s LEFT JOIN events e ON e.shopper = s.id AND e.event = 'purchase' ORDER BY s.id;
--> 1|8
--> 2|6
--> 3|NULL
--> 4|NULL
--> 5|NULL
SELECT s.id, e.id FROM shoppers s LEFT JOIN events e ON e.shopper = s.id AND s.city = 'Berlin' ORDER BY s.id, e.id;
--> 1|1
--> 1|2
--> 1|3
--> 1|8
--> 2|NULL
--> 3|7
--> 3|9
--> 3|11
--> 4|NULL
--> 5|NULL
SELECT s.id, e.id FROM shoppers s LEFT JOIN events e ON e.shopper = s.id AND e.quantity > s.id ORDER BY s.id, e.id;
--> 1|3
--> 1|8
--> 2|NULL
--> 3|NULL
--> 4|NULL
--> 5|NULL
SELECT s.id, p.product FROM shoppers s LEFT JOIN products p ON p.price > s.id * 60 ORDER BY s.id, p.product;
--> 1|desk
--> 1|rug
--> 2|desk
--> 3|desk
--> 4|desk
--> 5|NULL
SELECT s.id, p.product FROM shoppers s RIGHT JOIN products p ON p.price > s.id * 60 ORDER BY s.id, p.product;
--> 1|desk
--> 1|rug
--> 2|desk
--> 3|desk
--> 4|desk
--> NULL|lamp
--> NULL|mug
--> NULL|pan
--> NULL|pen
SELECT s.name, e.event, p.kind FROM shoppers s JOIN events e ON e.shopper = s.id LEFT JOIN products p ON p.product = e.product ORDER BY e.id;
--> Ada|view|kitchen
--> Ada|view|kitchen
--> Ada|cart|kitchen
--> Ben|view|living
--> Ben|cart|living
--> Ben|purchase|living
--> Cem|view|living
--> Ada|purchase|kitchen
--> Cem|view|kitchen
--> Cem|cart|NULL
SELECT count(*) FROM shoppers a, shoppers b, shoppers c;
--> 125
SELECT a.city, b.name FROM shoppers a JOIN shoppers b ON a.city = b.city AND a.id <> b.id ORDER BY 2;
--> Berlin|Ada
--> Berlin|Cem
SELECT * FROM shoppers s JOIN products p ON p.stock = s.id ORDER BY s.id;
--> 3|Cem|NULL|Berlin|2025-06-01|rug|living|120.00|3
SELECT s.* FROM shoppers s JOIN events e ON e.shopper = s.id WHERE e.id = 5;
--> 2|Ben|ben@shop.example|Paris|2024-02-29
SELECT x.name, x.total FROM (SELECT s.name, sum(e.quantity) AS total FROM shoppers s JOIN events e ON s.id = e.shopper GROUP BY s.name) x WHERE x.total > 2 ORDER BY 1;
--> Ada|6
--> Ben|3
--> Cem|3
SELECT a.id FROM (shoppers a JOIN shoppers b ON a.id = b.id) JOIN shoppers c ON c.id = b.id ORDER BY 1;
--> 1
--> 2
--> 3
--> 4
--> 5
SELECT e.id FROM events e LEFT JOIN shoppers s ON s.id = e.shopper WHERE s.id IS NULL ORDER BY 1;
--> 10
--> 12
SELECT s.name, n FROM shoppers s, generate_series(1, s.id) AS n WHERE s.id < 4 ORDER BY 1, 2;
--> Ada|1
--> Ben|1
--> Ben|2
--> Cem|1
--> Cem|2
--> Cem|3
SELECT s.id, e.id FROM shoppers s LEFT JOIN events e ON true WHERE s.id = 1 ORDER BY 2 LIMIT 3;
--> 1|1
--> 1|2
--> 1|3
SELECT s.id, e.id FROM shoppers s LEFT JOIN events e ON false ORDER BY 1;
--> 1|NULL
--> 2|NULL
--> 3|NULL
--> 4|NULL
--> 5|NULL
SELECT a.since, b.name FROM shoppers a LEFT JOIN shoppers b ON a.since = b.since ORDER BY a.id;
--> 2024-01-31|Ada
--> 2024-02-29|Ben
--> 2025-06-01|Cem
--> 2025-12-31|Dora
--> NULL|NULL
SELECT s.city, count(*) FILTER (WHERE e.event = 'view') AS views FROM shoppers s LEFT JOIN events e ON e.shopper = s.id GROUP BY s.city ORDER BY 1;
--> Berlin|4
--> Paris|1
--> NULL|0
SELECT p.kind, sum(e.quantity) FROM products p JOIN events e USING (product) GROUP BY p.kind HAVING sum(e.quantity) > 1 ORDER BY 1;
--> kitchen|7
--> living|4
-- A column of USING has the common type of its two sides.
SELECT id, pg_typeof(id)::text, pg_typeof(s.id)::text, id * 2147483647 FROM shoppers s LEFT JOIN (VALUES (2::bigint)) AS b (id) USING (id) WHERE id < 3 ORDER BY 1;
--> 1|bigint|integer|2147483647
--> 2|bigint|integer|4294967294
SELECT * FROM (VALUES (1), (2)) AS a (n) JOIN (VALUES (2.00)) AS b (n) USING (n);
--> 2.00
SELECT * FROM (VALUES (DATE '2026-03-01')) AS a (at) NATURAL LEFT JOIN (VALUES (TIMESTAMP '2026-03-02')) AS b (at) LEFT JOIN (VALUES (DATE '2026-03-03')) AS c (at) USING (at);
--> 2026-03-01 00:00:00
SELECT *, count(*) FROM (VALUES (DATE '2026-03-01')) AS a (at) LEFT JOIN (VALUES (TIMESTAMP '2026-03-02')) AS b (at) USING (at) GROUP BY 1;
--> 2026-03-01 00:00:00|1
SELECT *, at, count(*) FROM (VALUES (DATE '2026-03-01')) AS a (at) LEFT JOIN (VALUES (TIMESTAMP '2026-03-02')) AS b (at) USING (at) GROUP BY a.at;
--> 2026-03-01 00:00:00|2026-03-01 00:00:00|1
-- Any join with a function that reads no other relation.
SELECT id, n FROM shoppers LEFT JOIN generate_series(2, 3) AS n ON n > id WHERE id < 4 ORDER BY 1, 2;
--> 1|2
--> 1|3
--> 2|3
--> 3|NULL
SELECT id, name FROM shoppers FULL JOIN unnest(ARRAY[5, 6]) AS u (id) USING (id) WHERE id > 3 ORDER BY 1;
--> 4|Dora
--> 5|Eli
--> 6|NULL
SELECT n, name FROM shoppers RIGHT JOIN generate_series(5, 6) AS n ON n = id ORDER BY 1;
--> 5|Eli
--> 6|NULL
