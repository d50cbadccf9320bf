// Endpoints, called by pages of other origins, directly and through nginx.
import assert from 'node:assert/strict';
import { generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { check_page, click, fill, in_editor, shows, submit } from './check_page.mjs';
import { texts, until } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { reserve_ports, Server } from './server.mjs';
import { eventually } from './waiting.mjs';

const kManual = readFileSync(new URL('../../../docs/endpoints.md', import.meta.url), 'utf8');
const kFollow = /^async function follow[^]*?^}$/m.exec(kManual)[0];
const kSchema = /```sql\n([^]*?)```/.exec(kManual)[1];
const kClaims = { iss: 'https://login.shop.example/', aud: 'shop' };

describe('endpoints', () => {
  const node = new RealNode();
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const port = reserve_ports(4);
  const [api, allowed, forbidden, proxy] = [0, 1, 2, 3].map((offset) => `http://127.0.0.1:${port + offset}`);
  const sites = [];
  let fixture;
  let nginx;

  const token_of = (shopper, seconds = 3600) => {
    const parts = [{ alg: 'ES256' }, { ...kClaims, sub: String(shopper), exp: Date.now() / 1000 + seconds }];
    const content = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
    const signature = sign('sha256', Buffer.from(content), { key: privateKey, dsaEncoding: 'ieee-p1363' });
    return `${content}.${signature.toString('base64url')}`;
  };
  const open = async (origin) => {
    const page = await fixture.tab();
    await page.goto(origin);
    return page;
  };
  // The page's `results` are the products of each result, unless only `stale` has changed, as it does when a new view catches up.
  const follow = async (url, get_token) => {
    const page = await open(allowed);
    await page.exposeFunction('get_token', get_token);
    await page.evaluate((url) => {
      globalThis.results = [];
      let was_stale;
      void globalThis.follow(url, globalThis.get_token, ({ rows, stale }) => {
        const products = rows.map((row) => row.product);
        if (stale === was_stale || String(products) !== String(globalThis.results.at(-1))) globalThis.results.push(products);
        was_stale = stale;
      });
    }, url);
    await until(page, () => globalThis.results.length, 'the first result arrives');
    return page;
  };
  const receives = (page, products) =>
    until(page, (wanted) => String(globalThis.results.at(-1)) === wanted, `the result is ${products}`, String(products));
  // Returns the status, or the name of the error.
  const call = (page, url, token, body) =>
    page.evaluate(
      (url, token, body) => {
        const headers = { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }) };
        return fetch(url, { method: body ? 'POST' : 'GET', headers, body: JSON.stringify(body ?? undefined) }).then(
          (response) => response.status,
          (error) => error.name,
        );
      },
      url,
      token,
      body,
    );
  const stored = async (shopper) =>
    (await node.sql(`SELECT product FROM clicks WHERE user_id = ${shopper} ORDER BY product`)).flat();

  before(async () => {
    const keys = join(node.home, 'keys.json');
    writeFileSync(keys, JSON.stringify({ keys: [publicKey.export({ format: 'jwk' })] }));
    fixture = await node.start({
      overrides: {
        'weir.endpoints.listener': api,
        'weir.endpoints.allowed.origins': allowed,
        'weir.endpoints.token.issuer': kClaims.iss,
        'weir.endpoints.token.audience': kClaims.aud,
        'weir.endpoints.token.jwks.url': `file:${keys}`,
      },
    });
    await node.sql(kSchema);
    const html = `<!doctype html><link rel="icon" href="data:,"><script>${kFollow}</script>`;
    for (const origin of [allowed, forbidden]) {
      const site = createServer((_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end(html));
      sites.push(site);
      await once(site.listen(new URL(origin).port, '127.0.0.1'), 'listening');
    }
    await eventually(async () => (await fetch(`${api}/best_sellers`)).ok, 'the endpoints are served');
  });
  afterEach(() => fixture.close_pages());
  after(async () => {
    for (const site of sites) site.close();
    await nginx?.kill();
    await node.stop();
  });

  // Fails if a preflight is refused, a change is held back, or a shopper receives the rows of another.
  const follows_own_rows = async (url, [ann, bob]) => {
    const first = await follow(`${url}/recommended`, () => token_of(ann));
    const second = await follow(`${url}/recommended`, () => token_of(bob));
    assert.equal(await call(first, `${url}/viewed`, token_of(ann), { product: 'hat' }), 200);
    await receives(first, ['hat']);
    assert.equal(await call(second, `${url}/viewed`, token_of(bob), { product: 'tent' }), 200);
    await receives(second, ['tent']);
    for (let i = 0; i < 2; ++i) await call(first, `${url}/viewed`, token_of(ann), { product: 'map' });
    await receives(first, ['map', 'hat']);
    assert.deepEqual(await second.evaluate('results'), [[], ['tent']]);
    assert.ok(!(await first.evaluate('results')).flat().includes('tent'));
    assert.equal(await call(first, `${url}/recommended`), 401, 'the page can read an error');
    assert.equal(await call(first, `${url}/recommended?shopper=${bob}`, token_of(ann)), 400);
  };

  test("a page follows its own rows with the manual's function", () => follows_own_rows(api, [1, 2]));

  test('a page follows its own rows through nginx', async () => {
    const { home } = node;
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${home}/${kind};`);
    const server = `server { listen ${new URL(proxy).host}; location / { proxy_pass ${api}; proxy_http_version 1.1; } }`;
    const main = `daemon off; master_process off; pid ${home}/nginx.pid; events {}`;
    writeFileSync(join(home, 'nginx.conf'), `${main}\nhttp { access_log off; ${temporary.join(' ')}\n${server} }\n`);
    const env = { PATH: `${process.env.PATH}:/usr/sbin` };
    nginx = new Server('nginx', ['-e', 'stderr', '-c', join(home, 'nginx.conf')], { env });
    await nginx.wait_until_ready(async () => (await fetch(`${proxy}/openapi.json`)).ok);
    await follows_own_rows(proxy, [3, 4]);
  });

  // Fails if a stream outlives its token, or if the manual's function does not continue with a new one.
  test('a page continues after its token has expired', async () => {
    let tokens = 0;
    const page = await follow(`${api}/recommended`, () => token_of(5, ++tokens === 1 ? 2 : 3600));
    await eventually(() => tokens > 1, 'the page asks for another token');
    await call(page, `${api}/viewed`, token_of(5), { product: 'stove' });
    await receives(page, ['stove']);
  });

  // Fails if a content type of sendBeacon is refused, or if its preflight, which has credentials, is.
  test('sendBeacon stores each kind of body', async () => {
    const page = await open(allowed);
    await page.evaluate(
      (url, access_token) => {
        const form = new FormData();
        form.set('product', 'form é');
        form.set('access_token', access_token);
        navigator.sendBeacon(url, JSON.stringify({ product: 'string é', access_token }));
        navigator.sendBeacon(url, new Blob([JSON.stringify({ product: 'blob é', access_token })], { type: 'application/json' }));
        navigator.sendBeacon(url, new URLSearchParams({ product: 'parameters é', access_token }));
        navigator.sendBeacon(url, form);
      },
      `${api}/viewed`,
      token_of(6),
    );
    await eventually(async () => (await stored(6)).length === 4, 'four beacons are stored');
    assert.deepEqual(await stored(6), ['blob é', 'form é', 'parameters é', 'string é']);
  });

  // Fails if only the browser enforces the origins: it sends a simple request without asking first.
  test('a page of another origin gets nothing and stores nothing', async () => {
    const [page, token] = [await open(forbidden), token_of(7)];
    assert.equal(await call(page, `${api}/recommended`, token), 'TypeError');
    assert.equal(await call(page, `${api}/viewed`, token, { product: 'hat' }), 'TypeError');
    assert.equal(await page.evaluate((url) => fetch(url).catch((error) => error.name), `${api}/best_sellers`), 'TypeError');
    const send_simple = (from, product) =>
      from.evaluate(
        (url, body) => fetch(url, { method: 'POST', mode: 'no-cors', body }).then((response) => response.type),
        `${api}/viewed`,
        JSON.stringify({ product, access_token: token }),
      );
    assert.equal(await send_simple(page, 'forbidden'), 'opaque');
    assert.equal(await send_simple(await open(allowed), 'allowed'), 'opaque');
    assert.deepEqual(await stored(7), ['allowed']);
  });

  // Fails if the console treats an endpoint as a relation or a job, or cannot find or drop it.
  test('the console shows endpoints', async () => {
    await node.sql("CREATE ENDPOINT top_five WITH (access = 'public') AS SELECT * FROM top_products LIMIT 5");
    const editor = await fixture.page('/sql');
    await (await in_editor(editor)).click();
    await editor.keyboard.type('SELECT * FROM top_');
    const suggestions = await in_editor(editor, '.cm-tooltip-autocomplete');
    assert.match(await suggestions.evaluate((list) => list.innerText), /top_products/);
    assert.doesNotMatch(await suggestions.evaluate((list) => list.innerText), /top_five/);

    const page = await fixture.page('/pipelines');
    await shows(page, /recommended\s*endpoint, from interests/);
    await page.keyboard.down('Control');
    await page.keyboard.press('k');
    await page.keyboard.up('Control');
    await fill(page, 'Search', 'endpoint top_five');
    await until(page, () => document.querySelectorAll('[role=option]').length === 1, 'the endpoint is found');
    await page.keyboard.press('Enter');
    await shows(page, /top_five is an endpoint\.[^]*CREATE ENDPOINT top_five/);
    assert.deepEqual(await texts(page, '.details dt'), ['Kind']);
    assert.deepEqual(await texts(page, '.status button'), ['Drop']);
    await check_page(page, 'pipelines-endpoint');
    await click(page, 'Drop');
    await fill(page, 'Type', 'top_five');
    await submit(page);
    await eventually(async () => (await fetch(`${api}/top_five`)).status === 404, 'the endpoint is dropped');
  });
});
