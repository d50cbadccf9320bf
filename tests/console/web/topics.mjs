// The Topics pages: creating, changing and deleting topics, producing, uploading and record formats.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { check_page, click, fill, shows, submit } from './check_page.mjs';
import { element, text, until } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { eventually } from './waiting.mjs';

describe('topics', () => {
  const node = new RealNode();
  let fixture;
  before(async () => (fixture = await node.start()));
  afterEach(() => fixture.close_pages());
  after(() => node.stop());

  const values = async (topic) => (await fixture.ask(`/api/topics/${topic}/records?offset=0`)).records.map(({ value }) => value);
  const option = async (topic, name) =>
    (await fixture.ask(`/api/topics/${topic}/config`)).config.find((one) => one.name === name);
  const partitions = async (topic) => (await fixture.ask(`/api/topics/${topic}/partitions`)).partitions;
  const choose_file = async (page, name, content) => {
    writeFileSync(join(node.home, name), content);
    await (await element(page, 'dialog[open] [type=file]')).uploadFile(join(node.home, name));
  };

  // Fails if a file's rows, options or errors are lost, or the result does not lead to the chart.
  test('uploads a file', async () => {
    const page = await fixture.page('/topics');
    await check_page(page, 'topics-empty');
    await click(page, 'Upload a file');
    await choose_file(page, 'Room Readings.csv', 'Exported today\nroom;celsius\nlab;21,5\nhall;19,0\n');
    await shows(page, /topic create room_readings/);
    await check_page(page, 'topics-upload');
    await click(page, 'Upload');
    await shows(page, /specify skip-lines=1/);
    await fill(page, 'CSV options', 'skip-lines=1\ndecimal=comma');
    await submit(page);
    await shows(page, /Stored 2 records in room_readings/);
    assert.deepEqual(JSON.parse((await values('room_readings'))[0]), { room: 'lab', celsius: 21.5 });
    assert.match(await page.$eval('.uploaded .main', (link) => link.href), /\/topics\/room_readings\?chart$/);
    await until(page, () => document.querySelector('.pick'), 'the topic is listed');
    await check_page(page, 'topics-uploaded');

    await page.evaluate(() => {
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File(['{"n":1}\n{"n":\n'], 'broken.ndjson'));
      document.body.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true }));
    });
    await click(page, 'Upload');
    await shows(page, /record 2[^]*The new topic was deleted/);
    await eventually(async () => (await fetch(node.url + '/api/topics/broken/config')).status === 404, 'the topic is deleted');
    await fill(page, 'Topic', 'room_readings');
    await shows(page, /recent records have: room, celsius\./);
    await submit(page);
    await shows(page, /The upload is incomplete\. record 2[^]*Stored 1 record in room_readings/);

    await click(page, 'Upload a file');
    await choose_file(page, 'room_readings.csv', '"Room";degrees celsius\nlab;4\n');
    await shows(page, /recent records have: celsius\.[^]*Upload anyway/);
    await choose_file(page, 'parks.geojson', '{"type":"FeatureCollection","bbox":[1,2,3,4],"features":[{"id":1},{"id":2}]}');
    await shows(page, /topic create parks/);
    await submit(page);
    await shows(page, /Stored 2 records in parks[^]*field "features"/);
  });

  // Fails if a search needs the histogram, which is null if no record has a timestamp. Weir's producers always set one.
  test('searches a topic without a histogram', async () => {
    await node.produce('untimed', [{ n: 1 }, { n: 2 }, { n: 3 }]);
    const body = JSON.stringify(await fixture.ask('/api/topics/untimed'));
    const page = await fixture.page('/topics');
    await page.setRequestInterception(true);
    page.on('request', (request) => (/\?buckets=/.test(request.url()) ? request.respond({ body }) : request.continue()));
    await page.goto(fixture.url + '/topics/untimed');
    await shows(page, /3 of 3 records/);
    await page.type('.where input', 'n > 1\n');
    await shows(page, /2 found in all 3/);
    await node.weir(['topic', 'delete', 'untimed']);
  });

  // Fails if an action or its equivalent command does something else than the dialog says, or data is deleted without the name.
  test('manages a topic, and the equivalent commands do the same', async () => {
    const page = await fixture.page('/topics');
    const commands = [];
    await click(page, 'Create topic');
    await fill(page, 'Name', 'managed');
    await fill(page, 'Partitions', 2);
    await fill(page, 'Configuration', 'retention.ms=7200000');
    commands.push(await submit(page));
    for (const value of ['first', `it's "$HOME" \\n`]) {
      await click(page, 'Produce a record');
      await fill(page, 'Key', 'k');
      await fill(page, 'Value', value);
      await fill(page, 'Headers', 'trace=a=b');
      await fill(page, 'Partition', 1);
      commands.push(await submit(page));
    }
    await shows(page, /trace\s+a=b/);
    await click(page, 'Produce a record');
    await fill(page, 'Key', 'k');
    await fill(page, 'Tombstone', true);
    await fill(page, 'Partition', 1);
    commands.push(await submit(page));

    await click(page, 'Configuration');
    await click(page, 'retention.ms');
    await fill(page, 'Value', '9200000');
    assert.equal(await page.$('[name=confirm]'), null);
    await fill(page, 'Value', '3600000');
    await fill(page, 'Type managed', 'managed');
    commands.push(await submit(page));
    await click(page, 'segment.ms');
    await fill(page, 'Value', 'soon');
    await click(page, 'Apply');
    await until(page, () => /segment\.ms/.test(document.querySelector('dialog .err').innerText), 'the value is rejected');
    await click(page, 'Cancel');
    await check_page(page, 'topic-configuration');

    await click(page, 'Partitions');
    await click(page, 'Add partitions');
    await fill(page, 'Type managed', 'managed');
    commands.push(await submit(page));
    await click(page, 'Delete records');
    await fill(page, 'Records', 'offset');
    await fill(page, 'Offset', '1');
    await fill(page, 'Partition', 1);
    assert.ok(await page.$('dialog [type=submit]:disabled'));
    await fill(page, 'Type managed', 'managed');
    commands.push(await submit(page));
    await check_page(page, 'topic-partitions');

    const check = async () => {
      assert.deepEqual(await values('managed'), [`it's "$HOME" \\n`, null]);
      assert.deepEqual((await fixture.ask('/api/topics/managed/records/1/1')).headers, [['trace', 'a=b']]);
      assert.deepEqual(
        (await partitions('managed')).map(({ first, next }) => `${first}-${next}`),
        ['0-0', '1-3', '0-0'],
      );
      assert.equal((await option('managed', 'retention.ms')).value, '3600000');
    };
    await check();
    await click(page, 'Delete topic');
    await fill(page, 'Type managed', 'managed');
    const deletion = await submit(page);
    await until(page, () => location.pathname === '/topics', 'the list is shown');
    await assert.rejects(partitions('managed'), /404/);
    for (const command of commands) await node.shell(command);
    await check();
    await node.shell(deletion);
    await assert.rejects(partitions('managed'), /404/);
  });

  // Fails if a reset leaves the topic's value, a group's lag is wrong, or a mistaken position deletes records.
  test('resets an option, lists groups and rejects bad input', async () => {
    await node.weir(['topic', 'create', 'kept', '--config', 'max.message.bytes=5000']);
    await node.produce('kept', [1, 2, 3]);
    await node.weir(['consume', 'kept', '--group', 'billing', '--from', 'beginning', '--max', '1']);
    const page = await fixture.page('/topics/kept?tab=groups');
    await shows(page, /billing\s+Empty\s+2/);
    await click(page, 'Configuration');
    await click(page, 'max.message.bytes');
    await fill(page, 'Reset', true);
    await submit(page);
    const reset = await option('kept', 'max.message.bytes');
    assert.deepEqual([reset.source, reset.value], ['default', reset.default.value]);

    const remove = (query) => fetch(`${node.url}/api/topics/kept/records?${query}`, { method: 'DELETE' });
    for (const query of [
      '',
      'before_offset=4',
      'all=true&partiton=0',
      `before_time=${Date.now() + 3_600_000}`,
      'all=true&before_offset=1',
    ])
      assert.equal((await remove(query)).status, 400, query);
    assert.deepEqual(await (await remove('before_time=1')).json(), { deleted: 0 });
    assert.deepEqual(await (await remove('all=true')).json(), { deleted: 3 });
    await eventually(
      () => node.log.includes('DELETE /api/topics/kept/records?all=true from 127.0.0.1: status 200'),
      'it is logged',
    );
  });

  // Fails if bytes that are not valid UTF-8 are lost, or a page hides that the node is gone.
  test('shows exact bytes, and reports a lost connection', async () => {
    await node.weir(['topic', 'create', 'binary']);
    await node.weir(['produce', 'binary', '--input', 'json'], '{"key":"k","value_base64":"/0EA"}\n');
    const page = await fixture.page('/topics/binary');
    await shows(page, /not valid UTF-8/);
    await click(page, 'Hex');
    await shows(page, /Key\s+6b/);
    assert.equal(await text(page, '.rec .code'), 'ff 41 00');
    await check_page(page, 'topic-records');
    await click(page, 'Partitions');
    await shows(page, /1 partition\./);
    await node.kill();
    await shows(page, /The partitions could not be refreshed/);
    await click(page, 'Produce a record');
    await click(page, 'Produce');
    await shows(page, /Weir did not respond/);
  });
});
