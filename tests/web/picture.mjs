// Takes the README's screenshot: the shop dashboard as a new user sees it.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Fixture, until } from './fixture.mjs';

const kBytesMax = 300 * 1024;
const kQuiet = 3000; // ms to wait for the data to load

const file = process.argv[2] ?? join(fileURLToPath(import.meta.url), '../../../docs/pictures/shop.png');
const fixture = await Fixture.open();
const page = await fixture.page('/dashboards/shop', { width: 1280, height: 900 });
await until(page, () => document.querySelectorAll('.firings li').length >= 3, 'three shoppers hesitated');
await new Promise((done) => setTimeout(done, kQuiet));
await page.screenshot({ path: file });
await fixture.close();
await Fixture.end();
const { size } = statSync(file);
console.log(`${file}: ${Math.round(size / 1024)} KiB`);
if (size > kBytesMax) throw new Error(`more than ${kBytesMax / 1024} KiB`);
