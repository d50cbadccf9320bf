-- Queries without FROM, and without columns.
SELECT 1 WHERE 1 = 0;
SELECT count(*) WHERE false;
--> 0
SELECT 1 WHERE NULL::int > 1 UNION ALL SELECT 2 WHERE true;
--> 2
SELECT 1 WHERE EXISTS (SELECT 1 WHERE false);
SELECT count(*) FROM shoppers s WHERE EXISTS (SELECT FROM events e WHERE e.shopper = s.id);
--> 3
-- Further arguments of aggregates.
SELECT string_agg(word, gap ORDER BY place) FROM (VALUES (1, 'salt', '?'), (2, NULL, '!'), (3, 'pepper', ', '), (4, 'oil', NULL)) AS w (place, word, gap);
--> salt, pepperoil
SELECT kind, string_agg(product, kind ORDER BY product DESC) FILTER (WHERE stock > 0) FROM products GROUP BY kind ORDER BY 1;
--> kitchen|pankitchenmug
--> living|rug
--> office|pen
--> NULL|NULL
SELECT string_agg(name, NULL ORDER BY id) FROM shoppers;
--> AdaBenCemDoraEli
SELECT part, percentile_disc(part) WITHIN GROUP (ORDER BY id) FROM events, (VALUES (0.25), (1)) AS p (part) GROUP BY part ORDER BY 1;
--> 0.25|3
--> 1|12
SELECT percentile_cont(quantity) WITHIN GROUP (ORDER BY id) FROM events;
--> error: column "events.quantity" must appear in the GROUP BY clause or be used in an aggregate function
SELECT round(var_pop(DISTINCT x), 4), round(stddev(DISTINCT x), 4) FROM (VALUES (-1), (1), (1), (3), (NULL)) AS v (x);
--> 2.6667|2.0000
SELECT pg_typeof(bit_and(id)), pg_typeof(bit_or(id::smallint)), pg_typeof(bit_xor(id::bigint)) FROM shoppers;
--> integer|smallint|bigint
-- Arrays in place of scalar values.
SELECT min(a), max(a) FROM (VALUES (ARRAY[2, 1]), ('{1,NULL}'), (NULL)) AS v (a);
--> {1,NULL}|{2,1}
SELECT ARRAY[id] IN ('{1}', '{3}'), nullif('{2}', ARRAY[id]) FROM shoppers ORDER BY id;
--> t|{2}
--> f|NULL
--> t|{2}
--> f|{2}
--> f|{2}
SELECT array_append(ARRAY[1], 2.5), array_replace(ARRAY[1, 2], 2, 5000000000), array_position(ARRAY[1, 2], 2.0);
--> {1,2.5}|{1,5000000000}|2
SELECT ARRAY[1] = ANY ('{1}');
--> error: could not find array type for data type integer[]
-- Nested subqueries, window functions and set-returning functions.
SELECT n FROM generate_series((SELECT min(id) FROM shoppers), (SELECT 3)) AS g (n) ORDER BY 1;
--> 1
--> 2
--> 3
SELECT s.id, m FROM shoppers s LEFT JOIN regexp_matches(s.name, '(A)(.)') AS m ON true ORDER BY 1;
--> 1|{A,d}
--> 2|NULL
--> 3|NULL
--> 4|NULL
--> 5|NULL
SELECT sum(row_number() OVER ()) OVER () FROM shoppers;
--> error: window function calls cannot be nested
SELECT (SELECT unnest(array_agg(id)) FROM shoppers);
--> error: more than one row returned by a subquery used as an expression
SELECT id, count(*) OVER (ORDER BY id ROWS BETWEEN 9223372036854775807 PRECEDING AND 100 FOLLOWING) FROM shoppers ORDER BY 1;
--> 1|5
--> 2|5
--> 3|5
--> 4|5
--> 5|5
WITH shoppers AS (SELECT 99 AS id) SELECT min(id) FROM public.shoppers;
--> 1
SELECT 1 UNION ALL (WITH w AS (SELECT 'x' AS t) SELECT '2' FROM w) ORDER BY 1;
--> 1
--> 2
-- Scalar values.
SELECT pg_typeof(-2147483648), pg_typeof(-2147483649), pg_typeof(-9223372036854775808);
--> integer|bigint|bigint
SELECT 'invoice' SIMILAR TO 'in!"v_i!"ce' ESCAPE '!', 'b' SIMILAR TO 'a|b\"x|\"';
--> t|t
SELECT regexp_match('weir', 'EI', 'ic'), regexp_match('weir', 'EI', 'ci'), regexp_like(E'a\nb', '^b', 'ns');
--> NULL|{ei}|f
SELECT regexp_match('weir', 'e', 'z');
--> error: invalid regular expression option: "z"
SELECT regexp_replace('abc', 'b', '[\1|\q|\\|\0]'), regexp_split_to_array('zółw', '');
--> a[|\q|\|\0]c|{z,ó,ł,w}
SELECT to_char(INTERVAL '-23 hours -10 minutes', 'HH12');
--> -11
SELECT to_date('-0044-03-15', 'YYYY-MM-DD'), to_date('-0044-03-15 BC', 'YYYY-MM-DD BC');
--> 0044-03-15 BC|0044-03-15
SELECT format('%s %L', true, false), (-1)::float8 ^ 'NaN'::float8;
--> t 'f'|NaN
SELECT jsonb_set(j, '{n}', '7'), j #- '{x y}', j #> path FROM (VALUES ('{"x y": 1}'::jsonb, ARRAY['x y'])) AS v (j, path);
--> {"n": 7, "x y": 1}|{}|1
SELECT '[]'::jsonb #- '{a}', jsonb_set('[]', '{a}', '1', false);
--> []|[]
SELECT jsonb_build_object(ARRAY[1], 2);
--> error: key value must be scalar, not array, composite, or json
SELECT '2020-03-01'::interval;
--> error: invalid input syntax for type interval: "2020-03-01"
SELECT pg_size_pretty(-9223372036854775808), '[1]'::jsonb < '{}', '2'::jsonb >= '10', (ARRAY[5, 7])[2::bigint];
--> -8192 PB|t|f|7
SELECT (SELECT ARRAY[id] FROM shoppers ORDER BY id DESC LIMIT 1), (SELECT mode() WITHIN GROUP (ORDER BY ARRAY[shopper]) FROM events);
--> {5}|{1}
SELECT jsonb_agg(ARRAY[id] ORDER BY id) FROM shoppers;
--> [[1], [2], [3], [4], [5]]
SELECT row_number() FROM shoppers;
--> error: window function row_number requires an OVER clause
SELECT id[1] FROM shoppers;
--> error: cannot subscript type integer because it does not support subscripting
SELECT s.id FROM shoppers s WHERE EXISTS (SELECT FROM events e WHERE e.shopper = s.id AND EXISTS (SELECT FROM products p WHERE p.product = e.product AND p.stock > s.id * 10)) ORDER BY 1;
--> 1
--> 3
SELECT coalesce(ARRAY[id], ARRAY[0.5]), to_char(INTERVAL '-3 days', 'DD'), pg_size_pretty(-2.50), pg_size_pretty(1e25) FROM shoppers WHERE id = 1;
--> {1}|-3|-2.50 bytes|8881784197 PB
SELECT coalesce(ARRAY[id], to_jsonb(id)) FROM shoppers;
--> error: COALESCE types integer[] and jsonb cannot be matched
SELECT ARRAY[id] IS DISTINCT FROM '{2}' FROM shoppers ORDER BY id;
--> t
--> f
--> t
--> t
--> t
SELECT ARRAY[id] FROM shoppers WHERE id = 1 UNION ALL SELECT CASE WHEN id = 1 THEN ARRAY[0.5] ELSE ARRAY[id] END FROM shoppers WHERE id < 3 ORDER BY 1;
--> {0.5}
--> {1}
--> {2}
SELECT - (-2147483648), - - -2147483648, pg_typeof(- - -2147483648);
--> 2147483648|-2147483648|integer
SELECT quote_ident('user'), quote_ident('left'), quote_ident('name'), format('%I', 'true');
--> "user"|"left"|name|"true"
SELECT jsonb_build_object(true, 1, timestamp '2020-03-01 10:02:00', 2);
--> {"true": 1, "2020-03-01T10:02:00": 2}
-- Property: the variance of tiny or equal doubles is 0. Fails if a square or the quotient underflows, or rounds to below zero.
SELECT stddev(x), var_pop(x), stddev(DISTINCT x) FROM (VALUES (1e-300::float8), (3e-300::float8), (-1e-300::float8)) AS v (x);
--> 0|0|0
SELECT var_pop(x) FROM (VALUES (1e-300::float8), (2::float8)) AS v (x);
--> 1
SELECT var_pop(CASE WHEN n = 1 THEN 2e-162::float8 ELSE 0 END) FROM generate_series(1, 100) AS n;
--> 0
SELECT stddev(0.7::float8) < 1e-7 FROM generate_series(1, 5);
--> t
-- BETWEEN SYMMETRIC, and ORDER BY with an operator.
SELECT id, id BETWEEN SYMMETRIC 3 AND 2, id NOT BETWEEN SYMMETRIC 3 AND 2, id BETWEEN SYMMETRIC 3 AND NULL FROM shoppers ORDER BY id USING >;
--> 5|f|t|NULL
--> 4|f|t|NULL
--> 3|t|f|NULL
--> 2|t|f|NULL
--> 1|f|t|NULL
SELECT name FROM shoppers ORDER BY city USING > NULLS LAST, name USING <;
--> Ben
--> Ada
--> Cem
--> Dora
--> Eli
