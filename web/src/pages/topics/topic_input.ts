// Checks and conversions for the forms that change topics.

// The `pattern` of an input for a topic name.
export const kTopicPattern = '[A-Za-z0-9._\\-]{1,249}';
export const kTopicHint = 'Letters, digits, periods, hyphens and underscores.';

// Parses lines of the form NAME=VALUE. Returns null if a line has no name.
export const parse_pairs = (text: string): [string, string][] | null => {
  const lines = text.split('\n').filter((line) => line.trim());
  if (lines.some((line) => line.trim().indexOf('=') < 1)) return null;
  return lines.map((line) => [line.slice(0, line.indexOf('=')).trim(), line.slice(line.indexOf('=') + 1)]);
};

// Lowering one of these deletes records sooner; -1 is unlimited.
const kRetentionOptions = [
  'retention.ms',
  'retention.bytes',
  'delete.retention.ms',
  'min.compaction.lag.ms',
  'max.compaction.lag.ms',
];

// Whether changing `option` can delete records. `after` is null if the new value is unknown.
export const deletes_records = (option: string, before: string | null, after: string | null): boolean => {
  const policies = (text: string | null) => (text ?? '').split(',').map((policy) => policy.trim());
  if (option === 'cleanup.policy') return after == null || policies(after).some((policy) => !policies(before).includes(policy));
  if (!kRetentionOptions.includes(option)) return false;
  const limit = (text: string | null) => (Number(text) < 0 ? Infinity : Number(text));
  return after == null || limit(after) < limit(before);
};
