// The Security page, and the permissions and auditing of all console actions.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { check_page, click, fill, shows, submit } from './check_page.mjs';
import { log_in, until } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { eventually } from './waiting.mjs';

const kPassword = 'correct horse';
const kAcl = 'permission=allow&principal=User:carol&operation=Read&type=Topic&name=made';
// Each action of the console, in an order in which all of them succeed: method, path, body and content type.
const kActions = [
  ['POST', '/api/topics', { name: 'made' }],
  ['PATCH', '/api/topics/made/config', { config: { 'retention.ms': 7_200_000 } }],
  ['POST', '/api/topics/made/partitions', { count: 2 }],
  ['POST', '/topics/made?envelope=true', { value: 1 }],
  ['POST', '/topics/made', 'n\n1\n', 'text/csv'],
  ['PUT', '/api/groups/billing/offsets', { offsets: [{ topic: 'invoices', partition: 0, offset: '0' }] }],
  ['DELETE', '/api/groups/billing'],
  ['DELETE', '/api/topics/made/records?all=true'],
  ['POST', '/registry/subjects/made-value/versions', { schema: '"string"' }],
  ['PUT', '/registry/config/made-value', { compatibility: 'FULL' }],
  ['DELETE', '/registry/subjects/made-value'],
  ['POST', '/sql', "CREATE SOURCE numbers (n int) WITH (topic = 'made')", 'application/sql'],
  ['POST', '/api/query', 'CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM numbers', 'application/sql'],
  ['POST', '/sql', 'ALTER MATERIALIZED VIEW total PAUSE', 'application/sql'],
  ['POST', '/sql', 'DROP SOURCE numbers CASCADE', 'application/sql'],
  ['POST', '/api/users', { name: 'carol', password: kPassword }],
  ['PATCH', '/api/users/carol', { password: kPassword }],
  ['POST', '/api/acls', { permission: 'allow', principal: 'User:carol', operations: ['Read'], type: 'Topic', name: 'made' }],
  ['DELETE', '/api/acls?' + kAcl],
  ['PATCH', '/api/quotas', { entity: { user: 'carol' }, quotas: { producer_byte_rate: null } }],
  ['DELETE', '/api/users/carol'],
  ['DELETE', '/api/topics/made'],
];

describe('security', () => {
  const node = new RealNode();
  let fixture;
  const as_owner = (command) => node.shell(`${command} --data-dir ${node.data}`);
  before(async () => {
    fixture = await node.start({ flags: ['--host', 'weir.test'] });
    for (const user of ['admin', 'guest', 'viewer'])
      await as_owner(`echo ${kPassword} | weir user add ${user} --password-file -`);
  });
  afterEach(() => fixture.close_pages());
  after(() => node.stop());

  const open_as = async (user, path) => {
    const page = await fixture.page(path);
    await log_in(page, user, kPassword);
    await shows(page, /You are logged in/);
    return page;
  };
  // Returns a function that sends requests with a console session of `user`.
  const session = async (user) => {
    const json = { 'content-type': 'application/json' };
    const response = await fetch(`${node.url}/api/login`, {
      method: 'POST',
      headers: { ...json, 'weir-login': '' },
      body: JSON.stringify({ user, password: kPassword }),
    });
    const credentials = { cookie: response.headers.get('set-cookie').split(';')[0], 'weir-login': (await response.json()).key };
    return ([method, path, body, type], headers = {}) =>
      fetch(node.url + path, {
        method,
        headers: { ...credentials, ...headers, ...(type ? { 'content-type': type } : body && json) },
        body: type ? body : JSON.stringify(body),
      });
  };

  // Fails if an action succeeds without permission or from another site, or is missing from the audit log.
  test('every action is authorized and audited', async (context) => {
    context.after(() => as_owner('weir acl remove viewer --all'));
    const [admin, viewer] = [await session('admin'), await session('viewer')];
    for (const command of [
      'weir topic create invoices',
      'echo 1 | weir produce invoices',
      'weir consume invoices --group billing --from beginning --max 1',
    ])
      await as_owner(command);
    for (const type of ['topic', 'group']) await as_owner(`weir acl allow viewer describe ${type} '*'`);
    for (const action of kActions) {
      assert.equal((await viewer(action)).status, 403, action.join(' '));
      assert.equal((await admin(action, { origin: 'http://other.test' })).status, 403, action.join(' '));
      const response = await admin(action);
      assert.equal(response.status, 200, `${action.join(' ')}: ${await response.text()}`);
    }
    const log = await eventually(async () => {
      const lines = await as_owner('weir audit --json');
      return /"to":"DELETE \/api\/topics\/made","outcome":"done"/.test(lines) && lines;
    }, 'the last action is in the audit log');
    const entries = log
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    for (const [method, path, body, type] of kActions) {
      const target = type === 'application/sql' ? body.replace("'made'", "'...'") : `${method} ${path.replace('/registry', '')}`;
      const has = (who, is_done) =>
        entries.some(
          (one) => one.who === who && one.from === '127.0.0.1' && one.to === target && (one.outcome === 'done') === is_done,
        );
      assert.deepEqual(
        [has('User:admin', true), has('User:viewer', false), has('User:viewer', true)],
        [true, true, false],
        target,
      );
    }
    assert.ok(!(log + node.log).includes(kPassword));

    const page_of = async (query) => (await admin(['GET', '/api/audit?user=viewer&failed=true&' + query])).json();
    const first = await page_of('limit=3');
    const second = await page_of(`limit=3&before=${first.before}`);
    const all = (await page_of(`before=${BigInt(first.entries[0].offset) + 1n}`)).entries;
    assert.deepEqual([...first.entries, ...second.entries], all.slice(0, 6));
    assert.deepEqual((await page_of(`since=${Date.now() + 3_600_000}`)).entries, []);
  });

  // Fails if an action or its equivalent command has no effect, or a password is shown.
  test('manages users, ACLs and quotas', async () => {
    const page = await open_as('admin', '/security/users');
    const set_password = async (password) => {
      await fill(page, 'Password', password);
      await fill(page, 'Repeat', password);
      assert.ok(!(await submit(page)).includes(password));
      const authorization = 'Basic ' + Buffer.from(`dave:${password}`).toString('base64');
      assert.ok((await fetch(`${node.url}/api/about`, { headers: { authorization } })).ok);
    };
    await click(page, 'Add user');
    await fill(page, 'Name', 'dave');
    await set_password('first secret');
    await click(page, 'Change password of dave');
    await set_password('second secret');
    await check_page(page, 'security-users');

    await click(page, 'ACLs');
    await click(page, 'Add ACL');
    await fill(page, 'User', 'dave');
    await fill(page, 'Name', 'orders.*');
    await fill(page, 'DescribeConfigs', true);
    await check_page(page, 'security-add-acl');
    const allow = await submit(page);
    await click(page, 'Remove allow dave DescribeConfigs Topic orders.*');
    await fill(page, 'Type dave', 'dave');
    const revoke = await submit(page);
    await shows(page, /No ACLs exist/);
    await as_owner(allow);
    await shows(page, /allow DescribeConfigs\s+Topic orders\.\*/);
    await as_owner(revoke);
    await shows(page, /No ACLs exist/);

    await click(page, 'Quotas');
    await click(page, 'Set quota');
    await fill(page, 'User', 'dave');
    await fill(page, 'Produce', 1_048_576);
    const limit = await submit(page);
    await click(page, 'Delete User dave');
    await fill(page, 'Type dave', 'dave');
    await submit(page);
    await shows(page, /No quotas are set/);
    await as_owner(limit);
    await shows(page, /User dave\s+Produce: 1\.00.MiB per second/);
    await check_page(page, 'security-quotas');

    await click(page, 'Users');
    await click(page, 'Remove dave');
    await fill(page, 'Type dave', 'dave');
    await submit(page);
    assert.doesNotMatch(await as_owner('weir user list'), /dave/);
    await eventually(async () => (await as_owner('weir audit')).includes('DELETE /api/users/dave'), 'the removal is audited');
    await click(page, 'Audit log');
    await fill(page, 'Text', 'DAVE');
    await click(page, 'Search');
    await until(
      page,
      () => [...document.querySelector('main tbody').rows].every((row) => /dave/.test(row.innerText)),
      'it is filtered',
    );
    await shows(page, /admin 127\.0\.0\.1\s+HTTP DELETE \/api\/users\/dave\s+done/);
    await check_page(page, 'security-audit');
  });

  // Fails if an action has no effect on a member's permissions, a name is not quoted, or the filter shows another schema.
  test('manages roles, and filters the pipelines by schema', async (context) => {
    const admin = await session('admin');
    const sql = async (text) => {
      const response = await admin(['POST', '/sql', text, 'application/sql']);
      assert.ok(response.ok, await response.text());
    };
    await sql('CREATE SCHEMA billing');
    await sql('CREATE TABLE billing.bills (id int PRIMARY KEY); CREATE TABLE notes (id int PRIMARY KEY)');
    context.after(() => sql('DROP TABLE notes; DROP SCHEMA billing CASCADE'));
    const viewer_may = (operation, answer) =>
      eventually(
        async () => (await as_owner(`weir acl check viewer ${operation} topic billing.bills`)).startsWith(answer),
        `the answer for ${operation} is ${answer}`,
      );

    const page = await open_as('admin', '/security/roles');
    await click(page, 'Create role');
    await fill(page, 'Name', 'finance');
    await submit(page);
    for (const [type, name] of [
      ['user', 'viewer'],
      ['group', 'Finance "EU"'],
    ]) {
      await click(page, 'Add member to finance');
      await fill(page, 'Type', type);
      await fill(page, 'Name', name);
      await submit(page);
    }
    const change_access = async (access) => {
      await click(page, 'Schema access of finance');
      await fill(page, 'Schema', 'billing');
      await fill(page, 'Change', access);
      if (access === 'none') await fill(page, 'Type finance', 'finance');
      await submit(page);
    };
    await change_access('read');
    await shows(page, /schema billing\.\* read/);
    await viewer_may('read', 'no'); // the tables, but not their topics
    await change_access('all');
    await viewer_may('write', 'yes');
    await shows(page, /group Finance "EU"[^]*topic billing\.\*/);
    await check_page(page, 'security-roles');
    await change_access('none');
    await viewer_may('read', 'no');
    await click(page, 'Remove group Finance "EU" from finance');
    await fill(page, 'Type Finance', 'Finance "EU"');
    await submit(page);
    await shows(page, /finance\s+user viewer\s+Remove\s+None/);
    await click(page, 'Drop finance');
    await fill(page, 'Type finance', 'finance');
    await submit(page);
    await shows(page, /No roles exist/);

    await page.goto(`${fixture.url}/pipelines`);
    const lists = (shown, hidden) => {
      const names = document.querySelector('.lineage').innerText;
      return names.includes(shown) && !names.includes(hidden);
    };
    await fill(page, 'Schema', 'public');
    await until(page, lists, 'only public is listed', 'notes', 'bills');
    await fill(page, 'Schema', 'billing');
    await until(page, lists, 'only billing is listed', 'billing.bills', 'notes');
    await check_page(page, 'pipelines-schema');
  });

  // Fails if a user without permissions sees data, or an empty list instead of the reason.
  test('explains missing permissions', async () => {
    const page = await open_as('guest', '/security/audit');
    await shows(page, /requires READ on the topic __weir_audit[^]*weir acl allow guest read topic __weir_audit/);
    for (const tab of ['Users', 'ACLs', 'Quotas']) {
      await click(page, tab);
      await shows(page, new RegExp(`The ${tab} could not be loaded`, 'i'));
    }
  });

  // Fails if a node without authentication appears to have ACLs or an audit log.
  test('explains what is disabled', async (context) => {
    const open_node = new RealNode();
    context.after(() => open_node.stop());
    const other = await open_node.start();
    const page = await other.page('/security/acls');
    await shows(page, /does not require authentication[^]*has no authorizer/);
    await click(page, 'Audit log');
    await shows(page, /has no audit log/);
    await other.close();
  });
});
