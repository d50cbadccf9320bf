// The SQL page: editing, running and exporting.
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { check_page, click, in_editor } from './check_page.mjs';
import { number, text, texts, until } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { open_shop, stop_shop } from './shop.mjs';
import { eventually } from './waiting.mjs';

const kSource = 'topics.shop.events';
const kCompletionDelay = 80; // ms; the editor ignores a key that comes sooner after the completion list has opened

const type = async (page, sql) => {
  await (await in_editor(page)).click();
  await page.keyboard.down('Control');
  await page.keyboard.press('a');
  await page.keyboard.up('Control');
  await page.keyboard.press('Backspace'); // typing over highlighted text makes the browser try an inline style
  await page.keyboard.sendCharacter(sql); // all at once, like an input method
};
const run = async (page) => {
  await page.keyboard.press('Escape'); // closes the completion list, if it is open
  await page.keyboard.down('Control');
  await page.keyboard.press('Enter');
  await page.keyboard.up('Control');
};
const ended = (page) =>
  until(page, () => / in [\d.]+ s/.test(document.querySelector('#ostat')?.innerText), 'the query has ended');
const editor_text = (page) => page.$$eval('.ed >>> .cm-line', (lines) => lines.map((line) => line.textContent).join('\n'));

describe('sql', () => {
  let fixture;
  before(async () => (fixture = await open_shop()));
  afterEach(() => fixture.close_pages());
  after(() => stop_shop()); // no later suite uses it

  // Fails if rows are missing, altered or ordered differently from the node's response.
  test('rows match the API', async () => {
    const { rows } = await fixture.ask('/views/conversion?order=window_start&limit=2');
    const page = await fixture.page('/sql');
    await type(page, `SELECT window_start, views FROM conversion ORDER BY window_start LIMIT ${rows.length}`);
    await run(page);
    await ended(page);
    const shown = await page.$$eval('.rows .pick', (all) => all.map((row) => [...row.cells].map((cell) => cell.innerText)));
    assert.deepEqual(
      shown.map(([start]) => Date.parse(start)),
      rows.map((row) => Date.parse(row.window_start)),
    );
    assert.equal(number(shown[0][1]) >= Number(rows[0].views), true);
    assert.deepEqual(page.problems, []);
  });

  // Fails if all rows are in the DOM at once, or later rows cannot be reached by keyboard.
  test('a large result is virtualized', async () => {
    const page = await fixture.page('/sql');
    await type(page, 'SELECT n FROM generate_series(1, 5000) AS n');
    await run(page);
    await ended(page);
    assert.match(await text(page, '#ostat'), /^5,000 rows/);
    const in_page = () => page.$$eval('.rows .pick', (rows) => rows.length);
    assert.ok((await in_page()) < 100, `${await in_page()} rows are in the page`);
    await page.focus('.rows');
    await page.keyboard.press('End');
    await until(page, () => document.querySelector('.rows .pick[aria-rowindex="5001"].on'), 'the last row is selected');
    assert.equal(await text(page, '.whole h2'), 'Row 5000');
    assert.ok((await in_page()) < 100);
    assert.deepEqual(page.problems, []);
  });

  // Fails if the error position is not shown, or the suggested name is inserted in the wrong place.
  test('an error has a position and a button that fixes it', async () => {
    const page = await fixture.page('/sql');
    await type(page, `SELECT produkt FROM ${kSource} LIMIT 3`);
    await run(page);
    await until(page, () => document.querySelector('.err pre'), 'the error is shown');
    const [line, caret] = (await text(page, '.err pre')).split('\n');
    assert.equal(caret.indexOf('^'), line.indexOf('produkt'));
    assert.deepEqual(await page.$$eval('.ed >>> .cm-wrong', (marks) => marks.map((mark) => mark.textContent)), ['produkt']);
    const use = await page.$('.fix button');
    const name = (await use.evaluate((button) => button.innerText)).replace('Use ', '');
    await use.click();
    assert.equal(await editor_text(page), `SELECT ${name} FROM ${kSource} LIMIT 3`);
  });

  // Fails if names are not completed.
  test('names are completed', async () => {
    const page = await fixture.page('/sql');
    const options = () => page.$$eval('.ed >>> .cm-completionLabel', (all) => all.map((one) => one.textContent));
    const offers = (name) => eventually(async () => (await options()).includes(name), `${name} is offered`);
    await until(page, () => document.querySelectorAll('.names .l').length > 5, 'the relations are known');
    await type(page, 'SELECT * FROM ');
    await page.keyboard.type('views_');
    await offers('views_per_user');
    await in_editor(page, '.cm-tooltip-autocomplete:not(.cm-tooltip-autocomplete-disabled)');
    await sleep(kCompletionDelay);
    await page.keyboard.press('Enter');
    assert.equal(await editor_text(page), 'SELECT * FROM views_per_user');
    await page.keyboard.type(' WHERE use');
    await offers('user_id');
    await page.keyboard.type('r_id = width_b');
    await offers('width_bucket'); // from pg_proc
  });

  // Fails if a query that was run is missing from the history.
  test('keeps a query history', async () => {
    const page = await fixture.page('/sql');
    await type(page, `SELECT count(*) FROM conversion`);
    await run(page);
    await ended(page);
    await type(page, `SELECT count(*) FROM carts`);
    await run(page);
    await ended(page);
    await page.reload();
    await until(page, () => document.querySelectorAll('.past .l').length === 2, 'both are listed');
    assert.deepEqual(await texts(page, '.past .l'), ['SELECT count(*) FROM carts', 'SELECT count(*) FROM conversion']);
    await in_editor(page);
    await page.$$eval('.past .l', (all) => all[1].click());
    assert.equal(await editor_text(page), 'SELECT count(*) FROM conversion');
  });

  // Fails if the exported rows differ from the displayed ones, or cells are not quoted.
  test('rows as CSV and JSON', async () => {
    const page = await fixture.page('/sql');
    await page
      .browserContext()
      .overridePermissions(fixture.url, ['clipboard-read', 'clipboard-write', 'clipboard-sanitized-write']);
    await type(page, `SELECT _partition, _offset, product, event FROM ${kSource} LIMIT 2`);
    await run(page);
    await ended(page);
    const shown = await page.$$eval('.rows .pick', (all) => all.map((row) => [...row.cells].map((cell) => cell.innerText)));
    const copied = async (form) => {
      await page.select('select[aria-label="Export format"]', form);
      await page.$$eval('.out-h button', (all) => all.find((button) => button.innerText === 'Copy').click());
      await until(page, (name) => document.querySelector('[aria-live]').innerText.endsWith(name), 'it is copied', form);
      return page.evaluate(() => navigator.clipboard.readText());
    };
    const csv = await copied('CSV');
    assert.equal(
      csv.replaceAll('\r', ''),
      ['_partition,_offset,product,event', ...shown.map((row) => row.join(',')), ''].join('\n'),
    );
    const json = JSON.parse(await copied('JSON'));
    assert.deepEqual(
      json.map((row) => [String(row._partition), String(row._offset), row.product, row.event]),
      shown,
    );
    const files = mkdtempSync(join(tmpdir(), 'weir-saved-'));
    const wire = await page.createCDPSession();
    await wire.send('Page.setDownloadBehavior', { behavior: 'allow', downloadPath: files });
    await page.$$eval('.out-h button', (all) => all.find((button) => button.innerText === 'Save').click());
    const file = join(files, 'rows.json');
    assert.deepEqual(await eventually(() => JSON.parse(readFileSync(file, 'utf8')), 'the file is saved'), json);
    rmSync(files, { recursive: true });
  });
});

describe('sql that changes the node or runs long', () => {
  const node = new RealNode();
  let fixture;
  before(async () => {
    fixture = await node.start();
    await node.produce('numbers', [{ n: 1 }]);
    await node.sql(`CREATE SOURCE numbers (n bigint) WITH (topic = 'numbers', format = 'json');
                    CREATE MATERIALIZED VIEW total AS SELECT sum(n) AS total FROM numbers;
                    CREATE VIEW unused AS SELECT n FROM numbers`);
  });
  afterEach(() => fixture.close_pages());
  after(() => node.stop());

  // Fails if no rows are shown before the query ends, or Stop leaves the query running.
  test('a running query shows its rows and can be stopped', async () => {
    const running = async () => (await node.sql("SELECT query FROM pg_stat_activity WHERE query LIKE 'SUBSCRIBE%'")).length;
    const page = await fixture.page('/sql');
    await type(page, 'SUBSCRIBE total');
    await run(page);
    await until(page, () => /so far/.test(document.querySelector('#ostat').innerText), 'the progress is shown');
    await until(page, () => document.querySelector('.rows .pick'), 'rows are shown already');
    assert.equal(await running(), 1);
    await click(page, 'Stop');
    await until(page, () => /Stopped/.test(document.querySelector('#ostat').innerText), 'it has stopped');
    await until(page, () => document.querySelector('.acts .main').innerText === 'Run', 'another can be run');
    await eventually(async () => (await running()) === 0, 'the node has ended the query');
    assert.deepEqual(page.problems, []);
  });

  // Fails if an edit that loses history runs unasked, the dialog omits a sink or an alert, or a button has another's effect.
  test('an edit with outside effects is reviewed first', async () => {
    const view = (least) =>
      `CREATE OR REPLACE MATERIALIZED VIEW revenue AS SELECT day, sum(n) AS n FROM orders WHERE n > ${least} GROUP BY day`;
    const order = (...days) =>
      node.produce(
        'orders',
        days.map((day) => ({ day, n: 10 })),
      );
    const has_days = (relation, days) =>
      eventually(
        async () => (await node.sql(`SELECT day FROM ${relation} ORDER BY day`)).join() === days,
        `${relation} has the days ${days}`,
      );
    await order(1, 2);
    await node.sql(`CREATE SOURCE orders (day int, n int) WITH (topic = 'orders'); ${view(0)}`);
    await node.sql(`CREATE SINK warehouse FROM revenue WITH (topic = 'exported');
                    CREATE ALERT low AS SELECT day FROM revenue WHERE n < 5`);
    await node.sql("CREATE SOURCE exported (day int PRIMARY KEY, n bigint) WITH (topic = 'exported')");
    await has_days('exported', '1,2');
    await node.weir(['topic', 'delete-records', 'orders', '--before', '1']);

    const page = await fixture.page('/sql');
    const edit = async (least) => {
      await type(page, view(least));
      await run(page);
      await until(page, () => document.querySelector('dialog[open] li'), 'the changes are listed');
    };
    const choose = async (button) => {
      await click(page, button);
      await until(page, () => document.querySelector('.acts .main').innerText === 'Run', 'the run has ended');
    };
    await edit(1);
    const listed = await text(page, 'dialog[open] ul');
    for (const effect of [/revenue.*loss.*orders/, /warehouse[^]*exported/, /alert low/i]) assert.match(listed, effect);
    await check_page(page, 'sql-review');
    await choose('Cancel');
    assert.match((await fixture.ask('/views')).objects.find(({ name }) => name === 'revenue').sql, /n > 0/);

    await edit(1);
    await choose('Apply');
    await has_days('revenue', '2');
    await order(3);
    await has_days('exported', '1,2,3');

    await node.sql('ALTER MATERIALIZED VIEW revenue REVERT');
    await edit(2);
    await choose('Apply and accept');
    assert.match(await text(page, '.done'), /CREATE MATERIALIZED VIEW/);
    await has_days('exported', '2,3');
    assert.deepEqual(page.problems, []);
  });

  // Fails if a statement without rows shows no result, or the plan belongs to different SQL.
  test('shows DDL results and plans', async () => {
    const page = await fixture.page('/sql');
    await type(page, 'DROP VIEW unused');
    await run(page);
    await until(page, () => document.querySelector('.done'), 'it is done');
    assert.equal(await text(page, '.done'), 'DROP VIEW, done.');
    await type(page, 'SELECT n * 417 FROM numbers');
    await run(page);
    await ended(page);
    await page.focus('#t-plan');
    await page.keyboard.press('Enter');
    await until(page, () => /417/.test(document.querySelector('#p-plan pre')?.innerText), 'the plan is shown');
  });
});
