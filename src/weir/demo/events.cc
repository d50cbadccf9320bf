// weir demo events: writes the shop's events to standard output, as fast as they are taken or at a rate.
#include <time.h>

#include <algorithm>
#include <cerrno>
#include <functional>

#include <fmt/format.h>

#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/command/command.h"
#include "weir/command/output.h"
#include "weir/command/own_process.h"
#include "weir/command/report.h"
#include "weir/demo/shop_events.h"
#include "weir/demo/shop_tally.h"
#include "weir/demo/scenario.h"

namespace weir::demo {

using command::Command;
using command::OptionList;
using command::kDone;
using command::kUsage;
using command::monotonic_ns;
using command::report;
using command::write_output;

namespace {

constexpr std::string_view kEventsPage = R"(weir demo events: generate shop events, one per line as key, TAB, JSON

usage: weir demo events [options]

Users view products, click, add them to a cart and sometimes buy. The key is the user, so each user's events stay
in order. Each event has a sequence number (seq). The same options produce the same output, except for the field
"sent_ms", which holds the time at which the line was written.

  --seed N                  random seed (default 1)
  --count N                 number of events (default 1000000); 0 means unlimited
  --first N                 start at event N of the stream (default 0)
  --rate N                  events per second (default: unlimited)
  --users N                 number of users (default 1000)
  --no-clock                omit the field sent_ms
  --share I/N               emit only users whose number modulo N is I; --rate applies to the full stream
  --summary                 print per-user totals instead of events, in the format of weir demo shop --users
  --scenario                generate the timestamped events for demo/shop.sql instead; they end at the current time
                            or, with --rate, start at it; supports --seed, --count and --rate

example
  weir demo events --rate 5000 --count 50000 | kcat -b localhost:9092 -P -t shop -K '\t'
)";

struct EventsArgs {
  uint64_t seed = 1;
  uint64_t count = 1'000'000;  // 0: without end
  uint64_t rate = 0;           // events a second; 0: as fast as they are taken
  uint32_t users = 1000;
  uint64_t first = 0;  // number of the first event
  bool clock = true;   // with sent_ms
  uint32_t share = 0;  // only users whose number leaves this remainder
  uint32_t shares = 1;  // when divided by that
  bool summary = false;  // what the events add up to, instead of them
  bool story = false;    // those of demo/shop.sql, with times
};

constexpr size_t kBurstEventsMax = 256;  // written at once at full speed
constexpr double kStoryEventsPerSecond = 200;  // of the story's time, unless told
constexpr int64_t kTickNs = 10'000'000;       // at a rate: how often a burst is due

int64_t wall_ms() {
  timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  return now.tv_sec * int64_t{1000} + now.tv_nsec / 1'000'000;
}

void sleep_until(int64_t ns) {
  const timespec until{ns / 1'000'000'000, ns % 1'000'000'000};
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, nullptr) == EINTR) {
  }
}

int print_summary(const EventsArgs& args) {
  ShopEvents events(args.seed, args.users);
  ShopTally tally;
  for (uint64_t i = 0; i < args.first + args.count; ++i) {
    const ShopEvent event = events.next();
    if (i >= args.first && event.user % args.shares == args.share) tally.apply(event);
  }
  (void)write_output(tally.text());
  return kDone;
}

// Adds the next events, `count` of them, as lines.
using AppendEvents = std::function<void(std::string& text, uint64_t count)>;

int write_events(const EventsArgs& args, const AppendEvents& append) {
  const int64_t began = monotonic_ns();
  std::string text;
  for (uint64_t done = 0; args.count == 0 || done < args.count;) {
    uint64_t due = kBurstEventsMax;
    if (args.rate > 0) {
      const auto allowed =
          static_cast<uint64_t>(static_cast<double>(monotonic_ns() - began) * 1e-9 * static_cast<double>(args.rate)) + 1;
      if (allowed <= done) {
        sleep_until(
            std::max(monotonic_ns() + kTickNs / 10,
                     began + static_cast<int64_t>(static_cast<double>(done) * 1e9 / static_cast<double>(args.rate)) + kTickNs));
        continue;
      }
      due = std::min(due, allowed - done);
    }
    if (args.count > 0) due = std::min(due, args.count - done);
    text.clear();
    append(text, due);
    if (!write_output(text)) break;
    done += due;
  }
  return kDone;
}

// The events of the last seconds or hours, up to now; at a rate: from now on.
int write_story(const EventsArgs& args) {
  if (args.rate == 0 && args.count == 0) {
    report("--scenario with --count 0 requires --rate");
    return kUsage;
  }
  const double rate = args.rate > 0 ? static_cast<double>(args.rate) : kStoryEventsPerSecond;
  const double length_us = args.rate > 0 ? 0 : static_cast<double>(args.count) / rate * 1e6;
  Scenario story(args.seed, wall_ms() * 1000 - static_cast<int64_t>(length_us), rate);
  return write_events(args, [&](std::string& text, uint64_t count) {
    for (uint64_t i = 0; i < count; ++i) {
      const ScenarioEvent event = story.next();
      text += fmt::format("shopper-{}\t", event.user);
      append_json(text, event);
      text += '\n';
    }
  });
}

// "0/2": the first of two shares.
Result<void> parse_share(const std::string& text, EventsArgs& into) {
  std::string_view rest = text;
  into.share = parse_integer<uint32_t>(take_part(rest, '/')).value_or(UINT32_MAX);
  into.shares = parse_integer<uint32_t>(rest).value_or(0);
  if (into.share < into.shares) return {};
  return fail(ErrorCode::kInvalidArgument, "invalid value for --share: expected I/N, such as 0/2");
}

int print_events(const EventsArgs& args) {
  if (args.story) return write_story(args);
  if (args.summary) {
    if (args.count > 0) return print_summary(args);
    report("--summary requires a nonzero --count");
    return kUsage;
  }
  ShopEvents events(args.seed, args.users);
  for (uint64_t i = 0; i < args.first; ++i) (void)events.next();
  return write_events(args, [&](std::string& text, uint64_t count) {
    const int64_t sent_ms = args.clock ? wall_ms() : -1;
    for (uint64_t i = 0; i < count; ++i) {
      const ShopEvent event = events.next();
      if (event.user % args.shares == args.share) append_line(text, event, sent_ms);
    }
  });
}

void declare_events(OptionList& options, EventsArgs& args) {
  options.number("--seed", args.seed);
  options.number("--count", args.count);
  options.number("--first", args.first);
  options.number("--rate", args.rate);
  options.number("--users", args.users, 1, 10'000'000);
  options.flag("!--no-clock", args.clock);
  options.flag("--summary", args.summary);
  options.flag("--scenario", args.story);
  options.parsed("--share", [&args](const std::string& text) { return parse_share(text, args); });
}

}  // namespace

extern constinit const Command kDemoEventsCommand{"demo events", kEventsPage, &command::action<declare_events, print_events>};

}  // namespace weir::demo
