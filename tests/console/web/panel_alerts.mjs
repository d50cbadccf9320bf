// Alerts that are made from panels, judged by their firings and messages.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { check_page, click, fill, save_alert, shows } from './check_page.mjs';
import { text, texts, until } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { eventually } from './waiting.mjs';

describe('alerts from panels', () => {
  const node = new RealNode();
  const kHour = 3_600_000;
  const start = Date.now();
  const hours_ago = (hours) => new Date(start - hours * kHour).toISOString();
  let fixture, page;

  const go = (path) =>
    page.evaluate((path) => {
      globalThis.confirm = () => true;
      history.pushState(null, '', path);
      dispatchEvent(new Event('popstate'));
    }, path);
  const open_form = async (dashboard, panel, selection = '') => {
    await go(`/alerts/new?dashboard=${dashboard}&panel=${panel}&${selection}`);
    await fill(page, 'To', 'ops@plant.example');
  };
  // Fills in the form, and returns the statement that it would execute.
  const statement = async (fields) => {
    for (const [label, value] of Object.entries(fields)) await fill(page, label, value);
    await until(page, () => document.querySelector('.alert-form[aria-busy=false]'), 'the query is written');
    return text(page, '[aria-label="SQL of the alert"]');
  };
  // Waits until each alert has exactly these firings.
  const expect = async (expected, label_of) => {
    let found;
    const matches = async () => {
      const { firings } = await fixture.ask('/api/firings?limit=1000&kind=firing,resolution');
      const of_alert = (name) => firings.filter(({ alert }) => alert === name).map(label_of);
      found = Object.fromEntries(Object.keys(expected).map((name) => [name, of_alert(name).sort().join()]));
      return isDeepStrictEqual(found, expected);
    };
    await eventually(matches, 'the firings are as expected').catch(() => assert.deepEqual(found, expected));
  };
  const backtest = async (fields) => {
    const rows = await node.sql((await statement(fields)).replace('CREATE', 'BACKTEST'));
    return rows.slice(1).map(([time, kind]) => `${kind} ${time.slice(5, 16).replace('T', ' ')}`);
  };
  const upload = (topic, lines) =>
    fetch(`${node.url}/topics/${topic}`, { method: 'POST', headers: { 'content-type': 'text/csv' }, body: lines.join('\n') });

  before(async () => {
    fixture = await node.start();
    page = await fixture.page('/alerts', { zone: 'Europe/Berlin' });
  });
  after(async () => {
    await fixture?.close_pages();
    await node.stop();
  });

  // Fails if a fridge is missed, if the history, a further interval or an unselected site fires, or if an option has no effect.
  test('each kind of panel with each option', async () => {
    const measure = (hours, celsius) =>
      node.produce(
        'readings',
        ['north', 'south'].flatMap((site) => ['milk', 'fish'].map((fridge) => ({ site, fridge, celsius, at: hours_ago(hours) }))),
      );
    await measure(9, 30);
    await measure(8, 4);
    const where = 'WHERE site = ANY (:sites) AND (:exact IS NULL OR celsius = :exact)';
    const wide = (name) => `max(celsius) FILTER (WHERE fridge = '${name}') AS ${name}`;
    const panels = {
      number: `SELECT hour, fridge, celsius FROM hourly ${where} AND hour BETWEEN :time_from AND :time_to`,
      line: `SELECT hour, site, fridge, celsius FROM hourly ${where} ORDER BY hour`,
      area: `SELECT hour, ${wide('milk')}, ${wide('fish')} FROM hourly ${where} GROUP BY hour`,
      heatmap: `SELECT at, fridge, celsius FROM readings ${where}`,
      bar: `SELECT site, fridge, celsius FROM latest ${where}`,
      funnel: `SELECT ${wide('milk')}, ${wide('fish')} FROM latest ${where}`,
      table: `SELECT * FROM latest ${where} ORDER BY celsius DESC LIMIT 5`,
      text: `SELECT fridge, celsius FROM latest ${where}`,
    };
    const kinds = Object.keys(panels);
    await node.sql(`CREATE SOURCE readings (site text, fridge text, celsius float8, at timestamptz) WITH (topic = 'readings');
      CREATE MATERIALIZED VIEW hourly AS
        SELECT date_trunc('hour', at) AS hour, site, fridge, avg(celsius) AS celsius FROM readings GROUP BY 1, 2, 3;
      CREATE MATERIALIZED VIEW latest AS SELECT DISTINCT ON (site, fridge) * FROM readings ORDER BY site, fridge, at DESC;
      CREATE DASHBOARD plant (VARIABLE sites text[] DEFAULT '{south}', VARIABLE exact,
        ${kinds.map((kind) => `${kind} '${kind}' ${kind === 'text' ? "WITH (template = '{{celsius}}')" : ''} AS ${panels[kind]}`)})`);
    // Each option undoes the one before it.
    const options = {
      cooldown: { Value: '8' },
      resolved: { Cooldown: '', 'Notify when': true },
      delay: { 'Notify when': false, Delay: '1 hour' },
      group: { Delay: '', 'Group for': '2 seconds' },
      limit: { 'Group for': '', 'Messages per hour': 1 },
    };
    const statements = [];
    for (const [i, kind] of kinds.entries()) {
      await open_form('plant', i, 'range=1d&var-sites={north,east}');
      for (const [name, fields] of Object.entries(options))
        statements.push(await statement({ Name: `${kind}_${name}`, ...fields }));
      if (kind === 'line') await check_page(page, 'panel-alert');
    }
    await fill(page, 'Fire when', 'absence');
    await shows(page, /The panel has no time column/);
    await go('/topics');
    await node.sql(statements.join('\n'));

    const expect_states = (states) =>
      expect(
        Object.fromEntries(kinds.flatMap((kind) => Object.entries(states).map(([name, state]) => [`${kind}_${name}`, state]))),
        ({ kind, state }) => (kind === 'firing' ? state : `${kind} ${state}`),
      );
    await measure(7, 14);
    const once = { cooldown: 'sent,sent', group: 'grouped,sent', limit: 'sent,suppressed' };
    await expect_states({ ...once, resolved: 'sent,sent', delay: 'waiting,waiting' });
    await measure(6, 15);
    await eventually(async () => (await node.sql('SELECT 1 FROM hourly WHERE celsius = 15')).length, 'the interval is shown');
    await measure(5, 4);
    const resolved = 'resolution sent,resolution sent,sent,sent';
    await expect_states({ ...once, resolved, delay: 'cancelled,cancelled' });
    await measure(4, 16);
    await expect_states({ cooldown: 'sent,sent,waiting,waiting', resolved: `${resolved},sent,sent` });
    await expect(
      { line_cooldown: 'north fish 14,north fish 16,north milk 14,north milk 16' },
      ({ row }) => `${row.site} ${row.fridge} ${row.celsius}`,
    );
    await node.sql(kinds.flatMap((kind) => Object.keys(options).map((name) => `DROP ALERT ${kind}_${name};`)).join(''));

    // A point from a fast clock hides neither the warm fridge nor its silence.
    await node.produce('readings', [{ site: 'south', fridge: 'milk', celsius: 4, at: '2099-01-01T00:00:00Z' }]);
    await eventually(async () => (await node.sql('SELECT 1 FROM hourly WHERE hour > now()')).length, 'the point is shown');
    const more = [];
    await open_form('plant', 1, 'range=3h');
    more.push(await statement({ Name: 'recent', Value: '8' }), await statement({ Name: 'ever', 'Time range': 0 }));
    more.push(await statement({ Name: 'silent', 'Fire when': 'absence' }));
    await go('/alerts/new');
    more.push(await statement({ Name: 'of_view', 'View, source': 'hourly', Value: '8', To: 'ops@plant.example' }));
    more.push(await statement({ Name: 'any_site', site: false }));
    await node.sql(more.join('\n'));
    await expect({ any_site: 'fish,milk' }, ({ row }) => row.fridge);
    await expect({ recent: '', ever: 'fish,milk', silent: 'fish,milk', of_view: 'fish,fish,milk,milk' }, ({ row }) => row.fridge);
  });

  // Fails if a tie, future rows or NULL values hide a series, or if the pages ignore the alert's key or time zone.
  test('raw records', async () => {
    const row = (host, v, at = '2020-01-01T15:00:00Z') => ({ host, v, at });
    const future = (host, length) => Array.from({ length }, (_, i) => row(host, 1, `${2099 + i}-01-01T00:00:00Z`));
    await node.produce('loads', [
      ...[row('tie', 1), row('tie', 45), row('tie', 2), row('null', 1), row('null', null, hours_ago(0))],
      ...[...future('fast', 1), row('fast', 50), ...future('flood', 101), row('flood', 50)],
      ...[row('glitch', 50, '2099-01-01T00:00:00Z'), row('glitch', 1, hours_ago(0))],
      ...[row('fine', 50), ...future('fine', 1), row('fine', 1, hours_ago(0))],
    ]);
    await node.sql(`CREATE SOURCE loads (host text, v numeric, at timestamptz) WITH (topic = 'loads');
      CREATE DASHBOARD hosts WITH (time_zone = 'Asia/Tokyo') (line 'Load' AS SELECT at, host, v FROM loads,
        area 'Wide' WITH (stacked = true) AS SELECT at, v, 1 AS one FROM loads WHERE host = 'null',
        line 'Single' AS SELECT at::date AS day, v FROM loads WHERE host = 'flood')`);
    const absence = { 'Fire when': 'absence', 'Minutes without': 600 };
    await open_form('hosts', 0);
    const made = [await statement({ Name: 'high', Value: '35' })];
    await shows(page, /3 rows match now/);
    await click(page, 'Run backtest');
    await shows(page, /\(Asia\/Tokyo\)[^]*high: host=tie/);
    made.push(await statement({ Name: 'quiet', ...absence }));
    await open_form('hosts', 1);
    made.push(await statement({ Name: 'total', Value: '0', 'Compare the total': true }));
    made.push(await statement({ Name: 'wide', ...absence }));
    await open_form('hosts', 2);
    made.push(await statement({ Name: 'single', ...absence }));
    await go('/alerts/new');
    await statement({ 'View, source': 'loads', Value: '35', To: 'ops@plant.example' });
    made.push(await statement({ Name: 'last', 'Compare only': true }), await statement({ Name: 'stopped', ...absence }));
    await node.sql(made.join('\n'));
    const hosts = { high: 'fast,flood,tie', quiet: 'fast,flood,null,tie', last: 'fast,flood', stopped: 'fast,flood,tie' };
    await expect({ ...hosts, total: 'Wide', wide: 'v', single: 'Single' }, ({ row }) => row.host ?? row.series ?? row.panel);
    await go('/alerts?alert=high');
    await shows(page, /high: host tie, reason threshold\s*at 2020-01-02 00:00:00\+09:00[^]*Why host/);
    const { alerts } = await fixture.ask('/api/dashboards/hosts/annotations?alert=high');
    assert.equal(alerts[0].firings[0].from, Date.parse('2020-01-01T15:00:00Z'));
    await node.produce('loads', [row('ahead', 50, '2099-01-01T00:00:00Z')]);
    await shows(page, /high: host ahead.*\s+This row is dated in the future/);
    await go('/dashboards/hosts');
    await shows(page, /The newest rows are in the future/);
  });

  // Fails if records with the same time or without one are not compared in their order, if a local time of an unknown zone counts
  // as the future, if the end of the current window does, or if an invalid key is accepted.
  test('a relation without a panel', async () => {
    const row = (room, v, at) => ({ room, v, at });
    const ahead = hours_ago(-9).slice(0, 19);
    await node.produce('rooms', [row('hot', 1, ahead), row('tie', 50, ahead), row('none', 50), row('east', 50, hours_ago(1))]);
    await node.produce('rooms', [row('hot', 50, ahead), row('tie', 1, ahead), row('none', 1), row('east', 1, ahead)]);
    await node.produce('meters', [row('calm', 50, hours_ago(48)), row('calm', 1, hours_ago(0)), row('busy', 50, hours_ago(0))]);
    await node.sql(`CREATE SOURCE rooms (room text, v int, at timestamp) WITH (topic = 'rooms');
      CREATE SOURCE meters (room text, v int, at timestamptz, WATERMARK FOR at AS at - INTERVAL '3 days') WITH (topic = 'meters');
      CREATE MATERIALIZED VIEW peaks AS SELECT window_end, room, max(v) AS v FROM TUMBLE(meters, at, INTERVAL '1 day') GROUP BY 1, 2`);
    await go('/alerts/new');
    await fill(page, 'View, source', 'rooms');
    await fill(page, 'Compare only', true);
    await fill(page, 'Value', '3,5');
    await shows(page, /Enter the value as a number/);
    const rooms = async (fields) => {
      const [, query] = / AS\s+(WITH panel[^]*)\s+KEY /.exec(await statement(fields));
      return (await node.sql(query)).map(([name]) => name).join();
    };
    assert.equal(await rooms({ Value: '35', To: 'ops@plant.example' }), 'hot');
    await fill(page, 'View, source', 'topics.rooms');
    assert.equal(await rooms({ 'Compare only': true }), 'hot');
    await node.sql(await statement({ Name: 'of_topic' }));
    await node.sql('REFRESH MATERIALIZED VIEW peaks');
    await fill(page, 'View, source', 'peaks');
    await shows(page, /the latest window_end/);
    assert.equal(await rooms({}), 'busy');
    assert.equal(await rooms({ room: false }), 'peaks');
    for (const key of [['none'], [1], 'v']) {
      const body = JSON.stringify({ panel: { kind: 'table', sql: 'SELECT 1', columns: [{ name: 'v' }] }, choice: { key } });
      const response = await fetch(`${node.url}/api/panel-alert`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body,
      });
      assert.match((await response.json()).error, /key must be/);
    }
  });

  // Fails if an alert stays silent when it has nothing to compare, or if a usual gap or a series that never had values fires.
  test('a renamed value field', async () => {
    const row = (tank, hours, fields) => ({ tank, at: hours_ago(hours), ...fields });
    await node.produce('tanks', [row('a', 9, { level: 1 }), row('a', 8), row('a', 7, { level: 1 }), row('empty', 9)]);
    await node.produce('tanks', [row('a', -999, { level: 1 }), row('b', 7, { level: 1 }), row('b', -999)]);
    await node.sql(`CREATE SOURCE tanks (tank text, level int, at timestamptz) WITH (topic = 'tanks');
      CREATE DASHBOARD levels (area 'Level' WITH (stacked = true) AS SELECT at, tank, level FROM tanks)`);
    await open_form('levels', 0);
    const made = [await statement({ Name: 'level', Value: '8', 'Notify when': true })];
    made.push(await statement({ Name: 'level_total', 'Compare the total': true }));
    made.push(await statement({ Name: 'level_only', 'Minutes of NULL': '' }));
    await node.sql(made.join('\n'));
    const label = ({ kind, row }) => `${kind} ${row.tank ?? row.panel} ${row.level ?? row.reason}`;
    await node.produce('tanks', [
      row('b', 4),
      ...[6, 5, 4].flatMap((hours) => [row('empty', hours), row('a', hours, { depth: 9 })]),
    ]);
    await expect({ level: 'firing a no value', level_total: 'firing Level no value' }, label);
    await go('/dashboards/levels');
    await shows(page, /The newest rows have no value: a since/);
    await node.produce('tanks', [row('a', 3, { level: 9 })]);
    await expect({ level: 'firing a 9,firing a no value,resolution a no value', level_only: 'firing Level 9' }, label);
  });

  // Fails if a count that starts from zero each day fires or resolves, or if the days are not those of the dashboard.
  test('counts in the days of a time zone', async () => {
    const day = (date, orders) =>
      Array.from({ length: orders }, (_, i) => `2021-03-0${date}T0${i + 1}:00:00+09:00,${'ab'[i % 2]}`);
    await upload('orders', ['at,shop', ...day(1, 4), ...day(2, 4), ...day(3, 1), ...day(4, 2)]);
    await node.sql(`CREATE DASHBOARD sales WITH (time_zone = 'Asia/Tokyo') (bar 'Orders' WITH (stacked = true, thresholds = '> 2')
      AS SELECT date_trunc('day', at::timestamptz) AS day, shop, count(*) FROM topics.orders GROUP BY 1, 2)`);
    await open_form('sales', 0);
    assert.deepEqual(await backtest({ 'Notify when': true }), []);
    assert.deepEqual(await backtest({ 'Compare the total': true }), ['firing 02-28 18:00', 'resolution 03-03 15:00']);
    assert.deepEqual(await backtest({ Comparison: '<' }), ['firing 03-03 15:00']);
    await fill(page, 'Time range', kHour);
    await shows(page, /does not always contain a complete interval/);
    await fill(page, 'Value', '2,5');
    await shows(page, /Enter the value as a number/);
  });

  // Fails if a panel or its alert omits the day that began before the range, if the wrong panels are marked, if Edit forgets a
  // choice or needs the dashboard, or if it undoes a change that was made in SQL.
  test('the current interval, and editing', async () => {
    await node.sql(`CREATE TABLE visits (at timestamptz);
      CREATE MATERIALIZED VIEW daily AS
        SELECT date_bin('1 day', at, TIMESTAMPTZ '${hours_ago(2)}') AS day, count(*) AS n FROM visits GROUP BY 1;
      CREATE DASHBOARD today WITH (time_range = '1 hour') (number 'Today' AS SELECT * FROM daily,
        number 'Ever' AS SELECT sum(n) + 1 FROM daily, line 'Line' AS SELECT * FROM daily, bar 'Bars' AS SELECT * FROM daily,
        table 'Days' AS SELECT day FROM daily, table 'Recent' AS SELECT day FROM daily WHERE day < :time_to)`);
    await node.sql('INSERT INTO visits SELECT now() FROM generate_series(1, 731)');
    await go('/dashboards/today');
    await shows(page, /^(?![^]*(No rows|Loading))[^]*731[^]*732/);
    assert.deepEqual(await texts(page, '.panel:has(.unranged) h2'), ['Ever', 'Days']);
    await check_page(page, 'overlapping-interval');

    await open_form('today', 2);
    await statement({ Name: 'rush', Comparison: '>=', Value: '7431', 'Minutes of NULL': '' });
    await click(page, 'Create alert');
    await node.sql('DROP DASHBOARD today');
    await click(page, 'Edit');
    assert.match(await statement({}), /n >= 7431/);
    const edited = await statement({ Value: '700' });
    assert.doesNotMatch(edited, /7431|no value/);
    await save_alert(page);
    await expect({ rush: '731' }, ({ row }) => row.n);
    await shows(page, /rush\s+incident\s+n >= 700\s/i);

    await node.sql('DROP ALERT rush');
    await node.sql(edited.replaceAll('>= 700', '>= 900'));
    await go('/alerts/edit?alert=rush');
    assert.match(await statement({}), /n >= 900/);
    assert.doesNotMatch(await statement({ Query: 'SELECT day FROM daily' }), /panel =/);
  });

  // Fails if the backtest uses the time of the upload or the order of the file, or if saving mails the file's history.
  test('from an unsorted file with dates to a mail', async () => {
    const warm = { milk: [14, 15, 19], fish: [17] };
    const lines = [19, 13, 20, 15, 17, 14, 18, 16].flatMap((day) =>
      Object.entries(warm).map(([fridge, days]) => `${day}.11.2020,${fridge},${days.includes(day) ? 12.5 : 4}`),
    );
    await upload('cold?text-columns=day', ['day,fridge,celsius', ...lines]);
    await go('/topics/cold?chart');
    await until(page, () => document.querySelector('dialog [aria-busy=false] canvas'), 'the preview is drawn');
    await click(page, 'Create chart');
    await click(page, 'Create alert');
    await statement({ Name: 'warm', Value: '8', To: 'ops@plant.example' });
    await click(page, 'Run backtest');
    await shows(page, /3 e-mails would have been sent between 13 Nov 2020 00:00 and 20 Nov 2020/);
    await shows(page, /14 Nov 2020 00:00\s.*milk[^]*17 Nov 2020 00:00\s.*fish[^]*19 Nov 2020 00:00\s.*milk/);
    await fill(page, 'Use the times', true);
    await click(page, 'Run backtest');
    await shows(page, /No row matches now[^]*No messages would have been sent/);
    await click(page, 'Create alert');
    await eventually(() => page.url().endsWith('alert=warm'), 'the alert is saved');
    await upload('cold?text-columns=day', ['day,fridge,celsius', '21.11.2020,fish,9.5']);
    await expect({ warm: 'sent' }, ({ state }) => state);
    const [{ id }] = (await fixture.ask('/api/firings?alert=warm')).firings;
    assert.match((await fixture.ask(`/api/firings/${id}`)).messages[0].body, /fish[^]*2020-11-21 00:00[^]*9\.5\n/);
  });
});
