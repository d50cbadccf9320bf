// The keywords and types that the editor knows; see docs/sql.md.
export const kWords = (
  'SELECT FROM WHERE GROUP ORDER BY HAVING LIMIT OFFSET DISTINCT AS AND OR NOT IN IS NULL BETWEEN LIKE ILIKE CASE WHEN THEN ELSE END ' +
  'ASC DESC FILTER JOIN LEFT ON UNION ALL WITH VALUES CREATE REPLACE SOURCE VIEW MATERIALIZED ALERT DROP IF EXISTS CASCADE SHOW SOURCES ' +
  'VIEWS ALERTS TABLE SINK INSERT INTO UPDATE SET DELETE DESCRIBE EXPLAIN INTERVAL WATERMARK FOR KEY DELAY COOLDOWN NOTIFY TRUE FALSE TIMESTAMP DATE CAST ' +
  'FULL CROSS USING LATERAL ASOF SYSTEM_TIME OF OVER PARTITION GROUPING SETS ROLLUP CUBE EMIT WINDOW CLOSE INDEX SUBSCRIBE ANALYZE STATISTICS ' +
  'ENDPOINT ENDPOINTS CLAIM CONFLICT NOTHING RETURNING'
).split(' ');

export const kTypes =
  'boolean smallint integer bigint numeric real double precision text bytea uuid date time timestamp timestamptz interval jsonb varchar';

// The channels of NOTIFY, which are written like calls.
export const kChannels = ['email', 'webhook'];

export const kWindowFunctions = ['TUMBLE', 'HOP', 'CUMULATE', 'SESSION'];
export const kWindowUnits = ['second', 'minute', 'hour', 'day', 'week', 'month', 'quarter', 'year'];
