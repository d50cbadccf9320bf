// The console and the HTTP API behind nginx, with the sample configuration: another host name, HTTPS and a sub-path.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { Fixture, launch, log_in, until } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { reserve_ports, Server } from './server.mjs';

const kHost = 'tools.example.com';
const kUrl = `https://${kHost}/weir`;

describe('behind nginx', () => {
  const node = new RealNode();
  const { home } = node;
  let nginx;
  let nginx_port;
  let fixture;

  const ask = (path, { body, headers = {}, auth = 'admin:secret', from = '127.0.0.1' } = {}) =>
    new Promise((done, failed) => {
      const options = {
        host: '127.0.0.1',
        port: nginx_port,
        localAddress: from,
        servername: kHost,
        ca: readFileSync(join(home, 'cert.pem')),
        method: body ? 'POST' : 'GET',
        path,
        auth,
        headers: { host: kHost, ...headers },
      };
      const sent = request(options, async (response) => {
        const text = Buffer.concat(await response.toArray()).toString();
        done({ status: response.statusCode, headers: response.headers, text });
      });
      sent.on('error', failed).end(body);
    });

  before(async () => {
    const template = readFileSync(new URL('../../../packaging/nginx/weir.conf', import.meta.url), 'utf8');
    nginx_port = reserve_ports(1);
    const sample = template
      .replaceAll('127.0.0.1:8080', `127.0.0.1:${node.port + 2}`)
      .replace('listen 443', `listen 127.0.0.1:${nginx_port}`)
      .replace(`/etc/ssl/certs/${kHost}.pem`, join(home, 'cert.pem'))
      .replace(`/etc/ssl/private/${kHost}.key`, join(home, 'key.pem'));
    const overrides = Object.fromEntries([...sample.matchAll(/^# +(weir\.\S+?)=(\S+)$/gm)].map((match) => match.slice(1)));
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${home}/${kind};`);
    const main = `daemon off; master_process off; pid ${home}/nginx.pid; events {}`;
    writeFileSync(join(home, 'nginx.conf'), `${main}\nhttp { access_log off; ${temporary.join(' ')}\n${sample}}\n`);
    const certificate = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem`;
    const names = ['-subj', `/CN=${kHost}`, '-addext', `subjectAltName=DNS:${kHost}`];
    execFileSync('openssl', [...certificate.split(' '), ...names], { cwd: home, stdio: 'ignore' });

    await node.launch({ flags: ['--host', 'weir.test'], overrides });
    nginx = new Server('nginx', ['-e', 'stderr', '-c', join(home, 'nginx.conf')], {
      env: { PATH: `${process.env.PATH}:/usr/sbin` },
    });
    await nginx.wait_until_ready(async () => (await ask('/weir/readyz')).status === 200);
    for (const topic of ['orders', 'bulk']) await node.weir(['topic', 'create', topic]);
    await node.weir(['produce', 'orders'], '{"order":17}\n');
    await node.weir(['user', 'add', 'admin', '--password-file', '-'], 'secret\n');
    const rules = `--host-resolver-rules=MAP ${kHost}:443 127.0.0.1:${nginx_port}, MAP * ~NOTFOUND`;
    fixture = await Fixture.open({
      url: kUrl,
      browser: await launch([rules, '--no-proxy-server', '--ignore-certificate-errors']),
    });
  });
  afterEach(() => fixture?.close_pages());
  after(async () => {
    await fixture?.browser.close();
    await nginx?.kill();
    await node.stop();
  });

  // Fails if a script, link, request or cookie leaves the sub-path, or nginx holds back live updates.
  test('a deep link, login, links, live updates, SQL and logout', async () => {
    const page = await fixture.page('/topics/orders');
    await log_in(page, 'admin', 'secret');
    await until(page, () => /17/.test(document.querySelector('.rec .code').innerText), 'the linked topic is shown');
    const cookies = (await page.cookies()).map(({ name, path, secure, httpOnly }) => [name, path, secure, httpOnly]);
    assert.deepEqual(cookies, [['__Secure-weir', '/weir/', true, true]]);

    for (const name of ['overview', 'dashboards', 'alerts', 'inbox', 'sql', 'topics']) {
      await page.click(`.nav a[href="/weir/${name}"]`);
      await until(page, (path) => document.querySelector('[aria-current=page]').pathname === path, name, `/weir/${name}`);
      assert.equal(new URL(page.url()).pathname, `/weir/${name}`);
      const links = await page.$$eval('a[href], link[rel=icon]', (all) => all.map((link) => link.href));
      const outside = links.filter((link) => !link.startsWith(`${kUrl}/`));
      assert.deepEqual(outside, []);
    }
    await until(page, () => document.querySelector('main a[href="/weir/topics/orders"]'), 'the topics are listed');
    await node.weir(['topic', 'create', 'refunds']);
    await until(page, () => document.querySelector('main a[href="/weir/topics/refunds"]'), 'a new topic appears');

    await page.goto(`${kUrl}/sql#${encodeURIComponent('SELECT 6 * 7')}`);
    await until(page, () => /\b42\b/.test(document.querySelector('main').innerText), 'the query has a result');
    const unexpected = page.problems.filter((problem) => !problem.includes('status of 401'));
    assert.deepEqual(unexpected, []);

    await page.goto(kUrl);
    assert.equal(page.url(), `${kUrl}/`);
    await until(page, () => document.querySelector('.reader'), 'the session survives the redirect');
    await page.$$eval('.tools button', (all) => all.find((button) => button.innerText === 'Log out').click());
    await until(page, () => /Log in/.test(document.title), 'the user is logged out');
    assert.deepEqual(await page.cookies(), []);
  });

  // Fails if the proxy's name is rejected, or its option disables the checks for other names.
  test('checks credentials, Host and Origin', async () => {
    const status = async (options) => (await ask('/weir/topics/bulk', { body: '{}', ...options })).status;
    assert.equal(await status({ headers: { origin: `https://${kHost}` } }), 200);
    assert.equal(await status({ auth: null }), 401);
    assert.equal(await status({ headers: { origin: 'https://other.example.com' } }), 403);
    assert.equal(await status({ headers: { host: 'other.example.com' } }), 403);
  });

  // Fails if ACLs see the proxy's address, or an address that the client claims.
  test('ACLs apply to the address of the client', async () => {
    await node.weir(['user', 'add', 'alice', '--password-file', '-'], 'secret\n');
    await node.weir(['acl', 'allow', 'alice', 'read', 'topic', 'orders', '--host', '127.0.0.9']);
    const status = async (options) => (await ask('/weir/api/topics/orders/records', { auth: 'alice:secret', ...options })).status;
    assert.equal(await status({ from: '127.0.0.9' }), 200);
    assert.ok([403, 404].includes(await status({ from: '127.0.0.8', headers: { 'x-forwarded-for': '127.0.0.9' } })));
  });

  // Fails if nginx's default size limit applies, or a compressed body is not decoded after authentication.
  test('large and compressed bodies', async () => {
    const records = `{"text":"${'x'.repeat(10_000)}"}\n`.repeat(200);
    const gzip = { 'content-encoding': 'gzip' };
    assert.equal(JSON.parse((await ask('/weir/topics/bulk', { body: records })).text).stored, 200);
    assert.equal(JSON.parse((await ask('/weir/topics/bulk', { body: gzipSync(records), headers: gzip })).text).stored, 200);
    const sql = (text) => ask('/weir/sql', { body: gzipSync(text), headers: { ...gzip, 'content-type': 'application/sql' } });
    assert.deepEqual(JSON.parse((await sql('SELECT 6 * 7')).text).results[0].rows, [[42]]);
    assert.equal((await sql(' '.repeat(2 << 20))).status, 413);
    const brotli = await ask('/weir/topics/bulk', { body: '{}', headers: { 'content-encoding': 'br' } });
    assert.deepEqual([brotli.status, brotli.headers['accept-encoding']], [415, 'gzip']);
  });
});
