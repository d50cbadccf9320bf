// The roles of columns, variables with several values, and links between dashboards.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { check_page, click, fill, shows, submit } from './check_page.mjs';
import { element, until } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { choose, panel, panel_shows, read_chart, saved } from './panels.mjs';

const kObjects = `
CREATE TABLE readings (at timestamptz, fridge int, room text, celsius float8);
CREATE DASHBOARD site WITH (links = 'detail, gone') (
  variable room text[] DEFAULT '{lab}' AS SELECT DISTINCT room FROM readings ORDER BY 1,
  variable skipped int[],
  table 'Fridges' WITH (link = 'detail') AS SELECT fridge, max(celsius) FROM readings
    WHERE (:room IS NULL OR room = ANY(:room)) AND (:skipped IS NULL OR fridge <> ALL(:skipped)) GROUP BY 1 ORDER BY 1,
  line 'Heat' AS SELECT at, fridge, max(celsius) FROM readings WHERE fridge = 1001 GROUP BY 1, 2,
  number 'Sales' AS SELECT 512.50 AS this_year, 431.25 AS last_year
);
CREATE DASHBOARD notes (
  variable room text[], variable fridge int,
  table 'Chosen' WITH (link = 'detail') AS SELECT NULL AS room, concat(:room, :fridge) AS chosen,
  number 'Local' AS SELECT count(*) FROM (SELECT at::timestamp AS at FROM readings) t WHERE at >= :time_from - INTERVAL '1 minute',
  number 'Zoned' AS SELECT count(*) FROM readings WHERE at BETWEEN :time_from AND :time_to,
  line 'Future' AS SELECT make_date(2000 + 99 * n, 4, 5), n FROM generate_series(0, 1) n,
  area 'Weeks' WITH (stacked = true) AS SELECT date_trunc('week', timestamp '2012-01-01' + n * INTERVAL '1 minute') AS week, n::text AS name, 1 AS v
    FROM generate_series(1, 30) n,
  line 'Runs' WITH (series = 'run') AS SELECT now() AS at, timestamptz '2015-12-31 15:00Z' AS run, 1 AS v,
  number 'Trend' AS SELECT date_trunc('month', timestamptz '2024-01-15' + n * INTERVAL '1 month', 'America/New_York'), n * 1000.5 AS v
    FROM generate_series(1, 3) n
);
CREATE DASHBOARD detail WITH (title = 'One fridge', links = 'site') (
  variable room, variable fridge int,
  number 'Chosen' AS SELECT concat(:room, '/', :fridge)
)`;
const kRows = `INSERT INTO readings VALUES (now(), 1001, 'lab', 4), (now(), 1002, 'a, "b"', 5), (now(), 1003, 'hall', 6)`;

describe('roles, variables and links', () => {
  const node = new RealNode();
  let fixture, page;
  before(async () => {
    fixture = await node.start();
    await node.sql(kObjects);
    await node.sql(kRows);
    page = await fixture.page('/dashboards/site?range=6h');
  });
  after(() => node.stop());

  const parameter = (name) => page.evaluate((name) => new URLSearchParams(location.search).get(name), name);
  const apply = async () => {
    await click(page, 'Apply');
    await until(page, () => !document.querySelector('dialog[open]'), 'the change is applied');
  };

  // Fails if an integer key is drawn as a value, or a name hides a value.
  test('draws columns by their roles', async () => {
    await panel_shows(page, 'Sales', /512.50 Up 81.25 .* from last_year/);
    assert.deepEqual((await read_chart(page, 'Heat', 'End')).slice(1), ['1001: 4']);
  });

  // Fails if a value with a comma is split, or All selects the default.
  test('selects several values', async () => {
    await panel_shows(page, 'Fridges', /max 1001 4 ?$/);
    await click(page, 'room: lab');
    await fill(page, 'a, "b"', true);
    await panel_shows(page, 'Fridges', /max 1001 4 1002 5 ?$/);
    assert.equal(await parameter('var-room'), '{lab,"a, \\"b\\""}');
    await shows(page, /One fridge \(resets room\)\s+gone \(not found\)/);
    await check_page(page, 'several-values');
    await page.click('.choices input');
    await panel_shows(page, 'Fridges', /1001 4 1002 5 1003 6/);
    await fill(page, 'skipped', '1001, 1002');
    await panel_shows(page, 'Fridges', /max 1003 6/);
    await fill(page, 'hall', true);
    await page.keyboard.press('Escape');
    await panel_shows(page, 'Fridges', /max 1003 6/);
  });

  // Fails if a link loses the range, a variable or the row.
  test('follows links', async () => {
    await (await element(page, `${panel('Fridges')} tbody td`)).click();
    await click(page, 'Open One fridge');
    await panel_shows(page, 'Chosen', /hall\/1003/);
    await click(page, 'site');
    await panel_shows(page, 'Fridges', /max 1003 6/);
    assert.deepEqual([await parameter('range'), await parameter('var-room')], ['6h', '{hall}']);
  });

  // Fails if the editor loses a setting, or its preview ignores a role.
  test('edits them', async () => {
    await click(page, 'Edit');
    await click(page, 'Settings and variables');
    await fill(page, 'Links', 'detail');
    await fill(page, 'Several values', false);
    await fill(page, 'Several values', true);
    await fill(page, 'Default value', 'lab, hall');
    await apply();
    await click(page, 'Edit Sales');
    await element(page, 'dialog [placeholder=this_year]');
    await fill(page, 'Value columns', 'last_year');
    await until(page, () => document.querySelector('dialog .fig').innerText === '431.25', 'the preview has the other value');
    await apply();
    await click(page, 'Save');
    assert.match(await submit(page), /links = 'detail'[^]*room text\[\] DEFAULT '{lab,hall}'[^]*values = 'last_year'/);
    await panel_shows(page, 'Fridges', /max 1001 4 1003 6/);
    assert.equal((await saved(page, 'Fridges', 'Save as CSV')).text, 'fridge,max\r\n1001,4\r\n1003,6\r\n');
  });

  // Fails if an alert gets the text of the URL instead of an array.
  test('passes All and a single value to an alert', async () => {
    await page.goto(new URL('?var-room=&var-skipped=1001', page.url()).href);
    await panel_shows(page, 'Fridges', /max 1002 5 1003 6/);
    await choose(page, 'Fridges', 'Create alert');
    await shows(page, /CAST\(NULL AS text\[\]\)[^]*CAST\('\{1001\}' AS integer\[\]\)/);
  });

  // Fails if a selection or a label means something else than it appears to.
  test('says what a panel or a link leaves out', async () => {
    page = await fixture.page('/dashboards/notes?range=1h&var-room=a&var-room=b&var-fridge=1&var-fridge=2', {
      zone: 'Asia/Tokyo',
    });
    await shows(page, /fridge takes one value[^]*\{a,b\}1/);
    await panel_shows(page, 'Local', /time range in UTC/);
    await panel_shows(page, 'Zoned', / old \D*3(?!.*UTC)/);
    await panel_shows(page, 'Future', /The rows after it are from 5 Apr 2099\./);
    await click(page, 'Show all time');
    await panel_shows(page, 'Weeks', /6 others/);
    assert.match((await read_chart(page, 'Weeks', 'Home', 'ArrowUp')).join(), /^26 Dec 2011 – 1 Jan 2012,.*no list of records/);
    assert.equal((await read_chart(page, 'Runs', 'Home'))[1], '1 Jan 2016 00:00:00: 1');
    const figures = await element(page, `${panel('Trend')} .figures:has(.trend)`);
    assert.ok(await figures.evaluate((list) => list.offsetHeight <= list.parentElement.clientHeight));
    await (await element(page, `${panel('Chosen')} tbody td`)).click();
    await shows(page, /does not select this row's room/);
  });
});
