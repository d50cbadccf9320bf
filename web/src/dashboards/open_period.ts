// Finds out from the text of a query whether it reads the current day, or another period that has not ended. Pure.
import { is_code, tokens_of } from '../lib/tokens.js';

const kUnits = ['minute', 'hour', 'day', 'week', 'month', 'quarter', 'year'];

// Each step shortens the text, until @unit stands for the start of the current period.
const kSteps: [RegExp, string][] = [
  [/\bnow \( \)|\b(?:current_|local)timestamp\b/g, '@now'],
  [/\bcurrent_date\b|(?:date|timestamp|timestamptz) 'today'/g, '@day'],
  [/(@\w+) at time zone '[^']*'/g, '$1'],
  [/\b(?:date \( @now \)|cast \( @now as date \))|\( @now \) :: date\b|@now :: date\b/g, '@day'],
  [/\bdate_trunc \( '(\w+)' , @\w+ (?:, '[^']*' )?\)/g, '@$1'],
  [/(@\w+) (?::: \w+|at time zone '[^']*')/g, '$1'],
];

// The shortest period that has not ended and from whose start the query selects rows, such as "day" for `at >= current_date`.
// Null if there is none, or if the query ends an earlier period at the same time, as in `at < now() - INTERVAL '1 day'`.
export const open_period = (sql: string): string | null => {
  const words = tokens_of(sql.toLowerCase()).filter(is_code);
  const joined = words.map(({ text }) => text).join(' ');
  const code = kSteps.reduce(
    (text, [pattern, shorter]) => text.replace(pattern, shorter),
    joined.replace(/([<>!]) ([=>])/g, '$1$2'),
  );
  if (/ (?:<=?|and) @now - /.test(code)) return null;
  return kUnits.find((unit) => new RegExp(` (?:>=?|=|between) @${unit}\\b(?! -)|@${unit} (?:<=?|=) `).test(code)) ?? null;
};
