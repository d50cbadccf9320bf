// Autocompletion. After FROM it suggests relations; elsewhere it suggests the columns of the statement's relations, functions and
// keywords.
import type { Completion, CompletionContext, CompletionResult } from '@codemirror/autocomplete';
import { quoted } from '../../lib/names.js';
import { run, type Column } from '../../lib/query.js';
import { kChannels, kWindowFunctions, kWindowUnits, kWords } from './words.js';

export interface Schema {
  relations: () => { name: string; kind: string }[];
  columns: (relation: string) => Promise<Column[]>;
}

const kName = '(?:"(?:[^"]|"")*"|[\\w$]+)(?:\\.(?:"(?:[^"]|"")*"|[\\w$]+))*';
const kAliasNot = 'where|group|order|limit|on|join|left|right|inner|full|cross|having|union|as';
const kWindowCall = `(?:${kWindowFunctions.join('|')})\\s*\\(`;
const kBeforeRelation = new RegExp(`\\b(?:from|join|describe|create|view|${kWindowCall})\\s*$`, 'i');
// The opening quote of a window's size or slide.
const kBeforeUnit = new RegExp(`\\b${kWindowCall}[^();]*,\\s*'$`, 'i');
const kNamed = new RegExp(
  `\\b(?:(?:(?:from|join)\\s+)?${kWindowCall}|from|join)\\s*(${kName})(?:\\s+(?:as\\s+)?(?!(?:${kAliasNot})\\b)(\\w+))?`,
  'gi',
);

export interface Named {
  relation: string;
  alias: string | null;
}
// The relations that a statement references.
export const named_in = (sql: string): Named[] =>
  [...sql.matchAll(kNamed)].map(([, relation, alias]) => ({ relation: relation!, alias: alias ?? null }));

// The statement that contains position `at`.
export const statement_at = (text: string, at: number): string => {
  const begin = text.lastIndexOf(';', at - 1) + 1;
  const end = text.indexOf(';', at);
  return text.slice(begin, end < 0 ? undefined : end);
};

const call = (label: string): Completion => ({ label, type: 'function', apply: label + '(', boost: -1 });
const words: Completion[] = [...kWords.map((label) => ({ label, type: 'keyword', boost: -1 })), ...kChannels.map(call)];
const units: Completion[] = kWindowUnits.map((label) => ({ label, type: 'keyword' }));

const kFunctionsQuery = "SELECT DISTINCT proname FROM pg_catalog.pg_proc WHERE prosrc <> ''";
const kFunctionsTimeout = 5000; // ms
let functions: Promise<Completion[]> | null = null; // fetched on first use, and again after a failure

const fetch_functions = async (): Promise<Completion[]> => {
  const found: Completion[] = [];
  const stop = AbortSignal.timeout(kFunctionsTimeout);
  const error = await run(kFunctionsQuery, { rows: (rows) => found.push(...rows.map(([name]) => call(name!))) }, stop);
  if (error != null || stop.aborted) functions = null;
  return found;
};

export const completion = (schema: Schema) => {
  const columns = async (of: Named[]): Promise<Completion[]> => {
    const there = new Set(schema.relations().map(({ name }) => name));
    const found = await Promise.all(
      of.filter(({ relation }) => there.has(relation)).map(({ relation }) => schema.columns(relation)),
    );
    const options = found.flat().map(({ name, type }) => ({
      label: quoted(name),
      detail: type,
      type: 'property',
      boost: 1,
    }));
    return [...new Map(options.map((option) => [option.label, option])).values()];
  };
  const relations = (): Completion[] => schema.relations().map(({ name, kind }) => ({ label: name, detail: kind, type: 'type' }));

  return async (context: CompletionContext): Promise<CompletionResult | null> => {
    const typed = context.matchBefore(/[\w.$"-]*$/);
    if (!typed || (typed.from === typed.to && !context.explicit)) return null;
    const text = context.state.doc.toString();
    const before = text.slice(0, typed.from);
    const result = (from: number, options: Completion[]): CompletionResult => ({ from, options, validFor: /^[\w.$"-]*$/ });
    if (kBeforeUnit.test(before)) return result(typed.from, units);
    if (/\b(?:from|join)\s+$/i.test(before)) return result(typed.from, [...relations(), ...kWindowFunctions.map(call)]);
    if (kBeforeRelation.test(before)) return result(typed.from, relations());

    const named = named_in(statement_at(text, typed.from));
    const dot = typed.text.lastIndexOf('.');
    const owner = typed.text.slice(0, dot);
    const own =
      dot < 0
        ? []
        : named.filter(({ relation, alias }) => owner === alias || owner === relation || relation.endsWith('.' + owner));
    if (own.length) return { ...result(typed.from + dot + 1, await columns(own)), validFor: /^\w*$/ };
    functions ??= fetch_functions();
    const fetched = await Promise.all([columns(named), functions]);
    return result(typed.from, [...fetched.flat(), ...words, ...relations()]);
  };
};
