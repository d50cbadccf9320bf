// Alerts in scenario "arrivals". The expected firings are computed from the generated events.
#include <algorithm>
#include <map>
#include <set>

#include <fmt/core.h>

#include "arrivals_events.h"
#include "arrivals_families.h"

namespace weir::sim::arrivals {
namespace {

constexpr int64_t kSilenceMs = 12'000;
constexpr int64_t kAlertResolutionMs = 1'000;
constexpr int64_t kCatchUpMaxMs = 5'000;  // after the delay of the source; see alert/catch_up.h

// Returns the sorted rows for which the alert `watch` has fired.
Rows fired_rows(System& system) {
  Rows rows;
  for (const alert::Firing& firing : system.firings("watch")) {
    if (firing.state == alert::Firing::State::kWaiting || firing.state == alert::Firing::State::kCancelled) continue;
    Row& row = rows.emplace_back();
    for (const auto& [name, value] : firing.row) row.push_back(number_of(value));
  }
  std::ranges::sort(rows);
  return rows;
}

// Returns the key and the time of each event after which its key has none for more than `length_ms`.
Rows silences(const std::vector<Event>& events, int64_t length_ms) {
  Rows all;
  for (const Event& event : events) all.push_back({event.key, event.time_ms});
  std::ranges::sort(all);
  Rows rows;
  for (size_t i = 0; i < all.size(); ++i) {
    if (i + 1 == all.size() || all[i + 1][0] != all[i][0] || all[i + 1][1] - all[i][1] > length_ms) rows.push_back(all[i]);
  }
  return rows;
}

// The alert `turns` has one row for each k, and two keys. Each row must fire once: after its own delay, and after the cooldown of
// the row that appeared before it.
void expect_rows_in_turn(System& system, const std::vector<Event>& events) {
  constexpr int64_t kDelayUs = 3'000'000;
  constexpr int64_t kCooldownUs = 2'000'000;
  std::set<Row> all;
  for (const Event& event : events) all.insert({event.key});
  system.expect_soon("wrong-row-firings", (kDelayUs + std::ssize(all) * kCooldownUs) / 1000, [&] {
    std::vector<alert::Firing> firings = system.firings("turns");
    std::ranges::sort(firings, {}, [](const alert::Firing& one) { return std::pair(one.appeared, one.due); });
    std::map<int64_t, int64_t> cooldown_ends;
    Rows fired;
    for (const alert::Firing& firing : firings) {
      int64_t& end = cooldown_ends[number_of(firing.row[1].second)];
      const int64_t due = std::max(firing.appeared + kDelayUs, end);
      if (firing.due != due) violate("wrong-row-delay", fmt::format("due at {} instead of {}", firing.due, due));
      end = due + kCooldownUs;
      if (firing.state == alert::Firing::State::kSent) fired.push_back({number_of(firing.row[0].second)});
    }
    std::ranges::sort(fired);
    return difference(fired, Rows(all.begin(), all.end()));
  });
}

}  // namespace

// With the default timeout, each key fires once, and soon after its count is reached, whatever the other clocks show.
void run_threshold_alert(Trial& trial) {
  System system(trial, {});
  const bool has_outage = trial.schedule.chance(30);
  EventSource source(trial, system, {.has_outage = has_outage});
  const int64_t threshold = trial.content.between(2, 6);
  const int64_t wait_ms = source.delay_ms() + EventSource::kFastClockMs;
  // Returns the keys whose count was reached before the system was healthy for `age_ms`.
  const auto keys_due = [&](int64_t age_ms, bool with_outliers = false) {
    std::map<int64_t, int64_t> counts;
    Rows keys;
    for (const Event& event : source.events()) {
      if (event.acknowledged_ms == 0 || (event.is_outlier && !with_outliers) || ++counts[event.key] != threshold) continue;
      const int64_t reached_ms = std::max(event.acknowledged_ms, source.created_ms() + source.delay_ms() + kCatchUpMaxMs);
      if (system.next_healthy_ms(reached_ms, age_ms) + age_ms <= system.now_ms()) keys.push_back({event.key});
    }
    std::ranges::sort(keys);
    return keys;
  };
  Rows fired;
  source.play({fmt::format("CREATE ALERT watch AS SELECT k FROM events GROUP BY k HAVING count(*) >= {}", threshold)}, [&] {
    const Rows due = keys_due(wait_ms + System::kResultDelayMaxMs);
    if (std::ranges::includes(fired, due) || system.next_healthy_ms(system.now_ms()) > system.now_ms()) return;
    fired = fired_rows(system);
    if (!std::ranges::includes(fired, due)) violate("delayed-firing", difference(fired, due));
  });
  system.expect_soon("delayed-firing", wait_ms, [&] {
    fired = fired_rows(system);
    return std::ranges::includes(fired, keys_due(0)) ? "" : difference(fired, keys_due(0));
  });
  // A record from the future counts at the time of its arrival, which event time reaches later if all others are older.
  system.expect_soon("wrong-firings", kReplayLagMs + 3 * kMinuteMs,
                     [&] { return difference(fired_rows(system), keys_due(0, /*with_outliers=*/true)); });
  if (has_outage) trial.world.reached("arrivals: an alert received buffered records after an outage");
}

// With pauses within the timeout, the alert fires for the gaps in event time and for the final silence, and so does its backtest.
void run_silence_alert(Trial& trial) {
  System system(trial, {});
  EventSource source(trial, system, {.idle_timeout_ms = pick(trial.schedule, {15'000, 30'000}), .allows_far_clocks = false});
  source.play(
      {"CREATE ALERT watch WITH (history = 'fire') AS "
       "SELECT k, (extract(epoch FROM max(at)) * 1000)::bigint AS last_ms FROM events GROUP BY k "
       "HAVING max(at) < now() - INTERVAL '12 seconds' KEY (k); "
       "CREATE ALERT turns WITH (history = 'fire') AS SELECT k, k % 2 AS parity, count(*) FROM events GROUP BY k "
       "KEY (parity) DELAY '3 seconds' COOLDOWN '2 seconds'"});
  // A fault of the broker can prolong a pause beyond the timeout. Then only the final silence is certain.
  const bool is_exact = source.possibly_late(kDayMs).empty();
  const Rows required = silences(source.events(), is_exact ? kSilenceMs + 2 * kAlertResolutionMs : kDayMs);
  const Rows permitted = silences(source.events(), is_exact ? kSilenceMs - kAlertResolutionMs : 0);
  Rows fired;
  system.expect_soon("missing-firing", source.idle_timeout_ms() + source.delay_ms() + EventSource::kFastClockMs + kSilenceMs,
                     [&] {
                       fired = fired_rows(system);
                       if (!std::ranges::includes(permitted, fired)) violate("false-firing", difference(fired, permitted));
                       return std::ranges::includes(fired, required) ? "" : difference(fired, required);
                     });
  if (is_exact) system.expect_soon("wrong-backtest", 0, [&] { return difference(system.backtest("watch"), fired); });
  expect_rows_in_turn(system, source.events());
}

}  // namespace weir::sim::arrivals
