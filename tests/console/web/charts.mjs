// How panels draw their results: figures, order, colors, scales and time zones.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { check_page, click, fill, shows } from './check_page.mjs';
import { element, until } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { panel, panel_shows, read_chart, saved, table_of } from './panels.mjs';
import { eventually } from './waiting.mjs';

// The options of a number panel, its value, and what it shows.
const kFigures = [
  ["thresholds = '< 1 critical'", '0.9996::float8', '0.9996 Critical: below 1'],
  ["decimals = 1, thresholds = '< 0.99995'", '0.99994', '0.9999 Warning: below 0.99995'],
  ["unit = '%'", '100 - 1 / 3000::float8', '99.9997 %'],
  ["thresholds = '> 9007199254740992'", '9007199254740993', '9,007,199,254,740,993 Warning: above 9,007,199,254,740,992'],
  ["unit = '€'", '-1234567.50', '-€1,234,567.50'],
  ["unit = 'ms', thresholds = '> 1250'", '1251', '1.251 s Warning: above 1.25 s'],
  ["unit = 'bytes', thresholds = '> 1048576'", '1048577', '1,048,577 B Warning: above 1 MiB'],
  ['decimals = 2', '-0.001', '0.00'],
];

// Berlin repeats the hour from 02:00 on 27 October 2024.
const kHours = "(SELECT timestamptz '2024-10-26 22:00Z' + n * INTERVAL '1 hour' AS at, n FROM generate_series(0, 25) n) t";
const kDashboard = `CREATE DASHBOARD d WITH (time_zone = 'Europe/Berlin') (
  variable first int DEFAULT 1,
  ${kFigures.map(([options, value], i) => `number 'F${i}' WITH (height = 3, ${options}) AS SELECT ${value} AS v,`).join('\n')}
  table 'Types' WITH (width = 12, height = 5) AS SELECT name, big, exact::numeric(18,8) AS exact, ratio::float8 AS ratio, took::interval AS took,
      at::timestamptz AS at, year FROM (VALUES
    ('007', 9007199254740993, 1.00412345, 'NaN', '10 days', '2024-10-27 01:30:00.5Z', 2024),
    ('10', 9007199254740992, NULL, '0.30000000000000004', '9 days', '2024-10-27 01:30Z', 2023),
    ('9', -1, 0.99962345, '1.5e-9', '23:00:00', '2024-10-27 00:45Z', 2022)) t (name, big, exact, ratio, took, at, year),
  bar 'Shops' WITH (stacked = true, width = 12, height = 10) AS
    SELECT DATE '2024-03-01' + n AS day, 'shop ' || s AS shop, 10 + n AS orders FROM generate_series(1, 5) n, generate_series(1, 25) s WHERE s >= :first,
  line 'Hours' AS SELECT at, n FROM ${kHours},
  bar 'Days' AS SELECT date_trunc('day', at) AS day, count(*) AS hours FROM ${kHours} GROUP BY 1,
  bar 'Months' AS SELECT date_trunc('month', timestamptz '2024-01-15' + n * INTERVAL '1 month', 'Asia/Tokyo') AS month, n FROM generate_series(1, 3) n,
  line 'Years' AS SELECT make_date(2020 + n, 1, 1) AS day, 1 - n / 10000.0 AS up FROM generate_series(1, 3) n,
  line 'Log' WITH (log_scale = true, colors = 'a: #123456, b: red') AS SELECT n AS x, 10 ^ n AS a, n - 1 AS b FROM generate_series(1, 4) n,
  bar 'Sizes' WITH (log_scale = true) AS SELECT 10 AS small, 100 AS large, -1 AS debt,
  funnel 'Steps' WITH (width = 4) AS SELECT 10000 AS sent, 9996 AS delivered,
  heatmap 'Cells' WITH (width = 4, height = 6, log_scale = true) AS SELECT n AS x, n AS a, n * 100 AS b FROM generate_series(1, 3) n,
  text 'Words' WITH (width = 4, template = '{{b}} of {{a}}') AS SELECT 2 AS a, 1 AS b
)`;

describe('charts', () => {
  const node = new RealNode();
  let page;
  before(async () => {
    const fixture = await node.start();
    await node.sql(kDashboard);
    page = await fixture.page('/dashboards/d', { zone: 'America/New_York' });
    await until(
      page,
      () => document.querySelector('.panel') && !/Loading/.test(document.body.innerText),
      'all panels are loaded',
    );
  });
  after(() => node.stop());

  const colors = (title, part = '.legend') =>
    page.$$eval(`${panel(title)} ${part} path`, (all) => all.map((one) => getComputedStyle(one).stroke));

  // Fails if rounding loses a stored digit, or moves a figure across its threshold.
  test('figures keep their digits', async () => {
    assert.deepEqual(
      await page.$$eval('.figure', (all) => all.map((one) => one.innerText.replace(/\s+/g, ' ').trim())),
      kFigures.map((one) => one[2]),
    );
    await panel_shows(page, 'Steps', /99\.96 % conversion/);
    assert.deepEqual(await table_of(page, panel('Types')), [
      ['007', '9,007,199,254,740,993', '1.00412345', 'NaN', '10 days', '27 Oct 2024 02:30:00.500 +01:00', '2024'],
      ['10', '9,007,199,254,740,992', '-', '0.3', '9 days', '27 Oct 2024 02:30:00 +01:00', '2023'],
      ['9', '-1', '0.99962345', '1.5e-9', '23:00:00', '27 Oct 2024 02:45:00 +02:00', '2022'],
    ]);
  });

  // Fails if a column is sorted as text or as a JavaScript number.
  test('a table is sorted by type', async () => {
    const kOrders = { big: '9,10,007', exact: '9,007,10', ratio: '9,10,007', name: '007,10,9', took: '9,10,007', at: '9,10,007' };
    for (const [column, order] of Object.entries(kOrders)) {
      await click(page, column);
      assert.equal((await table_of(page, panel('Types'))).map(([name]) => name).join(), order, column);
    }
  });

  // Fails if a day is that of UTC or of the browser, or a period is labelled as its first moment.
  test("times are in the dashboard's zone", async () => {
    assert.deepEqual(await read_chart(page, 'Days', 'Home'), ['27 Oct 2024', 'hours: 25']);
    assert.deepEqual(await read_chart(page, 'Hours', 'Home'), ['27 Oct 2024 00:00:00', 'n: 0']);
    assert.deepEqual(await read_chart(page, 'Years', 'Home'), ['2021', 'up: 0.9999']);
    assert.match(
      (await saved(page, 'Hours', 'Save as CSV')).text,
      /\n2024-10-27T02:00:00\+02:00,2\r\n2024-10-27T02:00:00\+01:00,3\r/,
    );
    assert.deepEqual(await read_chart(page, 'Months', 'Home'), ['Feb 2024 (Asia/Tokyo)', 'n: 1']);
  });

  // Fails if the scale is linear, or a value disappears from it silently.
  test('a log scale', async () => {
    await panel_shows(page, 'Log', /Not drawn on the log scale: 1 value of zero or less/);
    const tops = [];
    for (const key of ['Home', 'ArrowRight', 'ArrowRight']) {
      await read_chart(page, 'Log', key);
      tops.push(await page.$eval(`${panel('Log')} .dot`, (dot) => parseFloat(dot.style.top)));
    }
    assert.ok(tops[0] > tops[1] && Math.abs(tops[0] + tops[2] - 2 * tops[1]) < 0.1, tops.join());
    await panel_shows(page, 'Sizes', /debt -1 Log scale from 1 .*1 value of zero or less/);
    assert.match(await page.$eval(`${panel('Sizes')} .track i`, (bar) => bar.style.width), /50%/);
  });

  // Fails if colors repeat, differ between the legend and the tooltip, or follow the position of a series.
  test('each series has its own color', async () => {
    assert.deepEqual(await colors('Log'), ['rgb(18, 52, 86)', 'rgb(212, 42, 48)']);
    for (const value of ['dark', 'light']) {
      await page.emulateMediaFeatures([{ name: 'prefers-color-scheme', value }]);
      assert.equal(new Set(await colors('Shops')).size, 25, value);
    }
    const all = await colors('Shops');
    await read_chart(page, 'Shops', 'Home');
    assert.deepEqual(await colors('Shops', '.reading'), all.slice(0, 8));
    await check_page(page, 'charts');
    await fill(page, 'first', '20');
    await eventually(async () => (await colors('Shops')).length === 6, 'six shops are left');
    assert.deepEqual(await colors('Shops'), all.slice(19));
  });

  // Fails if a kind reports another cell than the one under the pointer or the cursor, or if the first tap on a chart selects.
  test('a value is selected by mouse, touch and keyboard', async () => {
    const sent = [];
    page.on('request', (request) => request.url().includes('/dashboards/records') && sent.push(JSON.parse(request.postData())));
    const selected = async () => {
      const { row, column } = await eventually(() => sent.pop(), 'a value is selected');
      await click(page, 'Close');
      await until(page, () => !document.querySelector('dialog .cells'), 'the dialog is closed');
      return [row.slice(0, 2).join(), column];
    };
    const place = (title, ...shares) =>
      page.$eval(
        `${panel(title)} .chart`,
        (chart, [across, down]) => {
          chart.scrollIntoView({ block: 'center' });
          const { x, y, width, height } = chart.getBoundingClientRect();
          return [x + across * width, y + down * height];
        },
        shares,
      );

    // Just above the top of one segment is the next segment, although the top of that is further away.
    const [x, y] = await place('Shops', 0, 0);
    await read_chart(page, 'Shops', 'Home');
    const dot = await page.$eval(`${panel('Shops')} .dot`, ({ style }) => [style.left, style.top].map(parseFloat));
    await page.mouse.click(x + dot[0], y + dot[1] - 3);
    assert.deepEqual(await selected(), ['2024-03-02,shop 21', 2]);
    await page.mouse.move(0, 0);

    const cell = await place('Cells', 0.9, 0.6);
    await page.touchscreen.tap(...cell);
    await panel_shows(page, 'Cells', /b: 300/);
    assert.deepEqual(sent, []);
    await page.touchscreen.tap(...cell);
    assert.deepEqual(await selected(), ['3,3', 2]);

    for (const [title, keys, ...expected] of [
      ['Types', ['ArrowRight', 'ArrowDown'], '10,9007199254740992', 1],
      ['Sizes', ['ArrowDown'], '10,100', 1],
      ['Steps', ['ArrowRight'], '10000,9996', 1],
      ['Words', [], '2,1', 1],
    ]) {
      await page.focus(`${panel(title)} [data-selectable][tabindex="0"]`);
      for (const key of [...keys, 'Enter']) await page.keyboard.press(key);
      assert.deepEqual(await selected(), expected, title);
    }
  });

  // Fails if the typed times are read in the browser's zone, or with one offset for both.
  test("a custom range is in the dashboard's zone", async () => {
    await page.select('[aria-label="Time range"]', 'custom');
    await fill(page, 'From', '2024-10-27T01:00:30');
    await fill(page, 'To', '2024-10-27T04:00:30');
    await click(page, 'Apply');
    assert.match(decodeURIComponent(page.url()), /from=2024-10-26T23:00:30.*to=2024-10-27T03:00:30/);
  });

  // Fails if markers at the same time hide each other, or one at the last point is not drawn.
  test('annotations at one time share a marker', async () => {
    await node.sql(`CREATE TABLE heat (room text, celsius int, at timestamptz);
      CREATE ALERT hot AS SELECT room, celsius, at FROM heat WHERE celsius > 30;
      CREATE OR REPLACE DASHBOARD d (line 'Heat' WITH (separate = true) AS SELECT at, room, celsius FROM heat)`);
    await node.sql(`INSERT INTO heat VALUES ('a', 20, now() - INTERVAL '1 hour'), ('a', 31, now()), ('b', 32, now())`);
    await page.select('[aria-label="Time range"]', 'all');
    await click(page, '2 annotations');
    await element(page, '.annotations li:nth-child(2) a[href*="/alerts"]');
    await check_page(page, 'charts-annotations');
  });

  // Fails if the editor accepts an unknown zone, or its previews ignore the zone or the options.
  test('the editor sets the zone, the colors and the scale', async () => {
    await node.sql(`CREATE OR REPLACE DASHBOARD d (line 'Hours' AS SELECT at, n FROM ${kHours})`);
    await page.goto(new URL('?edit', page.url()).href);
    await click(page, 'Settings and variables');
    await fill(page, 'Time zone', 'Mars');
    await click(page, 'Apply');
    await shows(page, /time_zone must be a name/);
    await fill(page, 'Time zone', 'Asia/Kolkata');
    await click(page, 'Apply');
    await click(page, 'Edit Hours');
    await fill(page, 'Colors', '#123456');
    await fill(page, 'Log scale', true);
    await shows(page, /Not drawn on the log scale/);
    await page.focus('dialog[open] .chart');
    await page.keyboard.press('Home');
    assert.match(await page.$eval('dialog[open] .reading', (tip) => tip.innerHTML), /27 Oct 2024 03:30:00[^]*#123456/);
  });
});
