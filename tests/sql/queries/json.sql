SELECT '{"a": 1, "b": [true, null], "c": {"d": "x"}}'::jsonb;
--> {"a": 1, "b": [true, null], "c": {"d": "x"}}
SELECT '{"a": {"b": [10, 20]}}'::jsonb -> 'a' -> 'b' -> 1, '{"a": "x"}'::jsonb ->> 'a', '{"a": {"b": [10, 20]}}'::jsonb #>> '{a,b,0}';
--> 20|x|10
SELECT '{"a": 1}'::jsonb ? 'a', '{"a": 1, "b": 2}'::jsonb @> '{"a": 1}', '{"a": 1}'::jsonb <@ '{"a": 1, "b": 2}';
--> t|t|t
SELECT jsonb_typeof('[1]'), jsonb_typeof('1'), jsonb_typeof('null'), jsonb_array_length('[1, 2, 3]');
--> array|number|null|3
SELECT jsonb_array_elements('[1, "a", null]'), jsonb_array_elements_text('["x", "y", "z"]');
--> 1|x
--> "a"|y
--> null|z
SELECT e ->> 'id' AS id FROM jsonb_array_elements('[{"id": 1}, {"id": 2}]') AS e;
--> 1
--> 2
SELECT jsonb_object_keys('{"b": 1, "a": 2}') AS k ORDER BY k;
--> a
--> b
SELECT to_jsonb('a'::text), to_jsonb(1.50), to_jsonb(ARRAY[1, 2]), to_json(true), to_jsonb(NULL::int);
--> "a"|1.50|[1, 2]|true|NULL
SELECT jsonb_build_object('a', 1, 'b', 'x', 'c', NULL), jsonb_build_array(1, 'a', true, NULL);
--> {"a": 1, "b": "x", "c": null}|[1, "a", true, null]
SELECT ('{"price": 12.50}'::jsonb ->> 'price')::numeric * 2;
--> 25.00
SELECT '{"a": 1}'::jsonb = '{"a": 1.0}'::jsonb, '{"b": 1, "a": 2}'::jsonb::text;
--> t|{"a": 2, "b": 1}
SELECT '{"a": 1}'::jsonb || '{"b": 2}'::jsonb, '{"a": 1, "b": 2}'::jsonb - 'a';
--> {"a": 1, "b": 2}|{"b": 2}
SELECT ('[1, 2]'::jsonb -> 0)::int + 1;
--> 2
SELECT jsonb_strip_nulls('{"a": null, "b": 1}');
--> {"b": 1}
SELECT '{"a'::jsonb;
--> error: invalid input syntax for type json
SELECT i, rank() OVER (ORDER BY j DESC), j > '5', j::float8 FROM (VALUES (1, '1e40'::jsonb), (2, '5'), (3, '-1e40'), (4, '3.2E-45'), (5, '0.0'), (6, '-1e-50'), (7, '9e39'), (8, '1e-44'), (9, '-2e+40'), (10, '-5.5'), (11, '-5.55'), (12, '5.0000000000000000000000000000000000000000001'), (13, '0.05')) t (i, j) ORDER BY t.j;
--> 9|13|f|-2e+40
--> 3|12|f|-1e+40
--> 11|11|f|-5.55
--> 10|10|f|-5.5
--> 6|9|f|-1e-50
--> 5|8|f|0
--> 4|7|f|3.2e-45
--> 8|6|f|1e-44
--> 13|5|f|0.05
--> 2|4|f|5
--> 12|3|t|5
--> 7|2|t|9e+39
--> 1|1|t|1e+40
SELECT array_agg(i ORDER BY j), (percentile_disc(1) WITHIN GROUP (ORDER BY j))::float8 FROM (VALUES (1, '1e40'::jsonb), (2, '5'), (3, '9e39')) t (i, j);
--> {2,3,1}|1e+40
SELECT greatest('1e40'::jsonb, '5')::float8, ARRAY['10'::jsonb] > ARRAY['9'::jsonb], ARRAY['1.0'::jsonb] = ARRAY['1'::jsonb], '[1e40, 1]'::jsonb > '[5, 2]';
--> 1e+40|t|t|t
SELECT '1e-50'::jsonb::int, '-2.5000000000000000000000000000000000000000001'::jsonb::int, '2.4999999999999999999999999999999999999999999'::jsonb::int, '3e38'::jsonb::real;
--> 0|-3|2|3e+38
SELECT '1e40'::jsonb = '10E+39', '{"a": [1.50e40, "1e40"]}'::jsonb = '{"a": [15e39, "1e40"]}', '["1e40"]'::jsonb = '["10e39"]', '0e-50'::jsonb = '0', '1e40'::jsonb = '-1e40', '[2, 1e-50]'::jsonb @> '0.1e-49';
--> t|t|f|t|f|t
SELECT count(*), count(DISTINCT j), min(j::float8) FROM (VALUES ('1e40'::jsonb), ('10000000000000000000000000000000000000000'), ('1.0E40'), ('1e41')) t (j) GROUP BY j ORDER BY j;
--> 3|1|1e+40
--> 1|1|1e+41
-- ours
SELECT (repeat('[', 33) || repeat(']', 33))::jsonb;
--> error: jsonb value is nested too deeply; the limit is 32 levels
SELECT '1e400'::jsonb::float8;
--> error: "1e400" is out of range for type double precision
SELECT max_by(i, j) FROM (VALUES (1, '1e40'::jsonb), (2, '5')) t (i, j);
--> 1
SELECT json_build_object('name', name, 'city', city) FROM shoppers ORDER BY id;
--> {"city": "Berlin", "name": "Ada"}
--> {"city": "Paris", "name": "Ben"}
--> {"city": "Berlin", "name": "Cem"}
--> {"city": null, "name": "Dora"}
--> {"city": null, "name": "Eli"}
