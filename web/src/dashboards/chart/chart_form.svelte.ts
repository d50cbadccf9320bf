// The choices of "Chart this". Each has a default that follows the data until the user sets it.
import { untrack } from 'svelte';
import { count, plural, short } from '../../lib/format.js';
import { live } from '../../live/live.svelte.js';
import { time_in } from '../times.js';
import { bad_values_query, default_interval, kRetentions, order_of, span_ms, survey_query, view_query } from './chart_sql.js';
import type { Aggregate, Choice } from './chart_sql.js';
import { distinct_count, is_key, is_partly_numeric, is_value, type Field, type TimeField } from './fields.js';
import { WatchedQuery } from './query_result.svelte.js';
import type { TopicInput } from './topic_input.js';

const kLiveAge = 900_000; // ms; data that is younger is taken to be still arriving
const kUploadSpan = 10_000; // ms; records that are all this close were uploaded at once
const kDefaultSeriesMax = 12;
const kDefaultBarsMax = 50;
const kRetainedPoints = 5000; // per series, at least, by default
const kSummedName = /amount|total|revenue|sales|quantity|qty|count|cost|bytes|units|orders|visits|views|clicks/i;

interface Survey {
  records: number;
  readable: number; // records with a time
  times: number; // distinct
  first: number | null;
  last: number | null;
  oldest_record: number | null;
}

// Call while a component is initialized.
export const chart_form = (input: TopicInput) => {
  const opened = untrack(() => live.now);
  const is_time = (field: Field) =>
    input.times.some((time) => (time.field === field || time.field?.parts?.includes(field)) && time.rank > 0);
  const values = input.fields.filter((field) => is_value(field) && !is_time(field));
  const labels = input.fields.filter((field) => field.type !== 'time');
  const first_value =
    values.find((field) => !is_key(field) && distinct_count(field) > 1) ?? values.find((field) => !is_key(field)) ?? null;
  const groups = (most: number) =>
    labels.find((field) => {
      const distinct = distinct_count(field);
      return (
        !is_time(field) &&
        (!is_value(field) || is_key(field)) &&
        distinct > 1 &&
        distinct <= most &&
        (most > kDefaultSeriesMax || distinct < field.samples.length)
      );
    }) ?? null;

  let set = $state.raw<Partial<Choice> & { retention?: string }>({});
  const zone = $derived(set.zone ?? (input.is_utc ? 'UTC' : input.local_zone));
  const surveyed: TimeField = $derived(set.time ?? input.times[0]!);
  const surveying = new WatchedQuery(() => survey_query(input.relation, surveyed, zone));
  const survey: Survey | null = $derived.by(() => {
    const row = surveying.result?.rows[0];
    if (!row) return null;
    const [first = null, last = null, oldest_record = null] = row.slice(3).map((cell) => time_in(cell));
    return { records: Number(row[0]), readable: Number(row[1]), times: Number(row[2]), first, last, oldest_record };
  });
  const span = $derived((survey?.last ?? 0) - (survey?.first ?? 0));
  const is_live = $derived(survey?.last != null && survey.last > opened - kLiveAge);

  const choice: Choice = $derived.by(() => {
    const is_timeless = surveyed.field == null && survey != null && span < kUploadSpan && groups(kDefaultBarsMax) != null;
    const time = set.time !== undefined ? set.time : is_timeless ? null : surveyed;
    const value = set.value !== undefined ? set.value : first_value;
    const aggregate: Aggregate = set.aggregate ?? (kSummedName.test(value?.label ?? '') ? 'sum' : 'avg');
    const series = set.series !== undefined ? set.series : groups(time ? kDefaultSeriesMax : kDefaultBarsMax);
    return {
      time,
      zone,
      value,
      aggregate,
      series,
      interval: set.interval ?? (survey ? default_interval(span, survey.times, is_live) : '1 hour'),
    };
  });

  // A ttl counts from the timestamp of a record, or from the event time of an existing source. It must not expire the existing data.
  const age = $derived(
    opened - Math.min(survey?.oldest_record ?? -Infinity, (input.format == null && survey?.first) || Infinity),
  );
  const retentions = $derived(
    choice.time ? kRetentions.filter((one) => span_ms(one) > Math.max(age, 2 * span_ms(choice.interval))) : [],
  );
  const retention = $derived.by(() => {
    if (set.retention != null) return retentions.includes(set.retention) ? set.retention : '';
    return (is_live && retentions.find((one) => span_ms(one) >= kRetainedPoints * span_ms(choice.interval))) || '';
  });

  const is_surveyed = $derived(surveying.result != null && !surveying.is_running);
  const preview = new WatchedQuery(() =>
    is_surveyed ? view_query(input.relation, choice, true) + (choice.time ? ' ORDER BY 1 DESC' : order_of(choice)) : null,
  );
  const bad_values = new WatchedQuery(() => (choice.value ? bad_values_query(input.relation, choice.value) : null));

  const warnings = $derived.by(() => {
    const untimed = choice.time && survey ? survey.records - survey.readable : 0;
    const [unusable, empty] = (bad_values.result?.rows[0] ?? []).map(Number);
    return [
      untimed &&
        `Not in the chart, because the time is missing or has another format: ${count(untimed)} of ${plural(survey!.records, 'record')}.`,
      unusable && `Ignored, because ${choice.value?.label} is not a number: ${plural(unusable, 'record')}.`,
      empty && `Ignored, because ${choice.value?.label} is empty: ${plural(empty, 'record')}.`,
      preview.result?.warning,
    ].filter(Boolean);
  });

  const growth = $derived.by(() => {
    const { time, series, interval } = choice;
    const keys = [time && interval.replace(/^1 /, ''), series?.label].filter(Boolean).join(' and ');
    if (!time) return series ? `The view keeps one row per ${keys}, indefinitely.` : 'The view has one row.';
    const rows_in = (length: string) =>
      short(Math.ceil(span_ms(length) / span_ms(interval)) * Math.max(series ? distinct_count(series) : 1, 1));
    return retention
      ? `The view keeps one row per ${keys} for ${retention}: about ${rows_in(retention)} rows.`
      : `The view keeps one row per ${keys} indefinitely, so it grows by about ${rows_in('1 year')} rows for each year of data.`;
  });

  return {
    values,
    labels,
    partly_numeric: input.fields.filter((field) => is_partly_numeric(field) && !is_time(field)),
    preview,
    surveying,
    // The interval depends on the time, and the aggregate on the value.
    change(parts: typeof set): void {
      set = {
        ...set,
        ...('time' in parts && { interval: undefined }),
        ...('value' in parts && { aggregate: undefined }),
        ...parts,
      };
    },
    get current() {
      return {
        choice,
        retention,
        retentions,
        growth,
        is_surveyed,
        warning: warnings.join('\n'),
        newest: choice.time ? (survey?.last ?? null) : null,
      };
    },
  };
};

export type ChartForm = ReturnType<typeof chart_form>;
