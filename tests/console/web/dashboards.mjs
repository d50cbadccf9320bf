// The list of dashboards and the nine kinds of panels, over sensor data.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { check_page, click, fill, shows } from './check_page.mjs';
import { text, texts, until } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { choose, panel, panel_shows, read_chart, saved, table_of } from './panels.mjs';
import { eventually } from './waiting.mjs';

const kStart = Date.UTC(2024, 2, 5, 10);
const reading = (minute, room, celsius) => ({ at: new Date(kStart + minute * 60_000), room, celsius });
// Newest first, with a gap in the lab's readings and negative values in the freezer.
const kReadings = Array.from({ length: 20 }, (_, i) => 19 - i).flatMap((minute) => [
  reading(minute, 'boiler', 60 + minute),
  reading(minute, 'freezer', -18 - (minute % 3)),
  ...(minute >= 5 && minute < 10 ? [] : [reading(minute, '=lab', 21.5)]),
]);

const kPlant = `
CREATE SOURCE readings (at timestamptz, room text, celsius double precision) WITH (topic = 'readings', format = 'json');
CREATE MATERIALIZED VIEW history AS SELECT at, room, max(celsius) AS celsius FROM readings GROUP BY at, room;
CREATE ALERT too_hot AS SELECT room, celsius FROM readings WHERE celsius > 100
  NOTIFY email(to => 'a@plant.example', subject => 'Hot', body => '{{room}}');
CREATE DASHBOARD plant WITH (title = 'Plant') (
  variable room AS SELECT DISTINCT room FROM history ORDER BY room,
  number 'Boiler' WITH (unit = '°C', thresholds = '> 70 warning, > 90 critical') AS SELECT at, celsius FROM history WHERE room = 'boiler',
  number 'Readings' AS SELECT count(*) FROM history WHERE :room IS NULL OR room = :room,
  text 'Status' WITH (height = 4, template = 'The highest reading is {{most}}.', units = 'most: °C') AS SELECT max(celsius) AS most FROM history,
  line 'Temperature' WITH (unit = '°C', thresholds = '> 70') AS SELECT at, room, celsius FROM history WHERE :room IS NULL OR room = :room,
  area 'Extremes' WITH (stacked = true) AS SELECT at, min(celsius) AS low, max(celsius) AS high FROM history GROUP BY at,
  bar 'Minimum' AS SELECT room, min(celsius) FROM history GROUP BY room ORDER BY 2,
  heatmap 'Rooms' WITH (thresholds = '> 75') AS SELECT at, room, celsius FROM history,
  funnel 'Warm' WITH (width = 4) AS
    SELECT count(*) AS "All", count(*) FILTER (WHERE celsius > 0) AS "Warm", count(*) FILTER (WHERE celsius >= 70) AS "Hot" FROM history,
  table 'Maximum' WITH (width = 4, height = 6, bars = 'celsius') AS SELECT room, max(celsius) AS celsius FROM history GROUP BY room ORDER BY 2 DESC,
  firings 'Firings' WITH (height = 6, alert = 'too_hot', template = '{{room}} at {{celsius}}')
);
CREATE DASHBOARD "odd / data?" (
  variable divisor int DEFAULT 1,
  line 'Many' AS SELECT x, 'a series with a very long name, number ' || s AS name, x * s AS y FROM generate_series(1, 5) AS x, generate_series(1, 200) AS s,
  line 'Holes' AS SELECT * FROM (VALUES (3, 'NaN'::float8), (1, 1e18), (2, NULL), (4, -1e18)) AS t (x, y),
  area 'One' AS SELECT DATE '2024-03-05' AS day, true AS is_up,
  bar 'Days' AS SELECT DATE '2024-03-05' + n AS day, n - 2 AS change FROM generate_series(0, 6) AS n,
  table 'Exact' WITH (height = 3) AS SELECT 9007199254740993 AS big, NULL::int AS missing, 12345 AS sensor_id,
  number 'Quotient' WITH (height = 3) AS SELECT 10 / :divisor,
  number 'Nothing' WITH (height = 3) AS SELECT 1 WHERE false
)`;

describe('dashboards', () => {
  const node = new RealNode();
  let fixture;
  before(async () => (fixture = await node.start()));
  afterEach(() => fixture.close_pages());
  after(() => node.stop());

  const open = async (query = '') => {
    const page = await fixture.page('/dashboards/plant' + query, { zone: 'UTC' });
    await until(
      page,
      () => document.querySelector('.panel') && !/Loading/.test(document.body.innerText),
      'all panels are loaded',
    );
    return page;
  };

  // Fails if an empty node offers no way to start, its example is invalid, or a new dashboard appears only after a reload.
  test('the list', async () => {
    const page = await fixture.page('/dashboards');
    await shows(page, /no dashboards yet[^]*Upload a CSV file/);
    await check_page(page, 'dashboards-empty');
    await node.sql(await text(page, '.blank pre'));
    await node.produce('readings', kReadings);
    await node.sql(kPlant);
    await eventually(async () => (await node.sql('SELECT * FROM history')).length === kReadings.length, 'the view is complete');
    await shows(page, /3 dashboards/);
    await check_page(page, 'dashboards-list');
    await click(page, 'first');
    await panel_shows(page, 'Squares', /8 64/);
  });

  // Fails if a kind reads the wrong columns, depends on the order of rows, or shows a missing value as 0.
  test('each kind shows the result of its query', async () => {
    const page = await open();
    await panel_shows(page, 'Boiler', /s old 79 °C Warning: above 70 °C Up 19 °C \(32 %\)/);
    await panel_shows(page, 'Readings', new RegExp(` ${kReadings.length}\\b`));
    await panel_shows(page, 'Status', /The highest reading is 79 °C\./);
    await panel_shows(page, 'Minimum', /freezer -20 =lab 21.5 boiler 60/);
    await panel_shows(page, 'Warm', /18 % conversion All 55 100 % Warm 35 64 % of previous Hot 10 29 % of previous/);
    await panel_shows(page, 'Firings', /No firings yet/);
    const expected = await node.sql('SELECT room, max(celsius) FROM history GROUP BY room ORDER BY 2 DESC');
    assert.deepEqual(
      await table_of(page, panel('Maximum')),
      expected.map((row) => Object.values(row).map(String)),
    );
    assert.deepEqual(await read_chart(page, 'Temperature', 'End'), [
      '5 Mar 2024 10:19:00',
      '=lab: 21.5 °C',
      'boiler: 79 °C (warning)',
      'freezer: -19 °C',
    ]);
    assert.equal((await read_chart(page, 'Temperature', 'PageUp'))[1], '=lab: -');
    assert.deepEqual(await read_chart(page, 'Extremes', 'Home'), ['5 Mar 2024 10:00:00', 'low: -18', 'high: 60']);
    assert.deepEqual(await read_chart(page, 'Rooms', 'Home', 'ArrowDown'), ['5 Mar 2024 10:00:00', 'boiler: 60']);
    await check_page(page, 'dashboards-plant');
  });

  // Fails if a selection is not sent to the node, or is lost on reload or by the Back button.
  test('the time range and the variables are in the URL', async () => {
    const page = await open('?from=2024-03-05T10:02:00Z&to=2024-03-05T10:12:00Z');
    assert.equal((await read_chart(page, 'Temperature', 'End'))[0], '5 Mar 2024 10:12:00');
    const { x, y, width } = await (await page.$(`${panel('Temperature')} .chart`)).boundingBox();
    await page.mouse.move(x + width / 4, y + 50);
    await page.mouse.down();
    await page.mouse.move(x + width / 2, y + 50);
    await page.mouse.up();
    assert.match(decodeURIComponent(page.url()), /from=2024-03-05T10:04.*to=2024-03-05T10:07/);
    await fill(page, 'room', '=boiler');
    await page.reload();
    await panel_shows(page, 'Readings', / 20\b/);
    assert.deepEqual(await read_chart(page, 'Temperature', 'End'), ['5 Mar 2024 10:07:00', 'boiler: 67 °C']);
    await page.select('[aria-label="Time range"]', '300000');
    await panel_shows(page, 'Temperature', /No rows in this time range/);
    assert.match(page.url(), /\?var-room=boiler&range=5m$/);
    await page.select('[aria-label="Time range"]', 'custom');
    await fill(page, 'From', '2024-03-05T10:00:30');
    await fill(page, 'To', '2024-03-05T10:03:30');
    await click(page, 'Apply');
    await panel_shows(page, 'Boiler', /63 °C Up 2 °C/);
    await page.evaluate(() => history.back());
    await panel_shows(page, 'Temperature', /No rows in this time range/);
    assert.deepEqual(page.problems, []);
  });

  // Fails if the CSV file lets a spreadsheet evaluate a cell, or the picture of any kind has nothing but its title.
  test('a panel shows its SQL and its rows, and is saved', async () => {
    const page = await open();
    assert.deepEqual(await saved(page, 'Maximum', 'Save as CSV'), {
      name: 'maximum.csv',
      text: "room,celsius\r\nboiler,79\r\n'=lab,21.5\r\nfreezer,-18\r\n",
    });
    for (const title of await texts(page, '.panel > header h2')) {
      const { name, ink } = await saved(page, title, 'Save as PNG');
      assert.ok(name === `${title.toLowerCase()}.png` && ink > 0.001, `${name}: ${ink}`);
    }
    await choose(page, 'Minimum', 'Show SQL');
    assert.match(await text(page, 'dialog[open] pre'), /^SELECT room, min\(celsius\) FROM history/);
    await click(page, 'Close');
    await until(page, () => !document.querySelector('.panel dialog'), 'the dialog is closed');
    await choose(page, 'Minimum', 'Show rows');
    assert.deepEqual((await table_of(page, 'dialog[open]')).flat(), ['freezer', '-20', '=lab', '21.5', 'boiler', '60']);
    await check_page(page, 'dashboards-rows');
  });

  // Fails if awkward values break a chart or disappear silently, or if one failing query affects the other panels.
  test('awkward data and errors', async () => {
    const page = await fixture.page(`/dashboards/${encodeURIComponent('odd / data?')}?var-divisor=0&range=soon`);
    await shows(page, /time range in the URL is not valid/);
    await panel_shows(page, 'Quotient', /The query failed.*division by zero/);
    await panel_shows(page, 'Holes', /Not drawn: 1 value of NaN/);
    await panel_shows(page, 'Exact', /9,007,199,254,740,993 - 12345/);
    await panel_shows(page, 'Nothing', /returns no rows/);
    assert.equal((await read_chart(page, 'Many', 'End')).at(-1), 'and 192 more');
    assert.deepEqual(await read_chart(page, 'One', 'End'), ['5 Mar 2024', 'is_up: 1']);
    assert.deepEqual(await read_chart(page, 'Days', 'Home'), ['5 Mar 2024', 'change: -2']);
    await check_page(page, 'dashboards-odd');
    await fill(page, 'divisor', '2');
    await panel_shows(page, 'Quotient', /old 5\b/);
    await shows(await fixture.page('/dashboards/missing'), /This dashboard does not exist/);
  });

  // Fails if new data needs a reload, or a disconnected dashboard loses its values or does not resume.
  test('updates, also after a restart', async () => {
    const page = await open();
    await node.produce('readings', [reading(20, 'boiler', 101)]);
    await panel_shows(page, 'Boiler', /101 °C Critical: above 90 °C/);
    await panel_shows(page, 'Firings', /boiler at 101.*Show me why/);
    await node.kill();
    await until(
      page,
      () => document.querySelector('.fresh.dead') && document.querySelector('.age.bad'),
      'the data is marked as old',
    );
    await panel_shows(page, 'Boiler', /101 °C/);
    await check_page(page, 'dashboards-disconnected');
    await node.restart();
    await eventually(() => node.produce('readings', [reading(21, 'boiler', 50)]), 'the topic is available');
    await panel_shows(page, 'Boiler', /50 °C Down 10 °C/);
  });
});
