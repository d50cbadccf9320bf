CREATE SOURCE events (event text, user_id bigint) WITH (topic = 'shop', format = 'json');

CREATE MATERIALIZED VIEW views_per_user AS
  SELECT user_id, count(*) AS views FROM events WHERE event = 'view' GROUP BY user_id;

-- Progress
CREATE MATERIALIZED VIEW records AS SELECT count(*) AS read FROM events;
