// The Overview, Groups and Nodes pages on a cluster of three nodes, one of which is killed.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { check_page, click, fill, shows, submit } from './check_page.mjs';
import { text } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { eventually } from './waiting.mjs';

describe('the cluster pages', () => {
  const kGroup = 'billing/eu #1';
  const kPath = `/groups/${encodeURIComponent(kGroup)}`;
  const kHour = 3_600_000;
  const nodes = [new RealNode(), new RealNode(), new RealNode()];
  const [first] = nodes;
  let fixture;
  let page;

  const open = (path) => page.goto(first.url + path);
  const committed = async () => (await fixture.ask(`/api${kPath}`)).partitions.map((row) => row.committed);

  before(async () => {
    fixture = await first.start();
    page = await fixture.page('/overview');
  });
  after(async () => {
    await fixture?.close();
    for (const node of nodes) await node.stop();
  });

  // Fails if an empty node does not lead to the upload, or if the page says that there are groups.
  test('an empty node', async () => {
    await shows(page, /Upload a CSV file/);
    await check_page(page, 'overview-empty');
    await open('/groups');
    await shows(page, /0 groups/);
    await open('/groups/absent');
    await shows(page, /This group does not exist/);
  });

  // Fails if the age of the first unread record of a group without members is missing, or differs between the console and the doctor.
  test('a stalled group', async () => {
    for (const node of nodes.slice(1)) await node.launch({ flags: ['--join', first.bootstrap] });
    await eventually(
      async () => (await fixture.ask('/api/nodes')).nodes.filter(({ voter }) => voter).length === 3,
      'three voters',
    );
    await first.weir(['topic', 'create', 'payments', '--partitions', '1', '--replicas', '3']);
    const records = [3, 2, 1].map((hours) => JSON.stringify({ value: 'x', timestamp: Date.now() - hours * kHour }));
    await first.weir(['produce', 'payments', '--input', 'json'], records.join('\n'));
    await first.weir(['consume', 'payments', '--group', kGroup, '--from', 'beginning', '--max', '1']);
    const group = await fixture.ask(`/api${kPath}`);
    assert.deepEqual([group.lag, Math.round(group.lag_ms / kHour)], [2, 2]);
    const finding = /stalled without members: it has 2 unread records/;
    assert.match(await first.weir(['doctor']).catch(() => ''), finding);
    await open('/overview');
    await shows(page, finding);
    await shows(page, /records per second on this node/);
    await click(page, 'Open group');
    await shows(page, /2 records\sand 2/);
    await check_page(page, 'group');
    await click(page, 'Groups');
    await shows(page, /1 is a minute or more behind/);
    await check_page(page, 'groups');
  });

  // Fails if a preview changes the offsets, or if the stored offsets or those of the command differ from the preview.
  test('offsets are reset', async () => {
    await open(kPath);
    await click(page, 'Reset offsets');
    await fill(page, 'Reset to', 'shift');
    await fill(page, 'Records', 'many');
    await shows(page, /must be an integer/);
    await fill(page, 'Records', '1');
    await shows(page, /payments-0\s+1\s+2\s+1\s/);
    await check_page(page, 'group-reset');
    assert.deepEqual(await committed(), ['1']);
    await fill(page, 'Type', kGroup);
    const command = await submit(page);
    assert.deepEqual(await committed(), ['2']);
    await first.shell(command);
    assert.deepEqual(await committed(), ['3']);
  });

  // Fails if the offsets or the group remain.
  test('offsets and the group are deleted', async () => {
    await first.weir(['consume', 'payments', '--group', 'old', '--from', 'beginning', '--max', '1']);
    await click(page, 'Delete');
    await fill(page, 'What to delete', 'payments');
    await fill(page, 'Type', kGroup);
    await submit(page);
    assert.deepEqual(await committed(), []);
    await open('/groups/old');
    await click(page, 'Delete');
    await fill(page, 'Type', 'old');
    await submit(page);
    assert.doesNotMatch(await first.weir(['group', 'list']), /^old /m);
  });

  // Fails if a dead node or its under-replicated partitions are not reported.
  test('a dead node', async () => {
    await nodes[2].kill();
    await open('/overview');
    await shows(page, /Broker 3: is down[^]*under-replicated/);
    await check_page(page, 'overview-node-down');
    await click(page, 'Open node');
    await shows(page, /2 of 3 nodes are up[^]*down or lagging[^]*payments/);
    await check_page(page, 'nodes');
  });

  // Fails if the Overview keeps its last verdict without a connection.
  test('no connection', async () => {
    await open('/overview');
    await shows(page, /need attention/);
    await first.kill();
    await shows(page, /current state of the cluster is unknown/);
    assert.doesNotMatch(await text(page, 'main'), /No issues/);
  });
});
