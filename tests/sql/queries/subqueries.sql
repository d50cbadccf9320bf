SELECT name FROM shoppers WHERE id IN (SELECT shopper FROM events WHERE event = 'purchase') ORDER BY 1;
--> Ada
--> Ben
SELECT name FROM shoppers WHERE id NOT IN (SELECT shopper FROM events WHERE shopper IS NOT NULL) ORDER BY 1;
--> Dora
--> Eli
SELECT name FROM shoppers WHERE id NOT IN (SELECT shopper FROM events) ORDER BY 1;
SELECT name, id IN (SELECT shopper FROM events) AS seen FROM shoppers ORDER BY id;
--> Ada|t
--> Ben|t
--> Cem|t
--> Dora|NULL
--> Eli|NULL
SELECT name, id NOT IN (SELECT shopper FROM events WHERE id < 0) AS unseen FROM shoppers ORDER BY id;
--> Ada|t
--> Ben|t
--> Cem|t
--> Dora|t
--> Eli|t
SELECT name FROM shoppers s WHERE EXISTS (SELECT 1 FROM events e WHERE e.shopper = s.id AND e.event = 'cart') ORDER BY 1;
--> Ada
--> Ben
--> Cem
SELECT name FROM shoppers s WHERE NOT EXISTS (SELECT 1 FROM events e WHERE e.shopper = s.id) ORDER BY 1;
--> Dora
--> Eli
SELECT name, (SELECT count(*) FROM events e WHERE e.shopper = s.id) AS events FROM shoppers s ORDER BY id;
--> Ada|4
--> Ben|3
--> Cem|3
--> Dora|0
--> Eli|0
SELECT name, (SELECT max(e.at) FROM events e WHERE e.shopper = s.id) AS last FROM shoppers s ORDER BY id;
--> Ada|2026-03-01 11:05:00+00
--> Ben|2026-03-01 10:04:00+00
--> Cem|2026-03-02 09:31:00+00
--> Dora|NULL
--> Eli|NULL
SELECT name, (SELECT e.product FROM events e WHERE e.shopper = s.id ORDER BY e.id DESC LIMIT 1) AS newest FROM shoppers s ORDER BY id;
--> Ada|mug
--> Ben|lamp
--> Cem|vase
--> Dora|NULL
--> Eli|NULL
SELECT (SELECT 5) + 1 AS six;
--> 6
SELECT (SELECT id FROM events WHERE id = 99) AS nothing;
--> NULL
SELECT id FROM events WHERE quantity = (SELECT max(quantity) FROM events);
--> 12
SELECT id FROM events e WHERE quantity > (SELECT avg(quantity) FROM events o WHERE o.shopper = e.shopper) ORDER BY 1;
--> 3
--> 8
SELECT name, ARRAY(SELECT e.id FROM events e WHERE e.shopper = s.id ORDER BY e.id DESC) AS ids FROM shoppers s ORDER BY id;
--> Ada|{8,3,2,1}
--> Ben|{6,5,4}
--> Cem|{11,9,7}
--> Dora|{}
--> Eli|{}
SELECT name, ARRAY(SELECT event FROM events WHERE shopper = s.id AND event <> 'view' ORDER BY 1) FROM shoppers s ORDER BY id;
--> Ada|{cart,purchase}
--> Ben|{cart,purchase}
--> Cem|{cart}
--> Dora|{}
--> Eli|{}
SELECT EXISTS (SELECT 1 FROM events WHERE id = 3) AS yes, EXISTS (SELECT 1 FROM events WHERE id = 99) AS no;
--> t|f
SELECT s.name FROM shoppers s WHERE (SELECT count(*) FROM events e WHERE e.shopper = s.id) > 2 ORDER BY 1;
--> Ada
--> Ben
--> Cem
SELECT p.product FROM products p WHERE p.price > (SELECT avg(price) FROM products) ORDER BY 1;
--> desk
--> rug
SELECT p.product FROM products p WHERE p.price = (SELECT max(o.price) FROM products o WHERE o.kind = p.kind) ORDER BY 1;
--> pan
--> pen
--> rug
WITH buyers AS (SELECT DISTINCT shopper FROM events WHERE event = 'purchase') SELECT s.name FROM shoppers s JOIN buyers b ON b.shopper = s.id ORDER BY 1;
--> Ada
--> Ben
WITH a (x) AS (SELECT 1), b AS (SELECT x + 1 AS y FROM a) SELECT x, y FROM a, b;
--> 1|2
SELECT count(*) FROM events WHERE shopper = ANY (SELECT id FROM shoppers WHERE city = 'Berlin');
--> 7
SELECT (SELECT count(*) FROM events WHERE product = p.product) AS n, count(*) FROM products p GROUP BY 1 ORDER BY 1;
--> 0|1
--> 1|3
--> 3|1
--> 4|1
SELECT s.name FROM shoppers s WHERE s.city IN (SELECT city FROM shoppers o WHERE o.id <> s.id) ORDER BY 1;
--> Ada
--> Cem
SELECT s.id, (SELECT string_agg(e.product, ',' ORDER BY e.id) FROM events e WHERE e.shopper = s.id AND e.event = 'view') FROM shoppers s ORDER BY 1;
--> 1|mug,pan
--> 2|lamp
--> 3|rug,mug
--> 4|NULL
--> 5|NULL
SELECT CASE WHEN EXISTS (SELECT 1 FROM events e WHERE e.shopper = s.id) THEN 'seen' ELSE 'new' END, count(*) FROM shoppers s GROUP BY 1 ORDER BY 1;
--> new|2
--> seen|3
SELECT id FROM shoppers s WHERE EXISTS (SELECT FROM events e WHERE e.shopper = s.id AND e.event = 'purchase') ORDER BY id;
--> 1
--> 2
SELECT name FROM shoppers s WHERE NOT EXISTS (SELECT FROM events e WHERE e.shopper = s.id) ORDER BY id;
--> Dora
--> Eli
-- A row before IN.
SELECT id FROM events WHERE (shopper, at) IN (SELECT shopper, max(at) FROM events GROUP BY shopper) ORDER BY 1;
--> 6
--> 8
--> 10
--> 11
SELECT id FROM events e WHERE id > 1 AND (product, 1.0) = ANY (SELECT product, quantity FROM events WHERE shopper = e.shopper AND id < e.id) ORDER BY 1;
--> 3
--> 5
--> 6
--> 8
SELECT city FROM shoppers GROUP BY city HAVING (city, count(*)) IN (VALUES ('Berlin', 2), ('Berlin', 2), ('Paris', 2), (NULL, 2));
--> Berlin
