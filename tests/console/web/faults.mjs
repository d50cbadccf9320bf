// What all pages do when the node is empty or gone, and with hostile text.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { check_page, click, in_editor, shows } from './check_page.mjs';
import { element, until } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { eventually } from './waiting.mjs';

const kPages = [
  'overview',
  'topics',
  'groups',
  'nodes',
  'pipelines',
  'sql',
  'dashboards',
  'alerts',
  'inbox',
  'schemas',
  'security',
];

const open = async (page, name) => {
  await page.$eval(`.nav a[href="/${name}"]`, (link) => link.click());
  await until(
    page,
    (name) => document.querySelector('main h1').textContent.toLowerCase().includes(name),
    `${name} is open`,
    name,
  );
};

describe('faults', () => {
  const node = new RealNode();
  let fixture;
  before(async () => (fixture = await node.start()));
  afterEach(() => fixture.close_pages());
  after(() => node.stop());

  // Fails if a page of an empty node shows an error, or a page without a connection looks live or needs a reload afterwards.
  test('every page works on an empty node, says when it is disconnected, and resumes', async () => {
    const page = await fixture.page('/overview');
    for (const name of kPages) {
      await open(page, name);
      await until(page, () => !document.querySelector('main [role=alert]'), `${name} has no error`);
    }
    await node.kill();
    await until(page, () => /Disconnected/.test(document.querySelector('#inflow').textContent), 'the page is disconnected');
    for (const name of kPages) {
      await open(page, name);
      await until(page, () => document.querySelector('main [role=alert]'), `${name} says that it is disconnected`);
    }
    await check_page(page, 'disconnected');
    await open(page, 'topics');
    await node.restart();
    await node.produce('after.restart', [{ n: 1 }]);
    await shows(page, /after\.restart/);
    await until(page, () => !document.querySelector('main [role=alert]'), 'the notice is gone');
  });

  // Fails if a page shows an empty box without an explanation when the editor's download fails, or has no editor when it is slow.
  test('the SQL editor arrives late or not at all', async () => {
    const open_sql = (page) => open(page, 'sql');
    const open_panel = (page) => click(page, 'Add panel');
    for (const [path, show_editor] of [
      ['/overview', open_sql],
      ['/dashboards?edit', open_panel],
    ]) {
      for (const arrives of [true, false]) {
        const page = await fixture.tab();
        let download;
        page.on('request', (request) => (/\/editor-[^/]*\.js$/.test(request.url()) ? (download = request) : request.continue()));
        await page.setRequestInterception(true); // before the first request, because one that is under way could be lost
        await page.goto(fixture.url + path);
        await element(page, 'main .say');
        await show_editor(page);
        await eventually(() => download, 'the editor is requested');
        await download[arrives ? 'continue' : 'abort']();
        await (arrives ? in_editor(page) : shows(page, /could not be loaded/));
      }
    }
  });

  // Fails if any user data is interpreted as markup.
  test('user text is not interpreted as HTML', async () => {
    const evil = '<img src=x onerror=document.title=1><script>document.title=2</script>{{7*7}}';
    await node.produce('notes', [{ note: evil, [evil]: evil }]);
    await node.sql(`CREATE SOURCE notes (note text) WITH (topic = 'notes', format = 'json');
      CREATE MATERIALIZED VIEW counted AS SELECT note, count(*) AS n FROM notes GROUP BY note;
      CREATE ALERT noted AS SELECT note FROM notes NOTIFY email(to => 'a@plant.example', subject => '{{note}}', body => '{{note}}');
      CREATE DASHBOARD board (table 'Notes' AS SELECT note, n FROM counted)`);
    const { id } = await eventually(
      async () => (await fixture.ask('/api/firings')).firings.find(({ state }) => state === 'sent'),
      'it is sent',
    );
    const query = '/sql#' + encodeURIComponent('SELECT note FROM notes');
    for (const path of [`/alerts/${id}`, '/inbox', '/topics/notes', '/dashboards/board', query]) {
      const page = await fixture.page(path);
      await until(page, (words) => document.querySelector('main').innerText.includes(words), `${path} shows it`, evil);
      assert.equal(await page.$('main img'), null);
      assert.match(await page.title(), /Weir$/);
      assert.deepEqual(page.problems, []);
      await fixture.close_pages();
    }
  });
});
