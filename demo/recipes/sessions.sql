CREATE SOURCE page_views (
  user_id bigint, page text, at timestamptz,
  WATERMARK FOR at AS at - INTERVAL '1 minute'
) WITH (topic = 'page_views');

CREATE MATERIALIZED VIEW sessions WITH (allowed_lateness = '1 day', ttl = '30 days') AS
  SELECT user_id, window_start AS started_at, max(at) AS ended_at,
         count(*) AS views, min_by(page, at) AS landing_page
  FROM SESSION(page_views, at, INTERVAL '30 minutes')
  GROUP BY user_id, window_start, window_end;
