// A mock Weir node for developing and testing the console; it is not part of the product. It implements the parts of docs/http.md
// that the console uses, with data from a simulated shop, and listens on loopback only.
//
//   node dev/mock_node.mjs [PORT] [DIST]     also serves the built console from DIST, if given
//
// POST /mock?state=ok|empty|bare|stopped|mail_down sets the state: empty has views but no events, bare has no objects.
import { createServer } from 'node:http';
import { readFileSync } from 'node:fs';
import { extname, join, normalize } from 'node:path';
import { pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import { handle_topic, Log } from './log.mjs';
import { handle_sql } from './queries.mjs';
import { ShopSimulation } from './shop_simulation.mjs';

const kHistory = 32 * 60_000;
const kTickInterval = 500; // ms between updates
const read_statements = () =>
  readFileSync(new URL('../../demo/shop.sql', import.meta.url), 'utf8')
    .split(/;\s*(?:\n|$)/)
    .map((text) => text.replace(/^(\s*--[^\n]*\n|\s+)*/, ''))
    .filter(Boolean)
    .map((text) => {
      const [, kind, name] = /^CREATE (SOURCE|MATERIALIZED VIEW|ALERT) (\w+)/.exec(text);
      return { kind: kind.toLowerCase(), name, unit: 'shop', sql: text + ';' };
    });

export class MockNode {
  started = Date.now() - 3 * 86_400_000;
  state = 'ok';
  epoch = 1;
  mail = 'smtp.example.com';
  statements = read_statements();
  shop = new ShopSimulation(Date.now() - kHistory);
  log = new Log();

  constructor() {
    this.shop.run(Date.now());
    this.timer = setInterval(() => this.tick(), kTickInterval).unref();
  }

  tick() {
    if (['stopped', 'empty', 'bare'].includes(this.state)) return;
    this.shop.run(Date.now(), { mail_down: this.state === 'mail_down' });
    this.published = Date.now();
    ++this.epoch;
  }

  set(state) {
    const begins = (name) => name === 'empty' || name === 'bare';
    if (begins(this.state) || begins(state)) this.shop = new ShopSimulation(Date.now());
    this.state = state;
    this.tick();
  }

  objects() {
    if (this.state === 'bare') return [];
    const state = this.state === 'stopped' ? 'stopped' : 'up to date';
    const reason = this.state === 'stopped' ? 'shop.events: partition 4 is offline' : null;
    return this.statements.map((object) => ({ ...object, rows: this.rows(object.name)?.length ?? 0, state, reason }));
  }

  // The [key, row] pairs of a view or a list.
  rows(name) {
    const { shop } = this;
    const bare = this.state === 'bare';
    const empty = bare || this.state === 'empty';
    const keyed = (key, rows) => rows.map((row) => [String(row[key]), row]);
    const seen = shop.firings.filter(({ state }) => state !== 'watched');
    const carts = [...shop.views.carts.values()];
    const lists = {
      all_carts: () => [
        [
          '',
          empty
            ? { items: null, worth: null, shoppers: 0 }
            : { items: sum(carts, 'items'), worth: sum(carts, 'worth'), shoppers: carts.filter(({ items }) => items > 0).length },
        ],
      ],
      '~about': () =>
        keyed('node', [
          {
            node: 1,
            version: '0.1.0',
            cluster: 'mock',
            kafka: 'localhost:9092',
            smtp_server: this.mail,
            started: this.started,
            cpu: 0.22,
            memory: 1.9 * 2 ** 30,
            disk_used: 96.8 * 2 ** 30,
            disk_total: 120 * 2 ** 30,
          },
        ]),
      '~throughput': () => (empty ? [] : keyed('second', [...shop.seconds.values()])),
      '~topics': () => (empty ? [] : keyed('name', topics(shop))),
      '~groups': () => (empty ? [] : keyed('name', groups(this.epoch))),
      '~objects': () =>
        keyed(
          'name',
          this.objects().map(({ name, kind, rows, state, reason }) => ({ name, kind, rows, state, reason })),
        ),
      '~alerts': () =>
        bare
          ? []
          : keyed('name', [
              {
                name: 'hesitant_shopper',
                text: this.statements.at(-1).sql,
                notifications: 'email to shopper-{{user_id}}@shop.example',
                sent_today: seen.filter(({ state }) => state === 'sent').length,
                pending: seen.filter(({ state }) => state === 'pending').length,
                failed: 0,
              },
            ]),
      '~firings': () =>
        keyed(
          'id',
          seen.map(({ records, messages, ...row }) => (void [records, messages], row)),
        ),
    };
    if (lists[name]) return lists[name]();
    const view = bare ? null : shop.views[name];
    return view && [...view].map(([key, { pieces, ...row }]) => (void pieces, [key, row]));
  }

  panel(text) {
    const [source, ...options] = text.split(';');
    let rows = this.rows(source);
    if (!rows) return null;
    const orders = options.filter((o) => o.startsWith('order=')).map((o) => o.slice(6));
    const where = options.filter((o) => o.startsWith('where=')).map((o) => o.slice(6).split(':'));
    const limit = Number(options.find((o) => o.startsWith('limit='))?.slice(6) ?? 1000);
    rows = rows.filter(([, row]) => where.every(([column, value]) => String(row[column]) === value));
    rows.sort(([, a], [, b]) => {
      for (const order of orders) {
        const column = order.replace('-', '');
        if (a[column] !== b[column]) return (a[column] < b[column] ? -1 : 1) * (order.startsWith('-') ? -1 : 1);
      }
      return 0;
    });
    return rows.slice(0, limit);
  }
}

const sum = (rows, column) => Math.round(rows.reduce((total, row) => total + row[column], 0) * 100) / 100;
const topics = (shop) => {
  const rate = [...shop.seconds.values()].at(-2)?.records ?? 0;
  const topic = (name, part, gib, retention_ms) => ({
    name,
    partitions: 6,
    records: Math.round((gib * 2 ** 30) / 290),
    bytes: Math.round(gib * 2 ** 30),
    rate: Math.round(rate * part),
    retention_ms,
  });
  return [topic('shop.events', 0.18, 48.2, -1), topic('sensors.raw', 0.48, 31, 604_800_000), topic('shop.orders', 0.34, 9.4, -1)];
};
const groups = (epoch) => [
  { name: 'billing', state: 'stable', members: 2, lag: 27_720 + epoch, lag_ms: 252_000 },
  { name: 'search-index', state: 'stable', members: 3, lag: 310, lag_ms: 1400 },
  { name: 'weir.views', state: 'stable', members: 1, lag: 12, lag_ms: 100 },
];

const stream = (mock, request, response, url) => {
  response.writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-store' });
  const panels = url.searchParams
    .getAll('panel')
    .map((panel) => [panel.slice(0, panel.indexOf('=')), panel.slice(panel.indexOf('=') + 1)]);
  const sent = new Map();
  const send = () => {
    const changes = {};
    for (const [id, text] of panels) {
      const rows = mock.panel(text);
      if (!rows) continue;
      const before = sent.get(id);
      const now = new Map(rows.map(([key, row]) => [key, JSON.stringify(row)]));
      const changed = rows.filter(([key]) => before?.get(key) !== now.get(key));
      const deleted = before ? [...before.keys()].filter((key) => !now.has(key)) : [];
      sent.set(id, now);
      if (!before) changes[id] = { reset: true, rows, deleted: [] };
      else if (changed.length || deleted.length) changes[id] = { rows: changed, deleted };
    }
    const stopped = mock.state === 'stopped' ? 'shop.events: partition 4 is offline' : null;
    const event = {
      epoch: mock.epoch,
      watermark: mock.published - 5000,
      published: mock.published,
      lag: 0,
      stopped,
      panels: changes,
    };
    if (Object.keys(changes).length) response.write(`id: dev.${mock.epoch}\nevent: panels\ndata: ${JSON.stringify(event)}\n\n`);
  };
  send();
  const timer = setInterval(send, kTickInterval);
  request.on('close', () => clearInterval(timer));
};

// Handles the endpoints of docs/http.md. Returns false for any other request.
export const handle_request = (mock, request, response) => {
  const url = new URL(request.url, 'http://localhost');
  const json = (value, status = 200) => {
    response.writeHead(status, { 'content-type': 'application/json' });
    response.end(JSON.stringify(value));
    return true;
  };
  if (url.pathname === '/mock' && request.method === 'POST') return (mock.set(url.searchParams.get('state')), json({}));
  if (url.pathname === '/api/live') return (stream(mock, request, response, url), true);
  if (url.pathname === '/healthz') return json({});
  if (url.pathname === '/api/login') return json({ user: null, sees_node: true, creates: true });
  if (url.pathname === '/views') return json({ objects: mock.objects() });
  if (url.pathname.startsWith('/views/')) {
    const options = [...url.searchParams].map(([name, value]) =>
      name === 'order' || name === 'limit' ? `${name}=${value}` : `where=${name}:${value}`,
    );
    const name = decodeURIComponent(url.pathname.slice(7));
    const rows = mock.panel([name, ...options].join(';'));
    return rows
      ? json({ view: name, epoch: mock.epoch, rows: rows.map(([, row]) => row) })
      : json({ error: `view "${name}" does not exist` }, 404);
  }
  if (request.method === 'POST' && /^\/api\/(query|describe)$/.test(url.pathname))
    return (void handle_sql(mock, request, response, url.pathname), true);
  if (url.pathname.startsWith('/api/topics/')) {
    const found = handle_topic(mock.log, url);
    return found ? json(found) : json({ error: 'topic or record does not exist' }, 404);
  }
  if (url.pathname === '/api/firings')
    return json({ firings: mock.panel('~firings;order=-triggered_at;order=-id').map(([, row]) => row) });
  if (url.pathname.startsWith('/api/firings/')) {
    const firing = mock.shop.firings.find(({ id }) => String(id) === url.pathname.slice(13));
    return firing ? json({ messages: [], ...firing }) : json({ error: 'firing does not exist' }, 404);
  }
  return false;
};

const types = { '.html': 'text/html; charset=utf-8', '.js': 'text/javascript', '.css': 'text/css', '.svg': 'image/svg+xml' };
const policy =
  "default-src 'none'; script-src 'self'; worker-src 'self'; style-src 'self'; img-src 'self' data:; font-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

// Serves `dist` and the mock API. `stop` closes all connections, as a process exit would; `listen` starts the server again.
export const serve = async (mock, dist, port = 0) => {
  const server = createServer((request, response) => {
    if (handle_request(mock, request, response)) return;
    const path = normalize(new URL(request.url, 'http://localhost').pathname);
    const file = path.startsWith('/assets/') ? path : '/index.html';
    try {
      let content = readFileSync(join(dist, file));
      // Like the node, adjusts the relative URLs for a page such as /topics/NAME.
      if (file === '/index.html' && path.lastIndexOf('/') > 0) content = content.toString().replaceAll('"./', '"../');
      const bytes = gzipSync(content);
      response.writeHead(200, {
        'content-type': types[extname(file)],
        'content-encoding': 'gzip',
        'content-security-policy': policy,
        'x-content-type-options': 'nosniff',
      });
      response.end(bytes);
    } catch {
      response.writeHead(404).end();
    }
  });
  const listen = () => new Promise((done) => server.listen(port, '127.0.0.1', done));
  await listen();
  port = server.address().port;
  const stop = () =>
    new Promise((done) => {
      server.close(done);
      server.closeAllConnections();
    });
  return { url: `http://127.0.0.1:${port}`, listen, stop };
};

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  const { url } = await serve(new MockNode(), process.argv[3] ?? 'dist', Number(process.argv[2] ?? 8090));
  console.log(`mock Weir node listening on ${url}`);
}
