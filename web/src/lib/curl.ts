// Builds a curl command that calls this node as the logged-in user.
import { base_path } from './base_path.js';
import { login } from './login.svelte.js';

const quoted = (text: string): string => (/^[\w./:-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

export const curl = (path: string): string => {
  const { host, protocol } = location;
  const user_option = login.user ? `-u ${quoted(login.user)} ` : '';
  return `curl ${user_option}${quoted((protocol === 'https:' ? 'https://' : '') + host + base_path + path)}`;
};
