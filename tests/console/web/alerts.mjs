// The Alerts page with its form, backtest and actions, and the Inbox.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { check_page, click, fill, save_alert, shows, submit } from './check_page.mjs';
import { text, texts, until } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { eventually } from './waiting.mjs';

describe('alerts and inbox', () => {
  const node = new RealNode();
  let fixture;

  const definition = async (name) => (await fixture.ask('/api/alerts/' + encodeURIComponent(name))).definition;
  const act = async (page, label) => {
    await click(page, label);
    return submit(page);
  };
  const statement = (page) => text(page, '[aria-label="SQL of the alert"]');
  const backtest = async (page, pattern) => {
    await click(page, 'Run backtest');
    await shows(page, pattern);
  };

  before(async () => {
    fixture = await node.start();
    const at = (i) => new Date(Date.UTC(2020, 0, 1, 0, 20 * i)).toISOString();
    // The first test adds a record to `ovens`.
    for (const topic of ['readings', 'ovens']) {
      await node.produce(
        topic,
        Array.from({ length: 12 }, (_, i) => ({ sensor: 'oven', celsius: i % 2 ? 20 : 35, at: at(i) })),
      );
      await node.sql(`CREATE SOURCE ${topic} (sensor text, celsius int, at timestamptz, WATERMARK FOR at AS at)
        WITH (topic = '${topic}', format = 'json')`);
    }
  });
  afterEach(() => fixture?.close_pages());
  after(() => node.stop());

  // Fails if an alert cannot be built, backtested and saved without SQL, or the page does not say why old events send nothing.
  test('from the empty page to an alert', async () => {
    const page = await fixture.page('/inbox');
    await shows(page, /No notifications have been sent yet/);
    await click(page, 'Create an alert');
    await fill(page, 'Name', 'Too hot');
    await fill(page, 'View, source or topic', 'ovens');
    await fill(page, 'Value', '30');
    await fill(page, 'To', 'ops@plant.example');
    await backtest(page, /3 e-mails would have been sent[^]*more than an hour old/);
    await check_page(page, 'alert-form');

    await fill(page, 'Compare only the latest', true);
    await fill(page, 'Cooldown', '');
    await fill(page, 'Notify when', true);
    await shows(page, /has changed since this result/);
    await backtest(page, /12 e-mails would have been sent/);
    await fill(page, 'Delay', 'soon');
    await click(page, 'Create alert');
    await shows(page, /invalid input syntax for type interval/);
    await fill(page, 'Delay', '');
    // A new alert lists only the rows that still exist.
    await node.produce('ovens', [{ sensor: 'oven', celsius: 35, at: '2020-01-01T04:00:00Z' }]);
    await click(page, 'Create alert');
    await shows(page, /not sent, because their events are more than an hour old/);
    assert.equal((await definition('Too hot')).send_resolved, true);
    await check_page(page, 'alerts');
  });

  // Fails if the form hides the messages that saving sends, or its way to avoid them is not stored.
  test('the messages at the start', async () => {
    await node.sql('CREATE TABLE guests (id int PRIMARY KEY)');
    await node.sql('INSERT INTO guests VALUES (1), (2)');
    const page = await fixture.page('/alerts/new#' + encodeURIComponent('SELECT id FROM guests'));
    await fill(page, 'Name', 'welcome');
    await fill(page, 'To', 'ops@plant.example');
    await shows(page, /would send 2 messages at once/);
    await fill(page, 'Notify only new rows', true);
    await click(page, 'Create alert');
    await shows(page, /missed/);
    await click(page, 'Edit');
    await shows(page, /Nothing is sent for rows that exist already/);
    await node.sql('DROP ALERT welcome');
  });

  // Fails if a template or a preset writes a statement that the node rejects, or a link can add a statement.
  test('templates, presets and links', async () => {
    const page = await fixture.page('/alerts/new#' + encodeURIComponent("SELECT ';' FROM readings; DROP SOURCE readings"));
    await shows(page, /must be a single statement/);
    await fill(page, 'Fire when', 'absence');
    await fill(page, 'View, source or topic', 'readings');
    await fill(page, 'Minutes without', '15');
    await click(page, 'Remove E-mail');
    for (const preset of ['Slack', 'Microsoft Teams', 'PagerDuty']) {
      await click(page, `Add ${preset}`);
      await (preset === 'PagerDuty' ? fill(page, 'Integration key', 'abc') : fill(page, 'URL', 'https://hooks.example/a'));
      await fill(page, 'Cooldown', '');
      await backtest(page, /11 webhook requests would have been sent[^]*records\.\s+These/);
      await node.sql('EXPLAIN ' + (await statement(page)));
      await click(page, `Remove ${preset}`);
      await fill(page, 'Cooldown', '1 day');
      await backtest(page, /No messages would have been sent/);
    }
    await fill(page, 'Fire when', 'lag');
    await fill(page, 'Consumer group', "bill'ing");
    await backtest(page, /has no history/);
    await node.sql('EXPLAIN ' + (await statement(page)));
  });

  // Fails if saving the form changes a clause that was not edited, or an action has no effect.
  test('edit, pause, silence and delete', async () => {
    await node.sql(`CREATE ALERT full_one WITH (ttl = '30 days') AS SELECT sensor, max(celsius) AS peak FROM readings
      GROUP BY sensor HAVING max(celsius) > 99 KEY (sensor) DELAY '1 minute' COOLDOWN '2 hours'
      NOTIFY email(to => 'a@plant.example', subject => 'It''s hot', html => '<b>{{peak}}</b>', resolved_subject => 'Fine'),
        webhook(url => 'https://hooks.example/secret', header_x_api_key => 'key')
      SEND RESOLVED GROUP BY (sensor) WAIT '30 seconds' LIMIT 20 PER HOUR`);
    const saved = await definition('full_one');
    const page = await fixture.page('/alerts?alert=full_one');
    await click(page, 'Edit');
    await fill(page, 'Delay', '2 minutes');
    await save_alert(page);
    await act(page, 'Pause');
    assert.deepEqual(await definition('full_one'), { ...saved, delay: '2 minutes' });
    await shows(page, /paused/);
    assert.match(await act(page, 'Resume'), /ALTER ALERT full_one RESUME/);
    await click(page, 'Silence');
    await fill(page, 'Only where column', 'sensor');
    await fill(page, 'Equals', 'oven');
    await submit(page);
    await shows(page, /Silenced until .* where sensor = 'oven'/);
    await act(page, 'Unsilence');
    assert.deepEqual((await fixture.ask('/api/alerts/full_one')).silences, []);
    await click(page, 'Backtest');
    await backtest(page, /No messages would have been sent/);
    await click(page, 'Delete');
    await fill(page, 'Type full_one', 'full_one');
    await submit(page);
    assert.ok((await fixture.ask('/api/alerts')).alerts.every(({ name }) => name !== 'full_one'));
  });

  // Fails if a field does not set or clear its option, or if an option or an argument without a field is lost.
  test('options of a mail to customers', async () => {
    await node.sql(`CREATE ALERT offer WITH (query_time_zone = 'Asia/Tokyo', history = 'skip') AS SELECT sensor FROM readings
      GROUP BY sensor HAVING max(celsius) > 99
      NOTIFY email(to => 'a@plant.example'), webhook(url => 'https://hooks.example/a', escape => 'slack')`);
    const saved = await definition('offer');
    const page = await fixture.page('/alerts?alert=offer');
    const edit = async (...values) => {
      await click(page, 'Edit');
      for (const [i, label] of ['Kind', 'Remind every', 'Withdraw unsent', 'Reply to', 'Unsubscribe URL'].entries())
        await fill(page, label, values[i]);
      await save_alert(page);
      return definition('offer');
    };
    const added = { reply_to: 'help@plant.example', unsubscribe_url: 'https://plant.example/stop/{{sensor}}' };
    const { options, notifications } = await edit('notification', '4 hours', true, ...Object.values(added));
    assert.deepEqual(options, { ...saved.options, kind: 'notification', remind_every: '4 hours' });
    assert.deepEqual(notifications[0].arguments, { to: 'a@plant.example', ...added });
    assert.equal((await edit('notification', '', false, '', '')).options.on_resolve, 'send');
    assert.deepEqual(await edit('incident', '', false, '', ''), saved);
    await node.sql('DROP ALERT offer');
  });

  // Fails if waiting firings hide a message, a recipient or an older page is missing, HTML can run or load anything, or the page
  // hides that the node is gone.
  test('the inbox shows every message', async () => {
    const html = `<style>p { color: red }</style><p style="font-weight: bold; position: fixed" onclick="document.title = 1">Hot</p>
      <img src="/logo.png" alt="logo"><script>document.title = 2</script><a href="javascript:document.title = 3">link</a>`;
    await node.produce('events', [{ n: 0 }]);
    await node.sql(`CREATE SOURCE events (n int) WITH (topic = 'events', format = 'json');
      CREATE ALERT mailed AS SELECT n FROM events WHERE n < 25
        NOTIFY email(to => 'a@plant.example, b@plant.example', subject => 'Number {{n}}', html => '${html}');
      CREATE ALERT delayed AS SELECT n FROM events WHERE n >= 25 DELAY '1 hour' NOTIFY email(to => 'c@plant.example')`);
    await node.produce(
      'events',
      Array.from({ length: 150 }, (_, i) => ({ n: i + 1 })),
    );
    await eventually(
      async () => (await fixture.ask('/api/firings?state=sent&alert=mailed')).firings.length === 25,
      'all are sent',
    );
    const page = await fixture.page('/inbox');
    const rows = async (count) => {
      await until(page, (count) => document.querySelectorAll('.mails tbody tr').length === count, `${count} rows`, count);
      return texts(page, '.mails td.w');
    };
    const newer = await rows(20);
    await click(page, 'Older');
    const all = [...newer, ...(await rows(5))];
    assert.equal(new Set(all).size, 25);
    assert.ok(all.every((row) => /a@plant.example\s+b@plant.example/.test(row)));
    await until(page, () => document.querySelector('.formatted').shadowRoot, 'the HTML is shown');
    assert.equal(
      await page.$eval('.formatted', (host) => host.shadowRoot.innerHTML.replace(/\n\s*/, '')),
      '<p style="font-weight: bold;">Hot</p>[logo]<a>link</a>',
    );
    await check_page(page, 'inbox');

    await page.goto(fixture.url + '/alerts?alert=mailed');
    await act(page, 'Send test');
    await shows(page, /Test message sent to b@plant.example/);
    await page.goto(fixture.url + '/inbox');
    await fill(page, 'Show', 'Tests');
    assert.match((await rows(1))[0], /\[TEST\]/);
    await node.kill();
    await shows(page, /The messages could not be refreshed/);
  });
});
