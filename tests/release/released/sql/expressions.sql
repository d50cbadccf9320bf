-- The text of an expression is part of the stored plan text: a view whose expressions print differently no longer opens.
CREATE MATERIALIZED VIEW of_operators AS
  SELECT id, -quantity AS a, quantity + small * 2 - id AS b, id / 3 AS c, id % 3 AS d, price / 4 AS e, weight ^ 2 AS f,
         product || '!' || id AS g, quantity & 3 | 8 # 1 AS h, ~quantity << 2 >> 1 AS i, quantity BETWEEN 1 AND 3 AS j,
         product IN ('hat', 'scarf') AS k, quantity NOT IN (1, 2) AS l, product LIKE '%a_' AS m, product ILIKE 'RED%' AS n,
         product SIMILAR TO '(h|c)at' AS o, product ~ '^r' AS p, product !~* 'S$' AS q, quantity = ANY (ARRAY[1, 2]) AS r,
         quantity < ALL (ARRAY[4, 5]) AS s, (customer, id) > (2, 10) AS t, quantity IS NULL AS u, paid IS NOT TRUE AS v,
         quantity IS DISTINCT FROM 2 AS w, NOT paid AND id > 3 OR id <> 9 AS x,
         CASE WHEN paid THEN 1 WHEN id > 5 THEN 2.5 END AS y, CASE quantity WHEN 1 THEN 'one' ELSE 'more' END AS z,
         coalesce(quantity, 0) AS aa, nullif(quantity, 2) AS ab, greatest(quantity, small, 3) AS ac, least(price, 10) AS ad
  FROM orders WHERE id % 10 = 1;
CREATE MATERIALIZED VIEW of_casts AS
  SELECT id::int AS a, id::text AS b, price::int AS c, price::float8 AS d, weight::numeric(8,1) AS e, quantity::smallint AS f,
         product::varchar(2) AS g, at::date AS h, day::timestamp AS i, local::timestamptz AS j, paid::int AS k, took::text AS l,
         (details->>'n')::bigint AS m, CAST(details AS text) AS n, id + 1 + 2 * 3 AS o, price * 1.50 AS p, weight + 1e3 AS q,
         day > '2025-02-03' AS r, at > TIMESTAMPTZ '2025-03-01 10:30:00+01' AS s, took + INTERVAL '1 month 2 days 3.5 seconds' AS t,
         product = 'it''s' AS u, coalesce(quantity, NULL::int) AS v, details = '{"n": 1}' AS w
  FROM orders WHERE id % 10 = 2;
CREATE MATERIALIZED VIEW of_strings AS
  SELECT lower(product) AS a, upper(product) AS b, initcap(product) AS c, length(product) AS d, octet_length(product) AS e,
         substring(product FROM 2 FOR 3) AS f, left(product, 2) AS g, right(product, 2) AS h, overlay(product PLACING 'x' FROM 2) AS i,
         trim(both 'h' FROM product) AS j, ltrim(product) AS k, lpad(product, 9, '.') AS l, rpad(product, 9) AS m,
         replace(product, 'a', 'o') AS n, translate(product, 'ae', 'AE') AS o, repeat(product, 2) AS p, reverse(product) AS q,
         split_part(product, ' ', 1) AS r, position('a' IN product) AS s, starts_with(product, 'h') AS t, concat(product, id) AS u,
         concat_ws('-', id, paid) AS v, format('%s: %L', id, product) AS w, quote_literal(product) AS x, md5(product) AS y,
         chr(ascii(product) + 1) AS z, regexp_replace(product, '[aeiou]', '#', 'g') AS aa, regexp_substr(product, 'a.') AS ab,
         regexp_match(product, '(.)(.)') AS ac, regexp_count(product, 'e') AS ad, regexp_split_to_array(product, ' ') AS ae
  FROM orders WHERE id % 10 = 3;
CREATE MATERIALIZED VIEW of_numbers AS
  SELECT abs(-price) AS a, sign(weight) AS b, round(price) AS c, round(price, 1) AS d, trunc(price) AS e, ceil(weight) AS f,
         floor(price) AS g, div(id, 3) AS h, mod(id, 4) AS i, gcd(id, 6) AS j, lcm(id, 6) AS k, round(sqrt(weight)::numeric, 6) AS l,
         power(weight, 2) AS m, round(exp(weight / 8)::numeric, 6) AS n, round(ln(weight + 1)::numeric, 6) AS o,
         round((sin(weight) * pi())::numeric, 6) AS p, width_bucket(price, 0, 50, 5) AS q, scale(ratio) AS r, trim_scale(price) AS s,
         to_char(price, 'FM999.00') AS t, to_hex(id) AS u, pg_size_pretty(id * 100000) AS v
  FROM orders WHERE id % 10 = 4;
CREATE MATERIALIZED VIEW of_times AS
  SELECT date_trunc('hour', at) AS a, date_bin('15 minutes', local, TIMESTAMP '2025-01-01') AS b, extract(dow FROM day) AS c,
         date_part('minute', at) AS d, age(local, TIMESTAMP '2024-01-01') AS e, to_char(at, 'YYYY-MM-DD HH24:MI') AS f,
         to_date(day::text, 'YYYY-MM-DD') AS g, to_timestamp(id * 86400) AS h, make_date(2025, 1, customer) AS i,
         make_interval(0, 0, 0, customer) AS j, justify_hours(took * 100) AS k, at AT TIME ZONE 'UTC' AS l,
         at AT TIME ZONE INTERVAL '2 hours' AS m, at - took AS n, day + 1 AS o, day - DATE '2025-01-01' AS p, local - day AS q
  FROM orders WHERE id % 10 = 5;
CREATE MATERIALIZED VIEW of_json_and_arrays AS
  SELECT details->'tags'->0 AS a, details #>> '{tags,0}' AS b, details @> '{"n": 1}' AS c, details ? 'n' AS d, details - 'tags' AS e,
         details || '{"x": true}' AS f, jsonb_typeof(details) AS g, jsonb_array_length(details->'tags') AS h,
         jsonb_strip_nulls(details) AS i, jsonb_build_object('id', id, 'day', day) AS j, to_jsonb(price) AS k,
         jsonb_extract_path_text(details, 'n') AS l, ARRAY[id, customer] AS m, (ARRAY[id, customer])[2] AS n,
         (ARRAY[id, 2, 3])[1:2] AS o, cardinality(string_to_array(product, ' ')) AS p, array_append(ARRAY[customer], 9) AS q,
         array_position(ARRAY['hat', 'scarf'], product) AS r, array_to_string(ARRAY[id, 1], '-') AS s
  FROM orders WHERE id % 10 = 6;
