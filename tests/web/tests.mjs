// Runs all console tests. Fault tests use the mock node; the others use the node at --url, if one is given.
import { after } from 'node:test';
import { Lab } from './lab.mjs';
import './browser.mjs';
import './desk.mjs';
import './facts.mjs';
import './access.mjs';
import './login.mjs';
import './links.mjs';
import './faults.mjs';

after(() => Lab.end());
