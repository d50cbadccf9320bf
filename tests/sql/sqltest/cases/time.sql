CREATE SOURCE readings (sensor text, celsius int, at timestamptz, WATERMARK FOR at AS at - INTERVAL '5 seconds')
  WITH (topic = 'readings');
CREATE MATERIALIZED VIEW closed AS
  SELECT window_start, count(*) AS n FROM TUMBLE(readings, at, INTERVAL '1 minute') GROUP BY window_start EMIT ON WINDOW CLOSE;
CREATE MATERIALIZED VIEW recent AS SELECT sensor FROM readings WHERE at > now() - INTERVAL '30 seconds';
CREATE VIEW latest AS SELECT DISTINCT ON (sensor) sensor, celsius FROM readings ORDER BY sensor, at DESC;
CREATE ALERT hot AS SELECT * FROM latest WHERE celsius > 30 KEY (sensor) DELAY '20 seconds' COOLDOWN '5 minutes'
  NOTIFY email(to => 'ops@plant.example') SEND RESOLVED;
CREATE ALERT cold AS SELECT * FROM latest WHERE celsius < 0 KEY (sensor)
  NOTIFY email(to => 'ops@plant.example', subject => '{{alert.count}} are cold') GROUP WAIT '30 seconds';
CREATE ALERT busy AS
  SELECT window_start FROM TUMBLE(readings, at, INTERVAL '1 minute') GROUP BY window_start HAVING count(*) > 1 EMIT ON WINDOW CLOSE;
