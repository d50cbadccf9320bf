SELECT s.name, e.id FROM shoppers s, LATERAL (SELECT id FROM events WHERE shopper = s.id ORDER BY at DESC LIMIT 2) e ORDER BY 1, 2;
--> Ada|3
--> Ada|8
--> Ben|5
--> Ben|6
--> Cem|9
--> Cem|11
SELECT s.name, e.product FROM shoppers s
  LEFT JOIN LATERAL (SELECT product FROM events WHERE shopper = s.id ORDER BY id OFFSET 1 LIMIT 1) e ON true ORDER BY 1;
--> Ada|pan
--> Ben|lamp
--> Cem|mug
--> Dora|NULL
--> Eli|NULL
SELECT s.name, e.* FROM shoppers s CROSS JOIN LATERAL (SELECT count(*), max(id) FROM events WHERE shopper = s.id) e ORDER BY 1;
--> Ada|4|8
--> Ben|3|6
--> Cem|3|11
--> Dora|0|NULL
--> Eli|0|NULL
SELECT s.name, e.* FROM shoppers s
  JOIN LATERAL (SELECT event, count(*) AS n FROM events WHERE shopper = s.id GROUP BY event) e ON n >= s.id ORDER BY 1, 2;
--> Ada|cart|1
--> Ada|purchase|1
--> Ada|view|2
SELECT s.name, e.id FROM shoppers s
  LEFT JOIN LATERAL (SELECT id FROM events WHERE shopper = s.id ORDER BY id LIMIT 2) e ON e.id > s.id * 2 ORDER BY 1, 2;
--> Ada|NULL
--> Ben|5
--> Cem|7
--> Cem|9
--> Dora|NULL
--> Eli|NULL
SELECT p.product, c.product FROM products p
  LEFT JOIN LATERAL (SELECT product FROM products WHERE price < p.price ORDER BY price DESC LIMIT 1) c ON true ORDER BY 1;
--> desk|rug
--> lamp|pan
--> mug|pen
--> pan|mug
--> pen|NULL
--> rug|lamp
-- A NULL outer value is a value like any other.
SELECT s.name, o.n FROM shoppers s, LATERAL (SELECT count(*) FROM shoppers WHERE city IS NOT DISTINCT FROM s.city) o (n) ORDER BY 1;
--> Ada|2
--> Ben|1
--> Cem|2
--> Dora|2
--> Eli|2
SELECT s.name, o.name FROM shoppers s LEFT JOIN LATERAL (SELECT name FROM shoppers WHERE city = s.city) o ON true ORDER BY 1, 2;
--> Ada|Ada
--> Ada|Cem
--> Ben|Ben
--> Cem|Ada
--> Cem|Cem
--> Dora|NULL
--> Eli|NULL
-- Without FROM.
SELECT product, b.* FROM products, LATERAL (SELECT 900 / stock AS share) a, LATERAL (SELECT share + 1, price) b
  WHERE stock <> 0 ORDER BY 1;
--> mug|8|4.50
--> pan|61|29.90
--> pen|2|1.25
--> rug|301|120.00
SELECT product, a.* FROM products LEFT JOIN LATERAL (SELECT stock * 2 AS twice) a ON twice > 20 ORDER BY 1;
--> desk|NULL
--> lamp|NULL
--> mug|240
--> pan|30
--> pen|1800
--> rug|NULL
SELECT product, a.* FROM products LEFT JOIN LATERAL (SELECT stock WHERE price > 30) a ON true ORDER BY 1;
--> desk|NULL
--> lamp|0
--> mug|NULL
--> pan|NULL
--> pen|NULL
--> rug|3
SELECT id, u.* FROM shoppers, LATERAL (SELECT name UNION ALL SELECT city) u WHERE id < 3 ORDER BY 1, 2;
--> 1|Ada
--> 1|Berlin
--> 2|Ben
--> 2|Paris
SELECT s.name, p.product, e.n FROM shoppers s, products p,
  LATERAL (SELECT count(*) AS n FROM events WHERE shopper = s.id AND product = p.product) e WHERE n > 1 ORDER BY 1, 2;
--> Ada|mug|3
--> Ben|lamp|3
SELECT s.name, e.n FROM shoppers s, products p, LATERAL (SELECT count(*) AS n FROM events WHERE product = p.product) e
  WHERE p.stock = s.id ORDER BY 1;
--> Cem|1
SELECT * FROM (SELECT id FROM shoppers) s JOIN LATERAL (SELECT id, event FROM events WHERE shopper = s.id) e USING (id);
--> 1|view
SELECT count(*) FROM shoppers s RIGHT JOIN LATERAL (SELECT 7 AS id) e ON e.id = s.id;
--> 1
-- Nested in each other and in subqueries.
SELECT name, (SELECT sum(l.n) FROM products p, LATERAL (SELECT count(*) AS n FROM events WHERE product = p.product AND shopper = s.id) l)
  FROM shoppers s ORDER BY 1;
--> Ada|4
--> Ben|3
--> Cem|2
--> Dora|0
--> Eli|0
SELECT s.name, l.* FROM shoppers s, LATERAL (SELECT e.id, p.price FROM events e,
  LATERAL (SELECT price FROM products WHERE product = e.product) p WHERE e.shopper = s.id ORDER BY 2 DESC, 1 LIMIT 1) l ORDER BY 1;
--> Ada|2|29.90
--> Ben|4|49.00
--> Cem|7|120.00
-- A relation before a comma is visible in the joins that follow it.
SELECT s.name, p.price FROM shoppers s, LATERAL (SELECT product FROM events WHERE shopper = s.id ORDER BY id DESC LIMIT 1) e
  LEFT JOIN products p USING (product) ORDER BY 1;
--> Ada|4.50
--> Ben|49.00
--> Cem|NULL
SELECT s.name, p.product, e.id FROM shoppers s, products p
  LEFT JOIN LATERAL (SELECT id FROM events WHERE shopper = s.id AND product = p.product AND event = 'cart') e ON true
  WHERE s.id < 3 AND p.price BETWEEN 4 AND 50 ORDER BY 1, 2;
--> Ada|lamp|NULL
--> Ada|mug|3
--> Ada|pan|NULL
--> Ben|lamp|5
--> Ben|mug|NULL
--> Ben|pan|NULL
SELECT s.name, e.event FROM shoppers s, generate_series(s.id, 2) AS n JOIN events e ON e.id = n + 1 ORDER BY 1, 2;
--> Ada|cart
--> Ada|view
--> Ben|cart
-- VALUES with outer columns and subqueries.
SELECT id, field, content FROM shoppers s, LATERAL (VALUES ('name', s.name), ('city', city)) AS v (field, content) WHERE id IN (1, 4) ORDER BY 1, 2;
--> 1|city|Berlin
--> 1|name|Ada
--> 4|city|NULL
--> 4|name|Dora
SELECT id, x FROM shoppers LEFT JOIN LATERAL (VALUES (ARRAY[id]), (ARRAY[id, 0])) AS v (x) ON cardinality(x) > id WHERE id < 3 ORDER BY 1;
--> 1|{1,0}
--> 2|NULL
SELECT product, (SELECT max(x) FROM (VALUES (price), (stock)) AS v (x)), 15 IN (VALUES (stock), (1)), ARRAY(VALUES (stock), (-1)) FROM products ORDER BY 1;
--> desk|249.99|NULL|{NULL,-1}
--> lamp|49.00|f|{0,-1}
--> mug|120|f|{120,-1}
--> pan|29.90|t|{15,-1}
--> pen|900|f|{900,-1}
--> rug|120.00|f|{3,-1}
SELECT * FROM (VALUES ((SELECT count(*) FROM shoppers), 'a'), (0, (SELECT min(name) FROM shoppers))) AS v ORDER BY 1;
--> 0|Ada
--> 5|a
SELECT id, x FROM shoppers s, LATERAL (VALUES ((SELECT count(*) FROM events e WHERE e.shopper = s.id)), (-id)) AS v (x) WHERE id < 3 ORDER BY 1, 2;
--> 1|-1
--> 1|4
--> 2|-2
--> 2|3
