// Reads and operates the panels of a dashboard, which are found by their titles.
import { element, until } from './fixture.mjs';

export const panel = (title) => `.panel:has(h2[title="${title}"])`;

// Waits until the text of a panel matches. It omits the warning about a slow query, which any panel can have on a busy machine.
export const panel_shows = (page, title, pattern) =>
  until(
    page,
    (selector, source) => {
      const text = document.querySelector(selector).innerText.replace(/updated only every .*?(materialized view|its time)/, '');
      return new RegExp(source).test(text.replace(/\s+/g, ' '));
    },
    `${title} shows ${pattern}`,
    panel(title),
    pattern.source,
  );

export const table_of = (page, selector) =>
  page.evaluate(
    (rows) =>
      [...document.querySelectorAll(rows)].map((row) => [...row.cells].map((cell) => cell.innerText.replace(/\s+/g, ' ').trim())),
    `${selector} tbody tr`,
  );

// Presses keys in the first chart of a panel, and returns the lines at the cursor.
export const read_chart = async (page, title, ...keys) => {
  await element(page, `${panel(title)} .chart`);
  await page.focus(`${panel(title)} .chart`);
  for (const key of keys) await page.keyboard.press(key);
  return page.$$eval(`${panel(title)} .reading p`, (lines) => lines.map((line) => line.innerText.replace(/\s+/g, ' ')));
};

export const choose = async (page, title, item) => {
  await page.click(`${panel(title)} summary`);
  await page.$$eval(`${panel(title)} details button`, (all, item) => all.find((one) => one.innerText === item).click(), item);
};

// Selects a menu item that saves a file. Returns its name and text, or for a picture its name and the share of pixels that differ
// from the background, below the title.
export const saved = async (page, title, item) => {
  await page.evaluate(() => {
    delete globalThis.file;
    URL.createObjectURL = (blob) => void (globalThis.blob = blob);
    HTMLAnchorElement.prototype.click = function () {
      globalThis.file = this.download;
    };
  });
  await choose(page, title, item);
  await until(page, () => globalThis.file, 'the file is saved');
  return page.evaluate(async () => {
    const { file: name, blob } = globalThis;
    if (blob.type !== 'image/png') return { name, text: await blob.text() };
    const image = await createImageBitmap(blob);
    const context = new OffscreenCanvas(image.width, image.height).getContext('2d');
    context.drawImage(image, 0, 0);
    const kTitle = 110; // px
    const pixels = new Uint32Array(context.getImageData(0, kTitle, image.width, image.height - kTitle).data.buffer);
    return { name, ink: pixels.filter((pixel) => pixel !== pixels[0]).length / pixels.length };
  });
};
