// Checks and actions that the tests of all pages share.
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { axe_source, until } from './fixture.mjs';

const violations = async (page, rules) => {
  const options = { resultTypes: ['violations'], ...(rules ? { runOnly: rules } : {}) };
  const result = await page.evaluate(async (options) => (await globalThis.axe.run(document, options)).violations, options);
  return result.map(({ id, impact, nodes }) => `${impact} ${id}: ${nodes.map(({ html }) => html.slice(0, 200)).slice(0, 3)}`);
};

const show = async (page, width, theme) => {
  await page.setViewport({ width, height: 900 });
  await page.emulateMediaFeatures([
    { name: 'prefers-color-scheme', value: theme },
    { name: 'prefers-reduced-motion', value: 'reduce' },
  ]);
  await page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));
};

// Checks the page in its current state, in the light and dark themes at 1280 and 390 px: axe reports nothing, the page is not wider
// than the screen, and the browser has logged no errors other than failed requests. With $WEIR_WEB_SHOTS, saves screenshots there.
export const check_page = async (page, name) => {
  const shots = process.env.WEIR_WEB_SHOTS;
  if (shots) mkdirSync(shots, { recursive: true });
  if (!(await page.evaluate(() => 'axe' in globalThis))) await page.evaluate(axe_source);
  const findings = [];
  // Only colors depend on the theme, so each width gets all rules in one theme and the contrast rule in the other.
  // The latter needs WEIR_LONG=1.
  const is_long = shots || process.env.WEIR_LONG === '1';
  const kContrast = ['color-contrast'];
  for (const [width, theme, rules] of [
    [390, 'light', kContrast],
    [390, 'dark'],
    [1280, 'dark', kContrast],
    [1280, 'light'],
  ]) {
    if (rules && !is_long) continue;
    await show(page, width, theme);
    if (shots) await page.screenshot({ path: join(shots, `${name}-${theme}-${width}.png`), fullPage: true });
    const found = await violations(page, rules);
    if (await page.evaluate(() => document.documentElement.scrollWidth > document.documentElement.clientWidth))
      found.push('the page is wider than the screen');
    findings.push(...found.map((finding) => `${name} ${theme} ${width}: ${finding}`));
  }
  assert.deepEqual([...findings, ...page.problems.filter((problem) => !/^Failed to load resource/.test(problem))], []);
};

// Clicks the enabled button or link with this text or label, in the open dialog if there is one. Waits until it exists.
export const click = (page, label) =>
  until(
    page,
    (label) => {
      const root = [...document.querySelectorAll('dialog[open]')].at(-1) ?? document.querySelector('main');
      const target = [...root.querySelectorAll('button:enabled, a, summary')].find(
        (one) => one.checkVisibility() && (one.innerText?.trim() === label || one.getAttribute('aria-label') === label),
      );
      target?.focus();
      target?.click();
      return target != null;
    },
    `"${label}" can be clicked`,
    label,
  );

// Sets the control whose label starts with `label`, in the open dialog if there is one. A checkbox takes a boolean.
export const fill = (page, label, value) =>
  until(
    page,
    (label, value) => {
      const root = [...document.querySelectorAll('dialog[open]')].at(-1) ?? document.querySelector('main');
      const control = [...root.querySelectorAll('input, select, textarea')].find((one) =>
        (one.getAttribute('aria-label') ?? one.labels[0]?.innerText ?? '').trim().startsWith(label),
      );
      const property = typeof value === 'boolean' ? 'checked' : 'value';
      control[property] = value;
      if (String(control[property]) !== String(value)) return false; // a select that does not have the option yet
      for (const type of ['input', 'change']) control.dispatchEvent(new Event(type, { bubbles: true }));
      return true;
    },
    `"${label}" can be set to ${value}`,
    label,
    value,
  );

// Saves an edited alert, and confirms its rebuild if it needs one.
export const save_alert = async (page) => {
  await click(page, 'Save alert');
  await until(page, () => document.querySelector('dialog[open]') || !document.querySelector('.alert-form'), 'it is reviewed');
  if (await page.$('dialog[open]')) await click(page, 'Apply');
  await until(page, () => !document.querySelector('.alert-form'), 'the alert is saved');
};

// Waits for an element in the shadow root of the SQL editor, in the open dialog if there is one, and returns it.
export const in_editor = async (page, selector = '.cm-content') => {
  const find = (selector) => {
    const root = [...document.querySelectorAll('dialog[open]')].at(-1) ?? document.querySelector('main');
    return root.querySelector('.ed').shadowRoot.querySelector(selector);
  };
  await until(page, find, `the editor has ${selector}`, selector);
  return page.evaluateHandle(find, selector);
};

// Waits until the text of the page's content matches.
export const shows = (page, pattern) =>
  until(
    page,
    (source, flags) => new RegExp(source, flags).test(document.querySelector('main').innerText),
    `the page shows ${pattern}`,
    pattern.source,
    pattern.flags,
  );

// Submits the open action dialog and waits until it has closed. Returns the equivalent command that it showed.
export const submit = async (page) => {
  // One step, because a preview that reloads disables the button again.
  const press = () => {
    const button = document.querySelector('dialog[open] [type=submit]:enabled');
    globalThis.submitted_command = document.querySelector('dialog[open] .command').innerText;
    button?.click();
    return button;
  };
  await until(page, press, 'the form is complete');
  await until(page, () => !document.querySelector('dialog[open]'), 'the dialog has closed');
  return page.evaluate(() => globalThis.submitted_command);
};
