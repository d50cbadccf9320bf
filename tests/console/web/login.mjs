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

// Behind a reverse proxy, which the header simulates, a browser counts as another machine.
describe('access token', () => {
  const node = new RealNode();
  let fixture;
  let token;
  const open = async (path) => {
    const page = await fixture.tab();
    await page.setExtraHTTPHeaders({ 'X-Forwarded-For': '192.0.2.1' });
    await page.goto(fixture.url + path);
    return page;
  };
  const shows_topics = async (page) => {
    await until(page, () => document.querySelector('.nav a[href="/topics"]'), 'the console is shown');
    await page.click('.nav a[href="/topics"]');
    await until(page, () => /orders/.test(document.querySelector('main table tbody').innerText), 'the topics are listed');
  };

  before(async () => {
    fixture = await node.start({ overrides: { 'weir.http.trusted.proxies': '127.0.0.1' } });
    [, token] = /\/\?token=(\w+)/.exec(node.log);
    await node.produce('orders', [{ order: 17 }]);
  });
  afterEach(() => fixture?.close_pages());
  after(async () => {
    await fixture?.close();
    await node.stop();
  });

  // Fails if the link needs a further step, leaves the token in the address bar, or the session survives logout.
  test('the link logs in', async () => {
    const page = await open(`/?token=${token}`);
    await until(page, () => location.search === '', 'the token is removed from the URL');
    await shows_topics(page);
    await page.$$eval('.tools button', (all) => all.find((button) => button.innerText === 'Log out').click());
    await until(page, () => /requires its access token/.test(document.querySelector('main').innerText), 'it is logged out');
  });

  // Fails if a wrong link grants access, or the form asks for a user.
  test('the form takes the token', async () => {
    const page = await open('/?token=wrong');
    await until(page, () => /Invalid access token/.test(document.querySelector('[role=alert]').innerText), 'it is rejected');
    await page.keyboard.type(token);
    await page.keyboard.press('Enter');
    await shows_topics(page);
  });
});
