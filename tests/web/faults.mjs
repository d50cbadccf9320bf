// The error and empty states of the pages. The tests use the mock node, because a real node cannot be made to fail on demand.
import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, test } from 'node:test';
import { Fixture, text, until } from './fixture.mjs';

describe('faults', () => {
  let fixture;
  beforeEach(async () => (fixture = await Fixture.open({ mocked: true })));
  afterEach(() => fixture.close());

  // Fails if the page goes blank, or needs user action, while the node restarts.
  test('a restart shows a small notice, then the page resumes', async () => {
    const page = await fixture.page('/shop');
    await until(page, () => document.querySelector('.users tbody tr'), 'there are users');
    await fixture.server.stop();
    await until(page, () => /reconnecting/.test(document.querySelector('.fresh').innerText), 'the page is reconnecting');
    assert.ok(await page.$('.users tbody tr'), 'the numbers are still there');
    assert.equal(await page.$('[role=alert]'), null);
    await fixture.server.listen();
    await until(page, () => /complete up to/.test(document.querySelector('.fresh').innerText), 'the page resumes');
  });

  // Fails if stale numbers look live.
  test('stopped views are reported with the reason', async () => {
    fixture.mock.set('stopped');
    const page = await fixture.page('/shop');
    assert.match(await text(page, '[role=alert]'), /stopped.*partition 4 is offline.*Stored events are safe/s);
    assert.ok(await page.$('.shop.stale'));
    const overview = await fixture.page('/overview');
    await until(overview, () => document.querySelector('.ask'), 'the overview lists an issue');
  });

  // Fails if an empty page shows no command to run.
  test('an empty node shows commands to start with', async () => {
    fixture.mock.set('bare');
    for (const path of ['/overview', '/shop', '/alerts', '/inbox']) {
      const page = await fixture.page(path);
      await until(page, () => /weir demo run/.test(document.querySelector('.blank')?.innerText), `${path} names the demo`);
      assert.deepEqual(page.problems, []);
    }
    fixture.mock.set('empty');
    const page = await fixture.page('/shop');
    await until(
      page,
      () => /curl .*\/topics\/shop.events/.test(document.querySelector('.blank')?.innerText),
      'it shows how to send an event',
    );
    fixture.mock.set('ok');
    await until(page, () => document.querySelector('.shop'), 'the first event appears without a reload');
  });

  // Fails if a rejection by the mail server is not shown.
  test('email delivery errors are shown', async () => {
    fixture.mock.set('mail_down');
    const page = await fixture.page('/alerts');
    await until(
      page,
      () => /authentication failed/.test(document.querySelector('[role=alert]')?.innerText),
      'the reason is shown',
    );
  });

  // Fails if any user data is interpreted as markup.
  test('user text is not interpreted as HTML', async () => {
    const evil = '<img src=x onerror="document.title=1"><script>document.title=2</script>{{7*7}}';
    const [firing] = fixture.mock.shop.firings.filter(({ state }) => state === 'sent').slice(-1);
    firing.row.product =
      firing.subject =
      firing.messages[0].subject =
      firing.messages[0].body =
      firing.records[0].value.event =
        evil;
    const { log } = fixture.mock;
    const record = log.record.bind(log);
    log.record = (partition, offset) => {
      const made = record(partition, offset);
      return { ...made, key: evil, value: { ...made.value, [evil]: evil, product: evil } };
    };
    const query = '/sql#' + encodeURIComponent('SELECT product FROM topics.shop.events LIMIT 1');
    for (const path of [`/alerts/${firing.id}`, `/inbox/${firing.id}`, '/topics/shop.events', query]) {
      const page = await fixture.page(path);
      await until(page, (words) => document.querySelector('main').innerText.includes(words), `${path} shows it`, evil);
      assert.equal(await page.$('main img'), null);
      assert.match(await page.title(), /Weir$/);
      assert.deepEqual(page.problems, []);
    }
  });
});
