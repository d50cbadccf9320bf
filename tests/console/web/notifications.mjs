// Alerts of the kind `notification`, withdrawn firings and reminders.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, describe, test } from 'node:test';
import { click, fill, shows, submit } from './check_page.mjs';
import { element, texts } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { panel } from './panels.mjs';

describe('notifications', () => {
  const node = new RealNode();
  const unavailable = createServer((_, response) => response.writeHead(503, { connection: 'close' }).end());
  const alert = (name, options, receiver = "email(to => 'ann@shop.example')") =>
    node.sql(`CREATE OR REPLACE ALERT ${name} WITH (${options}) AS SELECT id FROM carts KEY (id) NOTIFY ${receiver}`);
  let fixture, page;

  before(async () => {
    await once(unavailable.listen(0, '127.0.0.1'), 'listening');
    fixture = await node.start();
    await node.sql('CREATE TABLE carts (id int PRIMARY KEY, at timestamptz)');
    await alert('offer', "kind = 'incident'");
    await node.sql(`CREATE DASHBOARD shop (
      line 'Related' AS SELECT at, id FROM carts,
      line 'Named' WITH (alert = 'offer') AS SELECT at, id FROM carts)`);
    await node.sql("INSERT INTO carts VALUES (1, now() + INTERVAL '1 hour')");
    page = await fixture.page('/alerts');
  });
  after(async () => {
    unavailable.close();
    await fixture?.close_pages();
    await node.stop();
  });

  // Fails if a notification counts as an incident or marks a chart that does not name it, or if a new kind resets the alert.
  test('the kind changes only the display', async () => {
    const active = async () => (await fixture.ask('/api/active-firings')).alerts[0].firings;
    await shows(page, /1 alert is firing[^]*in the inbox/);
    const firings = await active();
    await assert.rejects(alert('offer', "kind = 'mail'"), /supported values: 'incident', 'notification'/);
    await alert('offer', "kind = 'notification'");
    await shows(page, /No incident is firing[^]*offer\s+notification\s+a row appears in carts\s+email/);
    assert.deepEqual(await texts(page, 'main .bad, .firing-now'), []);
    assert.deepEqual(await active(), firings);
    await page.goto(fixture.url + '/dashboards/shop');
    await element(page, `${panel('Named')} .marker`);
    await element(page, `${panel('Related')} canvas`);
    assert.equal(await page.$(`${panel('Related')} .marker`), null);
    await alert('offer', "kind = 'incident'");
    await page.reload();
    await element(page, `${panel('Related')} .marker`);
    assert.equal((await fixture.ask('/api/firings')).firings.length, 1);
  });

  // Fails if the button does not withdraw the firing, or the firing is then shown as a failure.
  test('a pending firing is withdrawn', async () => {
    await alert('"Hook"', "kind = 'notification'", `webhook(url => 'http://127.0.0.1:${unavailable.address().port}/')`);
    await page.goto(fixture.url + '/alerts?alert=Hook');
    await shows(page, /retrying webhook/);
    await click(page, 'Withdraw');
    assert.match(await submit(page), /WITHDRAW FIRING/);
    await fill(page, 'State of the firings', 'withdrawn');
    await shows(page, /id 1\s+withdrawn[^]*No further attempt/);
    assert.ok(!(await texts(page, '.why button')).includes('Withdraw'));
    await page.click('.nav [href$=inbox]');
    await fill(page, 'Show', 'Withdrawn');
    await shows(page, /withdrawn\s+Hook/);
  });

  // Fails if a reminder looks like a new firing.
  test('a reminder is labelled', async () => {
    await alert('stuck', "remind_every = '1 second'");
    await page.goto(fixture.url + '/inbox');
    await fill(page, 'Show', 'Reminders');
    await shows(page, /ann@shop.example\s+reminder/);
    const [{ id }] = (await fixture.ask('/api/firings?kind=reminder')).firings;
    await page.goto(`${fixture.url}/alerts/${id}`);
    await shows(page, /Reminder: id 1\s+The condition still held/);
  });
});
