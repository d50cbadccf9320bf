// The ticks of an alert's epoch: passes their rows to the plan, and its changes to the keys and their timers.
#include <algorithm>
#include <utility>

#include "weir/alert/alert_dataflow.h"
#include "weir/alert/metadata_table.h"
#include "weir/base/assert.h"
#include "weir/streams/batch_bytes.h"

namespace weir::alert {
namespace {

using streams::Frontier;
using streams::Step;

constexpr size_t kTransitionsMax = 512;  // per step
constexpr size_t kStepFiringBytesMax = 1 << 20;
// About the memory of a record's evidence until it is stored.
constexpr size_t kNotedRecordBytes = 192;

}  // namespace

TimestampUs AlertDataflow::graph_timer_tick() const {
  const std::optional<TimestampUs> timer = graph_.next_event_timer();
  if (!timer || *timer > until_ || graph_tick_ >= until_) return kNever;
  if (!has_event_time_) return until_;
  return tick_of(std::max(*timer - 1, graph_tick_));
}

// A replay has not yet reached the rows that the inherited firings refer to.
TimestampUs AlertDataflow::notifier_tick() const {
  return std::max({notifier_.next_timer().value_or(kNever), timers_from_, inheritance_.replay_end(), tick_});
}

// All deferred rows could belong to one tick, whose evidence cannot be stored while the plan is ahead.
bool AlertDataflow::can_run_ahead() const {
  return has_event_time_ && tick_ != streams::kNoTime && !view_tick_ && cut_rows_.is_empty() && !loads_.has_remaining() &&
         rows_.deferred_rows() * kNotedRecordBytes <= ahead_bytes_max_;
}

bool AlertDataflow::begin_tick_ahead() {
  const TimestampUs next = std::max(start_tick_, std::min(rows_.next().value_or(kNever), graph_timer_tick()));
  is_running_ahead_ =
      next <= until_ && ahead_bytes_ + ahead_.size() * sizeof(TickAhead) + evidence_.pending_bytes() <= ahead_bytes_max_;
  if (!is_running_ahead_) return false;
  // A tick without changes matters to the firings only if it is the last, or at the end of a replay.
  const auto is_passed = [&](TimestampUs time) { return tick_ <= time && time <= next; };
  if (ahead_.empty() || !ahead_.back().changes.empty() || is_passed(inheritance_.replay_end()) || is_passed(timers_from_))
    ahead_.emplace_back();
  graph_tick_ = ahead_.back().tick = next;
  stage_ = Stage::kRows;
  return true;
}

// Returns false if there is nothing to do until event time advances.
bool AlertDataflow::begin_tick(const Frontier& at) {
  if (ahead_.empty()) {
    graph_tick_ = tick_;
    if (evidence_.pending_bytes() > ahead_bytes_max_) {
      stage_ = Stage::kEvidence;
      return true;
    }
    if (can_run_ahead() && begin_tick_ahead()) return true;
  }
  const TimestampUs with_rows =
      !ahead_.empty() ? ahead_.front().tick
                      : std::max(start_tick_, std::min({rows_.next().value_or(kNever), cut_rows_.next_tick().value_or(kNever),
                                                        view_tick_.value_or(kNever), graph_timer_tick()}));
  if (until_ >= inheritance_.replay_end() && with_rows > inheritance_.replay_end()) inheritance_.pass_rows_to(tracker_);
  apply_transitions(at);
  const TimestampUs with_timers = std::max({tracker_.next_timer().value_or(kNever), timers_from_, tick_});
  const TimestampUs next = std::min({with_rows, with_timers, notifier_tick()});
  if (next > until_) return false;
  WEIR_ASSERT(next >= tick_, next, tick_);
  if (next > inheritance_.replay_end()) periods_.reconcile(std::max(tick_, inheritance_.replay_end()));
  if (tick_ == streams::kNoTime) follows_wall_clock() ? existing_.on_snapshot(next) : loads_.on_first_tick();
  loads_.on_tick();
  tick_ = next;
  put_metadata(metadata_, kTickKey, tick_);
  graph_tick_ = std::max(graph_tick_, tick_);
  stage_ = with_rows != next ? Stage::kTimers : ahead_.empty() ? Stage::kRows : Stage::kResult;
  return true;
}

void AlertDataflow::take_chunk() {
  if (is_running_ahead_) {
    chunk_ = rows_.take(graph_tick_);
    stage_ = chunk_ ? Stage::kChunk : Stage::kGraph;
    return;
  }
  if (evidence_.pending_bytes() > ahead_bytes_max_) evidence_.store();
  if (view_tick_ == tick_) {
    chunk_ = view_rows_.take();
    if (!chunk_) view_tick_.reset();
    if (is_view_tick_live_) live_tick_ = tick_;
  }
  if (!chunk_) chunk_ = loads_.take(rows_, cut_rows_);
  if (!chunk_) chunk_ = rows_.take(tick_);
  if (!chunk_) chunk_ = cut_rows_.take(tick_ == start_tick_ ? kNever : tick_);
  if (chunk_ && is_view(chunk_->input) && is_view_tick_live_) live_tick_ = tick_;
  stage_ = chunk_ ? Stage::kChunk : Stage::kGraph;
}

void AlertDataflow::feed_chunk() {
  WEIR_ASSERT(chunk_);
  if (chunk_->rows.rows > 0 && graph_.change(chunk_->input, chunk_->rows) == Step::kMoreOutput) return;
  if (!is_view(chunk_->input)) evidence_.add(*chunk_, graph_tick_);
  chunk_.reset();
  stage_ = Stage::kRows;
}

void AlertDataflow::finish_graph_epoch(const Frontier& at) {
  Frontier tick{.epoch = at.epoch, .positions = {}, .watermark = at.watermark, .now = graph_tick_};
  if (has_event_time_) {
    tick.watermark = std::min(graph_tick_, clock_.watermark());
    tick.idle_clock = std::min(graph_tick_, clock_.idle_clock());
    // The tick then has every row that was read, so a lookup need not wait for its table.
    if (tick.idle_clock < graph_tick_)
      tick.inputs.assign(inputs_.size(),
                         streams::Watermark({.time = tick.watermark, .is_at_end = true, .idle_clock = tick.idle_clock}));
  } else if (!at.inputs.empty()) {
    streams::Watermark views;
    for (const streams::Watermark& input : at.inputs) views.merge(input);
    tick.watermark = views.for_windows();
    tick.idle_clock = views.idle_clock();
  }
  streams::Output out;
  const Step step = graph_.finish_epoch(tick, out);
  if (definition_.skips_history && !tracker_.stores_rows() && graph_tick_ + definition_.delay_us <= inheritance_.replay_end())
    out.batches.clear();
  if (!is_running_ahead_) {
    for (const streams::Batch& delta : out.batches) tracker_.change(delta);
    if (step == Step::kDone) stage_ = Stage::kKeys;
    return;
  }
  for (streams::Batch& delta : out.batches) {
    if (delta.rows > 0) ahead_bytes_ += streams::memory_bytes(ahead_.back().changes.emplace_back(std::move(delta)));
  }
  if (step == Step::kDone && !begin_tick_ahead()) stage_ = Stage::kBegin;
}

void AlertDataflow::take_result() {
  std::list<streams::Batch>& changes = ahead_.front().changes;
  if (!changes.empty()) {
    tracker_.change(changes.front());
    ahead_bytes_ -= streams::memory_bytes(changes.front());
    changes.pop_front();
  }
  if (!changes.empty()) return;
  ahead_.pop_front();
  stage_ = Stage::kKeys;
}

void AlertDataflow::apply_key_changes(const Frontier& at) {
  const auto history_of = [&](std::string_view key, std::string_view row) { return inheritance_.history_of(key, row, tick_); };
  const bool is_replay = tick_ <= inheritance_.replay_end();
  const uint64_t bytes_max = firings_.written_bytes() + kStepFiringBytesMax;
  for (size_t i = 0; i < kTransitionsMax && tracker_.has_changes() && firings_.written_bytes() < bytes_max; ++i) {
    const KeyTracker::ChangedKey changed = tracker_.apply_next_change(tick_, inheritance_.generation(), history_of);
    if (tick_ > quiet_until()) notifier_.on_changed(changed, moment(at));
    if (tracker_.stores_rows() && !notifier_.is_observed()) periods_.on_changed(changed.key, changed.row, tick_, is_replay);
    apply_transitions(at);
    // A firing whose silence has ended has a record while it is still behind others in the queue.
    for (const FiringKey& removed : changed.removed) {
      if (const auto left = firings_.find_open(removed, false); left && left->firing.state == Firing::State::kWaiting)
        apply_transition({KeyAction::kCancel, changed.key, removed.appeared, left->firing.due, {}, removed.id}, at);
    }
  }
  if (!tracker_.has_changes()) stage_ = Stage::kTimers;
}

void AlertDataflow::fire_due_timers(const Frontier& at) {
  if (tick_ >= timers_from_) inheritance_.pass_rows_to(tracker_);
  apply_transitions(at);
  const std::optional<TimestampUs> end = tracker_.next_timer();
  if (!end || *end > tick_ || tick_ < timers_from_) {
    if (notifier_tick() == tick_) return notifier_.expire_timers(moment(at));
    stage_ = Stage::kBegin;
    return;
  }
  const uint64_t bytes_max = firings_.written_bytes() + kStepFiringBytesMax;
  for (size_t i = 0; i < kTransitionsMax && tracker_.next_timer() == end && firings_.written_bytes() < bytes_max; ++i) {
    tracker_.expire_next_timer();
    apply_transitions(at);
  }
}

}  // namespace weir::alert
