// Accessibility, page weight and the content security policy.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { check_page } from './check_page.mjs';
import { text, texts, until } from './fixture.mjs';
import { open_shop } from './shop.mjs';
import { eventually } from './waiting.mjs';

const kFirstScreenMax = 350 * 1024; // bytes transferred
const kPages = {
  'shop-overview': '/overview',
  'shop-topic': '/topics/shop.events',
  'shop-sql': '/sql#SELECT%20*%20FROM%20views_per_user',
  'shop-dashboard': '/dashboards/shop',
  'shop-alerts': '/alerts',
};

const kBusyPage = 1000; // ms; longer than a shortcut may take

// Presses "g" and the letter of a page in quick succession, however slow the machine is. The page gets the letter `delay` ms later.
const go_to = async (page, letter, delay = 0) => {
  const wire = await page.createCDPSession();
  const timestamp = Date.now() / 1000;
  const press = async (key) => {
    for (const type of ['keyDown', 'keyUp']) await wire.send('Input.dispatchKeyEvent', { type, key, timestamp });
  };
  await press('g');
  await sleep(delay);
  await press(letter);
};

describe('access', () => {
  let fixture;
  before(async () => (fixture = await open_shop()));
  afterEach(() => fixture.close_pages());
  after(() => fixture.close());

  // Fails if axe reports a violation, or a page is wider than the screen.
  for (const [name, path] of Object.entries(kPages)) {
    test(`axe: ${path}`, async () => {
      const page = await fixture.page(path);
      await until(page, () => document.querySelector('main table tbody tr'), 'there are rows');
      await check_page(page, name);
    });
  }

  // Fails if a font, library or image exceeds the size budget. The event stream is excluded, because it never ends.
  test('the first page load is small', async () => {
    const page = await fixture.tab();
    const wire = await page.createCDPSession();
    await wire.send('Network.enable');
    let bytes = 0;
    wire.on('Network.loadingFinished', ({ encodedDataLength }) => (bytes += encodedDataLength));
    await page.goto(fixture.url + '/shop', { waitUntil: 'load' });
    await until(page, () => document.querySelector('main canvas'), 'the charts are drawn');
    assert.equal(new URL(page.url()).pathname, '/dashboards/shop');
    assert.ok(bytes > 10_000 && bytes <= kFirstScreenMax, `${bytes} bytes`);
  });

  // Fails if the node's policy allows inline code or requests to another host.
  test('the content policy is strict', async () => {
    const policy =
      (await fetch(fixture.url + '/overview', { headers: { accept: 'text/html' } })).headers.get('content-security-policy') ?? '';
    assert.match(policy, /default-src 'none'/);
    assert.doesNotMatch(policy, /unsafe|\*|https?:/);
  });

  // Fails if a page requires a mouse, a busy page loses a shortcut, or the focus is not visible.
  test('works with the keyboard alone', async () => {
    const page = await fixture.page('/overview');
    await go_to(page, 'a', kBusyPage);
    await until(
      page,
      () => location.pathname === '/alerts' && document.querySelector('.duo [aria-current]'),
      'g a opens the alerts',
    );
    // New firings can push the focused row off the list. Fewer are sent than are waiting.
    await page.select('[aria-label="State of the firings"]', 'sent');
    await eventually(async () => {
      const states = await texts(page, '.duo .pick .out');
      return states.length > 1 && states.every((state) => /in the inbox/.test(state));
    }, 'only sent firings are listed');
    const opened = () => page.evaluate(() => location.pathname.split('/')[2]);
    await page.$eval('.duo .pick button', (button) => button.focus());
    await page.keyboard.press('Enter');
    const first = await eventually(opened, 'Enter opens the newest firing');
    await page.keyboard.press('ArrowDown');
    assert.ok(await page.evaluate(() => document.activeElement.matches('.duo [aria-current]')), 'the focus followed');
    await eventually(async () => (await opened()) !== first, 'the arrow opens the next firing');
    const { row } = await fixture.ask(`/api/firings/${await opened()}`);
    await until(
      page,
      (title) => document.querySelector('.why h2').innerText.split(/[,?]/)[0] === title,
      'it is shown',
      `Why user_id ${row.user_id}`,
    );
    await go_to(page, 'd');
    await until(page, () => document.querySelector('.dashboards a'), 'g d opens the dashboards');
    await page.focus('.dashboards a');
    await page.keyboard.press('Enter');
    await until(page, () => document.querySelector('.chart canvas'), 'Enter opens the dashboard');
    await page.focus('a');
    for (let stops = 1; ; ++stops) {
      await page.keyboard.press('Tab');
      const [seen, name] = await page.evaluate(() => {
        const { outlineStyle, outlineWidth } = getComputedStyle(document.activeElement);
        return [outlineStyle !== 'none' && parseFloat(outlineWidth) >= 1, document.activeElement.outerHTML.slice(0, 80)];
      });
      if (name.startsWith('<body')) {
        assert.ok(stops > 10, `the page ends after ${stops} stops`);
        break;
      }
      assert.ok(seen, `no visible focus on ${name}`);
    }
    await page.focus('.chart');
    await page.keyboard.press('ArrowLeft');
    await until(page, () => /Views: \d/.test(document.querySelector('.reading').innerText), 'the arrow reads the chart');
    await page.keyboard.press('p');
    assert.match(await text(page, '.tools'), /Resume/);
  });
});
