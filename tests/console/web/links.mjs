// Console links and exported rows, on a real node. Neither may trigger an action that the user did not request.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { in_editor } from './check_page.mjs';
import { text, until } from './fixture.mjs';
import { RealNode } from './node.mjs';

const link = (sql) => '/sql#' + encodeURIComponent(sql);
const click = (page, selector, label) =>
  page.$$eval(selector, (all, wanted) => all.find((button) => button.innerText === wanted).click(), label);
const has_rows = (page) =>
  until(page, () => / in [\d.]+ s/.test(document.querySelector('#ostat').innerText), 'the query has ended');
const is_held = (page) => until(page, () => document.querySelector('#held'), 'the page says that the statement was not run');

describe('links and CSV', () => {
  const node = new RealNode();
  let fixture;

  const sql = (body) => node.sql(body);
  const state = async () => [
    (await fixture.ask('/views')).objects.map(({ name }) => name).sort(),
    await sql('SELECT id FROM items'),
  ];
  const kUntouched = [['items', 'kept'], [[1]]];

  before(async () => {
    fixture = await node.start();
    await sql('CREATE TABLE items (id int PRIMARY KEY); CREATE VIEW kept AS SELECT id FROM items');
    await sql('INSERT INTO items VALUES (1)');
  });
  afterEach(() => fixture?.close_pages());
  after(() => node.stop());

  // Fails if a link to a query does not show its rows.
  test('a link runs a query', async () => {
    const page = await fixture.page(link("SELECT id, 'DROP VIEW kept' AS words FROM items"));
    await has_rows(page);
    assert.match(await text(page, '#ostat'), /^1 row/);
  });

  // Fails if opening a link changes anything, or if Run does not.
  test('a link that changes something waits for Run', async () => {
    for (const statement of ['DROP VIEW kept', 'SELECT 1; DELETE FROM items', 'SELECT pg_terminate_backend(1)']) {
      await is_held(await fixture.page(link(statement)));
      await fixture.close_pages();
    }
    const page = await fixture.page(link('CREATE VIEW made AS SELECT id FROM items'));
    await is_held(page);
    assert.deepEqual(await state(), kUntouched);
    await click(page, '.acts button', 'Run');
    await until(page, () => document.querySelector('.done') && !document.querySelector('#held'), 'it is done');
    await sql('DROP VIEW made');
  });

  // Fails if the condition in a topic's URL can carry a second statement.
  test('a link to records changes nothing', async () => {
    const page = await fixture.page(
      '/topics/items#' + new URLSearchParams({ start: 'oldest', where: 'true); DELETE FROM items WHERE (true' }),
    );
    await until(page, () => /syntax error/.test(document.querySelector('.err').innerText), 'the search is rejected');
    assert.deepEqual(await state(), kUntouched);
  });

  // Fails if the Plan tab, which prefixes only the first statement with EXPLAIN, executes the second.
  test('a plan changes nothing', async () => {
    const page = await fixture.page(link('SELECT id FROM items'));
    await has_rows(page);
    await (await in_editor(page)).focus(); // the editor is loaded on demand
    await page.keyboard.down('Control');
    await page.keyboard.press('End');
    await page.keyboard.up('Control');
    await page.keyboard.sendCharacter('; DROP VIEW kept');
    await page.click('#t-plan');
    await until(page, () => /read-only/.test(document.querySelector('#p-plan pre').innerText), 'the plan is rejected');
    assert.deepEqual(await state(), kUntouched);
  });

  // Fails if a view that skipped a record looks complete, in a query's output or in the overview.
  test('an incomplete view is marked', async () => {
    const headers = { 'content-type': 'application/json' };
    await fetch(`${fixture.url}/topics/sales`, { method: 'POST', headers, body: '{"amount":1} {"amount":"two"}' });
    await sql(
      "CREATE SOURCE sales (amount int) WITH (topic = 'sales'); CREATE MATERIALIZED VIEW total AS SELECT sum(amount) FROM sales",
    );
    const is_marked = (page) =>
      until(page, () => /skipped 1 record/.test(document.querySelector('main').innerText), 'it is marked');
    await is_marked(await fixture.page('/overview'));
    await is_marked(await fixture.page(link('SELECT * FROM total')));
    await sql('DROP SOURCE sales CASCADE');
  });

  // Fails if the notice or the warning that CREATE returns is not shown.
  test('growing state is reported', async () => {
    const statements = [
      "CREATE SOURCE visits (shopper int) WITH (topic = 'visits')",
      'CREATE SINK per_shopper AS SELECT shopper, count(*) FROM visits GROUP BY shopper',
      'CREATE MATERIALIZED VIEW every_visit AS SELECT shopper FROM visits',
    ];
    const page = await fixture.page(link(statements.join('; ')));
    await is_held(page);
    await click(page, '.acts button', 'Run');
    await until(page, () => document.querySelectorAll('.done').length === 3, 'they are done');
    assert.match(await text(page, '#p-rows'), /"per_shopper" grows with each new key.*"every_visit" has unbounded state/s);
    await sql('DROP SOURCE visits CASCADE');
  });

  // Fails if a spreadsheet would evaluate a cell or a column name, or if numbers and ordinary text are altered.
  test('CSV has no formulas', async () => {
    const cells = [
      ["'=1+1'", "'=1+1"],
      ["'+A1'", "'+A1"],
      ["'-2+3'", "'-2+3"],
      ["'@SUM(A1)'", "'@SUM(A1)"],
      ["' =1'", "' =1"],
      ["'a;=1'", "a;'=1"],
      [`'=F("a","b")'`, `"'=F(""a"",""b"")"`],
      ['-1.50', '-1.50'],
      ["'a-b=c'", 'a-b=c'],
    ];
    const page = await fixture.page(link('SELECT ' + cells.map(([value], i) => `${value} AS "=${i}"`).join(', ')));
    await page
      .browserContext()
      .overridePermissions(fixture.url, ['clipboard-read', 'clipboard-write', 'clipboard-sanitized-write']);
    await has_rows(page);
    await click(page, '.out-h button', 'Copy');
    await until(page, () => document.querySelector('[aria-live]').innerText.endsWith('CSV'), 'it is copied');
    const lines = (await page.evaluate(() => navigator.clipboard.readText())).split(/\r?\n/);
    assert.deepEqual(lines, [cells.map((_, i) => `'=${i}`).join(','), cells.map(([, saved]) => saved).join(','), '']);
  });
});
