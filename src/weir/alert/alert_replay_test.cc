// Replays one log of events with random epoch boundaries, crashes that discard unsynced epochs, and a mail server that fails at
// random.
#include <map>
#include <set>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/alert/alert_fixture_test.h"
#include "weir/base/prng.h"

namespace weir::alert {
namespace {

constexpr int kPartitions = 3;
constexpr int64_t kDisorderUs = 2 * kSecondUs;  // within a partition
constexpr TimestampUs kFirst = 1'774'700'000 * kSecondUs;
constexpr int64_t kLengthUs = 4800 * kSecondUs;
constexpr TimestampUs kLast = kFirst + kLengthUs;

using Log = std::vector<std::vector<ShopEvent>>;  // by partition

Log make_log(Prng& random) {
  Log log(kPartitions);
  for (TimestampUs time = kFirst; time < kLast; time += random.between(0, 6 * kSecondUs)) {
    const auto partition = static_cast<int32_t>(random.below(kPartitions));
    std::vector<ShopEvent>& events = log[static_cast<size_t>(partition)];
    events.push_back({.user = random.between(1, 40),
                      .kind = random.chance(70)   ? "look"
                              : random.chance(50) ? "buy"
                                                  : "return",
                      .time = std::max(kFirst, time - random.between(0, kDisorderUs)),
                      .partition = partition,
                      .offset = static_cast<int64_t>(events.size())});
  }
  return log;
}

struct Notified {
  int64_t user;
  TimestampUs appeared;
  TimestampUs due;
  auto operator<=>(const Notified&) const = default;
};

// The reference implementation: evaluates every second.
std::set<Notified> expected(const Log& log, const Definition& definition, TimestampUs until, const std::set<Notified>& missed) {
  std::map<int64_t, std::map<TimestampUs, std::vector<std::string>>> users;
  for (const auto& events : log) {
    for (const ShopEvent& event : events) users[event.user][(event.time / kSecondUs + 1) * kSecondUs].push_back(event.kind);
  }
  std::set<Notified> notified;
  for (const auto& [user, ticks] : users) {
    int64_t looks = 0, buys = 0;
    TimestampUs since = 0, due = 0, cooldown_until = 0;
    bool was_present = false;
    for (TimestampUs now = kFirst; now <= until; now += kSecondUs) {
      if (const auto kinds = ticks.find(now); kinds != ticks.end()) {
        for (const std::string& kind : kinds->second) {
          looks += kind == "look";
          buys += kind == "buy" ? 1 : kind == "return" ? -1 : 0;
        }
      }
      const bool is_present = looks >= 3 && buys == 0;
      if (is_present && !was_present) {
        since = now;
        due = std::max(now + definition.delay_us, cooldown_until);
      }
      if (!is_present) due = 0;
      was_present = is_present;
      if (due != now) continue;
      notified.insert({user, since, due});
      if (!missed.contains({user, since, due})) cooldown_until = now + definition.cooldown_us;
      due = 0;
    }
  }
  return notified;
}

struct Places {
  std::vector<size_t> positions = std::vector<size_t>(kPartitions);
  std::vector<TimestampUs> newest = std::vector<TimestampUs>(kPartitions, streams::kNoTime);
  TimestampUs watermark = streams::kNoTime;
};
// One entry of the epoch log.
struct Epoch {
  struct Change {
    size_t table;
    std::string key;
    std::optional<std::string> row;
  };
  uint64_t number;
  Places places;
  std::vector<Change> changes;
};

struct World {
  explicit World(uint64_t seed) : random(seed), log(make_log(random)), now(kLast - 5 * kSecondUs) { start(); }

  void start() {
    part = std::make_unique<AlertDataflow>(definition, std::vector{shop_source()});
    part->limit_buffers(random.chance(80) ? size_t{1} << 20 : 0);
    places = durable;
    in_flight.clear();
    uncommitted.clear();
    const std::vector<streams::Table*> tables = part->tables();
    stored.resize(tables.size());
    for (size_t i = 0; i < tables.size(); ++i) {
      for (const auto& [key, row] : stored[i]) tables[i]->put(key, row);
      tables[i]->take_changes([](std::string_view, std::optional<std::string_view>) {});
    }
    part->on_restored();
  }

  // Returns false after the last epoch.
  bool run_epoch(size_t rows_max) {
    bool is_end = true;
    TimestampUs clock = INT64_MAX;
    for (size_t i = 0; i < log.size(); ++i) {
      const size_t from = places.positions[i];
      const size_t until = std::min(log[i].size(), from + random.below(rows_max));
      const std::vector<ShopEvent> events(log[i].begin() + static_cast<ptrdiff_t>(from),
                                          log[i].begin() + static_cast<ptrdiff_t>(until));
      part->change(0, shop_batch(events));
      for (const ShopEvent& event : events) places.newest[i] = std::max(places.newest[i], event.time);
      places.positions[i] = until;
      if (until == log[i].size()) continue;
      is_end = false;
      clock = std::min(clock, until == 0 ? streams::kNoTime : places.newest[i] - kDisorderUs);
    }
    // At the end of the log, event time advances without records.
    if (is_end) clock = std::max(places.watermark, kLast) + kSecondUs;
    places.watermark = std::max(places.watermark, clock);
    now += random.between(0, kSecondUs / 4);
    settle(*part, places.watermark, now, ++epoch);
    if (is_end || part->has_unsynced_output() || random.chance(50)) store();  // a job that catches up skips stores
    return places.watermark < kLast + 90 * kSecondUs;
  }

  void store() {
    part->before_store();
    Epoch& last = uncommitted.emplace_back(Epoch{epoch, places, {}});
    const std::vector<streams::Table*> tables = part->tables();
    for (size_t i = 0; i < tables.size(); ++i) {
      tables[i]->take_changes([&](std::string_view key, std::optional<std::string_view> row) {
        last.changes.push_back({i, std::string(key), row ? std::optional<std::string>(*row) : std::nullopt});
      });
    }
  }

  void sync() {
    for (Epoch& one : std::exchange(uncommitted, {})) {
      durable = one.places;
      for (Epoch::Change& change : one.changes) {
        if (change.row)
          stored[change.table][change.key] = *std::move(change.row);
        else
          stored[change.table].erase(change.key);
      }
      part->on_durable(one.number);
    }
  }

  void send() {
    while (const auto ref = part->outbox().next()) in_flight.push_back(*ref);
    std::vector<Outbox::MessageRef> again;
    for (const Outbox::MessageRef& ref : std::exchange(in_flight, {})) {
      const Message message = part->outbox().message(ref);
      const uint64_t luck = random.below(10);
      if (luck < 4) {
        if (!part->outbox().record_attempt(ref, {.kind = SendOutcome::Kind::kRetry, .reason = "later"}, now))
          again.push_back(ref);
      } else if (luck == 4) {
        part->outbox().record_attempt(ref, {.kind = SendOutcome::Kind::kRejected, .reason = "no"}, now);
      } else {
        received[message.to].insert(message.id);
        // Sometimes the response is lost.
        if (luck == 5)
          again.push_back(ref);
        else
          part->outbox().record_attempt(ref, {}, now);
      }
    }
    in_flight = again;
  }

  const Definition definition = hesitant_shopper();
  Prng random;
  const Log log;
  TimestampUs now;
  uint64_t epoch = 0;
  std::unique_ptr<AlertDataflow> part;
  Places places;
  std::vector<Epoch> uncommitted;  // lost in a crash
  Places durable;
  std::vector<std::map<std::string, std::string>> stored;  // by table
  std::vector<Outbox::MessageRef> in_flight;
  std::map<std::string, std::set<std::string>> received;  // message IDs by address
};

// Property: for any epoch boundaries, crashes and mail server failures, each due firing is listed once as sent, missed or failed;
// no recipient gets one firing under two IDs; and nothing overdue is sent. Fails if a row is counted in the epoch that read it,
// if an ID depends on timing, or if a message is sent before its epoch is durable.
TEST(AlertReplay, same_firings_however_the_log_is_read) {
  size_t sent = 0, missed = 0, failed = 0;
  for (uint64_t seed = 0; seed < 8; ++seed) {
    SCOPED_TRACE(seed);
    World world(seed);
    const size_t rows_max = size_t{1} << world.random.between(3, 9);
    bool is_open = true;
    while (is_open || world.part->has_unsynced_output() || !world.in_flight.empty()) {
      is_open = world.run_epoch(rows_max);
      if (world.random.chance(70)) world.sync();
      if (world.random.chance(50)) world.send();
      if (world.random.chance(3)) world.start();
    }

    std::set<Notified> notified;
    std::set<Notified> overdue;
    std::map<std::string, size_t> ids;
    for (const Firing& firing : world.part->firings(100'000)) {
      const int64_t user = std::get<int64_t>(firing.row.at(0).second.datum);
      if (firing.state == Firing::State::kCancelled || firing.state == Firing::State::kWaiting) continue;
      EXPECT_TRUE(notified.insert({user, firing.appeared, firing.due}).second) << "listed twice";
      const std::string address = std::to_string(user) + "@shop.example";
      const std::string id = fmt::format("{:016x}", firing.id);
      const bool is_received = world.received[address].contains(id);
      ids[address] += is_received;
      switch (firing.state) {
        case Firing::State::kSent:
          ++sent;
          EXPECT_TRUE(is_received);
          break;
        case Firing::State::kMissed:
          ++missed;
          overdue.insert({user, firing.appeared, firing.due});
          EXPECT_FALSE(is_received);
          EXPECT_LT(firing.due, world.now - AlertDataflow::kLateMaxUs);
          break;
        case Firing::State::kFailed: ++failed; break;
        default: ADD_FAILURE() << "neither sent, missed nor failed";
      }
      if (is_received) EXPECT_GT(firing.due, kLast - 5 * kSecondUs - AlertDataflow::kLateMaxUs) << "an old one was sent";
    }
    EXPECT_EQ(notified, expected(world.log, world.definition, world.places.watermark, overdue));
    for (const auto& [address, all] : world.received) EXPECT_EQ(all.size(), ids[address]) << "an id that belongs to no firing";
  }
  EXPECT_GT(sent, 20u);
  EXPECT_GT(missed, 20u);
  EXPECT_GT(failed, 2u);
}

}  // namespace
}  // namespace weir::alert
