// The status of connectors on the Overview page, on a real node.
import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { text, until } from './fixture.mjs';
import { RealNode } from './node.mjs';

const shows = (page, pattern) =>
  until(
    page,
    (source) => new RegExp(source, 's').test(document.querySelector('.connectors tbody').innerText),
    pattern.source,
    pattern.source,
  );

describe('connectors', () => {
  const node = new RealNode();
  const file = join(node.home, '<b>app.log');
  let fixture;

  before(async () => {
    fixture = await node.start();
    writeFileSync(file, '{"n": 1}\n{"n": "two"}\n{"n": 3}\n');
    await node.sql(
      `CREATE SOURCE app (n int) WITH (connector = 'file', path = '${file}', format = 'json', on_error = 'dead_letter')`,
    );
  });
  afterEach(() => fixture?.close_pages());
  after(() => node.stop());

  // Fails if the page does not follow the connector, or if its error is hidden or interpreted as HTML.
  test('state, lag, dead letters and the last error are shown', async () => {
    const page = await fixture.page('/overview');
    await shows(page, /^app\s+file source\s+3\s+none\s+1\s+running/);
    await node.sql('ALTER SOURCE app PAUSE');
    await shows(page, /paused/);
    rmSync(file);
    mkdirSync(file);
    await node.sql('ALTER SOURCE app RESUME');
    await shows(page, /Last error.*<b>app\.log/);
    assert.match(await text(page, '.asks'), /The source app (has stopped|is retrying)/);
    assert.deepEqual(page.problems, []);
  });
});
