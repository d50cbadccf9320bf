// The SQL jobs on the Pipelines and Nodes pages of a cluster of two nodes.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { check_page, click, shows, submit } from './check_page.mjs';
import { RealNode } from './node.mjs';
import { eventually } from './waiting.mjs';

describe('the jobs of a cluster', () => {
  const [first, second] = [new RealNode(), new RealNode()];
  let fixture;

  before(async () => {
    fixture = await first.start();
    await second.start({ flags: ['--join', first.bootstrap] });
    await first.produce('events', [{ n: 1 }]);
    await second.sql(
      "CREATE SOURCE events (n bigint) WITH (topic = 'events'); CREATE MATERIALIZED VIEW total AS SELECT sum(n) FROM events",
    );
  });
  after(async () => {
    await fixture?.close();
    for (const node of [first, second]) await node.stop();
  });

  // Fails if a page does not show where a job runs, or if the dialog does not move it to the node that its command names.
  test('a job is shown and moved', async () => {
    const job = async () => (await fixture.ask('/api/jobs')).jobs[0];
    await eventually(async () => (await job())?.standbys.length === 1 && (await job()).state === 'running', 'a standby');
    const { owner, standbys } = await job();
    const page = await fixture.page('/pipelines');
    await shows(page, new RegExp(`job 1\\s*total\\s+running\\s+Node ${owner}\\s+Node ${standbys[0]}\\s+0\\s`));
    await click(page, 'Move job 1');
    await check_page(page, 'job-move');
    assert.equal(await submit(page), `weir sql -c 'ALTER JOB 1 MOVE TO ${standbys[0]}'`);
    await page.goto(`${first.url}/nodes/${standbys[0]}`);
    await shows(page, new RegExp(`SQL jobs of node ${standbys[0]}[^]*total\\s+running\\s+Node ${standbys[0]}\\s`));
  });
});
