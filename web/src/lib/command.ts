// Shell commands that do the same as an action of the console.
import { live } from '../live/live.svelte.js';
import { login } from './login.svelte.js';

export const shell_word = (text: string): string => (/^[\w./:=,@+-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

// The `weir` command with these arguments, for this cluster. A user who has logged in with `weir login` needs no address.
export const weir_command = (...words: (string | number)[]): string => {
  const address = live.rows('~about')?.[0]?.kafka;
  const server = typeof address === 'string' && address && !login.user ? ['--bootstrap-server', address] : [];
  const end = words.indexOf('--'); // the end of the options
  const all = end < 0 ? [...words, ...server] : [...words.slice(0, end), ...server, ...words.slice(end)];
  return ['weir', ...all.map((word) => shell_word(String(word)))].join(' ');
};

// A command whose argument is a name. A name that starts with a hyphen must follow the options.
export const named_command = (command: string[], name: string, ...options: (string | number)[]): string =>
  name.startsWith('-') ? weir_command(...command, ...options, '--', name) : weir_command(...command, name, ...options);

export const sql_command = (sql: string): string => `weir sql -c ${shell_word(sql)}`;

// A string literal of SQL. For identifiers, see names.ts.
export const sql_literal = (text: string): string => `'${text.replaceAll("'", "''")}'`;
