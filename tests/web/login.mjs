// Login, against a dedicated node that requires authentication and serves HTTPS with a self-signed certificate.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { Fixture, launch, log_in, text, texts, until } from './fixture.mjs';
import { RealNode } from './node.mjs';

const kHost = 'weir.test';

describe('login', () => {
  const node = new RealNode();
  const { home, data } = node;
  let fixture;

  before(async () => {
    await node.launch({ flags: ['--host', kHost], overrides: { 'weir.http.listener': null } }); // derived from --host and --port
    const [url] = /https:\/\/[^,\s]+/.exec(node.log);
    for (const topic of ['orders.new', 'orders.paid', 'salaries']) await node.weir(['topic', 'create', topic]);
    await node.weir(['produce', 'orders.new'], '{"order":17}\n');
    await node.weir(['user', 'add', 'alice', '--read', 'orders.*', '--password-file', '-'], 'secret of alice\n');
    await node.weir(['user', 'add', 'admin', '--password-file', '-'], 'secret of admin\n');
    // Adds the node's CA to the browser's trust store, as an organization would.
    const trusted = join(home, '.pki/nssdb');
    mkdirSync(trusted, { recursive: true });
    execFileSync('certutil', ['-d', `sql:${trusted}`, '-N', '--empty-password']);
    execFileSync('certutil', ['-d', `sql:${trusted}`, '-A', '-t', 'C,,', '-n', 'weir', '-i', join(data, 'state/access/ca.pem')]);
    const browser = await launch([`--host-resolver-rules=MAP ${kHost} 127.0.0.1`], { HOME: home });
    fixture = await Fixture.open({ url, browser });
  });
  afterEach(() => fixture?.close_pages());
  after(async () => {
    await fixture?.browser.close();
    await node.stop();
  });

  // Fails if a wrong password grants access, the requested page is lost during login, or a session survives logout.
  test('logs in only with the right password, and logs out', async () => {
    const page = await fixture.page('/topics');
    assert.equal(await page.title(), 'Log in - Weir');
    await log_in(page, 'alice', 'wrong');
    await until(page, () => document.querySelector('[role=alert]'), 'the login is rejected');
    assert.match(await text(page, '[role=alert]'), /Invalid user name or password/);
    await page.keyboard.type('secret of alice'); // the field's text is selected
    await page.keyboard.press('Enter');
    await until(page, () => document.querySelector('main table tbody tr'), 'the topics are listed');
    assert.match(await text(page, '.reader'), /alice/);
    assert.deepEqual(await texts(page, 'main tbody td:first-child'), ['orders.new', 'orders.paid']);

    const other = await fixture.tab(page.browserContext());
    await other.goto(fixture.url + '/topics/orders.new');
    await until(
      other,
      () => /17/.test(document.querySelector('.rec .code')?.innerText),
      'another tab is logged in, and shows a record',
    );
    await other.goto(fixture.url + '/topics/salaries');
    await until(
      other,
      () => /does not exist or permission denied/.test(document.querySelector('main').innerText),
      'a hidden topic is denied',
    );

    await page.bringToFront();
    await page.$$eval('.tools button', (all) => all.find((button) => button.innerText === 'Log out').click());
    for (const tab of [page, other]) await until(tab, () => /Log in/.test(document.title), 'all tabs are logged out');
  });

  // Fails if the previous user's permissions apply, or the cookie is exposed to scripts or plain HTTP.
  test('another user sees more', async () => {
    const page = await fixture.page('/topics');
    await log_in(page, 'admin', 'secret of admin');
    await until(page, () => document.querySelectorAll('main tbody tr').length === 3, 'all topics are listed');
    const [cookie, ...others] = await page.cookies();
    assert.deepEqual(
      [others.length, cookie.name, cookie.httpOnly, cookie.secure, cookie.sameSite],
      [0, '__Host-weir', true, true, 'Strict'],
    );
  });
});
