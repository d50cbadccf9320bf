// Benchmarks a live dashboard on a node of its own, which receives 10,000 events per second over HTTP:
// - the time from sending an event until Chromium has painted a frame that includes it;
// - the CPU time of the node and its SQL process with 1 and with 100 event streams on the dashboard.
// WEIR_LATENCY_RATE sets the events per second, and WEIR_LATENCY_SECONDS the length of each of the three measurements.
import { readFileSync } from 'node:fs';
import { get } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { Fixture, until } from './fixture.mjs';
import { RealNode } from './node.mjs';
import { eventually } from './waiting.mjs';

const kRate = Number(process.env.WEIR_LATENCY_RATE ?? 10_000);
const kDuration = 1000 * Number(process.env.WEIR_LATENCY_SECONDS ?? 20); // ms
const kWarmUp = 2000; // ms
const kBatchInterval = 10; // ms
const kSensors = 1000;

const kPlant = `
CREATE SOURCE readings (at timestamptz, batch int, sensor int, room text, celsius float8) WITH (topic = 'readings');
CREATE MATERIALIZED VIEW newest AS SELECT max(batch) AS batch, count(*) AS events FROM readings;
CREATE MATERIALIZED VIEW sensors AS SELECT sensor, max(at) AS at, avg(celsius) AS celsius FROM readings GROUP BY sensor;
CREATE MATERIALIZED VIEW per_second AS
  SELECT date_trunc('second', at) AS second, room, avg(celsius) AS celsius FROM readings GROUP BY 1, 2;
CREATE DASHBOARD plant WITH (time_range = '1 minute') (
  text 'Progress' WITH (template = 'Batch {{batch}};') AS SELECT batch::text AS batch FROM newest,
  number 'Events' AS SELECT events FROM newest,
  number 'Sensors online' AS SELECT count(*) FROM sensors WHERE at > now() - INTERVAL '1 minute',
  line 'Temperature' AS SELECT second, room, celsius FROM per_second,
  table 'Hottest' AS SELECT sensor, celsius FROM sensors ORDER BY celsius DESC LIMIT 10
)`;

// Sends batches on schedule, one request at a time. `sent` gets the time at which each was due, so a stall counts as latency.
const produce = async (node, sent, signal) => {
  const reading = (batch) => {
    const sensor = Math.floor(Math.random() * kSensors);
    return {
      at: new Date(sent[batch]).toISOString(),
      batch,
      sensor,
      room: `room ${sensor % 5}`,
      celsius: 20 + 5 * Math.random(),
    };
  };
  for (let due = Date.now(); !signal.aborted; await sleep(Math.max(0, due - Date.now()))) {
    const values = [];
    for (; due <= Date.now(); due += kBatchInterval) {
      const batch = sent.push(due) - 1;
      for (let i = 0; i < (kRate * kBatchInterval) / 1000; ++i) values.push(reading(batch));
    }
    if (values.length) await node.produce('readings', values);
  }
};

const measure_latency = async (fixture, sent) => {
  const page = await fixture.page('/dashboards/plant');
  await until(page, () => /Batch \d+;/.test(document.body.textContent), 'the dashboard has results');
  await page.evaluate(() => {
    const main = document.querySelector('main');
    window.painted = [];
    // The page changes in an animation frame, and a timer that is set then runs after the frame has been painted.
    new MutationObserver(() => {
      const batch = Number(/Batch (\d+);/.exec(main.textContent)?.[1]);
      setTimeout(() => window.painted.push([batch, Date.now()]));
    }).observe(main, { subtree: true, childList: true, characterData: true });
  });
  await sleep(kWarmUp);
  const first = sent.length;
  await sleep(kDuration);
  const end = sent.length;
  await until(page, (last) => window.painted.at(-1)[0] >= last, 'the last batch is shown', end);
  const painted = await page.evaluate(() => window.painted);
  await fixture.close_pages();
  return sent.slice(first, end).map((at, i) => painted.find(([batch]) => batch >= first + i)[1] - at);
};

// The CPU seconds of a process and of its children.
const cpu_seconds = (pid) => {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean);
  const [user, system] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ').slice(11);
  return children.reduce((sum, child) => sum + cpu_seconds(child), (Number(user) + Number(system)) / 100);
};

// Returns the share of one core.
const measure_cpu = async (node, browsers) => {
  const sources = ['~dashboard;name=plant', '~throughput;order=-second;limit=1200', '~objects'];
  const url = `${node.url}/api/live?${new URLSearchParams(sources.map((source, i) => ['panel', `p${i}=${source}`]))}`;
  const events = Array(browsers).fill(0);
  const streams = events.map((_, i) => get(url, { agent: false }, (response) => response.on('data', () => ++events[i])));
  await eventually(() => events.every((count) => count > 2), 'every stream has events');
  await sleep(kWarmUp);
  const before = cpu_seconds(node.pid);
  await sleep(kDuration);
  const used = cpu_seconds(node.pid) - before;
  for (const stream of streams) stream.destroy();
  return used / (kDuration / 1000);
};

const node = new RealNode();
const stop = new AbortController();
try {
  const fixture = await node.start();
  await node.weir(['topic', 'create', 'readings', '--partitions', '1']);
  await node.sql(kPlant);
  const sent = [];
  const producing = produce(node, sent, stop.signal);
  const times = (await measure_latency(fixture, sent)).sort((a, b) => a - b);
  const at = (share) => times[Math.ceil(share * times.length) - 1];
  console.log(
    `event to pixel at ${kRate} events/s, ${times.length} batches: p50 ${at(0.5)} ms, p99 ${at(0.99)} ms, max ${at(1)} ms`,
  );
  const one = await measure_cpu(node, 1);
  const hundred = await measure_cpu(node, 100);
  console.log(
    `cores used: ${one.toFixed(3)} with 1 browser, ${hundred.toFixed(3)} with 100; ratio ${(hundred / one).toFixed(2)}`,
  );
  stop.abort();
  await producing;
} finally {
  stop.abort();
  await Fixture.end();
  await node.stop();
}
