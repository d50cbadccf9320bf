// The demo shop, which tests share if they need a node with live data and firings.
import { fileURLToPath } from 'node:url';
import { Fixture } from './fixture.mjs';
import { program, RealNode } from './node.mjs';
import { Server } from './server.mjs';
import { eventually } from './waiting.mjs';

const kTopic = 'shop.events';
const kSqlFile = fileURLToPath(new URL('../../../demo/shop.sql', import.meta.url));
const kHistoryRate = 200; // events per second; fixed by `weir demo events --scenario`

let node;
let started;
const generators = [];

// Does what `weir demo run` does, whose HTTP port cannot be chosen.
const start_shop = async (history_minutes, rate) => {
  node = new RealNode();
  const fixture = await node.start();
  await node.weir(['topic', 'create', kTopic, '--partitions', '4']);
  await node.shell(`weir sql load --url ${node.url} "${kSqlFile}"`);
  const count = history_minutes * 60 * kHistoryRate;
  await node.shell(`weir demo events --scenario --count ${count} | weir produce ${kTopic} -k '\\t' -b ${node.bootstrap}`);

  const { env } = node;
  const produce = ['produce', kTopic, '-k', '\\t', '-b', node.bootstrap];
  const producer = new Server(program, produce, { env, stdio: ['pipe', 'ignore', 'pipe'] });
  const generate = ['demo', 'events', '--scenario', '--seed', 2, '--count', 0, '--rate', rate];
  generators.push(new Server(program, generate, { env, stdio: ['ignore', producer.process.stdin, 'pipe'] }), producer);
  await node.sql('REFRESH MATERIALIZED VIEW flow');
  await eventually(async () => (await fixture.ask('/api/firings?state=sent')).firings.length > 1, 'the alert has fired');
  return fixture;
};

// Returns the fixture for the node at --url, or else for the shop, which the first call starts. `rate` is in events per second.
export const open_shop = ({ history_minutes = 5, rate = 50 } = {}) => {
  const url = process.env.WEIR_WEB_URL;
  return (started ??= url ? Fixture.open({ url }) : start_shop(history_minutes, rate));
};

// The shop uses CPU time, so stop it after the last suite that needs it.
export const stop_shop = async () => {
  for (const generator of generators.splice(0)) await generator.kill();
  await node?.stop();
  node = started = undefined;
};
