// From a value of a dashboard to its source records.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { check_page, click, shows } from './check_page.mjs';
import { element, until } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { panel, read_chart } from './panels.mjs';

const kOrders = Array.from({ length: 1203 }, (_, id) => ({
  id,
  at: `2024-03-05T${id < 1000 ? 10 : 11}:30:00Z`,
  shop: id % 401 === 7 ? '<b>north' : 'south',
}));
const kSales = `
CREATE SOURCE orders (id int, at timestamptz, shop text) WITH (topic = 'orders');
CREATE TABLE shops (shop text PRIMARY KEY, city text);
CREATE MATERIALIZED VIEW hourly AS SELECT date_trunc('hour', at) AS hour, shop, count(*) AS orders FROM orders GROUP BY 1, 2;
CREATE DASHBOARD sales WITH (time_zone = 'Asia/Tokyo') (
  VARIABLE shop,
  number 'Total' AS SELECT sum(orders) AS orders FROM hourly WHERE shop = :shop,
  number 'Target' AS SELECT 5,
  line 'Hourly' AS SELECT hour, sum(orders) AS orders FROM hourly GROUP BY 1,
  bar 'Shops' AS SELECT shop, sum(orders) AS orders FROM hourly GROUP BY 1 ORDER BY 2,
  table 'Cities' AS SELECT city, count(*) FROM orders JOIN shops USING (shop) GROUP BY 1
)`;

describe('source records', () => {
  const node = new RealNode();
  let fixture, page;
  before(async () => {
    fixture = await node.start();
    await node.weir(['topic', 'create', 'orders', '--partitions', '1']);
    await node.produce('orders', kOrders);
    await node.sql(kSales);
    await node.sql("INSERT INTO shops VALUES ('<b>north', 'Oslo')");
    await node.sql('REFRESH MATERIALIZED VIEW hourly');
    page = await fixture.page('/dashboards/sales?var-shop=south', { zone: 'UTC' });
  });
  after(() => fixture.close_pages().finally(() => node.stop()));

  const select = async (title) => {
    await element(page, `${panel(title)} [data-selectable]`);
    await page.click(`${panel(title)} [data-selectable]`);
  };
  const close = async () => {
    await page.keyboard.press('Escape');
    await until(page, () => !document.querySelector('dialog .cells'), 'the dialog is closed');
  };

  // Fails if the variable is ignored, or the file has only the listed records.
  test('a figure and its CSV file', async () => {
    await select('Total');
    await shows(page, /the value is the same[^]*1,200 records in orders. Only the newest 1,000/);
    await page.evaluate(() => {
      URL.createObjectURL = (blob) => void (globalThis.blob = blob);
      HTMLAnchorElement.prototype.click = () => {};
    });
    await page.click('dialog .total + button');
    await until(page, () => globalThis.blob, 'the file is saved');
    const lines = (await page.evaluate(() => globalThis.blob.text())).trim().split('\r\n');
    assert.deepEqual([lines.length, lines[0]], [1201, '_partition,_offset,_timestamp,_key,id,at,shop']);
    assert.match(lines[1], /^0,1202,.*,1202,2024-03-05.20:30:00.*,south$/);
    await close();
  });

  test('a point, a row of a join, and a constant', async () => {
    await read_chart(page, 'Hourly', 'End', 'Enter');
    await shows(page, /\s203 records in orders/);
    await close();
    await select('Cities');
    await click(page, 'shops (1)');
    await shows(page, /1 record in shops, used 3 times/);
    await check_page(page, 'source-tabs');
    await close();
    await select('Target');
    await shows(page, /cannot be determined: the value is not computed from a topic/);
    await close();
  });

  test('a bar that has lost a record, and the link to the record browser', async () => {
    await node.weir(['topic', 'delete-records', 'orders', '--before', '100']);
    await select('Shops');
    await shows(page, /now give 2, not 3[^]*Retention or deletion[^]*2 records in orders[^]*<b>north/);
    await check_page(page, 'source-records');
    await page.click('dialog tbody a');
    await until(
      page,
      () => location.pathname === '/topics/orders' && /809/.test(document.querySelector('tr.on').innerText),
      'the record is selected',
    );
  });
});
