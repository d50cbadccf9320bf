// Acknowledged findings, the history of lag and throughput, and MQTT in the lineage.
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { check_page, click, shows, submit } from './check_page.mjs';
import { element, texts, until } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { reserve_ports } from './server.mjs';

const kMinute = 60_000;

const crc32c = (text) => {
  let crc = -1;
  for (const byte of Buffer.from(text)) {
    crc ^= byte;
    for (let bit = 0; bit < 8; ++bit) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  }
  return ~crc >>> 0;
};

// A day with a gap from hour 10 to hour 14, after which the lag is 90,000 records and 3 hours. The first sample is
// partial, and the clock was set back after it.
const write_history = (directory) => {
  const start = Date.now() - 1440 * kMinute;
  const lines = [0, 1, 2, 3].map((measure) => `series,${measure},fridge,${measure ? btoa('billing') : ''}`);
  lines.push(['sample', start + 1000.5 * kMinute, kMinute, 6000, 6000, -10_002, -1_200_002].join());
  for (let minute = 1; minute < 1438; ++minute) {
    const records = Math.round(6000 + 3000 * Math.sin(minute / 100));
    const lag = minute < 840 ? 500 : Math.max(500, 90_000 - (minute - 840) * 500);
    if (minute < 600 || minute >= 840)
      lines.push(['sample', start + minute * kMinute, kMinute, records, records, lag, lag * 120].join());
  }
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, `${start}.history`), lines.map((line) => `${crc32c(line)},${line}\n`).join(''));
};

describe('operations', () => {
  const node = new RealNode();
  const mqtt_port = reserve_ports(1);
  let fixture;
  let page;

  before(async () => {
    fixture = await node.start({ overrides: { 'weir.mqtt.listener': `127.0.0.1:${mqtt_port}` } });
    write_history(join(node.data, 'state/history'));
    await node.produce('fridge', [{ celsius: 4 }, { celsius: '<i>warm' }]);
    await node.weir(['consume', 'fridge', '--group', 'billing', '--from', 'beginning', '--max', '2']);
    await node.sql(`
      CREATE SOURCE readings (celsius int) WITH (topic = 'fridge');
      CREATE MATERIALIZED VIEW warmest AS SELECT max(celsius) AS celsius FROM readings;
      CREATE MATERIALIZED VIEW coldest AS SELECT min(celsius) AS celsius FROM readings;
      CREATE ALERT too_warm AS SELECT * FROM warmest WHERE celsius > 8`);
    page = await fixture.page('/overview');
  });
  after(async () => {
    await fixture?.close();
    await node.stop();
  });

  const open_issues = async (pattern) => (await texts(page, '.asks > .ask')).filter((text) => pattern.test(text));

  // Fails if a record is listed for each object, or if an acknowledgement cannot be made or undone.
  test('a bad record is acknowledged and reopened', async () => {
    await shows(page, /<i>warm.*this also affects \w+, too_warm/);
    assert.equal((await open_issues(/skipped/)).length, 1);
    await shows(page, /peak 90,000[^]*Partial in \d+ sample/);
    await check_page(page, 'overview-history');
    await click(page, 'Acknowledge');
    await submit(page);
    await shows(page, /1 acknowledged finding/);
    assert.deepEqual(await open_issues(/skipped/), []);
    await page.click('.acknowledged > summary');
    await click(page, 'Reopen');
    await submit(page);
    await until(page, () => !document.querySelector('.acknowledged'), 'the finding is open');
    assert.equal((await open_issues(/skipped/)).length, 1);
  });

  // Fails if each view that a record has stopped is an issue of its own.
  test('a record stops two views', async () => {
    await node.sql(`
      CREATE SOURCE checked (celsius int) WITH (topic = 'fridge', on_error = 'stop');
      CREATE MATERIALIZED VIEW total AS SELECT sum(celsius) FROM checked;
      CREATE MATERIALIZED VIEW mean AS SELECT avg(celsius) FROM checked`);
    await shows(page, /has stopped\. This also affects (mean|total)/);
    assert.equal((await open_issues(/stopped/)).length, 1);
  });

  // Fails if a gap is bridged, or if the period has no effect.
  test('a group and a topic have a day of history', async () => {
    await click(page, 'billing');
    await shows(page, /consumed per second[^]*peak 150 [^]*peak 90,000[^]*peak 3 h/);
    await (await element(page, '.history .u-over')).hover();
    await shows(page, /no data/);
    await click(page, '1 h');
    await shows(page, /peak 500 /);
    await click(page, 'fridge');
    await click(page, 'History');
    await shows(page, /produced per second[^]*peak 150 /);
  });

  // Fails if a partition without a committed offset counts as read. tests/connectors/test_operations.py tests the count itself.
  test('a partial lag is not caught up', async () => {
    const group = { ...(await fixture.ask('/api/groups/billing')), uncommitted_partitions: 3 };
    await page.evaluate((body) => {
      const real_fetch = window.fetch;
      const bodies = { '/api/groups': { groups: [body], warnings: [] }, '/api/groups/billing': body };
      window.fetch = (url, options) => (bodies[url] ? Promise.resolve(Response.json(bodies[url])) : real_fetch(url, options));
    }, group);
    await page.click('.nav [href$="/groups"]');
    await shows(page, /billing\s+unknown\s+unknown/);
    await click(page, 'billing');
    await shows(page, /The lag is unknown[^]*omits 3 assigned partitions/);
  });

  // Fails if a topic that only MQTT clients use is missing.
  test('MQTT is in the lineage', async () => {
    const packet = (type, body) => Buffer.from([type, body.length, ...Buffer.from(body)]);
    const socket = connect(mqtt_port, '127.0.0.1');
    socket.write(packet(0x10, '\0\x04MQTT\x04\x02\0\0\0\x01a'));
    socket.once('data', () => socket.end(Buffer.concat([packet(0x30, '\0\x07doors/1{}'), packet(0xe0, '')])));
    await page.goto(node.url + '/pipelines');
    await shows(page, /doors\s*topic, from MQTT/);
    assert.ok((await texts(page, '.graph .name')).includes('MQTT'));
  });
});
