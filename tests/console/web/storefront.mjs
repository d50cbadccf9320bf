// The shop page of `weir demo run`.
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { check_page } from './check_page.mjs';
import { Fixture, texts, until } from './fixture.mjs';
import { kEnvironment, program } from './node.mjs';
import { reserve_ports, Server } from './server.mjs';
import { eventually } from './waiting.mjs';

const kUsualPorts = [8088, 8090]; // of the endpoints and of the page

const names = (page, id) =>
  page.evaluate((id) => [...document.getElementById(id).children].map((one) => one.firstChild.textContent).sort(), id);
const lists = (page, id, wanted) =>
  eventually(async () => String(await names(page, id)) === String(wanted), `#${id} lists ${wanted}`);

describe("the demo's shop page", () => {
  const home = mkdtempSync(join(tmpdir(), 'weir-storefront-'));
  const occupants = [];
  let demo;
  let fixture;
  let node_url;

  const sql = async (body) => {
    const response = await fetch(`${node_url}/sql`, { method: 'POST', headers: { 'content-type': 'application/sql' }, body });
    return (await response.json()).results[0].rows.flat();
  };
  const open = async (shopper) => {
    const page = await fixture.tab();
    await page.setViewport({ width: 1280, height: 800 });
    await page.goto(fixture.url);
    await page.select('#shopper', shopper);
    await until(page, () => document.querySelectorAll('#products button').length === 24, 'all products are shown');
    return page;
  };
  // In one step, because the page may replace its buttons at any time.
  async function choose(page, id) {
    const selector = `#products button[value="${id}"]`;
    await page.waitForSelector(selector);
    await page.evaluate((selector) => document.querySelector(selector).click(), selector);
  }
  // Computed from the view of shop.sql, whose contents change until the demo ends.
  const recommends = (page, product_id) =>
    eventually(async () => {
      const wanted = await sql(`SELECT other FROM also_viewed WHERE product_id = ${product_id} ORDER BY other`);
      return wanted.length === 3 && String(await names(page, 'recommended')) === String(wanted);
    }, `the page recommends what follows product ${product_id}`);

  before(async () => {
    for (const port of kUsualPorts)
      await new Promise((done) => occupants.push(createServer().on('error', done).listen(port, '127.0.0.1', done)));
    const words = ['demo', 'run', '--seconds', '1h', '--rate', 50, '--no-kill', '--port', reserve_ports(4)];
    demo = new Server(program, words, { env: { ...kEnvironment, HOME: home, TMPDIR: home }, stdio: ['ignore', 'pipe', 'pipe'] });
    demo.process.stdout.on('data', (text) => (demo.log += text));
    await demo.wait_until_ready(() => /loaded .* events/.test(demo.log));
    node_url = /Dashboard +(http:\/\/[^/]+)/.exec(demo.log)[1].replace('localhost', '127.0.0.1');
    fixture = await Fixture.open({ url: /Shop +(\S+)/.exec(demo.log)[1] });
  });
  after(async () => {
    for (const occupant of occupants) occupant.close();
    await fixture?.close();
    await demo?.kill();
    rmSync(home, { recursive: true, force: true, maxRetries: 10 });
  });

  // Fails if the demo needs its usual ports, a click counts for another shopper, or the previous shopper's rows remain.
  test('two shoppers see their own recommendations', async () => {
    const [ada, ben] = [await open('Ada'), await open('Ben')];
    await until(ada, () => /[1-9]\d* sold/.test(document.getElementById('best_sellers').innerText), 'best sellers are shown');
    await choose(ada, 1);
    await recommends(ada, 1);
    await lists(ben, 'recommended', []);
    await choose(ben, 2);
    await recommends(ben, 2);
    await recommends(ada, 1);
    assert.deepEqual(await sql('SELECT shopper, product_id FROM liked ORDER BY shopper'), ['Ada', 1, 'Ben', 2]);
    await until(ben, () => document.querySelector('.liked'), 'the click is shown');
    assert.deepEqual(await texts(ben, '.liked small'), ['€149.00']);
    ben.problems = ben.problems.filter((problem) => !problem.startsWith('requests http://127.0.0.1:')); // the endpoints
    await check_page(ben, 'storefront');

    await ben.select('#shopper', 'Cleo');
    await lists(ben, 'recommended', []);
    await ben.select('#shopper', 'Ada');
    await recommends(ben, 1);
  });

  // Fails if a product's name is interpreted as HTML, or if public streams do not change.
  test('names are text', async () => {
    const page = await open('Ada');
    const event = { event: 'purchase', user_id: 0, product_id: 99, product: '<b>Axe</b>', price: 1, quantity: 1e6 };
    await fetch(`${node_url}/topics/shop.events`, {
      method: 'POST',
      body: JSON.stringify({ ...event, at: new Date() }),
      headers: { 'content-type': 'application/json' },
    });
    for (const id of ['products', 'best_sellers'])
      await eventually(async () => (await names(page, id)).includes(event.product), `#${id} has the new product`);
    assert.equal(await page.$('main b'), null);
  });

  // Fails if an open page delays the end of the demo for good, or if its key file remains.
  test('Ctrl-C ends the demo', async () => {
    demo.process.kill('SIGINT');
    await eventually(() => demo.has_exited, 'the demo has exited');
    assert.equal(demo.process.exitCode, 0, demo.log);
    assert.deepEqual(
      readdirSync(home).filter((name) => name.startsWith('weir-demo')),
      [],
    );
  });
});
