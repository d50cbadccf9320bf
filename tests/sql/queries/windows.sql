SELECT id, row_number() OVER (ORDER BY id DESC) FROM events WHERE id < 5 ORDER BY id;
--> 1|4
--> 2|3
--> 3|2
--> 4|1
SELECT id, shopper, row_number() OVER (PARTITION BY shopper ORDER BY id) AS nth FROM events ORDER BY id;
--> 1|1|1
--> 2|1|2
--> 3|1|3
--> 4|2|1
--> 5|2|2
--> 6|2|3
--> 7|3|1
--> 8|1|4
--> 9|3|2
--> 10|9|1
--> 11|3|3
--> 12|NULL|1
SELECT id, rank() OVER (ORDER BY quantity), dense_rank() OVER (ORDER BY quantity) FROM events ORDER BY id;
--> 1|1|1
--> 2|1|1
--> 3|9|2
--> 4|1|1
--> 5|1|1
--> 6|1|1
--> 7|1|1
--> 8|9|2
--> 9|1|1
--> 10|12|4
--> 11|1|1
--> 12|11|3
SELECT id, sum(quantity) OVER (PARTITION BY shopper ORDER BY id) AS running FROM events ORDER BY id;
--> 1|1
--> 2|2
--> 3|4
--> 4|1
--> 5|2
--> 6|3
--> 7|1
--> 8|6
--> 9|2
--> 10|NULL
--> 11|3
--> 12|3
SELECT id, sum(quantity) OVER () AS all_of_them FROM events ORDER BY id LIMIT 2;
--> 1|15
--> 2|15
SELECT id, sum(quantity) OVER (ORDER BY shopper) AS with_equals FROM events ORDER BY id;
--> 1|6
--> 2|6
--> 3|6
--> 4|9
--> 5|9
--> 6|9
--> 7|12
--> 8|6
--> 9|12
--> 10|12
--> 11|12
--> 12|15
SELECT id, lag(id) OVER (ORDER BY id), lead(id, 2) OVER (ORDER BY id), lag(id, 1, 0) OVER (ORDER BY id) FROM events ORDER BY id;
--> 1|NULL|3|0
--> 2|1|4|1
--> 3|2|5|2
--> 4|3|6|3
--> 5|4|7|4
--> 6|5|8|5
--> 7|6|9|6
--> 8|7|10|7
--> 9|8|11|8
--> 10|9|12|9
--> 11|10|NULL|10
--> 12|11|NULL|11
SELECT id, first_value(product) OVER w1, last_value(product) OVER (PARTITION BY shopper ORDER BY id) FROM (SELECT * FROM events) e WINDOW w1 AS (PARTITION BY shopper ORDER BY id) ORDER BY id;
--> 1|mug|mug
--> 2|mug|pan
--> 3|mug|mug
--> 4|lamp|lamp
--> 5|lamp|lamp
--> 6|lamp|lamp
--> 7|rug|rug
--> 8|mug|mug
--> 9|rug|mug
--> 10|pen|pen
--> 11|rug|vase
--> 12|NULL|NULL
SELECT id, first_value(product) OVER (PARTITION BY shopper ORDER BY id) AS f, nth_value(product, 2) OVER (PARTITION BY shopper ORDER BY id) AS n FROM events ORDER BY id;
--> 1|mug|NULL
--> 2|mug|pan
--> 3|mug|pan
--> 4|lamp|NULL
--> 5|lamp|lamp
--> 6|lamp|lamp
--> 7|rug|NULL
--> 8|mug|pan
--> 9|rug|mug
--> 10|pen|NULL
--> 11|rug|mug
--> 12|NULL|NULL
SELECT id, avg(quantity) OVER (ORDER BY id ROWS BETWEEN 1 PRECEDING AND 1 FOLLOWING) FROM events ORDER BY id;
--> 1|1.00000000000000000000
--> 2|1.3333333333333333
--> 3|1.3333333333333333
--> 4|1.3333333333333333
--> 5|1.00000000000000000000
--> 6|1.00000000000000000000
--> 7|1.3333333333333333
--> 8|1.3333333333333333
--> 9|1.5000000000000000
--> 10|1.00000000000000000000
--> 11|2.0000000000000000
--> 12|2.0000000000000000
SELECT id, count(*) OVER (ORDER BY id ROWS BETWEEN 2 PRECEDING AND 1 PRECEDING) FROM events ORDER BY id;
--> 1|0
--> 2|1
--> 3|2
--> 4|2
--> 5|2
--> 6|2
--> 7|2
--> 8|2
--> 9|2
--> 10|2
--> 11|2
--> 12|2
SELECT id, min(quantity) OVER (ORDER BY id ROWS BETWEEN UNBOUNDED PRECEDING AND CURRENT ROW), max(id) OVER (ORDER BY id ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING) FROM events ORDER BY id;
--> 1|1|12
--> 2|1|12
--> 3|1|12
--> 4|1|12
--> 5|1|12
--> 6|1|12
--> 7|1|12
--> 8|1|12
--> 9|1|12
--> 10|1|12
--> 11|1|12
--> 12|1|12
SELECT id, ntile(3) OVER (ORDER BY id), percent_rank() OVER (ORDER BY id), cume_dist() OVER (ORDER BY quantity) FROM events WHERE id <= 5 ORDER BY id;
--> 1|1|0|0.8
--> 2|1|0.25|0.8
--> 3|2|0.5|1
--> 4|2|0.75|0.8
--> 5|3|1|0.8
SELECT shopper, count(*) AS n, rank() OVER (ORDER BY count(*) DESC) FROM events GROUP BY shopper ORDER BY n DESC, shopper;
--> 1|4|1
--> 2|3|2
--> 3|3|2
--> 9|1|4
--> NULL|1|4
SELECT * FROM (SELECT product, price, rank() OVER (PARTITION BY kind ORDER BY price DESC) AS r FROM products) p WHERE r = 1 ORDER BY product;
--> desk|249.99|1
--> pan|29.90|1
--> pen|1.25|1
--> rug|120.00|1
SELECT event, sum(count(*)) OVER () FROM events GROUP BY event ORDER BY event;
--> cart|12
--> purchase|12
--> view|12
SELECT id, quantity - avg(quantity) OVER (PARTITION BY event) AS off FROM events ORDER BY id;
--> 1|-0.3333333333333333
--> 2|-0.3333333333333333
--> 3|0.6666666666666667
--> 4|-0.3333333333333333
--> 5|-0.3333333333333333
--> 6|-0.5000000000000000
--> 7|-0.3333333333333333
--> 8|0.5000000000000000
--> 9|-0.3333333333333333
--> 10|NULL
--> 11|-0.3333333333333333
--> 12|1.6666666666666667
SELECT product, price / sum(price) OVER () AS share FROM products ORDER BY product;
--> desk|0.54986362836530001760
--> lamp|0.10777758226288931902
--> mug|0.00989794122822452930
--> pan|0.06576632060531409467
--> pen|0.00274942811895125814
--> rug|0.26394509941932078128
SELECT DISTINCT shopper, count(*) OVER (PARTITION BY shopper) FROM events ORDER BY 1;
--> 1|4
--> 2|3
--> 3|3
--> 9|1
--> NULL|1
SELECT id, count(*) FILTER (WHERE event = 'view') OVER (ORDER BY id), sum(quantity) FILTER (WHERE quantity > 1) OVER (PARTITION BY shopper) FROM events ORDER BY id;
--> 1|1|4
--> 2|2|4
--> 3|2|4
--> 4|3|NULL
--> 5|3|NULL
--> 6|3|NULL
--> 7|4|NULL
--> 8|4|4
--> 9|5|NULL
--> 10|6|NULL
--> 11|6|NULL
--> 12|7|3
SELECT count(DISTINCT event) OVER () FROM events;
--> error: DISTINCT is not implemented for window functions
