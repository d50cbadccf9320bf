// The Schemas pages: registering, comparing and deleting schemas, and compatibility levels.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { check_page, click, fill, shows, submit } from './check_page.mjs';
import { texts } from './fixture.mjs';
import { RealNode } from './node.mjs';

const kSubject = "plant/it's 100% #1?";
const kPath = '/registry/subjects/' + encodeURIComponent(kSubject);
const avro = (...fields) =>
  JSON.stringify({ type: 'record', name: 'Reading', fields: [{ name: 'room', type: 'string' }, ...fields] });

describe('schemas', () => {
  const node = new RealNode();
  let fixture;
  before(async () => (fixture = await node.start()));
  afterEach(() => fixture.close_pages());
  after(() => node.stop());

  // Fails if an incompatible schema passes the check, a difference is missed, or a subject's name breaks a URL.
  test('registers, compares and deletes versions', async () => {
    const page = await fixture.page('/schemas');
    await shows(page, /No schemas yet[^]*BACKWARD/);
    await check_page(page, 'schemas-empty');
    await click(page, 'Register schema');
    await fill(page, 'Subject', kSubject);
    await fill(page, 'Schema', avro());
    await click(page, 'Check compatibility');
    await shows(page, /The schema is compatible/);
    await submit(page);

    await click(page, 'New version');
    await fill(page, 'Schema', avro({ name: 'celsius', type: 'double' }));
    await click(page, 'Check compatibility');
    await shows(page, /not compatible[^]*celsius/);
    await check_page(page, 'schemas-register');
    await fill(page, 'Schema', avro({ name: 'celsius', type: 'double', default: 0 }));
    await submit(page);
    await shows(page, /2 versions/);
    await fill(page, 'Compare with', 1);
    await shows(page, /From version 1 to version 2: 5 lines added, 0 removed/);
    assert.match((await texts(page, 'pre .added')).join(''), /"name": "celsius"/);
    await check_page(page, 'schemas-difference');

    await click(page, 'Change the level');
    await fill(page, 'Level', 'FULL');
    await submit(page);
    await shows(page, /level: FULL/);
    await click(page, 'Delete version');
    await fill(page, 'Type ', kSubject);
    await submit(page);
    assert.deepEqual(await fixture.ask(kPath + '/versions'), [1]);
    await click(page, 'Delete subject');
    await fill(page, 'Type ', kSubject);
    await submit(page);
    await shows(page, /No schemas yet/);
  });

  // Fails if references are not stored or linked, a record is not decoded, or the page hides an error.
  test('shows references, decoded records and errors', async () => {
    const response = await fetch(`${node.url}/registry/subjects/reading/versions`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ schema: avro() }),
    });
    const { id } = await response.json();
    const page = await fixture.page('/schemas');
    await click(page, 'Register schema');
    await fill(page, 'Subject', 'batch');
    await fill(page, 'Schema', '{"type":"array","items":"Reading"}');
    await click(page, 'Add reference');
    await fill(page, 'Reference name', 'Reading');
    await fill(page, 'Referenced subject', 'reading');
    await submit(page);
    await click(page, 'reading, version 1');
    await shows(page, /Referenced by schema ID/);

    const value_base64 = Buffer.from([0, 0, 0, 0, id, 2, 0x61]).toString('base64');
    await node.weir(['topic', 'create', 'readings']);
    await node.weir(['produce', 'readings', '--input', 'json'], JSON.stringify({ value_base64 }) + '\n');
    const topic = await fixture.page('/topics/readings');
    await shows(topic, /room: "a"[^]*Decoded with schema ID/);
    await click(topic, 'Hex');
    await shows(topic, /00 00 00 00 0. 02 61/);

    await shows(await fixture.page('/schemas/absent'), /The subject could not be loaded/);
    await node.kill();
    await shows(page, /The subject could not be refreshed/);
  });
});
