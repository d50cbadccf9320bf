// The search dialog.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { check_page, fill } from './check_page.mjs';
import { texts, until } from './fixture.mjs';
import { RealNode } from './node.mjs';

const kGroup = 'boiler/readers #1?';

const search = async (page, words, count) => {
  await page.keyboard.down('Control');
  await page.keyboard.press('k');
  await page.keyboard.up('Control');
  await fill(page, 'Search', words);
  const is_complete = (count) =>
    document.querySelectorAll('[role=option]').length === count &&
    !/Not fully/.test(document.querySelector('dialog[open]').innerText);
  await until(page, is_complete, `"${words}" has ${count} results`, count);
};

describe('search', () => {
  const node = new RealNode();
  let fixture;
  before(async () => {
    fixture = await node.start({ overrides: { 'offsets.topic.num.partitions': 1 } });
    await node.produce('plant.boiler', [{ celsius: 80 }]);
    await node.weir(['consume', 'plant.boiler', '--group', kGroup, '--max', '1']);
    await node.sql(`CREATE SOURCE boiler (celsius int) WITH (topic = 'plant.boiler', format = 'json');
      CREATE MATERIALIZED VIEW boiler_peak AS SELECT max(celsius) AS celsius FROM boiler;
      CREATE DASHBOARD boilers (number 'Peak' AS SELECT celsius FROM boiler_peak)`);
    const schema = {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ schema: '"string"' }),
    };
    assert.ok((await fetch(`${node.url}/registry/subjects/plant.boiler-key/versions`, schema)).ok);
  });
  afterEach(() => fixture.close_pages());
  after(() => node.stop());

  // Fails if a kind of object is not found, the best match is not first, or a name with URL syntax leads to another page.
  test('finds objects of every kind, and opens them', async () => {
    const page = await fixture.page('/overview');
    await search(page, 'BOILER', 6);
    assert.deepEqual(await texts(page, '[role=option] .kind'), [
      'Source',
      'Dashboard',
      'Materialized view',
      'Group',
      'Topic',
      'Subject',
    ]);
    await check_page(page, 'search');
    await page.keyboard.press('ArrowDown');
    await page.keyboard.press('Enter');
    await until(page, () => location.pathname === '/dashboards/boilers', 'the dashboard is open');
    await search(page, 'group boiler', 1);
    await page.keyboard.press('Enter');
    await until(page, (name) => document.querySelector('main .head').innerText.includes(name), 'the group is open', kGroup);
    await page.reload();
    await until(page, () => /plant\.boiler/.test(document.querySelector('main').innerText), 'the URL opens the group');
    await search(page, 'no such name', 0);
  });
});
