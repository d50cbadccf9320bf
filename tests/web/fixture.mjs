// The fixture for tests and screenshots: a browser and a node.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { start_shop } from './shop.mjs';

const require = createRequire(import.meta.url); // honors NODE_PATH, unlike import
const puppeteer = require('puppeteer-core');
export const axe_source = require('axe-core').source;

export const program = process.env.WEIR_WEB_PROGRAM;
const kTimeout = 60_000; // ms

// Pins the fonts, so that text renders as on a typical machine wherever the test runs.
const fonts = `<?xml version="1.0"?><!DOCTYPE fontconfig SYSTEM "fonts.dtd">
<fontconfig><include>/etc/fonts/fonts.conf</include>
<match target="pattern"><test name="family"><string>system-ui</string></test>
<edit name="family" mode="prepend" binding="strong"><string>Inter</string></edit></match></fontconfig>`;

const is_free = (port) =>
  new Promise((done) => {
    const probe = createServer().once('error', () => done(false));
    probe.listen(port, () => probe.close(() => done(true)));
  });
// Returns the first of four consecutive free ports, for Kafka, the controller, HTTP and SQL.
export const free_port = async () => {
  for (;;) {
    const first = 20_000 + Math.floor(Math.random() * 10_000);
    const free = await Promise.all([0, 1, 2, 3].map((next) => is_free(first + next)));
    if (free.every(Boolean)) return String(first);
  }
};

export const launch = (args = [], env = {}) =>
  puppeteer.launch({
    executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium',
    args: [
      '--disable-gpu',
      '--disable-quic',
      '--disable-component-update',
      ...(process.getuid() === 0 ? ['--no-sandbox'] : []),
      ...args,
    ],
    env: { ...process.env, ...env },
    timeout: 4 * kTimeout,
  });

export class Fixture {
  contexts = [];

  static #browser;
  static #dir;
  static #shop;

  // All tests share one browser, which takes seconds to start.
  static async #start() {
    Fixture.#dir = mkdtempSync(join(tmpdir(), 'weir-web-'));
    writeFileSync(join(Fixture.#dir, 'fonts.conf'), fonts);
    return launch([], { FONTCONFIG_FILE: join(Fixture.#dir, 'fonts.conf') });
  }
  static async end() {
    await (await Fixture.#browser)?.close();
    await Fixture.stop_shop();
    if (Fixture.#dir) rmSync(Fixture.#dir, { recursive: true, force: true });
  }

  // The shop uses CPU time, so stop it after the last suite that needs it.
  static async stop_shop() {
    await (await Fixture.#shop)?.stop();
    Fixture.#shop = undefined;
  }

  // Uses the node at `url` or --url, or else a node with the demo shop.
  static async open({ url = process.env.WEIR_WEB_URL, browser } = {}) {
    const fixture = new Fixture();
    fixture.browser = browser ?? (await (Fixture.#browser ??= Fixture.#start()));
    fixture.url = (url || (await (Fixture.#shop ??= start_shop(program, await free_port()))).url).replace(/\/$/, '');
    // The demo begins with half an hour of earlier events.
    const has_caught_up = async () => Date.parse((await fixture.ask('/views/flow?limit=1')).watermark) > Date.now() - 20_000;
    if (!url) await eventually(has_caught_up, 'the shop has caught up');
    return fixture;
  }

  // Call after each test, because open live pages use CPU time.
  async close_pages() {
    for (const context of this.contexts.splice(0)) await context.close();
  }

  async close() {
    await this.close_pages();
  }

  // Opens a page in its own profile. `problems` collects what only the developer console would show: errors, blocked content and
  // requests to other hosts.
  async page(path, { width = 1280, height = 900, theme = 'light', zone, still = false } = {}) {
    const context = await this.browser.createBrowserContext();
    this.contexts.push(context);
    const page = await context.newPage();
    page.problems = [];
    page.on('console', (message) => ['error', 'warn'].includes(message.type()) && page.problems.push(message.text()));
    page.on('pageerror', (error) => page.problems.push(error.message));
    page.on('request', (request) => {
      if (!request.url().startsWith(this.url) && !/^(data|blob):/.test(request.url()))
        page.problems.push(`requests ${request.url()}`);
    });
    await page.setViewport({ width, height });
    if (zone) await page.emulateTimezone(zone);
    await page.emulateMediaFeatures([
      { name: 'prefers-color-scheme', value: theme },
      { name: 'prefers-reduced-motion', value: still ? 'reduce' : 'no-preference' },
    ]);
    await page.goto(this.url + path);
    const says = () => document.querySelector('main .ed') ?? document.querySelector('main .say')?.textContent.trim();
    await until(page, says, 'the page has rendered');
    return page;
  }

  async ask(path) {
    const response = await fetch(this.url + path);
    if (!response.ok) throw new Error(`${path} returned ${response.status}: ${await response.text()}`);
    return response.json();
  }
}

// Waits until `holds` is true in the page. It may throw, for example while an element does not exist yet; puppeteer on its own
// would stop polling after that.
export const until = (page, holds, what, ...args) => {
  const asked = `(() => { try { return (${holds})(...${JSON.stringify(args)}); } catch { return false; } })()`;
  return page.waitForFunction(asked, { timeout: kTimeout, polling: 100 }).catch(async () => {
    const text = await page.evaluate(() => (document.querySelector('dialog[open]') ?? document.body).innerText.slice(0, 1500));
    throw new Error(`timed out waiting until ${what}; page text:\n${text}\n${page.problems.join('\n')}`);
  });
};

// Calls `holds` until it resolves to a true value, and returns that. It may throw meanwhile.
export const eventually = async (holds, what) => {
  const deadline = Date.now() + kTimeout;
  for (let cause; ; await new Promise((done) => setTimeout(done, 100))) {
    try {
      const value = await holds();
      if (value) return value;
    } catch (error) {
      cause = error;
    }
    if (Date.now() > deadline) throw new Error(`timed out waiting until ${what}`, { cause });
  }
};

export const log_in = async (page, user, password) => {
  await until(page, () => document.activeElement?.autocomplete === 'username', 'the page asks for the user');
  await page.keyboard.type(user);
  await page.keyboard.press('Tab');
  await page.keyboard.type(password);
  await page.keyboard.press('Enter');
};

export const text = (page, selector) => page.$eval(selector, (element) => element.innerText);
export const texts = (page, selector) => page.$$eval(selector, (elements) => elements.map((element) => element.innerText));
// Parses a displayed number such as "12,480".
export const number = (written) => Number(written.replace(/[^\d.-]/g, ''));
