SELECT ARRAY[1, 2, 3] AS a, ARRAY['x', NULL, 'two words'] AS b, ARRAY[]::int[] AS c;
--> {1,2,3}|{x,NULL,"two words"}|{}
SELECT '{1,2,3}'::int[] AS a, '{a,"b c",NULL}'::text[] AS b;
--> {1,2,3}|{a,"b c",NULL}
SELECT (ARRAY[10, 20, 30])[2], (ARRAY[10, 20, 30])[5], (ARRAY[10, 20, 30])[1:2];
--> 20|NULL|{10,20}
SELECT array_length(ARRAY[1, 2, 3], 1), cardinality(ARRAY[1, 2]), array_upper(ARRAY[5], 1), array_lower(ARRAY[5], 1), array_length(ARRAY[]::int[], 1);
--> 3|2|1|1|NULL
SELECT array_to_string(ARRAY['a', NULL, 'c'], ','), array_to_string(ARRAY['a', NULL, 'c'], ',', '-');
--> a,c|a,-,c
SELECT string_to_array('a,b,,c', ','), string_to_array('abc', NULL), string_to_array('a,b', ',', 'b');
--> {a,b,"",c}|{a,b,c}|{a,NULL}
SELECT array_append(ARRAY[1], 2), array_prepend(0, ARRAY[1]), array_cat(ARRAY[1], ARRAY[2, 3]), ARRAY[1] || 2, ARRAY[1] || ARRAY[2];
--> {1,2}|{0,1}|{1,2,3}|{1,2}|{1,2}
SELECT array_position(ARRAY['a', 'b', 'a'], 'a'), array_position(ARRAY['a'], 'z'), array_remove(ARRAY[1, 2, 1], 1);
--> 1|NULL|{2}
SELECT ARRAY[1, 2, 3] @> ARRAY[2], ARRAY[2] <@ ARRAY[1, 2], ARRAY[1, 2] && ARRAY[2, 3], ARRAY[1] && ARRAY[3];
--> t|t|t|f
SELECT ARRAY[1, 2] = ARRAY[1, 2], ARRAY[1, 2] < ARRAY[1, 3], ARRAY[1] <> ARRAY[1];
--> t|t|f
SELECT 2 = ANY (ARRAY[1, 2]), 2 <> ALL (ARRAY[1, 2]), 3 > ALL (ARRAY[1, 2]), 'a' = ANY ('{a,b}');
--> t|f|t|t
SELECT 1 = ANY (NULL::int[]), 1 = ANY (ARRAY[2, NULL]), 1 = ANY (ARRAY[1, NULL]);
--> NULL|NULL|t
SELECT id FROM events WHERE event = ANY (ARRAY['cart', 'purchase']) ORDER BY id;
--> 3
--> 5
--> 6
--> 8
--> 11
SELECT unnest(ARRAY[3, 1, 2]) AS n ORDER BY n;
--> 1
--> 2
--> 3
SELECT u.n, u.i FROM unnest(ARRAY['x', 'y']) WITH ORDINALITY AS u (n, i) ORDER BY i DESC;
--> y|2
--> x|1
SELECT n FROM generate_series(1, 10, 3) AS n;
--> 1
--> 4
--> 7
--> 10
SELECT generate_series(3, 1, -1) AS n;
--> 3
--> 2
--> 1
SELECT generate_series(TIMESTAMP '2026-01-01', TIMESTAMP '2026-01-03', INTERVAL '1 day') AS day;
--> 2026-01-01 00:00:00
--> 2026-01-02 00:00:00
--> 2026-01-03 00:00:00
SELECT name, unnest(string_to_array(email, '@')) AS part FROM shoppers WHERE id < 3 ORDER BY 1, 2;
--> Ada|ada
--> Ada|shop.example
--> Ben|ben
--> Ben|shop.example
SELECT generate_subscripts(ARRAY['a', 'b', 'c'], 1) AS i;
--> 1
--> 2
--> 3
SELECT array_agg(n ORDER BY n DESC) FROM generate_series(1, 4) n;
--> {4,3,2,1}
SELECT ARRAY[1.5, 2], ARRAY[DATE '2026-01-01'], ARRAY[true, false];
--> {1.5,2}|{2026-01-01}|{t,f}
SELECT ARRAY['a', 'b']::text, '{1,2}'::int[]::text;
--> {a,b}|{1,2}
SELECT ARRAY[1, 2]::bigint[], ARRAY['1', '2']::int[];
--> {1,2}|{1,2}
SELECT ARRAY[3, 'NaN']::float8[] AS a, ARRAY[1, '02', true, NULL]::text[] AS b, ARRAY[1, '2.5']::numeric[] AS c;
--> {3,NaN}|{1,02,true,NULL}|{1,2.5}
