// Runs all console tests. The first files use the demo shop, or the node at --url; the others start their own nodes.
import { after } from 'node:test';
import { Fixture } from './fixture.mjs';
import './browser.mjs';
import './facts.mjs';
import './access.mjs';
import './sql.mjs';
import './login.mjs';
import './proxy.mjs';
import './links.mjs';
import './connectors.mjs';
import './faults.mjs';
import './search.mjs';
import './standalone.mjs';
import './pipelines.mjs';
import './editor.mjs';
import './cluster.mjs';
import './jobs.mjs';
import './dashboards.mjs';
import './alerts.mjs';
import './topics.mjs';
import './schemas.mjs';
import './security.mjs';

after(() => Fixture.end());
