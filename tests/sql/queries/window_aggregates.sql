SELECT id, round((stddev(quantity) OVER w)::numeric, 6), round((var_pop(quantity) OVER w)::numeric, 6), round((stddev_pop((id * id + 1e9)::float8) OVER w)::numeric, 6), round((variance((id * id + 1e9)::float8) OVER w)::numeric, 6) FROM events WINDOW w AS (ORDER BY id DESC ROWS BETWEEN 3 PRECEDING AND 1 PRECEDING) ORDER BY id;
--> 1|0.577350|0.222222|4.921608|36.333333
--> 2|0.577350|0.222222|6.548961|64.333333
--> 3|0.000000|0.000000|8.178563|100.333333
--> 4|0.000000|0.000000|9.809293|144.333333
--> 5|0.577350|0.222222|11.440668|196.333333
--> 6|0.577350|0.222222|13.072448|256.333333
--> 7|0.707107|0.250000|14.704497|324.333333
--> 8|0.000000|0.000000|16.336734|400.333333
--> 9|1.414214|1.000000|17.969109|484.333333
--> 10|1.414214|1.000000|11.500000|264.500000
--> 11|NULL|0.000000|0.000000|NULL
--> 12|NULL|NULL|NULL|NULL
SELECT id, round((corr(shopper, id) OVER w)::numeric, 6), round((covar_pop(shopper, id) OVER w)::numeric, 6), round((covar_samp(shopper, id) OVER w)::numeric, 6), round((regr_slope(shopper, id) OVER w)::numeric, 6), round((regr_intercept(shopper, id) OVER w)::numeric, 6), round((regr_r2(shopper, id) OVER w)::numeric, 6) FROM events WINDOW w AS (ORDER BY id DESC ROWS BETWEEN 3 PRECEDING AND 1 PRECEDING) ORDER BY id;
--> 1|0.866025|0.333333|0.500000|0.500000|-0.166667|0.750000
--> 2|0.866025|0.333333|0.500000|0.500000|-0.333333|0.750000
--> 3|NULL|0.000000|0.000000|0.000000|2.000000|1.000000
--> 4|0.866025|0.333333|0.500000|0.500000|-0.666667|0.750000
--> 5|-0.500000|-0.333333|-0.500000|-0.500000|5.500000|0.250000
--> 6|0.000000|0.000000|0.000000|0.000000|2.333333|0.000000
--> 7|0.960769|2.666667|4.000000|4.000000|-31.666667|0.923077
--> 8|0.000000|0.000000|0.000000|0.000000|5.000000|0.000000
--> 9|-1.000000|-1.500000|-3.000000|-6.000000|69.000000|1.000000
--> 10|NULL|0.000000|NULL|NULL|NULL|NULL
--> 11|NULL|NULL|NULL|NULL|NULL|NULL
--> 12|NULL|NULL|NULL|NULL|NULL|NULL
SELECT id, round((regr_avgx(shopper, id + 1700000000) OVER w)::numeric, 6), round((regr_avgy(shopper, id + 1700000000) OVER w)::numeric, 6), round((regr_count(shopper, id + 1700000000) OVER w)::numeric, 6), round((regr_sxx(shopper, id + 1700000000) OVER w)::numeric, 6), round((regr_sxy(shopper, id + 1700000000) OVER w)::numeric, 6), round((regr_syy(shopper, id + 1700000000) OVER w)::numeric, 6) FROM events WINDOW w AS (ORDER BY id DESC ROWS BETWEEN 3 PRECEDING AND 1 PRECEDING) ORDER BY id;
--> 1|1700000003.000000|1.333333|3.000000|2.000000|1.000000|0.666667
--> 2|1700000004.000000|1.666667|3.000000|2.000000|1.000000|0.666667
--> 3|1700000005.000000|2.000000|3.000000|2.000000|0.000000|0.000000
--> 4|1700000006.000000|2.333333|3.000000|2.000000|1.000000|0.666667
--> 5|1700000007.000000|2.000000|3.000000|2.000000|-1.000000|2.000000
--> 6|1700000008.000000|2.333333|3.000000|2.000000|0.000000|2.666667
--> 7|1700000009.000000|4.333333|3.000000|2.000000|8.000000|34.666667
--> 8|1700000010.000000|5.000000|3.000000|2.000000|0.000000|24.000000
--> 9|1700000010.500000|6.000000|2.000000|0.500000|-3.000000|18.000000
--> 10|1700000011.000000|3.000000|1.000000|0.000000|0.000000|0.000000
--> 11|NULL|NULL|0.000000|NULL|NULL|NULL
--> 12|NULL|NULL|0.000000|NULL|NULL|NULL
SELECT id, bit_and(-id) OVER w, bit_or(id::smallint) FILTER (WHERE id > 3) OVER w, bit_xor(shopper::bigint) OVER w FROM events WINDOW w AS (ORDER BY id DESC ROWS BETWEEN 3 PRECEDING AND 1 PRECEDING) ORDER BY id;
--> 1|-4|4|2
--> 2|-8|5|1
--> 3|-8|7|2
--> 4|-8|7|3
--> 5|-8|15|0
--> 6|-16|15|1
--> 7|-16|11|11
--> 8|-12|11|9
--> 9|-12|15|10
--> 10|-12|15|3
--> 11|-12|12|NULL
--> 12|NULL|NULL|NULL
SELECT id, array_agg(shopper) FILTER (WHERE id <> 5) OVER w, string_agg(id::text, '-') OVER w, string_agg('x', id::text) OVER w FROM events WINDOW w AS (ORDER BY id DESC ROWS BETWEEN 3 PRECEDING AND 1 PRECEDING) ORDER BY id;
--> 1|{2,1,1}|4-3-2|x3x2x
--> 2|{2,1}|5-4-3|x4x3x
--> 3|{2,2}|6-5-4|x5x4x
--> 4|{3,2}|7-6-5|x6x5x
--> 5|{1,3,2}|8-7-6|x7x6x
--> 6|{3,1,3}|9-8-7|x8x7x
--> 7|{9,3,1}|10-9-8|x9x8x
--> 8|{3,9,3}|11-10-9|x10x9x
--> 9|{NULL,3,9}|12-11-10|x11x10x
--> 10|{NULL,3}|12-11|x11x
--> 11|{NULL}|12|x
--> 12|NULL|NULL|NULL
SELECT id, jsonb_agg(shopper) OVER w, jsonb_object_agg(id % 2, id) OVER w FROM events WINDOW w AS (ORDER BY id DESC ROWS BETWEEN 3 PRECEDING AND 1 PRECEDING) ORDER BY id;
--> 1|[2, 1, 1]|{"0": 2, "1": 3}
--> 2|[2, 2, 1]|{"0": 4, "1": 3}
--> 3|[2, 2, 2]|{"0": 4, "1": 5}
--> 4|[3, 2, 2]|{"0": 6, "1": 5}
--> 5|[1, 3, 2]|{"0": 6, "1": 7}
--> 6|[3, 1, 3]|{"0": 8, "1": 7}
--> 7|[9, 3, 1]|{"0": 8, "1": 9}
--> 8|[3, 9, 3]|{"0": 10, "1": 9}
--> 9|[null, 3, 9]|{"0": 10, "1": 11}
--> 10|[null, 3]|{"0": 12, "1": 11}
--> 11|[null]|{"0": 12}
--> 12|NULL|NULL
SELECT shopper, round(stddev(sum(id)) OVER (ORDER BY shopper), 6), string_agg(string_agg(id::text, '' ORDER BY id), ',') OVER (ORDER BY shopper) FROM events GROUP BY shopper ORDER BY 1;
--> 1|NULL|1238
--> 2|0.707107|1238,456
--> 3|7.234178|1238,456,7911
--> 9|7.325754|1238,456,7911,10
--> NULL|6.655825|1238,456,7911,10,12
SELECT stddev(x) OVER (ORDER BY i ROWS 1 PRECEDING) FROM (VALUES (1, 'Infinity'::float8), (2, 0.1), (3, 0.1)) AS t (i, x) ORDER BY i;
--> NULL
--> NaN
--> 0
SELECT variance(x) OVER () FROM (VALUES (1e200::float8), (-1e200)) AS t (x);
--> error: value out of range: overflow
SELECT stddev(DISTINCT id) OVER () FROM events;
--> error: DISTINCT is not implemented for window functions
SELECT stddev(x) OVER w, covar_pop(x, i) OVER w FROM (VALUES (1, 1::float8), (2, 'NaN'), (3, 5)) AS t (i, x) WINDOW w AS (ORDER BY i ROWS 1 PRECEDING) ORDER BY i;
--> NULL|0
--> NaN|NaN
--> NaN|NaN
SELECT stddev(1.7e12::float8 + n) FROM generate_series(1, 3) AS n;
--> 1
