// The record browser: listing, searching, opening and following the records of a topic.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { element, number, text, until } from './fixture.mjs';
import { open_shop } from './shop.mjs';

const kTopic = 'shop.events';
const ask_for = async (page, where) => {
  await (await element(page, '.where input')).evaluate((input) => (input.value = ''));
  await page.type('.where input', where);
  await page.keyboard.press('Enter');
};
const places = (page) =>
  page.evaluate(() =>
    [...document.querySelectorAll('.duo .pick')].map((row) => row.cells[1].innerText.replaceAll(',', '').replace(' : ', ':')),
  );

describe('records', () => {
  let fixture;
  before(async () => (fixture = await open_shop()));
  afterEach(() => fixture.close_pages());
  after(() => fixture.close());

  // Fails if a record is incomplete, or is shown with the value, key or headers of another.
  test('a record matches the API', async () => {
    const page = await fixture.page(`/topics/${kTopic}`);
    await until(page, () => document.querySelector('.rec .code'), 'a record is open');
    await page.focus('.duo .rows');
    await page.keyboard.press('ArrowDown');
    await until(page, () => /record=/.test(location.hash), 'the URL names it');
    const place = new URLSearchParams(await page.evaluate(() => location.hash.slice(1))).get('record');
    const record = await fixture.ask(`/api/topics/${kTopic}/records/${place.replace(':', '/')}`);
    const fields = Object.entries(JSON.parse(record.value)).filter(([, field]) => typeof field !== 'object');
    // The previous record is shown until this one has loaded, and may have the same key.
    await until(
      page,
      (lines) => lines.every((line) => document.querySelector('.rec .code').innerText.includes(line)),
      `${record.value} is shown`,
      fields.map(([name, field]) => `${name}: ${JSON.stringify(field)}`),
    );
    assert.equal(await text(page, '.rec h3 + p'), record.key ?? 'null');
    assert.deepEqual(page.problems, []);
  });

  // Fails if the newest records are not first, or scrolling leaves a gap.
  test('lists newest first and loads older records', async () => {
    const page = await fixture.page(`/topics/${kTopic}`);
    await until(page, () => document.querySelectorAll('.duo .pick').length > 10, 'there are records');
    const last = () => page.$eval('.prog b', (count) => Number(count.innerText.replaceAll(',', '')));
    const before = await last();
    const { records } = await fixture.ask(`/api/topics/${kTopic}/records?limit=1`);
    const [first] = await places(page);
    assert.ok(number(first.split(':')[1]) <= records[0].offset + 1_000_000);
    await page.focus('.duo .rows');
    await page.keyboard.press('End');
    await until(
      page,
      (then) => Number(document.querySelector('.prog b').innerText.replaceAll(',', '')) > then,
      'older records are loaded',
      before,
    );
    assert.deepEqual(page.problems, []);
  });

  // Fails if the condition is not applied, or is not passed to the SQL page.
  test('filters by a condition', async () => {
    const page = await fixture.page(`/topics/${kTopic}`);
    await ask_for(page, "event = 'purchase'");
    await until(
      page,
      () => /found in/.test(document.querySelector('.prog')?.innerText) && document.querySelector('.duo .pick'),
      'some are found',
    );
    const values = await page.$$eval('.duo .pick', (rows) => rows.map((row) => row.cells[3].innerText));
    assert.ok(values.length > 0 && values.every((value) => value.includes('"event":"purchase"')), values[0]);
    const link = await page.$eval('.head a.b', (a) => decodeURIComponent(a.hash));
    assert.match(link, /WHERE \(event = 'purchase'\)/);
    assert.deepEqual(page.problems, []);
  });

  // Fails if the caret points into generated SQL.
  test('an error is shown against the typed condition', async () => {
    const page = await fixture.page(`/topics/${kTopic}`);
    await ask_for(page, "event = 'cart' AND produkt = 'x'");
    await until(page, () => document.querySelector('.err pre'), 'the error is shown');
    const [line, caret] = (await text(page, '.err pre')).split('\n');
    assert.equal(line, "event = 'cart' AND produkt = 'x'");
    assert.equal(caret.indexOf('^'), line.indexOf('produkt'));
    await page.click('.fix button');
    await until(page, () => document.querySelector('.duo') && !document.querySelector('.err'), 'the button fixes it');
    assert.match(await page.$eval('.where input', (input) => input.value), /^event = 'cart' AND \w+ = 'x'$/);
  });

  // Fails if a followed topic does not update, or updates while a record is selected.
  test('follows a topic', async () => {
    const page = await fixture.page(`/topics/${kTopic}`);
    await until(page, () => document.querySelector('.duo .pick'), 'there are records');
    await page.$$eval('.ask-log button', (all) => all.find((button) => button.innerText === 'Follow').click());
    const [first] = await places(page);
    await until(
      page,
      (then) => document.querySelector('.duo .pick').cells[1].innerText.replaceAll(',', '').replace(' : ', ':') !== then,
      'new records appear at the top',
      first,
    );
    await page.$eval('.duo .rows', (list) => list.querySelector('.pick:nth-child(3)').click()); // one step: the rows keep changing
    const held = await places(page);
    await until(page, () => /newer/.test(document.querySelector('.newer')?.innerText), 'newer records are buffered');
    assert.deepEqual((await places(page)).slice(0, 5), held.slice(0, 5));
    await page.click('.newer');
    await until(
      page,
      (then) => document.querySelector('.duo .pick').cells[1].innerText.replaceAll(',', '').replace(' : ', ':') !== then,
      'they are shown',
      held[0],
    );
  });
});
