// Single sign-on with a real provider. The browser uses a reverse proxy that strips a path; the other requests go to the node.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { pipeline } from 'node:stream';
import { after, before, beforeEach, describe, test } from 'node:test';
import { check_page, click, shows } from './check_page.mjs';
import { element, Fixture, log_in, text, until } from './fixture.mjs';
import { IdentityProvider, new_key } from './identity_provider.mjs';
import { RealNode } from './node.mjs';
import { reserve_ports } from './server.mjs';
import { eventually } from './waiting.mjs';

const kSecret = 'hidden-word: 100% +&=';
const kAlice = { sub: 'u-17', email: 'alice@example.com', email_verified: true };
const kButton = 'Log in with single sign-on';

describe('single sign-on', () => {
  const node = new RealNode();
  const proxy_port = reserve_ports(1);
  const public_url = `http://127.0.0.1:${proxy_port}/weir`;
  const proxy = createServer((from, to) => {
    const options = { method: from.method, agent: false, headers: { ...from.headers, 'x-forwarded-for': '127.0.0.9' } };
    const forwarded = request(node.url + from.url.replace(/^\/weir/, ''), options, (response) =>
      pipeline(response, to.writeHead(response.statusCode, response.headers), () => {}),
    );
    from.pipe(forwarded).on('error', () => to.destroy());
  });
  const uris = {
    redirect_uris: [public_url, node.url].map((url) => `${url}/login/callback`),
    post_logout_redirect_uris: [`${public_url}/`],
  };
  const confidential = { client_id: 'weir', client_secret: kSecret, ...uris };
  let provider;
  let fixture;

  const launch = (options) => {
    const oidc = Object.entries({ 'issuer.url': provider.issuer, 'truststore.location': provider.ca_file, ...options });
    const overrides = { 'weir.http.public.url': public_url, 'weir.http.trusted.proxies': '127.0.0.1' };
    for (const [name, value] of oidc) overrides[`weir.http.oidc.${name}`] = value;
    return node.launch({ flags: ['--host', 'weir.test'], overrides });
  };
  const ask = async (path, { headers, ...options } = {}) => {
    const response = await fetch(node.url + path, { method: 'POST', headers: { origin: node.url, ...headers }, ...options });
    return { status: response.status, ...(await response.json()) };
  };
  const authorize = async () => {
    const { url, handle, error } = await ask('/api/login/oidc');
    assert.ok(url, error);
    return { handle, query: await provider.authorize(url) };
  };
  const finish = (body) =>
    ask('/api/login/oidc/session', { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });
  const sign_on = async () => finish(await authorize());
  const fails = ({ status, error }, pattern) => assert.match(`${status} ${error}`, pattern);
  const logs_in = ({ user, error }, expected = kAlice.email) => assert.equal(user, expected, error);

  before(async () => {
    provider = new IdentityProvider(node.home, [
      confidential,
      { client_id: 'public', token_endpoint_auth_method: 'none', ...uris },
    ]);
    proxy.listen(proxy_port, '127.0.0.1');
    await launch({ 'client.id': 'weir', 'client.secret': kSecret, 'user.claim': 'email', 'logout.enable': true });
    await provider.start(); // the node starts without it
    for (const topic of ['orders', 'salaries']) await node.weir(['topic', 'create', topic]);
    await node.weir(['acl', 'allow', kAlice.email, 'read', 'topic', 'orders']);
    await node.weir(['user', 'add', 'admin', '--password-file', '-'], 'secret\n');
    fixture = await Fixture.open({ url: public_url });
  });
  beforeEach(() => Object.assign(provider, { user: kAlice, edits: {} }));
  after(async () => {
    await fixture?.close();
    proxy.close();
    proxy.closeAllConnections();
    await provider?.stop();
    await node.stop();
  });

  // Fails if the requested page is lost, ACLs do not apply, either session survives logout, or passwords depend on the provider.
  test('a denied login, a login, logout and a password', async () => {
    const path = '/topics?a=b%20c#part';
    const page = await fixture.page(path);
    await (await page.createCDPSession()).send('Security.setIgnoreCertificateErrors', { ignore: true });
    const log_out = () => page.$$eval('.tools button', (all) => all.find((button) => button.innerText === 'Log out').click());
    provider.user = null;
    await click(page, kButton);
    await shows(page, /denied the login: access_denied: <b>not assigned<\/b>[^]*single sign-on/);
    page.problems = page.problems.filter((problem) => !problem.startsWith(`requests ${provider.issuer}`));
    await check_page(page, 'sign-on');

    provider.user = kAlice;
    await click(page, kButton);
    await element(page, 'main a[href="/weir/topics/orders"]');
    assert.equal(page.url(), public_url + path);
    assert.match(await text(page, '.reader'), /alice@example\.com/);
    assert.doesNotMatch(await text(page, 'main'), /salaries/);

    await log_out();
    await shows(page, /End the session/);
    assert.match(page.url(), /[?&]id_token_hint=ey/);
    await click(page, 'End the session');
    provider.user = null;
    await click(page, kButton);
    await shows(page, /access_denied/);

    await provider.stop();
    try {
      await click(page, kButton);
      await shows(page, /The identity provider is unavailable/);
      await page.focus('[autocomplete=username]');
      await log_in(page, 'admin', 'secret');
      await element(page, '.reader');
      await log_out();
      await until(page, () => /Log in/.test(document.title), 'a password session ends without the provider');
    } finally {
      await provider.start();
      await fixture.close_pages();
    }
  });

  // Fails if a response is accepted in another browser, twice, too late, from another site or without TLS.
  test('a response is valid only for its own login', async () => {
    const [own, other] = [await authorize(), await authorize()];
    const changed = (name, value) => {
      const query = new URLSearchParams(own.query);
      query.set(name, value);
      return finish({ ...own, query: String(query) });
    };
    fails(await finish({ ...own, handle: other.handle }), /^401 .*\(state\)/);
    fails(await finish({ ...own, handle: '' }), /^401 .*not started in this browser/);
    fails(await finish({ ...own, handle: own.handle.slice(1) }), /^401 .*more than 30 minutes/);
    fails(await finish({ ...own, handle: '9' + own.handle }), /^401 .*\(state\)/);
    fails(await finish({ handle: 1 }), /^400/);
    fails(await changed('iss', 'other'), /^401 .*\(iss\)/);
    fails(await changed('code', new URLSearchParams(other.query).get('code')), /^401 .*invalid_grant/);
    logs_in(await finish(own));
    fails(await finish(own), /^401 .*invalid_grant/);
    fails(await ask('/api/login/oidc', { headers: { origin: provider.issuer } }), /^403 cross-origin/);
    fails(await ask('/api/login/oidc', { headers: { 'x-forwarded-for': '192.0.2.1' } }), /^403 .*only over HTTPS/);
  });

  // Fails if any check of the ID token or of the user's claims is missing.
  test('rejects invalid tokens and claims', async () => {
    const token = (...changes) => provider.id_token_with(...changes);
    const userinfo = (changes) => ({ userinfo: (body) => Object.assign(body, changes) });
    for (const [edits, pattern] of [
      [token({ nonce: undefined }), /^401 .*\(nonce\)/],
      [token({ iss: 'other' }), /^401 .*\(iss\)/],
      [token({ aud: 'other' }), /^401 .*\(aud\)/],
      [token({ aud: ['weir', 'other'], azp: 'other' }), /^401 .*\(azp\)/],
      [token({ iat: 1, exp: 2 }), /^401 .*expired/],
      [token({}, { alg: 'none' }), /^401 .*not signed/],
      [token({}, { kid: 'withdrawn' }), /^401 .*key set/],
      [token({}, {}, new_key()), /^401 .*invalid signature/],
      [{ token: (body) => delete body.id_token }, /^401 .*no ID token/],
      [userinfo({ sub: 'other' }), /^401 .*\(sub\)/],
      [userinfo({ email: undefined }), /^401 .*no string claim "email"/],
      [userinfo({ email: 'ANONYMOUS' }), /^401 .*not a valid user name/],
      [{ ...token({ email: kAlice.email }), ...userinfo({ email_verified: false }) }, /^401 .*not verified/],
      [token({ xms_edov: false }), /^401 .*not verified/],
    ]) {
      provider.edits = edits;
      fails(await sign_on(), pattern);
    }
    provider.edits = token({ aud: ['weir', 'other'], azp: 'weir', email: 'zoë@example.com', email_verified: 'true' });
    logs_in(await sign_on(), 'zoë@example.com');
  });

  // Fails if the browser is sent to a provider that does not match the options.
  test('rejects an unusable discovery document', async () => {
    for (const [changes, pattern] of [
      [{ issuer: 'other' }, /^503 .*has the issuer "other"/],
      [{ authorization_endpoint: 'javascript:1' }, /^503 .*authorization_endpoint/],
      [{ code_challenge_methods_supported: ['plain'] }, /^503 .*PKCE/],
      [{ end_session_endpoint: undefined }, /^503 .*logout\.enable/],
    ]) {
      provider.edits = { discovery: (body) => Object.assign(body, changes) };
      fails(await ask('/api/login/oidc'), pattern);
    }
  });

  // Fails if old keys or methods are cached, or the client secret is shown.
  test('follows changes of the provider, and hides the secret', async () => {
    const method = 'client_secret_post';
    await provider.start({ clientAuthMethods: [method], clients: [{ ...confidential, token_endpoint_auth_method: method }] });
    logs_in(await sign_on());
    await provider.start({ clients: [{ ...confidential, client_secret: 'changed' }] });
    const earlier_log = node.log;
    await node.restart(); // failures are logged at a limited rate, which the earlier tests have reached
    const rejected = await sign_on();
    await provider.start();
    fails(rejected, /^401 .*invalid_client/);
    await eventually(() => /single sign-on .*invalid_client/.test(node.log), 'the reason is logged');
    const options = await node.weir(['config', 'get', 'broker', '1', '--all']);
    assert.match(options, /oidc\.client\.secret/);
    assert.doesNotMatch(rejected.error + earlier_log + node.log + options, /hidden-word/);
  });

  // Fails if a user without a password cannot own SQL objects, or logout leaves the session valid.
  test('the user owns views and is audited', async () => {
    await node.weir(['acl', 'allow', kAlice.email, 'all', 'topic', 'own_*']);
    const headers = { authorization: `Bearer ${(await sign_on()).token}` };
    const sql = (body) => ask('/sql', { headers: { ...headers, 'content-type': 'application/sql' }, body });
    const created = await sql(`CREATE SOURCE own_orders (id int) WITH (topic = 'orders');
      CREATE MATERIALIZED VIEW own_count AS SELECT count(*) AS n FROM own_orders`);
    assert.equal(created.status, 200, created.error);
    await node.weir(['sql', '-c', `ALTER MATERIALIZED VIEW own_count OWNER TO "${kAlice.email}"`]);
    await ask('/api/login', { method: 'DELETE', headers });
    fails(await sql('SELECT 1'), /^401 .*revoked/);
    process.kill(node.pid, 'SIGTERM'); // writes the logins of the current minute
    await eventually(() => !existsSync(`/proc/${node.pid}`), 'the node has stopped');
    await node.restart();
    const is_audited = (log) => /alice@example\.com.*login.*OIDC/.test(log) && /OIDC.*(refused|denied)/.test(log);
    await eventually(async () => is_audited(await node.weir(['audit'])), 'both outcomes are in the audit log');
  });

  // Fails if a client secret is required, or a login depends on the memory of the node that started it.
  test('a public client, across a restart', async () => {
    await launch({ 'client.id': 'public' });
    const response = await authorize();
    await node.restart();
    const session = await finish(response);
    logs_in(session, kAlice.sub);
    assert.equal(session.logout_url, undefined);
  });

  // Fails if the groups of the ID token or of UserInfo are lost, outlive their login, or are cut to fit the cookie.
  test('groups give roles', async () => {
    await launch({ 'client.id': 'public', 'groups.claim': 'groups' });
    const long_names = ['a', 'b', 'c', 'd'].map((letter) => letter.repeat(500));
    for (const member of ['Role:payroll', 'Group:hr', ...long_names.map((name) => `Group:${name}`)])
      await node.weir(['acl', 'allow', member, 'describe', 'group', '__weir_role.payroll']);
    await node.weir(['acl', 'allow', 'Role:payroll', 'read', 'topic', 'salaries']);
    const may_read = async () => {
      const headers = { authorization: `Bearer ${(await sign_on()).token}` };
      return (await fetch(`${node.url}/api/topics/salaries/records`, { headers })).ok;
    };
    provider.user = { ...kAlice, groups: ['hr', 'other'] };
    await eventually(may_read, 'a group in UserInfo counts');
    provider.user = kAlice;
    assert.equal(await may_read(), false);
    provider.edits = provider.id_token_with({ groups: ['hr'] });
    assert.equal(await may_read(), true);
    provider.edits = provider.id_token_with({ groups: long_names });
    fails(await sign_on(), /^403 .*exceed 1800 bytes/);
  });

  // Fails if an option is ignored, or unprotected requests are allowed.
  test('invalid options prevent startup', async () => {
    const serve = (option) =>
      node.shell(`weir serve --data-dir "$HOME/other" --port ${node.port} --override weir.http.oidc.${option}`);
    await assert.rejects(serve('client.id=weir'), /requires weir\.http\.oidc\.issuer\.url/);
    await assert.rejects(serve('issuer.url=http://id.invalid'), /must be an https URL[^]*client\.id[^]*authenticates clients/);
  });
});
