// The dashboard editor, "Chart this", and the chart of a query result.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { check_page, click, fill, in_editor, shows, submit } from './check_page.mjs';
import { element, text, texts, until } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { eventually } from './waiting.mjs';

const type_query = async (page, sql) => {
  await (await in_editor(page)).focus();
  await with_control(page, 'a');
  await page.keyboard.press('Backspace');
  await page.keyboard.sendCharacter(sql);
};
const with_control = async (page, key) => {
  await page.keyboard.down('Control');
  await page.keyboard.press(key);
  await page.keyboard.up('Control');
};
const apply = async (page) => {
  await click(page, 'Apply');
  await until(page, () => !document.querySelector('dialog[open]'), 'the change is applied');
};
const titles_are = (page, expected) =>
  until(
    page,
    (joined) => [...document.querySelectorAll('.move')].map((one) => one.textContent.trim()).join('|') === joined,
    `the panels are ${expected}`,
    expected.join('|'),
  );
const drag = async (page, selector, to) => {
  const { x, y, width, height } = await (await page.$(selector)).boundingBox();
  const from = [x + width / 2, y + height / 2];
  await page.mouse.move(...from);
  await page.mouse.down();
  await page.mouse.move(...to(...from), { steps: 2 });
  await page.mouse.up();
};
const previewed = (page) =>
  until(page, () => document.querySelector('dialog .preview[aria-busy=false] .body'), 'the preview is drawn');
const choices = (page) =>
  page.$$eval('dialog select', (all) => Object.fromEntries(all.map((one) => [one.labels[0].firstChild.textContent, one.value])));
const create = async (page, verb) => {
  await click(page, verb);
  await shows(page, /The chart is on the dashboard/);
};

describe('editor', () => {
  const node = new RealNode();
  let fixture;
  const stored = (name) => fixture.ask('/api/dashboards/' + encodeURIComponent(name));
  const panel_rows = async (name, index = 0) => {
    const { sql } = (await stored(name)).panels[index];
    await node.sql(`REFRESH MATERIALIZED VIEW ${/FROM (\w+)/.exec(sql)[1]}`);
    return (await node.sql(`SELECT * FROM (${sql}) AS panel ORDER BY 1, 2`)).map((row) => Object.values(row));
  };

  before(async () => {
    fixture = await node.start();
    await node.produce('heat', [
      { room: 'lab', celsius: 20 },
      { room: 'lab', celsius: 22 },
      { room: 'hall', celsius: 15 },
    ]);
    await node.sql('CREATE MATERIALIZED VIEW rooms AS SELECT room, max(celsius) AS celsius FROM topics.heat GROUP BY room');
  });
  afterEach(() => fixture.close_pages());
  after(() => node.stop());

  // Fails if the late close event of a dialog closes the next one.
  test('a dialog opens right after another has closed', async () => {
    const page = await fixture.page('/dashboards?edit');
    await click(page, 'Settings and variables');
    await element(page, 'dialog[open]');
    const title = await page.evaluate(async () => {
      document.querySelector('dialog[open]').close();
      await Promise.resolve();
      const add = [...document.querySelectorAll('main button')].find((one) => one.textContent === 'Add panel');
      add.click();
      await new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)));
      return document.querySelector('dialog[open] h2')?.textContent;
    });
    assert.equal(title, 'Add panel');
  });

  // Fails if an action of the editor, or its undoing, is missing from the stored statement, or a caret points at the wrong word.
  test('builds a dashboard', async () => {
    const page = await fixture.page('/dashboards?edit');
    await shows(page, /has no panels yet/);
    await click(page, 'Settings and variables');
    await click(page, 'Add variable');
    await fill(page, 'Name', 'room');
    await fill(page, 'Default value', 'lab');
    await check_page(page, 'editor-settings');
    await apply(page);

    await click(page, 'Add panel');
    await fill(page, 'Title', 'A');
    await fill(page, 'Kind', 'number');
    await type_query(page, '  SELECT celsis FROM rooms');
    await in_editor(page, '.cm-wrong');
    assert.equal(await page.$eval('.ed >>> .cm-wrong', (mark) => mark.textContent), 'celsis');
    await type_query(page, 'SELECT 1); DROP VIEW rooms; SELECT (1');
    await shows(page, /Enter a single query/);
    await type_query(page, 'SELECT celsius FROM rooms WHERE room = :room; -- one room');
    await fill(page, 'Unit', '°C');
    await shows(page, /22.°C/);
    await check_page(page, 'editor-panel');
    await apply(page);

    await click(page, 'Duplicate A');
    await click(page, 'Edit A (copy)');
    await fill(page, 'Title', 'B');
    await fill(page, 'Kind', 'bar');
    await type_query(page, 'SELECT room, celsius FROM rooms');
    await fill(page, 'Thresholds', '> 7,5');
    await click(page, 'Apply');
    await shows(page, /Write 7\.5 for one number/);
    await fill(page, 'Thresholds', '');
    await apply(page);
    await page.focus('[aria-label="Move B"]');
    await page.keyboard.press('ArrowLeft');
    await titles_are(page, ['B', 'A']);
    const target = await (await page.$('[data-panel="1"]')).boundingBox();
    await drag(page, '[aria-label="Move B"]', () => [target.x + 40, target.y + 60]);
    await titles_are(page, ['A', 'B']);
    await drag(page, '[aria-label="Resize A"]', (x, y) => [x + 205, y + 80]);
    await page.focus('[aria-label="Resize A"]');
    await page.keyboard.press('ArrowLeft');
    await click(page, 'Remove B');
    await with_control(page, 'z');
    await click(page, 'Redo');
    await titles_are(page, ['A']);
    await click(page, 'Undo');
    await shows(page, /hall/);
    await check_page(page, 'editor');

    await click(page, 'Save');
    await fill(page, 'Name', 'rooms');
    await click(page, 'Save');
    await shows(page, /already exists/);
    await fill(page, 'Name', 'built');
    await submit(page);
    await until(page, () => location.pathname + location.search === '/dashboards/built', 'the dashboard is shown');
    const { variables, panels } = await stored('built');
    assert.deepEqual(
      variables.map((one) => [one.name, one.default]),
      [['room', 'lab']],
    );
    assert.deepEqual(
      panels.map(({ kind, title, options }) => [kind, title, options]),
      [
        ['number', 'A', { unit: '°C', width: '4', height: '6' }],
        ['bar', 'B', { unit: '°C' }],
      ],
    );
  });

  // Fails if printing and parsing a definition changes it, or if the exported statement does not recreate it.
  test('the printed statement has the same definition', async () => {
    const name = `it's "odd"/ ?#%`;
    const identifier = `"it's ""odd""/ ?#%"`;
    await node.sql(`CREATE DASHBOARD ${identifier} WITH (title = 'a''b\\', time_range = '1 hour') (
      variable "Select" integer DEFAULT -5 AS SELECT 1 /* a /* nested */ ; comment */ AS "a;b",
      variable empty DEFAULT '',
      line 'x'', y -- z' WITH (min = -1.5, separate = true, unit = '5') AS SELECT now(), :"Select" -- why; )
        + 1, $q$it's ); $q$ AS a, E'\\');' AS b,
      text '' WITH (template = 'two
  lines'),
      firings 'Firings' WITH (limit = 3),
      table 'Last' AS SELECT room, celsius FROM rooms ORDER BY room, celsius -- the end
    )`);
    const definition = async () => ({ ...(await stored(name)), sql: null, version: null });
    const original = await definition();
    const page = await fixture.page(`/dashboards/${encodeURIComponent(name)}?edit`);
    await click(page, 'Export');
    const exported = await (await element(page, 'dialog .code')).evaluate((code) => code.textContent);
    await click(page, 'Close');
    await click(page, 'Delete');
    assert.equal(await (await element(page, 'dialog [type=submit]')).evaluate((button) => button.disabled), true);
    await fill(page, 'Type', name);
    await submit(page);
    await assert.rejects(stored(name), /404/);
    await node.sql(exported);
    assert.deepEqual(await definition(), original);
  });

  // Fails if edits are lost without a question, another user's change is overwritten unasked, or the file is not mentioned.
  test('protects unsaved and concurrent changes', async () => {
    const load = (title) =>
      fetch(node.url + '/sql?unit=plant.sql', {
        method: 'POST',
        headers: { 'content-type': 'application/sql' },
        body: `CREATE DASHBOARD filed (number '${title}' AS SELECT 1)`,
      });
    await load('Old');
    const page = await fixture.page('/dashboards/filed?edit');
    await shows(page, /loaded from plant\.sql/);
    await click(page, 'Duplicate Old');
    const questions = [];
    page.on('dialog', (dialog) => questions.push(dialog.message()) && dialog.dismiss());
    await click(page, 'Close');
    await eventually(() => questions.length, 'the page asks');
    await titles_are(page, ['Old', 'Old (copy)']);

    await load('Theirs');
    await click(page, 'Save');
    await element(page, 'dialog[open]');
    await click(page, 'Save');
    await shows(page, /was changed after you opened the editor/);
    assert.equal((await stored('filed')).panels[0].title, 'Theirs');
    await fill(page, 'Overwrite', true);
    await submit(page);
    assert.equal((await stored('filed')).panels.length, 2);
    assert.equal(questions.length, 1);
  });

  // Fails if old, unsorted rows with day-first dates are dropped or misread, if a name collides, or if the chart is not live.
  test('charts a CSV file', async () => {
    const days = [14, 2, 9, 3, 11, 1, 7, 12, 5, 13, 4, 10, 6, 8];
    const lines = days.flatMap((day) => [`${day},${day}/03/2021,North,${day}.5`, `${day + 20},${day}/03/2021,South,${20 - day}`]);
    const body = ['id,Order date,Region,Net amount', ...lines].join('\n');
    await fetch(node.url + '/topics/sales-2021', { method: 'POST', headers: { 'content-type': 'text/csv' }, body });
    await node.sql('CREATE VIEW sales_2021 AS SELECT * FROM rooms; CREATE VIEW sales_2021_source AS SELECT * FROM rooms');

    const page = await fixture.page('/topics/sales-2021', { zone: 'America/New_York' });
    await click(page, 'Chart this');
    await previewed(page);
    assert.deepEqual(await choices(page), {
      Value: 'net amount',
      Aggregate: 'sum',
      Series: 'region',
      Time: 'order date',
      Interval: '1 day',
      Keep: '',
      'Zone of the data': 'America/New_York',
      Dashboard: '',
    });
    await shows(page, /indefinitely, so it grows by about 732 rows/);
    await check_page(page, 'chart-this');
    await create(page, 'Create chart');
    await check_page(page, 'chart-this-created');
    const rows = await panel_rows('sales_2021_2');
    assert.equal(rows.length, 28);
    assert.deepEqual([Date.parse(rows[0][0]), rows[0][1], Number(rows[0][2])], [Date.parse('2021-03-01T05:00Z'), 'North', 1.5]);

    await click(page, 'Open dashboard');
    await shows(page, /Sum of net amount per day by region[^]*South/);
    await node.produce('sales-2021', [{ 'Order date': '2020-01-02', Region: 'West', 'Net amount': 3 }]);
    await shows(page, /West/);
    await click(page, 'Menu of Sum of net amount per day by region');
    await click(page, 'Create alert');
    await shows(page, /once for each region[^]*WHERE sum_net_amount > 19\s/);
  });

  // Fails if a text cell hides decimal commas, a part of the time is the series, a short year is misread, or old rows fire unannounced.
  test('charts a German spreadsheet', async () => {
    const upload = (lines) =>
      fetch(node.url + '/topics/cold?text-columns=Datum', {
        method: 'POST',
        headers: { 'content-type': 'text/csv' },
        body: ['Datum;Uhrzeit;Raum;Grad', ...lines].join('\n'),
      });
    const days = [13, 14, 15, 16, 17].flatMap((day) => [`${day}.11.2020;08:30;Labor;8,4`, `${day}.11.2020;20:30;Plasma;-20,1`]);
    await upload([...days, '18.11.2020;08:30;Labor;defekt', '18.11.2020;20:30;Plasma;']);
    const page = await fixture.page('/topics/cold?chart', { zone: 'Europe/Berlin' });
    await previewed(page);
    const { Value, Series } = await choices(page);
    assert.deepEqual([Value, Series], ['grad', 'raum']);
    await shows(page, /is not a number: 1 record[^]*is empty: 1 record/);
    await check_page(page, 'chart-this-german');
    await create(page, 'Create chart');
    await upload(['22.12.20;08:30;Labor;14,5', '23.12.2020;08:30;Labor;7,5']);
    const values = (await panel_rows('cold')).map((row) => row[2] && Number(row[2]));
    assert.deepEqual([values.length, values[0], values.at(-1)], [13, 8.4, 7.5]);
    await click(page, 'Open dashboard');
    await shows(page, /unexpected time format: 22\.12\.20 08:30/);
    await node.produce('cold', [{ Tag: '24.12.2020', Uhrzeit: '08:30', Raum: 'Labor', Grad: '9,5' }]);
    await shows(page, /the time is missing: datum[^]*The newest rows have no value: Plasma since 18 Nov 2020/);

    const { sql } = (await stored('cold')).panels[0];
    await page.goto(`${fixture.url}/alerts/new#${encodeURIComponent(`${sql}\nWHERE avg_grad > 8`)}`);
    await shows(page, /5 rows match now/);
    await fill(page, 'Name', 'warm');
    await click(page, 'Remove E-mail');
    await click(page, 'Create alert');
    await shows(page, /Why[^]*avg_grad 8\.4[^]*has no receiver/);
    await shows(page, /0 firings were sent today/);
  });

  // Fails if nested fields or Unix times are not offered, if bad records go unmentioned, or if the dashboard's range hides the chart.
  test('adds a chart of nested fields to an existing dashboard', async () => {
    const reading = (minute, watts) => ({ meta: { ts: 1_600_000_020_000 + minute * 60_000 }, "it's": { Watts: watts } });
    await node.produce('power', [...Array.from({ length: 20 }, (_, i) => reading(i, i)), reading(3, 'n/a'), { other: 1 }]);
    await node.sql("CREATE DASHBOARD recent WITH (time_range = '5 minutes') (number 'One' AS SELECT 1)");
    const page = await fixture.page('/topics/power?chart', { zone: 'UTC' });
    await previewed(page);
    const { Value, Time, Interval } = await choices(page);
    assert.deepEqual([Value, Time, Interval], ["it's.Watts", 'meta.ts (Unix milliseconds)', '1 minute']);
    await shows(page, /1 of 22 records[^]*is not a number: 1 record/);
    await fill(page, 'Dashboard', 'recent');
    await shows(page, /range of 5 minutes has none of this data/);
    await create(page, 'Create chart');
    assert.equal((await stored('recent')).options.time_range, 'all');
    assert.deepEqual(
      (await panel_rows('recent', 1)).map((row) => Number(row[1])),
      [...Array(20).keys()],
    );

    await click(page, 'Close');
    await until(page, () => !location.search, 'the dialog has closed');
    await click(page, 'Chart this');
    await shows(page, /reads the existing source power_source/);
  });

  // Fails if the kind is not guessed, or if the panel scans the topic or loses the query's order.
  test('charts a query result and adds it to a dashboard', async () => {
    const sql = 'SELECT room, count(*) FROM topics.heat GROUP BY room ORDER BY count(*) DESC; -- by room';
    const page = await fixture.page('/sql#' + encodeURIComponent(sql));
    await shows(page, /2 rows in/);
    await click(page, 'Chart');
    assert.equal(await (await element(page, '#p-chart select')).evaluate(({ value }) => value), 'bar');
    await check_page(page, 'sql-chart');
    await fill(page, 'Kind of chart', 'funnel');
    await click(page, 'Add to dashboard');
    await fill(page, 'Name of the dashboard', 'rooms');
    await shows(page, /already exists/);
    await fill(page, 'Name of the dashboard', 'counts');
    await check_page(page, 'sql-add-to-dashboard');
    await create(page, 'Add');
    const [{ kind, sql: query }] = (await stored('counts')).panels;
    assert.deepEqual([kind, query], ['funnel', 'SELECT * FROM count_view ORDER BY count DESC']);
  });

  // Fails if an empty topic, a missing dashboard or a lost connection is not explained, or if a failed save loses the draft.
  test('explains what is missing', async () => {
    await node.weir(['topic', 'create', 'empty']);
    await shows(await fixture.page('/topics/empty?chart'), /no records with fields yet/);
    await shows(await fixture.page('/dashboards/absent?edit'), /could not be opened[^]*does not exist/);

    await node.sql("CREATE DASHBOARD offline (number 'One' AS SELECT 1)");
    const page = await fixture.page('/dashboards/offline?edit');
    await click(page, 'Duplicate One');
    await node.kill();
    await click(page, 'Save');
    await element(page, 'dialog[open]');
    await click(page, 'Save');
    await element(page, 'dialog .err');
    assert.match(await text(page, 'dialog .err'), /did not respond/);
    assert.equal((await texts(page, '.move')).length, 2);
    await node.restart();
    await submit(page);
    assert.equal((await stored('offline')).panels.length, 2);
  });
});
