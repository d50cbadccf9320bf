// The Pipelines page.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { check_page, click, fill, shows, submit } from './check_page.mjs';
import { texts, until } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { eventually } from './waiting.mjs';

const kOddName = 'Peak <b>/"#1"?';
const graph_names = async (page) => (await texts(page, '.graph .name')).sort();

describe('pipelines', () => {
  const node = new RealNode();
  let fixture;
  const object_named = async (name) => (await fixture.ask('/views?flow=true')).objects.find((one) => one.name === name);

  before(async () => (fixture = await node.start()));
  afterEach(() => fixture.close_pages());
  after(() => node.stop());

  // Fails if an empty node or an unknown object shows a blank page.
  test('without objects', async () => {
    const page = await fixture.page('/pipelines');
    await shows(page, /No pipelines yet/);
    await check_page(page, 'pipelines-empty');
    await shows(await fixture.page('/pipelines/nothing'), /is no object nothing/);
  });

  // Fails if a kind of input or output is missing, or if a selection keeps unrelated objects.
  test('the lineage runs from connectors to dashboards', async () => {
    const file = join(node.home, 'boiler.log');
    writeFileSync(file, '{"room": "a", "celsius": 80}\n{"room": "b", "celsius": "<i>hot"}\n');
    await node.sql(`
      CREATE SOURCE readings (room text, celsius int)
        WITH (connector = 'file', path = '${file}', topic = 'boiler', format = 'json', on_error = 'dead_letter');
      CREATE TABLE rooms (room text PRIMARY KEY, floor int);
      CREATE MATERIALIZED VIEW by_floor AS SELECT floor, max(celsius) AS celsius FROM readings JOIN rooms USING (room) GROUP BY floor;
      CREATE MATERIALIZED VIEW "${kOddName.replaceAll('"', '""')}" AS SELECT max(celsius) AS celsius FROM readings;
      CREATE SINK export AS SELECT * FROM by_floor WITH (topic = 'floors');
      CREATE ALERT too_hot AS SELECT * FROM by_floor WHERE celsius > 90;
      CREATE DASHBOARD plant (table 'Floors' AS SELECT * FROM by_floor, number 'Nodes' AS SELECT count(*) FROM weir.nodes)`);
    const page = await fixture.page('/pipelines');
    await shows(page, /7 objects\./);
    await shows(page, /by_floor\s*materialized view, from readings, rooms\s.*\d \/s\s+0 records\s+[\d.]+\s\w*B/);
    await shows(page, /plant\s*dashboard, from by_floor, weir.nodes/);
    await shows(page, /boiler\s*topic, from File/);
    await shows(page, /floors\s*topic, from export/);
    await check_page(page, 'pipelines');
    await click(page, 'too_hot');
    await shows(page, /Upstream and downstream/);
    assert.deepEqual(await graph_names(page), ['File', 'boiler', 'by_floor', 'readings', 'rooms', 'rooms', 'too_hot']);
    await click(page, 'by_floor');
    await shows(page, /Plan\n[^]*join/i);
    await check_page(page, 'pipelines-view');
  });

  // Fails if a dead letter lacks its error or is interpreted as HTML, or if a connector cannot be paused.
  test('a connector has dead letters, and can be paused', async () => {
    const page = await fixture.page('/pipelines/readings');
    await shows(page, /Dead letters\s+1\n/);
    await shows(page, /celsius[^]*"<i>hot"[^]*boiler, partition 0, offset 1/);
    await check_page(page, 'pipelines-dead-letters');
    await click(page, 'Pause');
    await submit(page);
    await shows(page, /readings is paused/);
    await click(page, 'Resume');
    await submit(page);
    await eventually(async () => (await object_named('readings')).connector.state === 'running', 'the connector runs');
  });

  // Fails if a name is not quoted in the URL, the statement or the command.
  test('the command of an action has the same effect', async () => {
    const page = await fixture.page('/pipelines');
    await click(page, kOddName);
    await click(page, 'Pause');
    const command = await submit(page);
    await shows(page, /\? is paused/);
    await click(page, 'Resume');
    await submit(page);
    assert.equal((await object_named(kOddName)).paused, false);
    await node.shell(`${command} --server 127.0.0.1:${node.port + 3}`);
    assert.equal((await object_named(kOddName)).paused, true);
  });

  // Fails if an object is dropped without its name, or its dependents without consent.
  test('drop asks for the name and for the dependent objects', async () => {
    const page = await fixture.page('/pipelines/by_floor');
    const is_blocked = () => page.$eval('dialog[open] [type=submit]', (button) => button.disabled);
    await click(page, 'Drop');
    await fill(page, 'Also drop 3 dependent objects', true);
    assert.ok(await is_blocked());
    await fill(page, 'Also drop', false);
    await fill(page, 'Type by_floor', 'by_floor');
    assert.ok(await is_blocked());
    await fill(page, 'Also drop', true);
    await check_page(page, 'pipelines-drop');
    assert.match(await submit(page), /DROP MATERIALIZED VIEW by_floor CASCADE/);
    await shows(page, /3 objects\./);
  });

  // Fails if the page of a view or of an alert does not name the partition that delays it.
  test('watermarks and waiting firings', async () => {
    await node.weir(['topic', 'create', 'ticks', '--partitions', '2']);
    const tick = (partition, k, time) => ({ partition, value: { k, at: `2024-01-10 ${time}` } });
    await node.produce('ticks?envelope=true', [tick(0, 1, '12:00'), tick(0, 2, '12:30'), tick(1, 0, '12:01')]);
    await node.sql(`
      CREATE SOURCE ticks (k int, at timestamptz, WATERMARK FOR at AS at) WITH (topic = 'ticks', idle_timeout = '1 hour', late_topic = 'behind');
      CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM ticks;
      CREATE ALERT slow AS SELECT k FROM ticks WHERE k > 0 KEY (k) DELAY INTERVAL '10 minutes'`);
    await shows(await fixture.page('/pipelines/ticks'), /behind\s*topic, from ticks/);
    const page = await fixture.page('/pipelines/total');
    await shows(page, /Watermarks\s+ticks\s.*\s+Partition 1 holds it back by 29\smin/);
    await check_page(page, 'pipelines-watermarks');
    const alerts = await fixture.page('/alerts?alert=slow');
    await shows(alerts, /DELAY lasts until event time 2024-01-10T12:10:01Z; partition 1 of source "ticks"/);
    await shows(alerts, /1 input row waits until event time 2024-01-10T12:30:01Z; partition 1/);
    await check_page(alerts, 'alerts-waiting');
  });

  // Fails if a cycle breaks the layout, or if hundreds of objects are drawn as a graph.
  test('cycles and large pipelines', async () => {
    const views = Array.from({ length: 220 }, (_, i) => `CREATE VIEW v${i} AS SELECT room FROM rooms;`);
    await node.sql(`${views.join('')}
      CREATE SINK again AS SELECT * FROM readings WHERE celsius < 0 WITH (topic = 'retries');
      CREATE SOURCE retries (room text, celsius int) WITH (topic = 'retries', format = 'json');
      CREATE SINK back AS SELECT * FROM retries WITH (topic = 'boiler')`);
    const page = await fixture.page('/pipelines');
    await shows(page, /The graph is shown for up to 120/);
    await fill(page, 'Filter', 'again');
    await click(page, 'again');
    await until(page, () => document.querySelectorAll('.graph path.back').length === 1, 'one edge closes the cycle');
  });

  // Fails if the page still reports the last state as current after the node is gone.
  test('disconnected', async () => {
    const page = await fixture.page('/pipelines/v1');
    await shows(page, /v1 is a view/);
    await node.kill();
    await shows(page, /unknown state[^]*The pipelines could not be refreshed/);
    await click(page, 'Drop');
    await fill(page, 'Type v1', 'v1');
    await page.click('dialog[open] [type=submit]');
    await shows(page, /Weir did not respond/);
    await click(page, 'Cancel');
    page.problems = [];
    await check_page(page, 'pipelines-disconnected');
  });
});
