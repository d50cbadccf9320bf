-- Alerts in every phase. Their events are in records.py.
CREATE SOURCE readings (sensor text, level int, at timestamptz, WATERMARK FOR at AS at - INTERVAL '0 seconds')
  WITH (topic = 'readings', format = 'json');
CREATE ALERT cooling_down AS SELECT sensor, sum(level) AS level FROM readings WHERE sensor LIKE 'cool%' GROUP BY sensor HAVING sum(level) > 0
  COOLDOWN '5 hours';
CREATE ALERT delayed AS SELECT sensor, sum(level) AS level FROM readings WHERE sensor LIKE 'delay%' GROUP BY sensor HAVING sum(level) > 0
  DELAY '3 hours';
CREATE ALERT mailed AS SELECT sensor, level FROM readings WHERE sensor LIKE 'mail%' KEY (sensor)
  NOTIFY email(to => '{{sensor}}@shop.example', subject => 'Level {{level}}', body => '{{sensor}} is at {{level}}.');
CREATE ALERT never AS SELECT sensor FROM readings WHERE level > 1000
  NOTIFY webhook(url => 'https://crm.example/{{sensor}}', header_x_api_key => 'secret');
