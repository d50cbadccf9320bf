// The console of `weir sql run`. Its cluster is a Weir node, or the one at $KAFKA_BOOTSTRAP, such as Apache Kafka.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { shows } from './check_page.mjs';
import { until } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { eventually } from './waiting.mjs';

const kSql = `CREATE SOURCE levels (tank text, liters int) WITH (topic = 'tank.levels', format = 'json');
CREATE MATERIALIZED VIEW peaks AS SELECT tank, max(liters) AS liters FROM levels GROUP BY tank;
CREATE DASHBOARD tanks (
  table 'Peaks' AS SELECT tank, liters FROM peaks,
  table 'Lag' AS SELECT * FROM weir.consumer_lag);
CREATE ALERT overflow AS SELECT tank FROM peaks WHERE liters > 900 NOTIFY email(to => 'a@plant.example', subject => '{{tank}} overflows');`;

describe('weir sql run', () => {
  const node = new RealNode();
  const runner = new RealNode();
  let fixture;
  before(async () => {
    if (process.env.KAFKA_BOOTSTRAP) node.bootstrap = process.env.KAFKA_BOOTSTRAP;
    else await node.start({ overrides: { 'offsets.topic.num.partitions': 1 } });
    await node.weir(['topic', 'create', 'tank.levels', '--partitions', '1']);
    await node.weir(['produce', 'tank.levels'], '{"tank":"north","liters":417}\n{"tank":"south","liters":950}\n');
    await node.weir(['consume', 'tank.levels', '--group', 'billing', '--max', '1']);
    const file = join(node.home, 'tanks.sql');
    writeFileSync(file, kSql);
    fixture = await runner.start({ sql_file: file, flags: ['-b', node.bootstrap], overrides: { 'weir.postgres.listener': '' } });
  });
  after(async () => {
    await fixture?.close();
    await runner.stop();
    await node.stop();
  });

  // Fails if a page needs a broker in its own process.
  test('pages show the cluster and the SQL objects', async () => {
    const contents = {
      '/dashboards/tanks': /417.*billing/s,
      '/topics': /tank\.levels/,
      '/groups/billing': /tank\.levels/,
      '/nodes': /\d+\.\d+\.\d+\.\d+:\d+|localhost:\d+/,
      '/pipelines': /peaks/,
      '/inbox': /south overflows/,
      '/overview': /billing/,
    };
    for (const [path, pattern] of Object.entries(contents)) {
      const page = await fixture.page(path);
      await shows(page, pattern);
      await until(page, () => !document.querySelector('main [role=alert]'), `${path} has no error`);
      await fixture.close_pages();
    }
  });

  // Fails if an action does not reach the cluster.
  test('topics and offsets can be changed', async () => {
    const send = async (method, path, body) => {
      const response = await fetch(fixture.url + path, {
        method,
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(body),
      });
      assert.ok(response.ok, await response.text());
    };
    await send('POST', '/api/topics', { name: 'tank.valves', partitions: 2 });
    await eventually(async () => /tank\.valves/.test(await node.weir(['topic', 'list'])), 'the topic exists');
    await send('PUT', '/api/groups/billing/offsets', { offsets: [{ topic: 'tank.levels', partition: 0, offset: 0 }] });
    assert.match(await node.weir(['consume', 'tank.levels', '--group', 'billing', '--max', '1']), /north/);
  });
});
