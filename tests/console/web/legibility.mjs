// Pages stay readable, and their figures right, with many objects and long names.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { fill, shows } from './check_page.mjs';
import { element, texts, until } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { panel, panel_shows } from './panels.mjs';

const kTable = 'customers_who_agreed_to_receive_offers';
// Six chains of eight views, which makes ten layers with the table and its topic.
const kViews = Array.from({ length: 48 }, (_, i) => `weekly_purchases_${i}_by_customer`);
const daily = (last) => `SELECT date_trunc('day', now() - n * INTERVAL '1 day') AS day, sum(n + 1) AS orders
  FROM generate_series(${last}, 3) n GROUP BY 1`;
const kDays = `(${daily(0)}) AS days`;
const filtered = (...conditions) =>
  `SELECT ${conditions.map((condition, i) => `sum(orders) FILTER (WHERE ${condition}) AS n${i}`)} FROM ${kDays}`;
const kLagged = `SELECT day, orders, lag(orders) OVER (ORDER BY day) AS before FROM ${kDays} ORDER BY day DESC LIMIT 1`;
// Ways to compare two periods, each with what its panel shows.
const kComparisons = [
  [`AS ${daily(0)}`, /1 Partial day\. Down 3 /],
  [`AS ${daily(1)}`, /2 Down 2 /],
  [`AS ${filtered('day >= current_date', 'day::date = current_date - 1')}`, /1 Partial day\. Down 1 /],
  [`AS ${filtered('now()::date = day::date', 'day < current_date')}`, /1 Partial day\. Down 8 /],
  [`AS ${filtered("day >= date_trunc('week', now())", 'true')}`, /\d Partial week\. /],
  [`AS ${filtered('day >= current_date - 1 AND day < current_date', 'day = current_date - 2')}`, /2 Down 1 /],
  [`AS ${filtered('day >= current_date', "day >= current_date - 1 AND day <= now() - INTERVAL '1 day'")}`, /1 Down 1 /],
  [`WITH (previous = 'before') AS ${kLagged}`, /1 Partial day\. Down 1 /],
  [`WITH (previous = 'before') AS ${kLagged} OFFSET 1`, /2 Down 1 /],
  [`AS ${kLagged}`, /orders 1 before 2 Includes a partial day/],
];
const kObjects = `CREATE TABLE ${kTable} (id int PRIMARY KEY, city text);
  ${kViews.map((name, i) => `CREATE VIEW ${name} AS SELECT id FROM ${kViews[i - 6] ?? kTable};`).join('\n')}
  CREATE DASHBOARD sales WITH (time_zone = 'UTC') (
    variable top int DEFAULT 5,
    ${kComparisons.map(([query], i) => `number 'Days ${i}' ${query}`)},
    line 'Shops' AS SELECT x, 's' || s AS shop, CASE WHEN s = :top THEN 100 ELSE s END AS orders
      FROM generate_series(1, 3) x, generate_series(1, 5) s)`;

describe('legibility', () => {
  const node = new RealNode();
  let fixture, page;
  before(async () => {
    fixture = await node.start();
    await node.sql(kObjects);
    await node.sql(`INSERT INTO ${kTable} SELECT n FROM generate_series(1, 600) n`);
    page = await fixture.page('/overview#state');
  });
  after(() => fixture.close_pages().finally(() => node.stop()));

  const overflowing = (selector) =>
    page.$$eval(selector, (all) => all.filter((one) => one.scrollWidth > one.clientWidth).map((one) => one.innerText));

  // Fails if the link is not the first stop, stays hidden, or replaces the page's state in the URL.
  test('the skip link', async () => {
    await page.keyboard.press('Tab');
    assert.ok(await page.$eval('.skip:focus', (link) => link.getBoundingClientRect().top >= 0));
    await page.keyboard.press('Enter');
    await element(page, '.objects');
    await page.keyboard.press('Tab');
    assert.ok(await page.$('main :focus'));
    assert.match(page.url(), /#state$/);
  });

  // Fails if records are counted instead of rows, the count is not refreshed, or a large table is read without a request.
  test('the rows of a table', async () => {
    await shows(page, /offers\s+table\s+600\s/);
    await node.sql(`DELETE FROM ${kTable} WHERE id <= 10`);
    await node.sql('CREATE TABLE visits (id int)');
    await node.sql('INSERT INTO visits SELECT n FROM generate_series(0, 100000) n');
    await shows(page, /offers\s+table\s+590\s/);
    await until(page, () => document.querySelector('.objects button.l'), 'the large table has a button');
    await page.click('.objects button.l');
    await shows(page, /visits\s+table\s+100,001\s/);
  });

  // Fails if a long name widens the page.
  test('the Overview fits a phone', async () => {
    await page.setViewport({ width: 390, height: 900 });
    await until(page, () => document.documentElement.scrollWidth <= 390, 'the page fits');
    await page.setViewport({ width: 1280, height: 900 });
  });

  // Fails if the graph scrolls or cuts a name, or if an object's flow cannot be told from the others.
  test('the lineage of 50 objects', async () => {
    await page.goto(fixture.url + '/pipelines');
    await element(page, '.graph .name');
    assert.deepEqual((await texts(page, '.graph .name')).filter((name) => kViews.includes(name)).length, kViews.length);
    assert.deepEqual(await overflowing('.graph, .graph .name span'), []);
    await page.focus(`.graph [title=${kViews[20]}] a`);
    await until(page, () => document.querySelectorAll('.graph path.on').length === 9, 'one chain is traced');
  });

  // Fails if a day in progress is not marked, or if whole days or equal parts of two days are.
  test('a partial day', async () => {
    await page.goto(fixture.url + '/dashboards/sales');
    for (const [i, [, shown]] of kComparisons.entries()) await panel_shows(page, `Days ${i}`, shown);
  });

  // Fails if the largest series is dotted because of its name, or because it was small at first.
  test('the largest series is solid', async () => {
    const is_solid = (paths, i) => getComputedStyle(document.querySelectorAll(paths)[i]).strokeDasharray === 'none';
    const paths = `${panel('Shops')} .legend path`;
    await until(page, is_solid, 's5 is solid', paths, 4);
    assert.equal(await page.evaluate(is_solid, paths, 0), false);
    await fill(page, 'top', '1');
    await until(page, is_solid, 's1 is solid', paths, 0);
  });
});
