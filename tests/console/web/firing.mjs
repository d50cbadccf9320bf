// What is firing now, the annotations of charts, and two editors of one alert.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { check_page, click, fill, shows } from './check_page.mjs';
import { text, until } from './fixture.mjs';
import { RealNode } from './node.mjs';

describe('firing now', () => {
  const node = new RealNode();
  const kAlert = 'ALERT warm AS SELECT fridge, celsius, at FROM latest WHERE celsius > 8 KEY (fridge)';
  let fixture, page;

  const has = (selector, count) =>
    until(
      page,
      (selector, count) => document.querySelectorAll(selector).length === count,
      `${count} of ${selector}`,
      selector,
      count,
    );
  const definition = async () => (await fixture.ask('/api/alerts/warm')).definition;

  before(async () => {
    fixture = await node.start();
    await node.sql(`CREATE TABLE readings (fridge text, celsius int, at timestamptz);
      CREATE MATERIALIZED VIEW latest AS SELECT DISTINCT ON (fridge) * FROM readings ORDER BY fridge, at DESC;
      CREATE DASHBOARD cold WITH (time_zone = 'Europe/Berlin') (
        line 'Fridge 1' AS SELECT at, fridge, celsius FROM readings WHERE fridge = 'f1',
        line 'Plain' WITH (hide_annotations = true) AS SELECT at, fridge, celsius FROM readings WHERE fridge = 'f1')`);
    await node.sql(`CREATE ${kAlert}`);
    page = await fixture.page('/alerts');
  });
  after(async () => {
    await fixture?.close_pages();
    await node.stop();
  });

  // Fails if a paused alert counts as quiet, or a key cannot be reached.
  test('the page opens with the firing keys', async () => {
    await shows(page, /Nothing is firing/);
    await node.sql('ALTER ALERT warm PAUSE');
    await shows(page, /1 alert may be out of date[^]*warm is paused/);
    assert.doesNotMatch(await text(page, 'main'), /Nothing is firing/);
    await node.sql('ALTER ALERT warm RESUME');
    await node.sql("INSERT INTO readings SELECT 'f' || n, 9, '2020-07-01 10:00Z' FROM generate_series(1, 12) AS n");
    await shows(page, /1 alert is firing[^]*warm has 2 more firing, the oldest since/);
    await check_page(page, 'firing-now');
    await click(page, 'Show more');
    await has('.firing-now tbody a', 12);
    await click(page, 'warm: fridge f9');
    await shows(page, /Why fridge f9/);
  });

  // Fails if a firing is marked at the wall clock's time, for a series that is not shown, or after it was turned off.
  test('annotations', async () => {
    await node.sql("INSERT INTO readings VALUES ('f1', 4, '2020-07-01 09:00Z'), ('f1', 11, '2020-07-01 11:00Z')");
    await page.goto(fixture.url + '/dashboards/cold');
    await has('a.marker', 1);
    assert.match(await page.$eval('a.marker', (link) => link.title), /^warm: fridge f1, since .*12:00/);
    await check_page(page, 'firing-annotations');
    await fill(page, 'Annotations', false);
    await has('.marker', 0);
    assert.match(page.url(), /annotations=off/);
    await fill(page, 'Annotations', true);
    await has('a.marker', 1);
    await page.click('a.marker');
    await shows(page, /Why fridge f1\?/);
  });

  // Fails if a save replaces a definition that the user has not seen, or a rejected save loses the form's text.
  test('concurrent edits', async () => {
    await click(page, 'Edit');
    await fill(page, 'Time zone', 'Asia/Tokyo');
    await node.sql('DROP ALERT warm');
    await click(page, 'Save alert');
    await fill(page, 'Create the alert again', true);
    for (const delay of ['1 hour', '2 hours']) {
      await node.sql(`CREATE OR REPLACE ${kAlert} DELAY '${delay}'`);
      await click(page, 'Save alert');
      if (delay === '2 hours') await click(page, 'Apply'); // the first attempt is a plain CREATE, which needs no review
      await until(
        page,
        (delay) => document.querySelector('[aria-label="Stored definition"]').textContent.includes(delay),
        'the other change is shown',
        delay,
      );
      assert.equal((await definition()).delay, delay);
      await fill(page, 'Overwrite the other change', true);
    }
    await click(page, 'Save alert');
    await click(page, 'Apply');
    await shows(page, /1 alert is firing/);
    assert.deepEqual((await definition()).options, { time_zone: 'Asia/Tokyo' });
    await node.kill();
    await shows(page, /It is not known what is firing now/);
  });
});
