SELECT id, sum(quantity) OVER (ORDER BY id RANGE BETWEEN 2 PRECEDING AND 1 FOLLOWING) FROM events ORDER BY id;
--> 1|2
--> 2|4
--> 3|5
--> 4|5
--> 5|5
--> 6|4
--> 7|5
--> 8|5
--> 9|4
--> 10|4
--> 11|5
--> 12|4
SELECT id, count(*) OVER (ORDER BY shopper RANGE 1 PRECEDING) FROM events ORDER BY id;
--> 1|4
--> 2|4
--> 3|4
--> 4|7
--> 5|7
--> 6|7
--> 7|6
--> 8|4
--> 9|6
--> 10|1
--> 11|6
--> 12|1
SELECT id, count(*) OVER (ORDER BY shopper DESC RANGE BETWEEN 1 FOLLOWING AND 7 FOLLOWING) FROM events ORDER BY id;
--> 1|0
--> 2|0
--> 3|0
--> 4|4
--> 5|4
--> 6|4
--> 7|7
--> 8|0
--> 9|7
--> 10|6
--> 11|7
--> 12|1
SELECT id, sum(id) OVER (ORDER BY shopper NULLS FIRST RANGE BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) FROM events ORDER BY id;
--> 1|12
--> 2|12
--> 3|12
--> 4|26
--> 5|26
--> 6|26
--> 7|41
--> 8|12
--> 9|41
--> 10|68
--> 11|41
--> 12|12
SELECT id, sum(id) OVER (ORDER BY shopper DESC NULLS LAST RANGE BETWEEN 1 PRECEDING AND UNBOUNDED FOLLOWING) FROM events ORDER BY id;
--> 1|41
--> 2|41
--> 3|41
--> 4|68
--> 5|68
--> 6|68
--> 7|68
--> 8|41
--> 9|68
--> 10|78
--> 11|68
--> 12|12
SELECT id, count(*) OVER (ORDER BY id RANGE BETWEEN 1 PRECEDING AND 3 PRECEDING) FROM events WHERE id < 5 ORDER BY id;
--> 1|0
--> 2|0
--> 3|0
--> 4|0
SELECT id, count(*) OVER (PARTITION BY shopper ORDER BY at RANGE INTERVAL '2 minutes' PRECEDING) FROM events ORDER BY id;
--> 1|1
--> 2|2
--> 3|3
--> 4|1
--> 5|2
--> 6|3
--> 7|1
--> 8|1
--> 9|1
--> 10|1
--> 11|1
--> 12|1
SELECT id, first_value(id) OVER w, last_value(id) OVER w FROM events
WINDOW w AS (ORDER BY at RANGE BETWEEN '1 hour' PRECEDING AND '90 seconds' FOLLOWING) ORDER BY id;
--> 1|1|2
--> 2|1|5
--> 3|1|5
--> 4|1|6
--> 5|1|6
--> 6|1|6
--> 7|1|7
--> 8|7|8
--> 9|9|9
--> 10|9|11
--> 11|9|11
--> 12|12|12
SELECT id, count(*) OVER (ORDER BY since RANGE BETWEEN '1 month' PRECEDING AND '7 months' FOLLOWING) FROM shoppers ORDER BY id;
--> 1|2
--> 2|2
--> 3|2
--> 4|1
--> 5|1
SELECT id, count(*) OVER (ORDER BY since DESC RANGE '29 days' PRECEDING) FROM shoppers ORDER BY id;
--> 1|2
--> 2|1
--> 3|1
--> 4|1
--> 5|1
SELECT product, max(stock) OVER (ORDER BY price RANGE BETWEEN 25.40 PRECEDING AND 0.5 * 6.5 FOLLOWING) FROM products ORDER BY 1;
--> desk|NULL
--> lamp|15
--> mug|900
--> pan|120
--> pen|900
--> rug|3
SELECT product, count(*) OVER (ORDER BY price::float8 DESC RANGE 71 PRECEDING) FROM products ORDER BY 1;
--> desk|1
--> lamp|2
--> mug|3
--> pan|2
--> pen|4
--> rug|1
SELECT id, count(*) OVER (ORDER BY id * INTERVAL '1 hour' RANGE '2 hours' PRECEDING) FROM shoppers ORDER BY id;
--> 1|1
--> 2|2
--> 3|3
--> 4|3
--> 5|3
SELECT x, count(*) OVER (ORDER BY x RANGE BETWEEN 9223372036854775807 PRECEDING AND 5 FOLLOWING),
       count(*) OVER (ORDER BY x DESC RANGE BETWEEN 5 PRECEDING AND 9223372036854775807 FOLLOWING)
FROM (VALUES (-9223372036854775807), (-2), (0), (9223372036854775806), (NULL)) AS given (x) ORDER BY x;
--> -9223372036854775807|1|1
--> -2|3|3
--> 0|3|3
--> 9223372036854775806|2|2
--> NULL|1|1
SELECT x, count(*) OVER (ORDER BY x RANGE BETWEEN 1 PRECEDING AND 1 FOLLOWING)
FROM (VALUES ('-Infinity'::float8), (0), (0.5), ('Infinity'), ('NaN'), ('NaN')) AS given (x) ORDER BY x;
--> -Infinity|1
--> 0|2
--> 0.5|2
--> Infinity|1
--> NaN|2
--> NaN|2
SELECT id, count(*) OVER (ORDER BY id RANGE 2 PRECEDING), ntile(2) OVER (ORDER BY id) FROM shoppers ORDER BY id;
--> 1|1|1
--> 2|2|1
--> 3|3|1
--> 4|3|2
--> 5|3|2
SELECT count(*) OVER (RANGE 1 PRECEDING) FROM events;
--> error: RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column
SELECT count(*) OVER (ORDER BY id, at RANGE 1 PRECEDING) FROM events;
--> error: RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column
SELECT count(*) OVER (ORDER BY event RANGE 1 PRECEDING) FROM events;
--> error: RANGE with offset PRECEDING/FOLLOWING is not supported for column type text
SELECT count(*) OVER (ORDER BY id RANGE 1.5 PRECEDING) FROM events;
--> error: RANGE with offset PRECEDING/FOLLOWING is not supported for column type integer and offset type numeric
SELECT count(*) OVER (ORDER BY at RANGE 1 PRECEDING) FROM events;
--> error: RANGE with offset PRECEDING/FOLLOWING is not supported for column type timestamp with time zone and offset type integer
SELECT count(*) OVER (ORDER BY id RANGE -1 PRECEDING) FROM events;
--> error: invalid preceding or following size in window function
SELECT count(*) OVER (ORDER BY id RANGE id PRECEDING) FROM events;
--> error: argument of RANGE must not contain variables
SELECT count(*) OVER (ORDER BY id RANGE BETWEEN CURRENT ROW AND 1 PRECEDING) FROM events;
--> error: frame starting from current row cannot have preceding rows
SELECT id, place FROM (SELECT id, rank() OVER (PARTITION BY event ORDER BY quantity DESC) AS place FROM events) AS r
WHERE place <= 2 ORDER BY id;
--> 3|1
--> 5|2
--> 6|2
--> 8|1
--> 10|1
--> 11|2
--> 12|2
SELECT id FROM (SELECT id, dense_rank() OVER (ORDER BY shopper DESC) AS place FROM events) AS r WHERE 3 >= place ORDER BY id;
--> 7
--> 9
--> 10
--> 11
--> 12
SELECT id FROM (SELECT id, rank() OVER (PARTITION BY shopper ORDER BY event) AS place FROM events) AS r WHERE place = 1 ORDER BY id;
--> 3
--> 5
--> 10
--> 11
--> 12
SELECT id FROM (SELECT id, row_number() OVER (ORDER BY id DESC) AS place FROM events) AS r WHERE place BETWEEN 3 AND 4 ORDER BY id;
--> 9
--> 10
SELECT percentile_cont(0.25) WITHIN GROUP (ORDER BY price DESC), percentile_disc(0.5) WITHIN GROUP (ORDER BY product),
       percentile_disc(1) WITHIN GROUP (ORDER BY price) FILTER (WHERE stock > 5) FROM products;
--> 102.25|mug|29.90
