SELECT 1.1::real, 1.1::real::float8, 1.1::real::numeric, 100000::real, 1000000::real, 16777217::real, 50000012::real, '1e-45'::real, '-inf'::float4, 2.5::real::int;
--> 1.1|1.100000023841858|1.1|100000|1e+06|1.6777216e+07|5.0000012e+07|1e-45|-Infinity|2
SELECT pg_typeof(1::real + 1::real), pg_typeof(1::real + 1), pg_typeof(1.5 * 1::real), pg_typeof(abs(1::real)), pg_typeof(round(1::real)), pg_typeof(coalesce(1, 1::real)), pg_typeof(nullif(1, 2::real)), pg_typeof(nullif(1::real, 2::float8));
--> real|double precision|double precision|real|double precision|real|double precision|real
SELECT 1.1::real = 1.1, 1.1::real = '1.1', 1.1::real IN (1.1), 1.1::real IN (1.1, 2), 1.1::real = ANY (ARRAY[1.1, 2]), 0.1::real + 0.2::real, 1::real / 3::real;
--> f|t|f|t|f|0.3|0.33333334
SELECT price::real IN (12.1, 0.1), price::real = ANY (ARRAY[12.1, 0.1]) FROM (VALUES (0.1)) AS v (price);
--> t|f
SELECT '1e39'::real;
--> error: "1e39" is out of range for type real
SELECT 1e39::float8::real;
--> error: value out of range: overflow
SELECT 1e-30::real * 1e-30::real;
--> error: value out of range: underflow
SELECT sum(x) FROM (VALUES ('3e38'::real), ('3e38')) AS v (x);
--> error: value out of range: overflow
SELECT sum(x), pg_typeof(sum(x)), avg(x), pg_typeof(avg(x)), min(x), pg_typeof(stddev(x)) FROM (VALUES (0.5::real), (0.25), (NULL)) AS v (x);
--> 0.75|real|0.375|double precision|0.25|double precision
SELECT to_jsonb(1.1::real), to_jsonb('NaN'::real), '1.1'::jsonb::real, to_char(1234.5678::real, '9999.9999'), ARRAY[1.1::real, 2];
--> 1.1|"NaN"|1.1| 1234.57|{1.1,2}
SELECT TIME '1:2:3', TIME WITHOUT TIME ZONE '24:00', '040506'::time, '12:30 AM'::time, '23:59:60'::time, '04:05:06.7-08'::time, '2026-03-29 14:05'::time, '0:00:00.0000015'::time;
--> 01:02:03|24:00:00|04:05:06|00:30:00|24:00:00|04:05:06.7|14:05:00|00:00:00.000002
SELECT '24:00:01'::time;
--> error: date/time field value out of range: "24:00:01"
SELECT 'noon'::time;
--> error: invalid input syntax for type time: "noon"
SELECT '2026-03-29'::time;
--> error: invalid input syntax for type time: "2026-03-29"
SELECT TIME '23:00' + INTERVAL '2 hours', TIME '01:00' - INTERVAL '1 month 2 hours', TIME '01:00' - TIME '03:30', DATE '2026-03-29' + TIME '24:00', TIME '01:00' + '1 hour', TIME '01:00' * 2;
--> 01:00:00|23:00:00|-02:30:00|2026-03-30 00:00:00|02:00:00|02:00:00
SELECT TIME '01:00' + TIME '01:00';
--> error: operator is not unique: time without time zone + time without time zone
SELECT TIMESTAMP '1969-12-31 23:59:59.5'::time, TIMESTAMPTZ '2026-03-29 01:00+02'::time, INTERVAL '-1 hour'::time, TIME '14:05'::interval, make_time(8, 15, 23.5);
--> 23:59:59.5|23:00:00|23:00:00|14:05:00|08:15:23.5
SELECT make_time(24, 0, 1);
--> error: time field value out of range: 24:00:01
SELECT extract(hour FROM TIME '24:00'), extract(second FROM TIME '1:02:03.5'), extract(epoch FROM TIME '1:00'), date_part('minute', TIME '1:02'), date_trunc('hour', TIME '1:02'), to_char(TIME '14:05', 'HH12:MI AM');
--> 24|3.500000|3600.000000|2|01:00:00|02:05 PM
SELECT extract(day FROM TIME '1:00');
--> error: unit "day" not supported for type time without time zone
SELECT min(t), max(t), sum(t), avg(t) FROM (VALUES (TIME '23:00'), ('02:00')) AS v (t);
--> 02:00:00|23:00:00|25:00:00|12:30:00
SELECT TIME '1:00' UNION SELECT TIMESTAMP '2026-03-29';
--> error: UNION could not convert type timestamp without time zone to time without time zone
SELECT '{A0EEBC99-9C0B4EF8-BB6D6BB9-BD380A11}'::uuid, UUID 'a0ee-bc99-9c0b-4ef8-bb6d-6bb9-bd38-0a11', md5('a')::uuid, to_jsonb(md5('a')::uuid), 'id ' || md5('a')::uuid;
--> a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11|a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11|0cc175b9-c0f1-b6a8-31c3-99e269772661|"0cc175b9-c0f1-b6a8-31c3-99e269772661"|id 0cc175b9-c0f1-b6a8-31c3-99e269772661
SELECT 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a1'::uuid;
--> error: invalid input syntax for type uuid: "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a1"
SELECT 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11-'::uuid;
--> error: invalid input syntax for type uuid: "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11-"
SELECT md5('a')::uuid = md5('a');
--> error: operator does not exist: uuid = text
SELECT max(md5('a')::uuid);
--> error: function max(uuid) does not exist
SELECT md5(name)::uuid AS u FROM shoppers WHERE md5(name)::uuid NOT IN ('00000000000000000000000000000000', md5('Ada')::uuid) ORDER BY u;
--> 092f2ba9-f39f-bc28-76e6-4d12cd662f72
--> 2667fffb-0b83-ad20-f351-ddf89971c85b
--> 8d04bd4b-6668-e799-19cc-cc05df6c29ec
--> affa5249-3639-11dd-655e-5a7cfacb49e6
SELECT '\xDE AD'::bytea, 'a\\b\000é'::bytea, 'ab'::bytea || 'c', 'ab'::bytea || 'c'::text, ARRAY['\x00'::bytea, NULL], '{"\\x01",a}'::bytea[], to_jsonb('ab'::bytea);
--> \xdead|\x615c6200c3a9|\x616263|\x6162c|{"\\x00",NULL}|{"\\x01","\\x61"}|"\\x6162"
SELECT '\x1'::bytea;
--> error: invalid hexadecimal data: odd number of digits
SELECT '\xzz'::bytea;
--> error: invalid hexadecimal digit: "z"
SELECT 'a\b'::bytea;
--> error: invalid input syntax for type bytea
SELECT length('é'::bytea), substring('weir'::bytea FROM 0 FOR 3), substr('weir'::bytea, 3), position('i'::bytea IN 'weir'), get_byte('\xff', 0), set_byte('ab', 1, 256), md5('\x00'::bytea);
--> 2|\x7765|\x6972|3|255|\x6100|93b885adfe0da089cdf634904fd59f71
SELECT get_byte('ab', 2);
--> error: index 2 out of valid range, 0..1
SELECT encode('a\000\\\377', 'escape'), encode('weir', 'base64'), encode('weir', 'HEX'), decode('d2Vp cg==', 'base64'), decode('a\001', 'escape'), position(chr(10) IN encode(repeat('a', 57)::bytea, 'base64'));
--> a\000\\\377|d2Vpcg==|77656972|\x77656972|\x6101|77
SELECT convert_from('\xc3a9', 'UTF8'), convert_to('é', 'utf-8');
--> é|\xc3a9
SELECT convert_from('\xff', 'UTF8');
--> error: invalid byte sequence for encoding "UTF8": 0xff
SELECT convert_from('\x6100', 'UTF8');
--> error: invalid byte sequence for encoding "UTF8": 0x00
SELECT string_agg(name::bytea, ',' ORDER BY id), string_agg(name::bytea, city::bytea ORDER BY id), string_agg(DISTINCT city::bytea, NULL ORDER BY city::bytea) FROM shoppers;
--> \x4164612c42656e2c43656d2c446f72612c456c69|\x416461506172697342656e4265726c696e43656d446f7261456c69|\x4265726c696e5061726973
SELECT b FROM (VALUES ('\x01'::bytea), ('\xff'), ('\x0000'), ('\x'), ('\x00')) AS v (b) ORDER BY b;
--> \x
--> \x00
--> \x0000
--> \x01
--> \xff
