SELECT to_char(1234.5, '9999.99'), to_char(0.5, '0.00'), to_char(0.5, '9.99'), to_char(-0.5, '9.99'), to_char(12, '999'), to_char(12, '000'), to_char(-12, '999');
-->  1234.50| 0.50|  .50| -.50|  12| 012| -12
SELECT to_char(1234567.891, '9,999,999.99'), to_char(1234567.891, 'FM9,999,999.99'), to_char(1234.5, 'FM9999.99'), to_char(1234, 'FM9,999,999'), to_char(1234, '9G999G999D99');
-->  1,234,567.89|1,234,567.89|1234.5|1,234|     1,234.00
SELECT to_char(12345, '999'), to_char(12345.6, '999.9'), to_char(12345, 'FM999');
-->  ###| ###.#|###
SELECT to_char(-12, 'S999'), to_char(12, 'S999'), to_char(-12, '999S'), to_char(12, 'SG999'), to_char(-12, '999MI'), to_char(12, '999MI'), to_char(-12, 'MI999'), to_char(12, 'PL999'), to_char(-12, '999PR'), to_char(12, '999PR'), to_char(-12,'FM999PR');
-->  -12| +12| 12-|+ 12| 12-| 12 |- 12|+  12| <12>|  12 |<12>
SELECT to_char(482, '999th'), to_char(1, 'FM9th'), to_char(2, 'FM9TH'), to_char(11, 'FM99th'), to_char(485, 'RN'), to_char(485, 'FMRN'), to_char(5, 'FMrn'), to_char(5000, 'RN');
-->  482nd|1st|2ND|11th|        CDLXXXV|CDLXXXV|v|###############
SELECT to_char(12, '99V999'), to_char(12.4, '99V999'), to_char(12.45, '99V9'), to_char(0.0004859, '9.99EEEE'), to_char(1234, '9.9EEEE'), to_char(-1234.5, '9.99EEEE');
-->  12000| 12400| 125| 4.86e-04| 1.2e+03|-1.23e+03
SELECT to_char(485, '9 9 9'), to_char(1485, '9,999'), to_char(148.5, '999.999'), to_char(148.5, 'FM999.999'), to_char(148.5, 'FM999.990'), to_char(148, 'FM999.9'), to_char(485, '"Good number:"999'), to_char(485.8, '"Pre:"999" Post:" .999'), to_char(12, 'L99');
-->  4 8 5| 1,485| 148.500|148.5|148.500|148.|Good number: 485|Pre: 485 Post: .800|  12
SELECT to_char(0, '9'), to_char(0, '0'), to_char(0, 'FM9.99'), to_char(0, '9.9'), to_char(0.1, 'FM9.9'), to_char(0.1, '0.9'), to_char(0.01, 'FM0.99'), to_char(0, 'FM999'), to_char(0.0, 'FM0.00');
-->  0| 0|0.|  .0|.1| 0.1|0.01|0|0.00
SELECT to_char(1234.5::float8, '9999.999'), to_char(0.1::float8 + 0.2::float8, '0.99999999999999999999'), to_char(1e20::float8, '999'), to_char(123456789012345678::float8, '9999999999999999999.99'), to_char(-0.0::float8, '9.9');
-->  1234.500| 0.30000000000000| ###|  123456789012345680| -.0
SELECT to_char(1.5, '9'), to_char(2.5, '9'), to_char(2.5::float8, '9'), to_char(99.9, '99'), to_char(-99.9, '999'), to_char(1e10, '9'), to_char(5, ''), to_char(5, 'abc'), to_char(1234.56, '$9,999.99');
-->  2| 3| 2| ##|-100| #||a|$ 1,234.56
SELECT to_char(5, '9.9.9');
--> error: multiple decimal points
SELECT to_char(5, 'S9S');
--> error: cannot use "S" twice
SELECT to_char(12345678, '99,99,99,999'), to_char(1000000, 'FM999,999,999'), to_char(0.999, 'FM990.00%'), to_char(45.678, '990.0"%"'), to_char(-7, '000'), to_char(-7, 'FM000'), to_char(-7, '00S'), to_char(7::smallint, '99'), to_char(7::bigint, '99');
-->   1,23,45,678|1,000,000|1.00%|  45.7%|-007|-007|07-|  7|  7
SELECT to_char(INTERVAL '1 day 02:03:04.5', 'HH24:MI:SS'), to_char(INTERVAL '30 hours', 'HH24:MI'), to_char(INTERVAL '14 months 3 days', 'YYYY-MM-DD'), to_char(INTERVAL '15:16', 'HH12:MI AM'), to_char(INTERVAL '-1 hour', 'HH24:MI');
--> 02:03:04|30:00|0001-02-03|03:16 PM|-01:00
SELECT to_char(INTERVAL '1 day', 'Month');
--> error: invalid format specification for an interval value
SELECT to_date('28.02.2026', 'DD.MM.YYYY'), to_date('20260228', 'YYYYMMDD'), to_date('05 Dec 2000', 'DD Mon YYYY'), to_date('2026-059', 'YYYY-DDD'), to_date('March 3, 2026', 'Month DD, YYYY'), to_date('26-1-2', 'YY-MM-DD'), to_date('99-1-2', 'YY-MM-DD');
--> 2026-02-28|2026-02-28|2000-12-05|2026-02-28|2026-03-03|2026-01-02|1999-01-02
SELECT to_timestamp('2026-02-28 14:05:06.789', 'YYYY-MM-DD HH24:MI:SS.MS'), to_timestamp('28/02/26 02:05 PM', 'DD/MM/YY HH12:MI AM'), to_timestamp('2026-02-28T14:05:06.123456', 'YYYY-MM-DD"T"HH24:MI:SS.US'), to_timestamp('12 AM', 'HH AM'), to_timestamp('2026', 'YYYY');
--> 2026-02-28 14:05:06.789+00|2026-02-28 14:05:00+00|2026-02-28 14:05:06.123456+00|0001-01-01 00:00:00+00 BC|2026-01-01 00:00:00+00
SELECT to_date('2026-02-30', 'YYYY-MM-DD');
--> error: date/time field value out of range: "2026-02-30"
SELECT to_date('abc', 'YYYY');
--> error: invalid value "abc" for "YYYY"
SELECT to_date('2026-Foo', 'YYYY-Mon');
--> error: invalid value "Foo" for "Mon"
SELECT to_timestamp('13 PM', 'HH12 PM');
--> error: hour "13" is invalid for the 12-hour clock
SELECT to_date('2026W07', 'IYYY"W"IW'), to_date('2026-07-3', 'IYYY-IW-ID'), to_date('  2026-02-28', 'YYYY-MM-DD'), to_date('2026/02/28', 'YYYY-MM-DD'), to_date('2026 02 28', 'YYYY-MM-DD'), to_date('2,026-02-03', 'Y,YYY-MM-DD'), to_date('2461100', 'J'), to_date('44 BC', 'YYYY BC'), to_date('', 'YYYY');
--> 2026-02-09|2026-02-11|2026-02-28|2026-02-28|2026-02-28|2026-02-03|2026-02-28|0044-01-01 BC|0001-01-01 BC
SELECT to_date('20261301', 'YYYYMMDD');
--> error: date/time field value out of range: "20261301"
SELECT to_date('2026-2', 'YYYYMMDD');
--> error: date/time field value out of range: "2026-2"
SELECT to_timestamp('05:06', 'MI:SS'), to_timestamp('86399', 'SSSS'), to_timestamp('2026-02-28 25:00', 'YYYY-MM-DD HH24:MI');
--> error: date/time field value out of range: "2026-02-28 25:00"
SELECT justify_hours(INTERVAL '30 hours'), justify_days(INTERVAL '35 days'), justify_interval(INTERVAL '1 mon -1 hour'), justify_interval(INTERVAL '-1 mon 1 hour'), justify_hours(INTERVAL '2 days -30 hours'), justify_days(INTERVAL '1 month -5 days');
--> 1 day 06:00:00|1 mon 5 days|29 days 23:00:00|-29 days -23:00:00|18:00:00|25 days
SELECT make_interval(1, 2, 3, 4, 5, 6, 7.5), make_interval(), make_interval(1), make_timestamp(2026, 2, 28, 14, 5, 6.789), make_timestamptz(2026, 2, 28, 14, 5, 6);
--> 1 year 2 mons 25 days 05:06:07.5|00:00:00|1 year|2026-02-28 14:05:06.789|2026-02-28 14:05:06+00
SELECT make_timestamp(2026, 2, 30, 0, 0, 0);
--> error: date field value out of range: 2026-02-30
SELECT make_timestamp(2026, 2, 28, 24, 0, 0);
--> 2026-03-01 00:00:00
