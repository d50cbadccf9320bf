// Quoting of SQL identifiers.

// Reserved words, which must be quoted when used as identifiers (src/weir/columnar/keywords.h).
const kWords = new Set(
  (
    'all analyse analyze and any array as asc asymmetric authorization binary both case cast check collate collation column ' +
    'concurrently constraint create cross current_catalog current_date current_role current_schema current_time ' +
    'current_timestamp current_user default deferrable desc distinct do else end except false fetch for foreign freeze from ' +
    'full grant group having ilike in initially inner intersect into is isnull join lateral leading left like limit ' +
    'localtime localtimestamp natural not notnull null offset on only or order outer overlaps placing primary references ' +
    'returning right select session_user similar some symmetric table tablesample then to trailing true union unique user ' +
    'using variadic verbose when where window with'
  ).split(' '),
);
const kPlain = /^[a-z_][a-z0-9_]*$/;

const is_plain = (name: string): boolean => kPlain.test(name) && !kWords.has(name);

export const quoted = (name: string): string => (is_plain(name) ? name : `"${name.replaceAll('"', '""')}"`);

export const relation_of_topic = (topic: string): string => 'topics.' + (topic.split('.').every(is_plain) ? topic : `"${topic}"`);
