// The fixture for tests and screenshots: a browser and a node.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually, kHangLimit } from './waiting.mjs';

const require = createRequire(import.meta.url); // honors NODE_PATH, unlike import
const puppeteer = require('puppeteer-core');
export const axe_source = require('axe-core').source;

// Pins the fonts, so that text renders as on a typical machine wherever the test runs.
const fonts = `<?xml version="1.0"?><!DOCTYPE fontconfig SYSTEM "fonts.dtd">
<fontconfig><include>/etc/fonts/fonts.conf</include>
<match target="pattern"><test name="family"><string>system-ui</string></test>
<edit name="family" mode="prepend" binding="strong"><string>Inter</string></edit></match></fontconfig>`;

export const launch = (args = [], env = {}) =>
  puppeteer.launch({
    executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium-headless-shell',
    headless: 'shell',
    pipe: true, // the browser exits with this process
    args: [
      '--disable-gpu',
      '--disable-quic',
      '--disable-component-update',
      ...(process.getuid() === 0 ? ['--no-sandbox'] : []),
      ...args,
    ],
    env: { ...process.env, ...env },
    timeout: kHangLimit,
    protocolTimeout: kHangLimit,
  });

export class Fixture {
  contexts = [];

  static #browser;
  static #dir;

  // All tests share one browser, which takes seconds to start.
  static async #start() {
    Fixture.#dir = mkdtempSync(join(tmpdir(), 'weir-web-'));
    writeFileSync(join(Fixture.#dir, 'fonts.conf'), fonts);
    return launch([], { FONTCONFIG_FILE: join(Fixture.#dir, 'fonts.conf') });
  }
  static async end() {
    await (await Fixture.#browser)?.close();
    if (Fixture.#dir) rmSync(Fixture.#dir, { recursive: true, force: true });
  }

  static async open({ url, browser }) {
    const fixture = new Fixture();
    fixture.browser = browser ?? (await (Fixture.#browser ??= Fixture.#start()));
    fixture.url = url.replace(/\/$/, '');
    return fixture;
  }

  // Call after each test, because open live pages use CPU time.
  async close_pages() {
    for (const context of this.contexts.splice(0)) await context.close();
  }

  async close() {
    await this.close_pages();
  }

  // Opens an empty tab, by default in its own profile. `problems` collects what only the developer console would show: errors, blocked
  // content and requests to other hosts.
  async tab(context) {
    if (!context) this.contexts.push((context = await this.browser.createBrowserContext()));
    const page = await context.newPage();
    page.setDefaultTimeout(kHangLimit);
    page.problems = [];
    page.on('console', (message) => ['error', 'warn'].includes(message.type()) && page.problems.push(message.text()));
    page.on('pageerror', (error) => page.problems.push(error.message));
    page.on('request', (request) => {
      if (!request.url().startsWith(this.url) && !/^(data|blob):/.test(request.url()))
        page.problems.push(`requests ${request.url()}`);
    });
    return page;
  }

  // Opens a page in its own profile, and waits until it has rendered.
  async page(path, { width = 1280, height = 900, theme = 'light', zone, still = false } = {}) {
    const page = await this.tab();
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

// Waits until `holds` is true in the page. It may throw, for example while an element does not exist yet.
export const until = async (page, holds, what, ...args) => {
  try {
    await eventually(() => page.evaluate(`Boolean((${holds})(...${JSON.stringify(args)}))`), what);
  } catch (error) {
    const text = await page.evaluate(() => (document.querySelector('dialog[open]') ?? document.body).innerText.slice(0, 1500));
    throw new Error(`${error.message}; page text:\n${text}\n${page.problems.join('\n')}`, { cause: error });
  }
};

// Waits for an element, and returns it.
export const element = async (page, selector) => {
  await until(page, (selector) => document.querySelector(selector), `the page has ${selector}`, selector);
  return page.$(selector);
};

export const log_in = async (page, user, password) => {
  await until(page, () => document.activeElement?.autocomplete === 'username', 'the page asks for the user');
  await page.keyboard.type(user);
  await page.keyboard.press('Tab');
  await page.keyboard.type(password);
  await page.keyboard.press('Enter');
};

// These find and read in one step. With $eval() and $$eval(), a live page can replace an element in between.
export const text = (page, selector) => page.evaluate((selector) => document.querySelector(selector).innerText, selector);
export const texts = (page, selector) =>
  page.evaluate((selector) => [...document.querySelectorAll(selector)].map((one) => one.innerText), selector);
// Parses a displayed number such as "12,480".
export const number = (written) => Number(written.replace(/[^\d.-]/g, ''));
