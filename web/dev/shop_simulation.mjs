// A simulated shop, in which shoppers view products, fill carts and buy, and some view one product repeatedly. It maintains the
// rows that the views and the alert of demo/shop.sql would have. It is used only by the mock node; `weir demo` has its own
// generator.
const names = [
  'Heron rain jacket',
  'Alder walking boots',
  'Tarn backpack 40 l',
  'Otter dry bag',
  'Kestrel head torch',
  'Sedge wool socks',
  'Linnet gas stove',
  'Plover trekking poles',
  'Wren down pillow',
  'Rowan tent for two',
  'Dipper water filter',
  'Curlew map case',
]; // easier to read than ids
const prices = [129.9, 149, 119.5, 24.9, 39.9, 15.9, 54.5, 69.9, 27.9, 249, 42.9, 18.9];

export const random = (seed) => () => {
  seed = (seed + 0x6d2b79f5) | 0;
  let t = Math.imul(seed ^ (seed >>> 15), 1 | seed);
  t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
  return ((t ^ (t >>> 14)) >>> 0) / 4294967296;
};
const kStep = 20; // ms between events
const kDelay = 20_000;
const kLooks = 5;
const kHesitantEvery = 8_000;

const row_of = (table, key, empty) => {
  if (!table.has(key)) table.set(key, empty());
  return table.get(key);
};

export class ShopSimulation {
  views = { views_per_user: new Map(), carts: new Map(), conversion: new Map(), flow: new Map(), top_products: new Map() };
  seconds = new Map();
  firings = [];
  bytes = 48.2 * 2 ** 30;

  #random = random(7);
  #people = new Map(); // viewers and buyers by hour
  #products = new Map(); // viewed products, by user
  #planned = [];
  #users = 1000;
  #hesitant = 0;
  #offset = 4_181_020;
  #mail_down = false;

  constructor(at) {
    this.at = at;
    this.#hesitant = at;
  }

  // Simulates all events up to `now`.
  run(now, { mail_down = false } = {}) {
    this.#mail_down = mail_down;
    while (this.at < now) {
      const second = Math.floor(this.at / 1000) * 1000;
      const swell = 1 + 0.15 * Math.sin(this.at / 240_000) + 0.08 * Math.sin(this.at / 61_000);
      this.at += kStep / swell;
      const records = 1 + Math.round(this.#random() * 46); // includes the traffic of other topics
      const flow = row_of(this.seconds, second, () => ({ second, records: 0, bytes: 0 }));
      flow.records += records;
      flow.bytes += records * 290;
      this.bytes += records * 290;
      if (this.at - this.#hesitant > kHesitantEvery) this.#plant();
      this.#event(this.#planned.length && this.#planned[0].at <= this.at ? this.#planned.shift() : this.#step());
    }
    for (const key of this.seconds.keys()) if (key < now - 1_200_000) this.seconds.delete(key);
    for (const firing of this.firings) this.#settle(firing, now);
  }

  #step() {
    const user = 1 + Math.floor(this.#random() ** 2 * 1000);
    const product = Math.floor(this.#random() ** 1.7 * names.length);
    const luck = this.#random() * 1000;
    const cart = this.views.carts.get(String(user));
    if (luck < 120) return { event: 'click', user, product, quantity: 0 };
    if (luck < 144) return { event: 'cart', user, product, quantity: 1 + Math.floor(this.#random() * 3) };
    if (luck < 162 && cart?.pieces.length) {
      const piece = cart.pieces[0];
      return { event: luck < 147 ? 'remove' : 'purchase', user, product: piece.product, quantity: piece.quantity };
    }
    return { event: 'view', user, product, quantity: 0 };
  }

  #plant() {
    this.#hesitant = this.at;
    const [user, product] = [++this.#users, Math.floor(this.#random() * names.length)];
    const looks = kLooks + Math.floor(this.#random() * 4);
    let at = this.at;
    const planned = [];
    for (let i = 0; i < looks; ++i)
      planned.push({ event: 'view', user, product, quantity: 0, at: (at += 600 + this.#random() * 1900), hesitant: true });
    if (this.#random() < 0.3) {
      planned.push({ event: 'cart', user, product, quantity: 1, at: at + 2000, hesitant: true });
      planned.push({ event: 'purchase', user, product, quantity: 1, at: at + 5000, hesitant: true });
    }
    this.#planned = [...this.#planned, ...planned].sort((a, b) => a.at - b.at);
  }

  #event({ event, user, product, quantity, hesitant }) {
    const at = this.at;
    const counts = { view: 'views', click: 'clicks', cart: 'carts', purchase: 'purchases' };
    const window = (ms) => Math.floor(at / ms) * ms;
    const count = (table, key, empty) => {
      const row = row_of(table, key, empty);
      if (counts[event] in row) ++row[counts[event]];
      return row;
    };
    const { views } = this;
    count(views.flow, String(window(10_000)), () => ({ window_start: window(10_000), views: 0, carts: 0, purchases: 0 }));
    const ten = window(600_000);
    count(views.top_products, `${ten},${product + 1}`, () => ({
      window_start: ten,
      product_id: product + 1,
      product: names[product],
      views: 0,
      carts: 0,
      purchases: 0,
    }));
    const hour = window(3_600_000);
    const conversion = count(views.conversion, String(hour), () => ({
      window_start: hour,
      lookers: 0,
      buyers: 0,
      views: 0,
      clicks: 0,
      carts: 0,
      purchases: 0,
    }));
    const people = row_of(this.#people, hour, () => ({ view: new Set(), purchase: new Set() }));
    people[event]?.add(user);
    conversion.lookers = people.view.size;
    conversion.buyers = people.purchase.size;

    if (event === 'view') {
      const row = row_of(views.views_per_user, String(user), () => ({ user_id: user, views: 0, products: 0, last_look: at }));
      ++row.views;
      row.products = row_of(this.#products, user, () => new Set()).add(product).size;
      row.last_look = at;
    } else if (event !== 'click') {
      const row = row_of(views.carts, String(user), () => ({ user_id: user, items: 0, worth: 0, pieces: [] }));
      const sign = event === 'cart' ? 1 : -1;
      row.items += sign * quantity;
      row.worth = Math.round((row.worth + sign * quantity * prices[product]) * 100) / 100;
      if (sign > 0) row.pieces.push({ product, quantity });
      else
        row.pieces.splice(
          row.pieces.findIndex((piece) => piece.product === product),
          1,
        );
    }
    if (hesitant) this.#watch({ event, user, product, at });
  }

  // The alert: five views without a purchase, with a delay of 20 seconds.
  #watch({ event, user, product, at }) {
    const record = {
      topic: 'shop.events',
      partition: user % 6,
      offset: (this.#offset += 211),
      time: Math.round(at),
      value: { event, user_id: user, product_id: product + 1, product: names[product] },
    };
    let firing = this.firings.find(({ row }) => row.user_id === user);
    if (!firing) {
      firing = {
        id: this.firings.length + 1,
        alert: 'hesitant_shopper',
        row: { user_id: user, product_id: product + 1, product: names[product], looks: 0 },
        state: 'watched',
        triggered_at: 0,
        due: 0,
        updated_at: 0,
        attempts: 0,
        error: null,
        records: [],
      };
      this.firings.push(firing);
    }
    if (event === 'view') ++firing.row.looks;
    if (event === 'purchase' && firing.state === 'waiting') [firing.state, firing.updated_at] = ['cancelled', Math.round(at)];
    else firing.records.push(record);
    if (firing.state === 'watched' && firing.row.looks === kLooks)
      [firing.state, firing.triggered_at, firing.due] = ['waiting', Math.round(at), Math.round(at + kDelay)];
  }

  #settle(firing, now) {
    if (firing.state === 'waiting' && now - 5000 > firing.due) firing.state = 'pending';
    if (firing.state !== 'pending') return;
    const { row } = firing;
    firing.attempts ||= 1;
    firing.updated_at ||= Math.round(Math.min(now, firing.due + 5000));
    firing.to = `shopper-${row.user_id}@shop.example`;
    firing.subject = `Still thinking about the ${row.product}?`;
    firing.messages = [
      {
        id: `${firing.id}.0@weir`,
        kind: 'email',
        to: firing.to,
        subject: firing.subject,
        body: `You looked at the ${row.product} ${row.looks} times. Take 10 % off today with the code STILL-${row.product_id}.`,
      },
    ];
    firing.error = this.#mail_down ? 'smtp.example.com returned 535: authentication failed' : null;
    if (!this.#mail_down) firing.state = 'sent';
  }
}
