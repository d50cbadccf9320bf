// Builds a curl command that calls this node as the logged-in user.
import { base_path } from './base_path.js';
import { shell_word } from './command.js';
import { login } from './login.svelte.js';

export const curl = (path: string): string => {
  const { host, protocol } = location;
  const user_option = login.user ? `-u ${shell_word(login.user)} ` : login.needs_token ? '-u token ' : '';
  return `curl ${user_option}${shell_word((protocol === 'https:' ? 'https://' : '') + host + base_path + path)}`;
};
