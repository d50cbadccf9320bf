// Takes the README's screenshot: the shop dashboard as a new user sees it.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Fixture, until } from './fixture.mjs';
import { open_shop, stop_shop } from './shop.mjs';

const kBytesMax = 300 * 1024;

const file = process.argv[2] ?? join(fileURLToPath(import.meta.url), '../../../../docs/pictures/shop.png');
const fixture = await open_shop({ history_minutes: 30, rate: 200 });
try {
  const page = await fixture.page('/dashboards/shop', { width: 1280, height: 926 });
  await until(page, () => document.querySelectorAll('.firings li').length >= 5, 'five shoppers hesitated');
  await until(page, () => !/Loading|Catching up|Sending/.test(document.body.innerText), 'all panels are current');
  await until(page, () => !document.querySelector('main .note.warn'), 'no panel has a warning');
  await page.screenshot({ path: file });
} finally {
  await Fixture.end();
  await stop_shop();
}
const { size } = statSync(file);
console.log(`${file}: ${Math.round(size / 1024)} KiB`);
if (size > kBytesMax) throw new Error(`more than ${kBytesMax / 1024} KiB`);
