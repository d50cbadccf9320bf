// A page shows a warning once, and its button clears the warning for every client.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { check_page, click, shows, submit } from './check_page.mjs';
import { texts, until } from './fixture.mjs';
import { RealNode } from './node.mjs';

describe('warnings', () => {
  const node = new RealNode();
  let fixture;

  const visit = (days_ago) => node.produce('visits', [{ at: new Date(Date.now() - days_ago * 86_400_000).toISOString() }]);
  const is_complete = async () => (await fetch(`${fixture.url}/views/hourly?weir.require_complete_results=true`)).ok;
  const has_marks = (page, count) =>
    until(page, (count) => document.querySelectorAll('.warning-mark').length === count, `${count} panels are marked`, count);
  const acknowledge = async (page) => {
    assert.equal((await texts(page, 'main'))[0].match(/late row/g).length, 1);
    assert.equal(await is_complete(), false);
    await click(page, 'Acknowledge');
    await submit(page);
    await until(page, () => !/late row/.test(document.querySelector('main').innerText), 'the warning is cleared');
    assert.equal(await is_complete(), true);
  };

  before(async () => {
    fixture = await node.start();
    await visit(0);
    await node.sql(`
      CREATE SOURCE visits (at timestamptz, WATERMARK FOR at AS at - INTERVAL '5 seconds') WITH (topic = 'visits');
      CREATE MATERIALIZED VIEW hourly AS SELECT window_start, count(*) AS n FROM TUMBLE(visits, at, INTERVAL '1 hour') GROUP BY 1;
      CREATE MATERIALIZED VIEW peak AS SELECT max(n) AS n FROM hourly;
      CREATE DASHBOARD shop (number 'Visits' AS SELECT sum(n) FROM hourly, number 'Peak' AS SELECT n FROM peak,
        number 'Goal' AS SELECT 100, table 'Hours' AS SELECT * FROM hourly)`);
    await node.sql('REFRESH MATERIALIZED VIEW peak');
  });
  after(async () => {
    await fixture?.close();
    await node.stop();
  });

  // Fails if the warning is repeated, if the wrong panels are marked, or if a mark does not lead to the warning.
  test('a dashboard marks the affected panels', async () => {
    const page = await fixture.page('/dashboards/shop');
    await visit(3);
    await shows(page, /Late rows: .*skipped 1 late row[^]*allowed_lateness.*also affects peak/);
    await has_marks(page, 3);
    await check_page(page, 'dashboard-warning');
    await click(page, 'Warning: Late rows');
    assert.equal(await page.evaluate(() => document.activeElement.id), 'warnings');
    await acknowledge(page);
    await has_marks(page, 0);
  });

  // Fails if an acknowledgement hides a later row, or if the Overview's buttons do not affect queries.
  test('a warning recurs, and is acknowledged and reopened on other pages', async () => {
    await visit(4);
    await node.sql('REFRESH MATERIALIZED VIEW peak');
    const overview = await fixture.page('/overview');
    await shows(overview, /skipped 2 late rows[^]*has warnings/);
    await acknowledge(overview);
    await click(overview, '1 acknowledged finding');
    await click(overview, 'Reopen');
    await submit(overview);
    const pipeline = await fixture.page('/pipelines/peak');
    await shows(pipeline, /skipped 2 late rows/);
    await acknowledge(pipeline);
  });

  // Fails if a page repeats the warning for each affected object, or has no button for it.
  test('the pages that list alerts and pipelines', async () => {
    await node.sql(
      'CREATE ALERT busy AS SELECT * FROM hourly WHERE n > 9; CREATE ALERT record AS SELECT * FROM peak WHERE n > 9',
    );
    for (const [i, path] of ['/alerts', '/pipelines'].entries()) {
      await visit(5);
      await node.sql('REFRESH MATERIALIZED VIEW peak');
      const page = await fixture.page(path);
      await shows(page, new RegExp(`Late rows: .*skipped ${3 + i} late rows[^]*also affects .*record`));
      await acknowledge(page);
    }
  });
});
