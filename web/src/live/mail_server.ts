// Whether the node delivers emails. True while that is unknown.
import { login } from '../lib/login.svelte.js';
import { live } from './live.svelte.js';

export const has_mail_server = (): boolean => !login.sees_node || live.rows('~about')?.[0]?.smtp_server !== null;
