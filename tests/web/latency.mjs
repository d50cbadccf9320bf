// Measures the time from sending an event until the browser has the updated value. Needs a running node: weir demo run --rate
// 10000
import { Fixture } from './fixture.mjs';

const kEvents = 500;
const kPause = 60; // ms between events, on average

const fixture = await Fixture.open();
const page = await fixture.page('/inbox');
const times = await page.evaluate(
  async (events, pause) => {
    const user = 1_000_000_000 + Math.floor(Math.random() * 1e9); // an id that no simulated shopper uses
    const headers = { 'content-type': 'application/json' };
    const sent = [];
    const arrived = [];
    const source = new EventSource(`/api/live?panel=probe=views_per_user;where=user_id:${user}`);
    source.addEventListener('panels', ({ data }) => {
      const [row] = JSON.parse(data).panels.probe?.rows ?? [];
      while (row && arrived.length < row[1].views) arrived.push(performance.now());
    });
    await new Promise((opened) => (source.onopen = opened));
    for (let i = 0; i < events; ++i) {
      await new Promise((done) => setTimeout(done, 2 * pause * Math.random()));
      const body = JSON.stringify({ event: 'view', user_id: user, product_id: i, product: 'A probe', at: new Date() });
      sent.push(performance.now());
      const response = await fetch('/topics/shop.events', { method: 'POST', headers, body });
      if (!response.ok) throw new Error(await response.text());
    }
    while (arrived.length < events) await new Promise((done) => setTimeout(done, 100));
    source.close();
    return sent.map((at, i) => arrived[i] - at);
  },
  kEvents,
  kPause,
);
await fixture.close();
await Fixture.end();
times.sort((a, b) => a - b);
const at = (share) => Math.round(times[Math.ceil(share * times.length) - 1]);
console.log(`event to browser, ${times.length} events: p50 ${at(0.5)} ms, p99 ${at(0.99)} ms, longest ${at(1)} ms`);
