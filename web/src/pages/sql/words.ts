// The keywords, types and functions offered for completion; see docs/sql.md.
export const kWords = (
  'SELECT FROM WHERE GROUP ORDER BY HAVING LIMIT OFFSET DISTINCT AS AND OR NOT IN IS NULL BETWEEN LIKE ILIKE CASE WHEN THEN ELSE END ' +
  'ASC DESC FILTER JOIN LEFT ON UNION ALL WITH VALUES CREATE REPLACE SOURCE VIEW MATERIALIZED ALERT DROP IF EXISTS CASCADE SHOW SOURCES ' +
  'VIEWS ALERTS TABLE SINK INSERT INTO UPDATE SET DELETE DESCRIBE EXPLAIN INTERVAL WATERMARK FOR KEY DELAY COOLDOWN NOTIFY TRUE FALSE TIMESTAMP DATE CAST ' +
  'FULL CROSS USING LATERAL ASOF SYSTEM_TIME OF OVER PARTITION GROUPING SETS ROLLUP CUBE EMIT WINDOW CLOSE INDEX SUBSCRIBE ANALYZE STATISTICS'
).split(' ');

export const kTypes =
  'boolean smallint integer bigint numeric real double precision text bytea uuid date time timestamp timestamptz interval jsonb varchar';

export const kFunctions = (
  'count sum avg min max bool_and bool_or coalesce nullif greatest least lower upper initcap length substring left right trim lpad rpad ' +
  'replace repeat reverse split_part strpos position starts_with concat concat_ws md5 abs sign round trunc ceil floor mod sqrt power exp ln ' +
  'log date_trunc date_bin extract age to_char to_timestamp make_date jsonb_typeof jsonb_array_length now email webhook tumble ' +
  'hop session cumulate row_number max_by min_by median approx_count_distinct approx_percentile'
).split(' ');
