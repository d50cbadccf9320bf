SELECT '{"a": 1}'::jsonb || '{"b": 2}'::jsonb, '{"a": 1, "b": 2}'::jsonb - 'a', '[1, 2]'::jsonb || '3'::jsonb, '[1]'::jsonb || '[2, 3]'::jsonb, '1'::jsonb || '2'::jsonb, '[1]'::jsonb || '{"a": 1}'::jsonb;
--> {"a": 1, "b": 2}|{"b": 2}|[1, 2, 3]|[1, 2, 3]|[1, 2]|[1, {"a": 1}]
SELECT '["a", "b", "c"]'::jsonb - 1, '["a", "b"]'::jsonb - -1, '["a", "b", "a"]'::jsonb - 'a', '{"a": 1, "b": 2, "c": 3}'::jsonb - ARRAY['a', 'c'], '{"a": {"b": [1, 2]}}'::jsonb #- '{a,b,0}';
--> ["a", "c"]|["a"]|["b"]|{"b": 2}|{"a": {"b": [2]}}
SELECT '1'::jsonb - 'a';
--> error: cannot delete from scalar
SELECT '{"a": 1}'::jsonb || '1'::jsonb;
--> [{"a": 1}, 1]
SELECT '{"a": 1, "b": 2}'::jsonb ?| ARRAY['b', 'x'], '{"a": 1, "b": 2}'::jsonb ?& ARRAY['a', 'b'], '["a"]'::jsonb ?| ARRAY['b', 'a'], '["a"]'::jsonb ? 'a';
--> t|t|t|t
SELECT jsonb_set('{"a": {"b": 1}}', '{a,b}', '2'), jsonb_set('{"a": 1}', '{b}', '"x"'), jsonb_set('{"a": 1}', '{b}', '"x"', false), jsonb_set('[1, 2, 3]', '{1}', '9'), jsonb_set('[1, 2]', '{9}', '3'), jsonb_set('[1, 2]', '{-9}', '0'), jsonb_set('{"a": [1]}', '{a,-1}', '{"k": null}'), jsonb_set('{"a": 1}', '{x,y}', '1'), jsonb_set('{"bb": 1}', ARRAY['a'], '[]');
--> {"a": {"b": 2}}|{"a": 1, "b": "x"}|{"a": 1}|[1, 9, 3]|[1, 2, 3]|[0, 1, 2]|{"a": [{"k": null}]}|{"a": 1}|{"a": [], "bb": 1}
SELECT jsonb_set('[1]', '{a}', '1');
--> error: path element at position 1 is not an integer: "a"
SELECT jsonb_set('1', '{a}', '1');
--> error: cannot set path in scalar
SELECT jsonb_strip_nulls('{"a": null, "b": {"c": null, "d": [null, 1]}}'), jsonb_pretty('{"a": [1, {"b": 2}], "c": {}}'), jsonb_pretty('[]'), jsonb_pretty('5');
--> {"b": {"d": [null, 1]}}|{
-->     "a": [
-->         1,
-->         {
-->             "b": 2
-->         }
-->     ],
-->     "c": {
-->     }
--> }|[
--> ]|5
SELECT jsonb_extract_path('{"a": {"b": [1, "x"]}}', 'a', 'b'), jsonb_extract_path_text('{"a": {"b": [1, "x"]}}', 'a', 'b', '1'), '{"a": {"b": [1, "x"]}}'::jsonb #> ARRAY['a', 'b'], '{"a": {"b": [1, "x"]}}'::jsonb #>> ARRAY['a', 'b', '1'];
--> [1, "x"]|x|[1, "x"]|x
SELECT jsonb_array_length('{"a": 1}');
--> error: cannot get array length of a non-array
SELECT jsonb_array_length('1');
--> error: cannot get array length of a scalar
SELECT jsonb_array_elements('{"a": 1}');
--> error: cannot extract elements from an object
SELECT jsonb_object_keys('[1]');
--> error: cannot call jsonb_object_keys on an array
SELECT '[1, 2, 3]'::jsonb @> '[3, 1]', '{"a": {"b": 1}}'::jsonb @> '{"a": {}}', '[1, [2]]'::jsonb @> '[2]', '["a"]'::jsonb @> '"a"';
--> t|t|f|t
SELECT '{"a": "1"}'::jsonb -> 'a' = '"1"', ('{"a": "1"}'::jsonb -> 'a')::text, ('{"a": 1.0}'::jsonb -> 'a')::int, ('true'::jsonb)::boolean;
--> t|"1"|1|t
SELECT ('"x"'::jsonb)::int;
--> error: cannot cast jsonb string to type integer
SELECT '"a\u00e4\n"'::jsonb, '{"a": 1, "a": 2}'::jsonb, '  [ 1 ,2 ]  '::jsonb, '1e3'::jsonb, '1.500'::jsonb, '"\ud83d\ude00"'::jsonb ->> 0;
--> "aä\n"|{"a": 2}|[1, 2]|1000|1.500|😀
SELECT '{"a": 1}'::jsonb -> 'b', '{"a": null}'::jsonb -> 'a', '{"a": null}'::jsonb ->> 'a', '[1,2]'::jsonb -> -1, '[1,2]'::jsonb -> 5, '"x"'::jsonb -> 'a';
--> NULL|null|NULL|2|NULL|NULL
SELECT to_jsonb(TIMESTAMP '2026-01-02 03:04:05'), to_jsonb(DATE '2026-01-02'), to_jsonb(TIMESTAMPTZ '2026-01-02 03:04:05+00'), to_jsonb(INTERVAL '1 day'), to_jsonb(1.5::float8), to_jsonb('NaN'::float8);
--> "2026-01-02T03:04:05"|"2026-01-02"|"2026-01-02T03:04:05+00:00"|"1 day"|1.5|"NaN"
SELECT to_jsonb(ARRAY[TIMESTAMPTZ '2026-01-02 03:04:05+00']), jsonb_build_object('t', TIMESTAMPTZ '2026-01-02 03:04:05.5+00');
--> ["2026-01-02T03:04:05+00:00"]|{"t": "2026-01-02T03:04:05.5+00:00"}
-- jsonb_insert, subscripts, and the functions behind the operators.
SELECT i, jsonb_insert('{"tags": ["a", "b"]}', ARRAY['tags', i::text], '"x"'), jsonb_insert('["a", "b"]', ARRAY[i::text], '{}', true)
FROM generate_series(-3, 2) AS i ORDER BY i;
--> -3|{"tags": ["x", "a", "b"]}|[{}, "a", "b"]
--> -2|{"tags": ["x", "a", "b"]}|["a", {}, "b"]
--> -1|{"tags": ["a", "x", "b"]}|["a", "b", {}]
--> 0|{"tags": ["x", "a", "b"]}|["a", {}, "b"]
--> 1|{"tags": ["a", "x", "b"]}|["a", "b", {}]
--> 2|{"tags": ["a", "b", "x"]}|["a", "b", {}]
SELECT jsonb_insert('{"b": 1}', '{a}', '2'), jsonb_insert('{"b": 1}', '{a,c}', '2'), jsonb_insert('[1]', '{0}', '2', insert_after => true);
--> {"a": 2, "b": 1}|{"b": 1}|[1, 2]
SELECT jsonb_set('{"b": 1}', '{a}', '2', create_if_missing => false);
--> {"b": 1}
SELECT j['tags'][-1], j['tags']['0'], j[k], j[0], j[NULL]
FROM (VALUES (1, '{"tags": [4, 5], "0": 6, "NULL": 7, "a,\"b": 8}'::jsonb, 'a,"b'), (2, '{"NULL": 7}', NULL), (3, '[[9]]', '0'), (4, '5', '0')) AS v (id, j, k) ORDER BY id;
--> 5|4|8|6|NULL
--> NULL|NULL|NULL|NULL|NULL
--> NULL|NULL|[9]|[9]|NULL
--> NULL|NULL|NULL|NULL|NULL
SELECT ('[1]'::jsonb)[0.0];
--> error: subscript type numeric is not supported
SELECT ('[1]'::jsonb)[0:1];
--> error: jsonb subscript does not support slices
SELECT jsonb_exists(j, 'a'), jsonb_exists_any(j, ARRAY['c', 'b']), jsonb_exists_all(j, '{a,b}'), jsonb_contains(j, '{"a": [1]}'),
  jsonb_contained(j, '["a", "b"]'), jsonb_concat(j, j), jsonb_delete(j, 'a'), jsonb_delete_path(j, '{-1}')
FROM (VALUES (1, '{"a": [1, 2], "b": 3, "-1": 4}'::jsonb), (2, '["a"]')) AS v (id, j) ORDER BY id;
--> t|t|t|t|f|{"a": [1, 2], "b": 3, "-1": 4}|{"b": 3, "-1": 4}|{"a": [1, 2], "b": 3}
--> t|f|f|f|t|["a", "a"]|[]|[]
-- VARIADIC.
SELECT concat(VARIADIC a), concat_ws('/', VARIADIC a), jsonb_build_array(VARIADIC a)
FROM (VALUES (1, ARRAY[true, NULL, false]), (2, '{}'), (3, NULL)) AS v (id, a) ORDER BY id;
--> tf|t/f|[true, null, false]
--> ||[]
--> NULL|NULL|NULL
SELECT format('%2$s: %1$L', VARIADIC ARRAY[city, name]), jsonb_build_object(VARIADIC ARRAY[name, city]) FROM shoppers WHERE id IN (1, 4) ORDER BY id;
--> Ada: 'Berlin'|{"Ada": "Berlin"}
--> Dora: NULL|{"Dora": null}
SELECT jsonb_extract_path_text('{"a": ["x"]}', VARIADIC ARRAY['a', '0']), jsonb_build_object(VARIADIC NULL::int[]), format('-', VARIADIC NULL::int[]);
--> x|NULL|-
SELECT concat(VARIADIC 5);
--> error: VARIADIC argument must be an array
