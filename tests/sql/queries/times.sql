SELECT DATE '2026-03-01' + 1, DATE '2026-03-01' - DATE '2026-02-01', DATE '2026-03-01' + INTERVAL '1 hour';
--> 2026-03-02|28|2026-03-01 01:00:00
SELECT TIMESTAMP '2026-03-31 10:00' + INTERVAL '1 month', TIMESTAMPTZ '2026-03-01 00:00+02' AT TIME ZONE 'UTC';
--> 2026-04-30 10:00:00|2026-02-28 22:00:00
SELECT extract(year FROM at), extract(hour FROM at), extract(epoch FROM at), date_part('dow', at) FROM events WHERE id = 1;
--> 2026|10|1772359200.000000|0
SELECT date_trunc('day', at), date_trunc('month', at), date_trunc('week', at) FROM events WHERE id = 9;
--> 2026-03-02 00:00:00+00|2026-03-01 00:00:00+00|2026-03-02 00:00:00+00
SELECT to_char(at, 'YYYY-MM-DD HH24:MI:SS'), to_char(at, 'Mon DD, YYYY') FROM events WHERE id = 9;
--> 2026-03-02 09:00:00|Mar 02, 2026
SELECT INTERVAL '1 day 2 hours', INTERVAL '90 minutes', INTERVAL '1 year 3 months' * 2, INTERVAL '1 hour' / 2;
--> 1 day 02:00:00|01:30:00|2 years 6 mons|00:30:00
SELECT age(TIMESTAMP '2026-03-01', TIMESTAMP '2025-12-25'), TIMESTAMP '2026-03-01' - TIMESTAMP '2026-02-27 12:00';
--> 2 mons 7 days|1 day 12:00:00
SELECT at::date, at::timestamp, at::text FROM events WHERE id = 2;
--> 2026-03-01|2026-03-01 10:01:30|2026-03-01 10:01:30+00
SELECT since, since::timestamptz, since + 30 FROM shoppers ORDER BY id;
--> 2024-01-31|2024-01-31 00:00:00+00|2024-03-01
--> 2024-02-29|2024-02-29 00:00:00+00|2024-03-30
--> 2025-06-01|2025-06-01 00:00:00+00|2025-07-01
--> 2025-12-31|2025-12-31 00:00:00+00|2026-01-30
--> NULL|NULL|NULL
SELECT to_timestamp(1767225600), make_date(2026, 2, 28), '2026-02-28'::date, to_date('28.02.2026', 'DD.MM.YYYY');
--> 2026-01-01 00:00:00+00|2026-02-28|2026-02-28|2026-02-28
SELECT count(*) FROM events WHERE at BETWEEN '2026-03-01T10:00:00Z' AND '2026-03-01T10:59:59.999Z';
--> 6
SELECT count(*) FROM events WHERE at >= TIMESTAMPTZ '2026-03-02' - INTERVAL '1 day';
--> 11
SELECT floor(extract(epoch FROM at) / 300) * 300 AS time, count(*) FROM events WHERE at IS NOT NULL GROUP BY 1 ORDER BY 1;
--> 1772359200|6
--> 1772362800|1
--> 1772363100|1
--> 1772442000|1
--> 1772443800|2
SELECT DATE '2026-01-01' < DATE '2026-02-01', DATE '2026-01-01' = TIMESTAMP '2026-01-01 00:00', INTERVAL '1 day' = INTERVAL '24 hours';
--> t|t|t
SELECT extract(isodow FROM DATE '2026-03-01'), extract(doy FROM DATE '2026-03-01'), extract(week FROM DATE '2026-01-01'), extract(quarter FROM DATE '2026-05-01');
--> 7|60|1|2
SELECT justify_hours(INTERVAL '30 hours'), justify_days(INTERVAL '35 days');
--> 1 day 06:00:00|1 mon 5 days
SELECT extract(epoch FROM INTERVAL '1 day 1 second'), extract(minute FROM INTERVAL '90 minutes');
--> 86401.000000|30
SELECT DATE '2024-02-29' + INTERVAL '1 year', TIMESTAMP '2026-01-31' - INTERVAL '1 month';
--> 2025-02-28 00:00:00|2025-12-31 00:00:00
SELECT date_bin('15 minutes', TIMESTAMP '2026-01-01 10:22', TIMESTAMP '2026-01-01');
--> 2026-01-01 10:15:00
SELECT '2026-13-01'::date;
--> error: date/time field value out of range: "2026-13-01"
-- Fields in other orders and forms.
SELECT '2026 03 29'::date, '2026 Mar 29'::date, '2026 29 Mar'::date, '260329'::date, '2026.088'::date, 'J2461129'::date, '2026-03-29 AD'::date;
--> 2026-03-29|2026-03-29|2026-03-29|2026-03-29|2026-03-29|2026-03-29|2026-03-29
SELECT 'Mar 5, 44 BC'::date, '5-Mar-44 BC'::date, '3/5/44 10:00 BC'::timestamp, '0044-03-05 bc'::date, 'Mar 5, 44'::date, 'J10'::date;
--> 0044-03-05 BC|0044-03-05 BC|0044-03-05 10:00:00 BC|0044-03-05 BC|2044-03-05|4714-12-04 BC
SELECT t::timestamptz FROM (VALUES (1, 'Sun Mar 29 08:05:09 2026'), (2, 'Sun Mar 29 08:05:09 CEST 2026'), (3, 'Sun Mar 29 08:05:09 2026 -0700'),
  (4, 'Sun Mar 29 08:05:09 +0000 2026'), (5, 'March 29, 2026 at 8:05 pm Asia/Tokyo'), (6, 'J2461129.25-03'), (7, 'J2461129T101500+01'),
  (8, '260329 101500')) AS v (id, t) ORDER BY id;
--> 2026-03-29 08:05:09+00
--> 2026-03-29 06:05:09+00
--> 2026-03-29 15:05:09+00
--> 2026-03-29 08:05:09+00
--> 2026-03-29 11:05:00+00
--> 2026-03-29 09:00:00+00
--> 2026-03-29 09:15:00+00
--> 2026-03-29 10:15:00+00
SELECT 'Sun Mar 29 08:05:09'::timestamptz;
--> error: invalid input syntax for type timestamp with time zone: "Sun Mar 29 08:05:09"
SELECT '2026 Mar 29 08:00 +01 Europe/Rome'::timestamptz;
--> error: invalid input syntax for type timestamp with time zone: "2026 Mar 29 08:00 +01 Europe/Rome"
SELECT '2026 Mar Apr 29'::date;
--> error: invalid input syntax for type date: "2026 Mar Apr 29"
SELECT '2026-03 29'::date;
--> error: invalid input syntax for type date: "2026-03 29"
-- The literals that read the clock.
SELECT 'today'::date = current_date, DATE 'tomorrow' - DATE 'yesterday', 'now' = now(), TIME 'now' = localtime, ' Now '::date = current_date;
--> t|2|t|t|t
SELECT TIMESTAMP 'yesterday 18:30' - current_date::timestamp, TIMESTAMPTZ '06:00 tomorrow JST' - current_date::timestamptz;
--> -05:30:00|21:00:00
SELECT count(*) FROM shoppers WHERE since <> 'today';
--> 4
SELECT 'today tomorrow'::date;
--> error: invalid input syntax for type date: "today tomorrow"
-- The fields and the precision of an interval.
SELECT INTERVAL '3-4' YEAR TO MONTH, INTERVAL '5' YEAR TO MONTH, INTERVAL '3 4' DAY TO HOUR, INTERVAL '3 4:05:06' DAY TO MINUTE;
--> 3 years 4 mons|5 mons|3 days 04:00:00|3 days 04:05:00
SELECT INTERVAL '4:05' HOUR TO SECOND, INTERVAL '4:05' MINUTE TO SECOND, INTERVAL '2 -4:05' MINUTE TO SECOND, INTERVAL '7' DAY TO MINUTE;
--> 04:05:00|00:04:05|2 days -00:04:05|00:07:00
SELECT INTERVAL '0:07.125' MINUTE TO SECOND(2), INTERVAL '-7.125' SECOND(2), INTERVAL(0) '1 day 7.5 s', '7.1234567 s'::interval(9), '7'::interval(1);
--> 00:00:07.13|-00:00:07.13|1 day 00:00:08|00:00:07.123457|00:00:07
SELECT x::interval year, CAST(x AS interval day), x::interval hour to minute, x::interval(1)
FROM (VALUES (INTERVAL '-14 months -3 days -04:05:06.75'), (NULL)) AS v (x) ORDER BY 1;
--> -1 years|-1 years -2 mons -3 days|-1 years -2 mons -3 days -04:05:00|-1 years -2 mons -3 days -04:05:06.8
--> NULL|NULL|NULL|NULL
SELECT INTERVAL '2 days - 3 hours + 1 minute', TIMESTAMP(3) WITH TIME ZONE '2026-03-29 08:00+02', varchar(2) 'abc';
--> 2 days -02:59:00|2026-03-29 06:00:00+00|ab
SELECT make_interval(days => 3), make_interval(1, secs := 1.5, hours := -2), make_date(day => 29, year => 2026, month => 3);
--> 3 days|1 year -01:59:58.5|2026-03-29
SELECT make_interval(days => 3, 1);
--> error: positional argument cannot follow named argument
