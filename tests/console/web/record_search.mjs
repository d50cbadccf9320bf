// Searching the records of a topic, columns, and producing with a schema.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { check_page, click, fill, shows, submit } from './check_page.mjs';
import { RealNode } from './node.mjs';

describe('record search', () => {
  const node = new RealNode();
  let fixture, page;
  const post = async (path, body) => {
    const response = await fetch(node.url + path, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });
    assert.ok(response.ok, await response.text());
  };
  const produce = (records) => post('/topics/stock?envelope=true', records);
  const search = async (text, where) => {
    await fill(page, 'Text to find', text);
    await fill(page, 'Show records where', where);
    await click(page, 'Search');
  };
  before(async () => {
    fixture = await node.start();
    await post('/api/topics', { name: 'stock', partitions: 1, config: { 'retention.ms': -1 } });
    const timestamp = Date.UTC(2020, 2, 15, 12);
    await produce(
      Array.from({ length: 600 }, (_, units) => ({ key: `k${units}`, value: { units, site: { city: 'Oslo' } }, timestamp })),
    );
    await produce([{ key: 'k599', value: null, timestamp: timestamp - 60_000 }, { value: { units: 'many' } }]);
    page = await fixture.page('/topics/stock#record=0:3');
  });
  after(async () => {
    await fixture.close_pages();
    await node.stop();
  });

  // Fails if a partial search looks complete, or a tombstone is listed as older than its value.
  test('searches, continues and adds columns', async () => {
    await shows(page, /units: 3\n/);
    await search('OSLO', '');
    await shows(page, /500 found in 502 of 602 records.*paused/);
    await click(page, 'Continue');
    await shows(page, /600 found in all 602/);
    await search('', "_key = 'k599' OR units > 597");
    await shows(page, /3 found in all[^]*1 record could not be checked[^]*15 Mar 2020.*tombstone[^]*"units":599/);
    await click(page, '0 : 601');
    await shows(page, /units: "many"/);
    assert.deepEqual(await page.$$eval('.columns option', (all) => all.map(({ value }) => value)), [
      'units',
      'site',
      'site.city',
    ]);
    await fill(page, 'Field for a column', 'site.city');
    await click(page, 'Add column');
    await shows(page, /k598\s+Oslo/);
    await check_page(page, 'record-search');
    await click(page, 'Remove column site.city');
    await shows(page, /k598\s+\{/);
    await click(page, 'Follow');
    await produce([{ key: 'late', value: { units: 700 }, timestamp: 1 }]);
    await shows(page, /late\s+\{"units":700/);
    await click(page, 'Follow');
  });

  // Fails if a condition cannot use the catalog, or the page does not say what such a search omits.
  test('searches by subqueries and by the columns of a source', async () => {
    await node.sql("CREATE SOURCE stock (units int, pairs AS units / 2) WITH (topic = 'stock')");
    await search('', 'pairs = 3');
    await shows(page, /2 found in.*needs a SQL query[^]*"units":7/);
    await search('', 'units = (SELECT 9)');
    await shows(page, /1 found in.*needs a SQL query[^]*"units":9/);
    await click(page, 'Follow');
    await produce([
      { key: 'match', value: { units: 9 } },
      { key: 'other', value: { units: 10 } },
    ]);
    await shows(page, /Value\s+.*match\s+\{"units":9.*\s+.*k9/);
    await click(page, 'Follow');
    await search('', '');
  });

  // Fails if text is stored in a topic with a schema, or the equivalent command stores other bytes.
  test('produces with a schema', async () => {
    const schema = JSON.stringify({ type: 'record', name: 'Stock', fields: [{ name: 'units', type: 'long' }] });
    await post('/registry/subjects/stock-value/versions', { schema });
    await post('/registry/subjects/stock-key/versions', {
      schemaType: 'PROTOBUF',
      schema: 'syntax = "proto3"; message A {} message B { int32 id = 1; }',
    });
    await click(page, 'Produce a record');
    await fill(page, 'Schema of the key', 1);
    await fill(page, 'Key', '{"id":5}');
    await fill(page, 'Value', '{"units":"x"}');
    await click(page, 'Produce');
    await shows(page, /units is not a valid long/);
    await fill(page, 'Value', '{"units":7}');
    await shows(page, /value_base64/);
    await node.shell(await submit(page));
    await click(page, 'Produce a record');
    await click(page, 'Insert a recent key');
    await click(page, 'Insert a recent value');
    await check_page(page, 'record-produce');
    await submit(page);
    const { records } = await fixture.ask('/api/topics/stock/records?limit=3');
    assert.deepEqual(
      records.map(({ key, value, bytes }) => [key, value, bytes]),
      Array(3).fill(['{"id":5}', '{"units":7}', 6]),
    );
  });

  // Fails if a mark is missing, or stays after the transaction has ended. tests/connectors/test_record_search.py has real transactions.
  test('stops, and marks transactions', async () => {
    let transaction = null; // until it is set, requests get no response
    await page.setRequestInterception(true);
    page.on('request', async (request) => {
      if (!request.url().includes('/records')) return request.continue();
      if (!transaction) return;
      const body = await fetch(request.url()).then((response) => response.text(), String);
      await request.respond({ body: body.replace('"key":"k598"', `$&,"transaction":"${transaction}"`) });
    });
    await search('k598', '');
    await click(page, 'Stop');
    await shows(page, /0 found in 0 of.*paused/);
    transaction = 'pending';
    await click(page, 'Continue');
    await shows(page, /pending\s+k598[^]*still open/);
    await click(page, 'Follow');
    transaction = 'aborted';
    await shows(page, /aborted\s+k598/);
    await click(page, 'Follow');
    await shows(page, /Its transaction was aborted/);
  });
});
