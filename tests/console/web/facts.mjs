// Checks that the pages show what the node's API returns.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { element, number, text, texts, until } from './fixture.mjs';
import { panel, panel_shows, table_of } from './panels.mjs';
import { open_shop } from './shop.mjs';
import { eventually } from './waiting.mjs';

const sum = (rows, column) => rows.reduce((total, row) => total + Number(row[column]), 0);

describe('facts', () => {
  let fixture;
  before(async () => (fixture = await open_shop()));
  afterEach(() => fixture.close_pages());
  after(() => fixture.close());

  // Property: a monotonic count on the page is between the API's values before and after it is read. Fails if the page shows the
  // wrong view, the wrong row or a stale value. The first result of a panel can be one update behind, so the tests wait for it.
  test('shop: views per user', async () => {
    const earlier = await fixture.ask('/views/views_per_user?order=-views&limit=8');
    const page = await fixture.page('/dashboards/shop');
    await panel_shows(page, 'Product views per user', /(Shopper .*){8}/);
    const least = (name) => earlier.rows.find((row) => row.user_id === number(name))?.views ?? 0;
    const shown = await eventually(async () => {
      const rows = await table_of(page, panel('Product views per user'));
      return rows.every(([name, views]) => number(views) >= least(name)) && rows;
    }, 'the counts have reached the earlier ones');
    for (const [name, views] of shown) {
      const id = number(name);
      const [{ views: most }] = (await fixture.ask(`/views/views_per_user?user_id=${id}`)).rows;
      assert.ok(number(views) <= most, `shopper ${id}: ${views} <= ${most}`);
    }
    assert.deepEqual(page.problems, []);
  });

  // Fails if a funnel step uses the wrong column, or the hours are summed incorrectly.
  test('shop: the funnel', async () => {
    const hours = async () => (await fixture.ask('/views/conversion?order=-window_start&limit=2')).rows;
    const earlier = await hours();
    const page = await fixture.page('/dashboards/shop');
    await until(page, () => document.querySelectorAll('.steps .fig').length === 4, 'there are four steps');
    const columns = ['views', 'clicks', 'carts', 'purchases'];
    const is_rounded = (figure) => /[kMG]$/.test(figure);
    const shown = await eventually(async () => {
      const figures = await texts(page, '.steps .fig');
      return columns.every((column, i) => is_rounded(figures[i]) || number(figures[i]) >= Number(earlier[0][column])) && figures;
    }, 'the steps have reached the earlier counts');
    const later = await hours();
    columns.forEach((column, i) => {
      const most = sum(later, column);
      if (is_rounded(shown[i])) return;
      assert.ok(number(shown[i]) <= most, `${column}: ${shown[i]} <= ${most}`);
    });
  });

  // Fails if the numbers do not update without a reload.
  test('shop: the numbers update', async () => {
    const page = await fixture.page('/dashboards/shop');
    await panel_shows(page, 'Top products', /Bought .*\d/);
    const rows = `${panel('Top products')} tbody`;
    const before = await text(page, rows);
    await until(page, (rows, then) => document.querySelector(rows).innerText !== then, 'the counts are newer', rows, before);
    assert.deepEqual(page.problems, []);
  });

  // Fails if a firing links to another one, or its records are missing or out of order.
  test('alerts: show me why', async () => {
    const page = await fixture.page('/dashboards/shop');
    await until(page, () => document.querySelector('.firings a'), 'the alert has fired');
    await panel_shows(page, 'Viewed often, did not buy', /Shopper \d+ · .* Viewed \d+ times/);
    await page.evaluate(() => [...document.querySelectorAll('.firings a')].at(-1).click());
    const firing = await fixture.ask(`/api/firings/${await page.evaluate(() => location.pathname.split('/').at(-1))}`);
    await until(page, () => document.querySelector('.recs tbody tr'), 'there are records');
    assert.equal((await text(page, '.why h2')).split(/[,?]/)[0], `Why user_id ${firing.row.user_id}`);
    const shown = await page.$$eval('.recs tbody tr .m', (cells) =>
      cells.map((cell) => cell.lastChild.textContent.replace(/,/g, '').trim()),
    );
    assert.deepEqual(
      shown,
      firing.records.map(({ partition, offset }) => `${partition} : ${offset}`),
    );
    assert.deepEqual(page.problems, []);
  });

  // Fails if a rule whose condition is in a WITH query is described by its whole statement.
  test('alerts: the condition of a rule', async () => {
    const page = await fixture.page('/alerts');
    await until(page, () => document.querySelector('.rules tbody tr'), 'there are rules');
    assert.match(await text(page, '.rules td.w'), /^count\(\*\) FILTER .* >= 5 AND .* = 0$/);
  });

  // Fails if an email is not shown verbatim.
  test('inbox: an email is shown as sent', async () => {
    const page = await fixture.page('/inbox');
    await until(page, () => document.querySelector('.letter .body'), 'an email is shown');
    const id = new URL(await page.$eval('.letter header a', (link) => link.href)).pathname.split('/').at(-1);
    const { messages } = await fixture.ask(`/api/firings/${id}`);
    assert.equal(await text(page, '.letter .body'), messages[0].body);
    assert.deepEqual((await texts(page, '.letter dd')).slice(0, 2), [messages[0].to, messages[0].subject]);
    assert.deepEqual(page.problems, []);
  });

  // Fails if an object is missing, or the page shows its empty state.
  test('overview: SQL objects', async () => {
    const page = await fixture.page('/overview');
    const { objects } = await fixture.ask('/views');
    await until(page, () => document.querySelector('.objects tbody tr'), 'there are objects');
    const shown = await texts(page, '.objects td:first-child');
    assert.deepEqual(shown.sort(), objects.map(({ name }) => name).sort());
    await until(page, () => /^[1-9]/.test(document.querySelector('.river .fig').innerText), 'the throughput is not zero');
    assert.deepEqual(page.problems, []);
  });

  // Fails if times are shown in the server's time zone or in UTC.
  test('times are in the zone of the browser', async () => {
    const kDay = 86_400; // seconds
    for (const [zone, offset] of [
      ['UTC', 0],
      ['Asia/Kolkata', 5.5 * 3600],
    ]) {
      const page = await fixture.page('/dashboards/shop', { zone });
      await element(page, '.fresh time');
      const [shown, instant] = await page.$eval('.fresh time', (time) => [time.innerText, time.title]);
      const [hours, minutes] = shown.split(':').map(Number);
      assert.equal(hours * 60 + minutes, Math.floor(((Date.parse(instant) / 1000 + offset) % kDay) / 60), `${shown} in ${zone}`);
    }
  });
});
