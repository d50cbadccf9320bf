CREATE SOURCE heartbeats (
  device text, at timestamptz,
  WATERMARK FOR at AS at - INTERVAL '30 seconds'
) WITH (topic = 'heartbeats');

CREATE ALERT silent_device AS
  SELECT device, max(at) AS last_seen
  FROM heartbeats
  GROUP BY device
  HAVING max(at) < now() - INTERVAL '10 minutes'
  KEY (device)
  NOTIFY email(to => 'ops@plant.example', subject => '{{device}} is silent',
               body => 'Last heartbeat: {{last_seen}}')
  SEND RESOLVED;
