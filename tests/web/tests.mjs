// All tests of the pages. Those of faults pretend a node; the others look at the one of --url, when there is one.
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
