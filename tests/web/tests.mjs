// Runs all console tests. Fault tests use the mock node; the others use the node at --url, if one is given.
import { after } from 'node:test';
import { Fixture } from './fixture.mjs';
import './browser.mjs';
import './sql.mjs';
import './facts.mjs';
import './access.mjs';
import './login.mjs';
import './proxy.mjs';
import './links.mjs';
import './connectors.mjs';
import './faults.mjs';

after(() => Fixture.end());
