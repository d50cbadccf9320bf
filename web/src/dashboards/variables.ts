// The values of variables. Several values are written as a PostgreSQL array literal. Pure.
import type { Variable } from './model.js';

export const has_several = ({ type }: Pick<Variable, 'type'>): boolean => type?.endsWith('[]') ?? false;

const kElement = /"((?:[^"\\]|\\[^])*)"|((?:[^\s,{}"\\]|\\[^])(?:[^,{}"\\]|\\[^])*)/g;

// The values in a list with commas, with or without braces. NULL matches nothing, and is left out.
export const parse_list = (text: string): string[] =>
  [...text.matchAll(kElement)]
    .filter(([whole]) => !/^null\s*$/i.test(whole))
    .map(([whole, quoted]) => (quoted ?? whole.trimEnd()).replace(/\\([^])/g, '$1'));

export const print_list = (values: string[], separator = ', '): string =>
  values
    .map((value) => (/^$|^null$|^\s|\s$|[,{}"\\]/i.test(value) ? `"${value.replace(/["\\]/g, '\\$&')}"` : value))
    .join(separator);

export const array_literal = (values: string[]): string => `{${print_list(values, ',')}}`;

// What the text in a URL selects, as the node reads it. null is All.
export const selected_values = (variable: Variable, text: string | null | undefined): string[] | null => {
  const value = text ?? variable.default;
  if (value == null || (value === '' && has_several(variable))) return null;
  return has_several(variable) && (text == null || value.startsWith('{')) ? parse_list(value) : [value];
};

// The same as the text of a SQL literal.
export const bound_value = (variable: Variable, text: string | null): string | null => {
  const values = selected_values(variable, text);
  return values && selection_text(variable, values);
};

// The text that selects `values` in a URL. null leaves the default, also if the variable cannot have these values.
export const selection_text = (variable: Variable, values: string[] | null): string | null => {
  if (!has_several(variable)) return values?.length === 1 ? values[0]! : null;
  if (values) return array_literal(values);
  return variable.default == null ? null : '';
};
