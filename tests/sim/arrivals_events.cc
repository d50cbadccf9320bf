#include "arrivals_events.h"

#include <algorithm>

#include <fmt/core.h>

namespace weir::sim::arrivals {
namespace {

constexpr int64_t kEventGapMaxMs = 3'000;
constexpr int64_t kActiveMs = 20'000;  // at most this long before the pauses, and this long after them
constexpr int64_t kFarAheadMs = 30 * kMinuteMs;
constexpr int64_t kEventKeys = 5;
// The engine sees a record at most this long after the broker, unless there is a fault.
constexpr int64_t kFetchDelayMaxMs = 1'000;

Record record_of(const Event& event) {
  return {.topic = "events",
          .partition = event.partition,
          .value = fmt::format(R"({{"id":{},"k":{},"at":{}}})", event.id, event.key, event.time_ms)};
}

}  // namespace

EventSource::EventSource(Trial& trial, System& system, EventOptions options)
    : trial_(trial),
      system_(system),
      options_(options),
      partitions_(trial.content.between(1, 3)),
      delay_ms_(pick(trial.content, {0, 2'000, 5'000})),
      uses_event_timestamps_(trial.schedule.chance(50)) {
  std::string with = "topic = 'events', time_unit = 'milliseconds'";
  if (options.allows_late) with += ", late_topic = 'late'";
  if (trial.planted == "trust_future_times") system.advance_engine_clocks_ms(kFarAheadMs);
  if (trial.planted == "idle_too_early") options.idle_timeout_ms = 1'000;
  if (options.idle_timeout_ms == kNeverIdle)
    with += ", idle_timeout = 'never'";
  else if (options.idle_timeout_ms != kDefaultTimeout)
    with += fmt::format(", idle_timeout = '{} seconds'", options.idle_timeout_ms / 1000);
  system.create_topic("events", partitions_);
  system.define(fmt::format(
      "CREATE SOURCE events (id int, k int, at timestamptz, WATERMARK FOR at AS at - INTERVAL '{} seconds') WITH ({})",
      delay_ms_ / 1000, with));

  Prng& random = trial.schedule;
  common_pause_ = draw_pause();
  const bool pause_together = options.has_outage || random.chance(60);
  const int64_t replay_ms = pick(random, {0, 0, -kReplayLagMs});
  for (int64_t partition = 0; partition < partitions_; ++partition) {
    int64_t offset_ms = replay_ms + pick(random, {0, 0, 0, kFastClockMs, -15'000});
    if (options.allows_far_clocks && partition > 0 && random.chance(20)) offset_ms = pick(random, {kFarAheadMs, -kDayMs});
    Pause pause = pause_together || partition == 0 ? common_pause_ : Pause();
    pause.end_ms -= random.between(0, kEventGapMaxMs);
    generate(partition, offset_ms, pause, common_pause_.end_ms + kActiveMs);
  }
  std::ranges::sort(events_, {}, [](const Event& event) { return std::pair(event.due_ms, event.id); });
}

EventSource::Pause EventSource::draw_pause() {
  Prng& random = trial_.schedule;
  const int64_t timeout_ms = std::min(idle_timeout_ms(), kMinuteMs + kActiveMs);
  const int64_t longest_ms = timeout_ms - kEventGapMaxMs - 2 * kFetchDelayMaxMs;
  int64_t length_ms = pick(random, {0, longest_ms / 2, longest_ms});
  if (options_.allows_late) length_ms = pick(random, {longest_ms, timeout_ms, timeout_ms + 8'000, 3 * timeout_ms});
  if (options_.has_outage) length_ms = kMinuteMs + kActiveMs;
  const int64_t begin_ms = system_.now_ms() + random.between(kEventGapMaxMs, kActiveMs);
  return {begin_ms, begin_ms + length_ms, options_.has_outage || random.chance(75)};
}

void EventSource::generate(int64_t partition, int64_t clock_offset_ms, Pause pause, int64_t end_ms) {
  Prng& random = trial_.content;
  const bool has_outliers = options_.allows_far_clocks && random.chance(25);
  const bool exceeds_delay = options_.allows_late && random.chance(30);
  const int64_t resend_gap_ms = pick(trial_.schedule, {0, 0, 200});
  // After an outage, newer events would hide an alert that waits for them.
  if (options_.has_outage) end_ms = pause.begin_ms + kActiveMs;
  int64_t due_ms = 0;
  for (int64_t true_ms = system_.now_ms(); true_ms < end_ms; true_ms += random.between(1, kEventGapMaxMs)) {
    const bool is_paused = true_ms >= pause.begin_ms && true_ms < pause.end_ms;
    if (is_paused && !pause.is_buffered) true_ms = pause.end_ms;
    due_ms = std::max(due_ms + resend_gap_ms, is_paused ? pause.end_ms : true_ms);
    const int64_t disorder_ms = random.between(0, exceeds_delay && random.chance(10) ? kActiveMs : delay_ms_);
    // Only producers with similar clocks share keys.
    const int64_t first_key = std::abs(clock_offset_ms) >= kFarAheadMs ? (partition + 1) * kEventKeys : 0;
    events_.push_back({.id = std::ssize(events_),
                       .partition = partition,
                       .key = first_key + random.between(0, kEventKeys - 1),
                       .time_ms = true_ms + clock_offset_ms - disorder_ms,
                       .due_ms = due_ms});
    if (has_outliers && random.chance(10))
      events_.push_back({std::ssize(events_), partition, kEventKeys, true_ms + kFarAheadMs, due_ms, /*is_outlier=*/true});
  }
}

void EventSource::play(const std::vector<std::string>& statements, const std::function<void()>& after_write) {
  const size_t backlog = options_.has_outage ? 0 : pick(trial_.schedule, {0, partitions_, partitions_, std::ssize(events_) / 3});
  bool awaits_outage = options_.has_outage;
  for (size_t next = 0; next < events_.size();) {
    if (created_ms_ == 0 && next >= backlog) {
      for (const std::string& statement : statements) system_.define(statement);
      created_ms_ = system_.now_ms();
    }
    if (awaits_outage && events_[next].due_ms > common_pause_.begin_ms + kMinuteMs) {
      system_.sleep_ms(pick(trial_.schedule, {0, kEventGapMaxMs, kEventGapMaxMs}));
      system_.restart_engine(kMinuteMs);
      awaits_outage = false;
    }
    system_.sleep_until_ms(events_[next].due_ms);
    std::vector<Record> records;
    const size_t first = next;
    for (; next < events_.size() && events_[next].due_ms <= system_.now_ms(); ++next) {
      events_[next].sent_ms = system_.now_ms();
      records.push_back(record_of(events_[next]));
      if (uses_event_timestamps_) records.back().timestamp_ms = events_[next].time_ms;
    }
    system_.write(std::move(records));
    for (size_t i = first; i < next; ++i) events_[i].acknowledged_ms = system_.now_ms();
    if (created_ms_ == 0) continue;
    if (after_write) after_write();
    system_.maybe_inject_fault(5);
  }
  WEIR_ASSERT(created_ms_ != 0);
}

int64_t EventSource::send_heartbeats() {
  const int64_t time_ms = system_.now_ms();
  std::vector<Record> records;
  for (int64_t partition = 0; partition < partitions_; ++partition)
    records.push_back(record_of({.id = -1, .partition = partition, .key = -1, .time_ms = time_ms}));
  system_.write(std::move(records));
  return time_ms - delay_ms_;
}

std::set<int64_t> EventSource::disordered() const {
  std::set<int64_t> ids;
  std::vector<int64_t> newest_ms(partitions_);
  for (const Event& event : events_) {
    if (event.is_outlier) continue;
    if (event.time_ms < newest_ms[event.partition] - delay_ms_) ids.insert(event.id);
    newest_ms[event.partition] = std::max(newest_ms[event.partition], event.time_ms);
  }
  return ids;
}

int64_t EventSource::closed_at_most_ms(int64_t sent_ms, int64_t seen_ms, int64_t result_span_ms) const {
  int64_t closed_ms = 0;
  for (const Event& event : events_) {
    if (!event.is_outlier && event.sent_ms < sent_ms) closed_ms = std::max(closed_ms, event.time_ms + result_span_ms);
  }
  return std::min(closed_ms, seen_ms - delay_ms_);
}

std::set<int64_t> EventSource::possibly_late(int64_t result_span_ms) const {
  std::set<int64_t> ids = disordered();
  const bool is_default = options_.idle_timeout_ms == kDefaultTimeout;
  // Without the option, a new job hardly waits for a partition that has no recent record.
  std::vector<int64_t> idle_from_ms(partitions_, is_default ? 0 : events_.front().due_ms + idle_timeout_ms());
  std::vector<int64_t> closed_ms(partitions_);
  int64_t last_ms = created_ms_;
  for (const Event& event : events_) {
    const bool is_backlog = event.acknowledged_ms < created_ms_;
    const int64_t seen_ms = system_.next_healthy_ms(event.acknowledged_ms, kFetchDelayMaxMs) + kFetchDelayMaxMs;
    const bool were_all_idle =
        event.sent_ms > system_.next_healthy_ms(last_ms, seen_ms - last_ms) + idle_timeout_ms() + 3 * kFetchDelayMaxMs;
    last_ms = std::max(last_ms, event.acknowledged_ms);
    if (were_all_idle) {
      // The first record makes all partitions active again.
      std::ranges::fill(closed_ms, closed_at_most_ms(event.sent_ms, seen_ms, result_span_ms));
      std::ranges::fill(idle_from_ms, event.sent_ms + idle_timeout_ms());
    } else if (!is_backlog && event.acknowledged_ms + kFetchDelayMaxMs >= idle_from_ms[event.partition]) {
      // The records of other partitions may be fetched first.
      closed_ms[event.partition] = closed_at_most_ms(partitions_ > 1 ? seen_ms : event.sent_ms, seen_ms, result_span_ms);
    }
    if (event.time_ms <= closed_ms[event.partition]) ids.insert(event.id);
    const int64_t timestamp_ms = uses_event_timestamps_ ? event.time_ms : event.sent_ms;
    const bool is_old = is_default && is_backlog && timestamp_ms < created_ms_ + kFetchDelayMaxMs - kMinuteMs;
    if (!is_old) idle_from_ms[event.partition] = event.acknowledged_ms + idle_timeout_ms();
  }
  return ids;
}

}  // namespace weir::sim::arrivals
