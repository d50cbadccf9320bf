//! Writes the events of the `nexmark` crate as nested JSON, in turn to the files DIR/0, DIR/1 and so on.
//!
//! Usage: nexmark-events DIR FILES EVENTS EVENTS_PER_SECOND
use nexmark::{config::NexmarkConfig, event::Event, EventGenerator};
use std::{env, fs::File, io::BufWriter, io::Write};

/// 2026-01-01 00:00:00 UTC. All events are in that month.
const START_MS: u64 = 1_767_225_600_000;

fn timestamp(ms: u64) -> String {
    let seconds = (ms - START_MS) / 1000;
    let (day, hour, minute) = (1 + seconds / 86_400, seconds / 3600 % 24, seconds / 60 % 60);
    format!("2026-01-{day:02} {hour:02}:{minute:02}:{:02}.{:03}", seconds % 60, ms % 1000)
}

/// A JSON object. The strings of the generator are plain ASCII, for which Rust's debug format is JSON.
macro_rules! object {
    ($($key:ident: $value:expr),*) => {
        format!("{{{}}}", [$(format!("\"{}\":{:?}", stringify!($key), $value)),*].join(","))
    };
}

fn json(event: Event) -> String {
    let (kind, fields) = match event {
        Event::Person(p) => (0, object!(id: p.id, name: p.name, emailAddress: p.email_address, creditCard: p.credit_card,
            city: p.city, state: p.state.to_uppercase(), dateTime: timestamp(p.date_time), extra: p.extra)),
        Event::Auction(a) => (1, object!(id: a.id, itemName: a.item_name, description: a.description, initialBid: a.initial_bid,
            reserve: a.reserve, dateTime: timestamp(a.date_time), expires: timestamp(a.expires), seller: a.seller,
            category: a.category, extra: a.extra)),
        Event::Bid(b) => (2, object!(auction: b.auction, bidder: b.bidder, price: b.price, channel: b.channel, url: b.url,
            dateTime: timestamp(b.date_time), extra: b.extra)),
    };
    let mut members = ["null"; 3];
    members[kind] = &fields;
    let [person, auction, bid] = members;
    format!(r#"{{"event_type":{kind},"person":{person},"auction":{auction},"bid":{bid}}}"#)
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let arguments: Vec<String> = env::args().collect();
    let [_, dir, files, events, rate] = &arguments[..] else {
        return Err("usage: nexmark-events DIR FILES EVENTS EVENTS_PER_SECOND".into());
    };
    let mut outputs = Vec::new();
    for number in 0..files.parse::<usize>()? {
        outputs.push(BufWriter::new(File::create(format!("{dir}/{number}"))?));
    }
    let rate = rate.parse()?;
    let config = NexmarkConfig { base_time: START_MS, first_rate: rate, next_rate: rate, ..Default::default() };
    for (number, event) in EventGenerator::new(config).take(events.parse()?).enumerate() {
        let count = outputs.len();
        writeln!(outputs[number % count], "{}", json(event))?;
    }
    Ok(outputs.iter_mut().try_for_each(Write::flush)?)
}
