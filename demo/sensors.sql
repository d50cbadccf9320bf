-- Temperature sensors that publish over MQTT, a dashboard, and an alert for sensors that fall silent.
-- To run it: weir demo run --story sensors

-- A message to the MQTT topic sensors/ROOM/SENSOR becomes a record of the topic sensors with the key ROOM/SENSOR
CREATE SOURCE readings (
  celsius double precision, at timestamptz,
  room AS split_part(_key, '/', 1), sensor AS split_part(_key, '/', 2), taken AS coalesce(at, _timestamp),
  WATERMARK FOR taken AS taken - INTERVAL '2 seconds'
) WITH (topic = 'sensors', format = 'json');

CREATE MATERIALIZED VIEW latest AS
  SELECT DISTINCT ON (room, sensor) room, sensor, celsius, taken FROM readings ORDER BY room, sensor, taken DESC;

CREATE MATERIALIZED VIEW temperatures WITH (ttl = '1 day') AS
  SELECT window_start, room, sensor, avg(celsius) AS celsius
  FROM TUMBLE(readings, taken, INTERVAL '10 seconds') GROUP BY window_start, room, sensor;

CREATE ALERT silent_sensor AS
  SELECT room, sensor, max(taken) AS last_reading FROM readings GROUP BY room, sensor
  HAVING max(taken) < now() - INTERVAL '15 seconds'
  KEY (room, sensor)
  NOTIFY email(to => 'operations@plant.example', subject => 'The sensor {{sensor}} in the {{room}} is silent',
               body => 'Its last reading was at {{last_reading}}.')
  SEND RESOLVED;

CREATE DASHBOARD plant WITH (title = 'Plant temperatures', time_range = '30 minutes') (
  variable room text AS SELECT DISTINCT room FROM latest ORDER BY room,
  text 'Summary' WITH (headline = true, template = '{{online}} of {{sensors}} sensors are reporting.') AS
    SELECT count(*) FILTER (WHERE taken > now() - INTERVAL '15 seconds') AS online, count(*) AS sensors
    FROM latest WHERE :room IS NULL OR room = :room,
  number 'Average' WITH (width = 3, unit = '°C', decimals = 1) AS
    SELECT avg(celsius) FROM latest WHERE :room IS NULL OR room = :room,
  number 'Warmest' WITH (width = 3, unit = '°C', decimals = 1, thresholds = '> 35 warning, > 40 critical') AS
    SELECT window_start, max(celsius) AS warmest FROM temperatures
    WHERE window_start >= :time_from AND (:room IS NULL OR room = :room) GROUP BY window_start,
  number 'Coldest' WITH (width = 3, unit = '°C', decimals = 1, thresholds = '< 0 warning') AS
    SELECT window_start, min(celsius) AS coldest FROM temperatures
    WHERE window_start >= :time_from AND (:room IS NULL OR room = :room) GROUP BY window_start,
  number 'Silent sensors' WITH (width = 3, thresholds = '> 0 critical') AS
    SELECT count(*) FROM latest WHERE taken <= now() - INTERVAL '15 seconds' AND (:room IS NULL OR room = :room),
  line 'Temperature' WITH (width = 7, height = 9, unit = '°C', decimals = 1) AS
    SELECT window_start, sensor, celsius FROM temperatures WHERE :room IS NULL OR room = :room,
  table 'Sensors' WITH (width = 5, height = 9, decimals = 1, units = 'celsius: °C, taken: ago', bars = 'celsius') AS
    SELECT sensor, room, celsius, taken FROM latest WHERE :room IS NULL OR room = :room ORDER BY room, sensor,
  heatmap 'Temperature by room' WITH (width = 7, height = 6, unit = '°C', decimals = 1) AS
    SELECT date_trunc('minute', window_start) AS minute, room, avg(celsius) AS celsius FROM temperatures
    WHERE window_start >= :time_from AND (:room IS NULL OR room = :room) GROUP BY 1, 2,
  firings 'Silent sensor alerts' WITH (width = 5, height = 6, alert = 'silent_sensor', template = '{{sensor}} in the {{room}}')
);
