#include "weir/alert/alert_dataflow.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "weir/alert/metadata_table.h"
#include "weir/base/assert.h"
#include "weir/streams/source/source_columns.h"

namespace weir::alert {
namespace {

using streams::Frontier;
using streams::Step;

const streams::PlanNode* leaf_named(const streams::PlanNode& plan, std::string_view name) {
  if (plan.name == name) return &plan;
  for (const streams::PlanPtr& input : plan.inputs) {
    if (const streams::PlanNode* const leaf = leaf_named(*input, name)) return leaf;
  }
  return nullptr;
}

std::vector<streams::SourceDefinition> inputs_of(const streams::PlanNode& plan, const std::vector<std::string>& names,
                                                 const std::vector<streams::SourceDefinition>& sources) {
  std::vector<streams::SourceDefinition> found;
  for (const std::string& name : names) {
    const streams::PlanNode* const leaf = leaf_named(plan, name);
    WEIR_ASSERT(leaf != nullptr, name);
    if (leaf->kind == streams::PlanNode::Kind::kView) {
      found.push_back({.name = name, .schema = leaf->schema});
      continue;
    }
    const auto source = std::ranges::find(sources, name, &streams::SourceDefinition::name);
    WEIR_ASSERT(source != sources.end() && !source->topic.empty(), name);
    found.push_back(*source);
  }
  return found;
}

// Alerts with equal results have the same event time.
std::set<std::string> time_columns_of(const std::vector<streams::SourceDefinition>& inputs) {
  std::set<std::string> columns;
  for (const streams::SourceDefinition& input : inputs) {
    if (!input.topic.empty()) columns.insert(input.topic + ' ' + input.schema->fields[TickRows::time_column(input)].name);
  }
  return columns;
}

int64_t longest_delay_us(const std::vector<streams::SourceDefinition>& inputs) {
  int64_t delay_us = 0;
  for (const streams::SourceDefinition& input : inputs) delay_us = std::max(delay_us, input.delay_us);
  return delay_us;
}

}  // namespace

AlertDataflow::AlertDataflow(Definition definition, const std::vector<streams::SourceDefinition>& sources)
    : definition_(std::move(definition)),
      graph_(*definition_.plan),
      inputs_(inputs_of(*definition_.plan, graph_.inputs(), sources)),
      has_event_time_(inputs_.empty() || !time_columns_of(inputs_).empty()),
      filter_(*definition_.plan),
      rows_(inputs_),
      view_rows_(inputs_),
      tracker_(definition_),
      metadata_("notes", streams::Table::Order::kHashed),
      clock_(metadata_, longest_delay_us(inputs_)),
      inheritance_(definition_, metadata_),
      evidence_(definition_, inputs_, metadata_),
      firings_(definition_.name, definition_.plan->schema, metadata_, definition_.key),
      outbox_(definition_, firings_),
      notifier_(definition_, tracker_, firings_, outbox_, metadata_) {}

void AlertDataflow::inherit(const AlertDataflow& predecessor) {
  WEIR_ASSERT(tick_ == streams::kNoTime && !predecessor.is_finishing_epoch_, definition_.name);
  const columnar::SchemaPtr& old_schema = predecessor.definition_.plan->schema;
  predecessor.firings_.for_each([&](const FiringRecord& old) {
    if (old.firing.state == Firing::State::kWaiting) return;  // the replay finds it again if it still matches
    FiringRecord record = old;
    if (record.schema == nullptr && *old_schema != *definition_.plan->schema) record.schema = old_schema;
    if (record.firing.topics.empty() && !record.firing.evidence.empty()) record.firing.topics = predecessor.evidence_.topics();
    for (size_t i = 0; i < record.deliveries.size(); ++i) {
      if (record.deliveries[i].is_complete && !record.deliveries[i].is_kept()) continue;
      record.firing.messages[i] = predecessor.outbox_.message(old, i);
      record.deliveries[i].has_headers = true;
    }
    firings_.put(record);
  });
  inheritance_.inherit({.definition = predecessor.definition_,
                        .inheritance = predecessor.inheritance_,
                        .tracker = predecessor.tracker_,
                        .firings = predecessor.firings_,
                        .cooldown_us = predecessor.timer_update_.stored_cooldown_us(),
                        .time = predecessor.until_,
                        .clock_offset_us = predecessor.clock_offset_for(*this)},
                       follows_wall_clock());
  if (predecessor.tick_ != streams::kNoTime) loads_.inherit(predecessor.loads_);
  existing_.inherit(predecessor.existing_);
  notifier_.inherit(predecessor.notifier_);
  periods_.inherit(predecessor.periods_, predecessor.until_);
  outbox_.on_restored();
}

std::optional<int64_t> AlertDataflow::clock_offset_for(const AlertDataflow& successor) const {
  if (time_columns_of(inputs_) != time_columns_of(successor.inputs_)) return std::nullopt;
  return until_ < inheritance_.replay_end() ? inheritance_.clock_offset_us() : clock_.offset_us();
}

std::optional<Firing> AlertDataflow::firing(uint64_t id) const {
  std::optional<Firing> found = firings_.find(id);
  // Records of format 1 do not store the name of their single topic.
  if (found && found->topics.empty() && !found->evidence.empty()) found->topics = evidence_.topics();
  return found;
}

std::string AlertDataflow::plan_text() const {
  std::string text = fmt::format("alert 1\n{}delay {} cooldown {} key", streams::text_of(*definition_.plan), definition_.delay_us,
                                 definition_.cooldown_us);
  for (const size_t column : definition_.key) text += fmt::format(" {}", column);
  if (definition_.row_key) text += fmt::format(" rows {}", fmt::join(*definition_.row_key, " "));
  return text;
}

std::vector<streams::Table*> AlertDataflow::tables() {
  std::vector<streams::Table*> all = graph_.tables();
  all.insert(all.end(), own_tables_.begin(), own_tables_.end());
  return all;
}

std::vector<streams::StepStatistics> AlertDataflow::statistics() const {
  std::vector<streams::StepStatistics> steps = graph_.statistics();
  for (const streams::Table* const table : own_tables_) {
    steps.front().memory_bytes += table->bytes();
    steps.front().spilled_bytes += table->spilled_bytes();
  }
  return steps;
}

std::vector<streams::Table*> AlertDataflow::list_own_tables() {
  std::vector<streams::Table*> all;
  const auto add = [&](const std::vector<streams::Table*>& some) { std::ranges::copy(some, std::back_inserter(all)); };
  add({&metadata_, &rows_.table(), &evidence_.table().table(0), &evidence_.table().table(1)});
  add(tracker_.tables());
  add(firings_.tables());
  add({&view_rows_.table(), &inheritance_.table(), &cut_rows_.table()});
  add(periods_.tables());
  if (definition_.row_key) add(tracker_.row_tables());
  return all;
}

std::vector<streams::Table*> AlertDataflow::result_tables() {
  std::vector<streams::Table*> all = firings_.tables();
  std::ranges::copy(periods_.tables(), std::back_inserter(all));
  return all;
}

void AlertDataflow::on_restored() {
  if (const auto tick = find_metadata(metadata_, kTickKey)) tick_ = until_ = *tick;
  graph_.on_restored();
  clock_.on_restored(tick_);
  inheritance_.on_restored();
  catch_up_.on_restored();
  notifier_.on_restored();
  update_progress(false);
  outbox_.on_restored();
}

void AlertDataflow::update_progress(bool is_held) {
  TimestampUs due = std::min(rows_.first_deferred_tick().value_or(kNever), cut_rows_.next_tick().value_or(kNever));
  if (!view_rows_.is_empty() && until_ != streams::kNoTime) due = std::min(due, tick_of(until_));
  progress_.waiting_rows = rows_.deferred_rows() + view_rows_.table().size() + static_cast<uint64_t>(cut_rows_.rows());
  progress_.waits_until = due == kNever || is_held ? 0 : due;
  if (progress_.waiting_rows == 0) progress_.waits_until = graph_.next_event_timer().value_or(0);
  progress_.is_held = is_held;
}

bool AlertDataflow::needs_epoch(TimestampUs now) const {
  const bool waits_for_time = rows_.deferred_rows() > 0 || !cut_rows_.is_empty() || !view_rows_.is_empty() ||
                              tracker_.next_timer() || graph_.next_event_timer() || notifier_.next_timer() ||
                              !periods_.is_known() || outbox_.is_held() ||
                              (tick_ == streams::kNoTime && loads_.follows_wall_clock());
  return outbox_.has_changed() || notifier_.needs_review(now) || (waits_for_time && now >= last_epoch_at_ + kTickUs);
}

bool AlertDataflow::reads_column(size_t input, size_t column) const {
  return is_view(input) || std::ranges::binary_search(columns_read(*definition_.plan, inputs_[input].name), column);
}

// change() and feed_chunk() also evaluate the plan's expressions outside the graph.
streams::WorkerCalls AlertDataflow::worker_calls() const {
  const bool is_private = is_running_ahead_ || stage_ == Stage::kOrder || stage_ == Stage::kEvidence;
  return is_private || (stage_ == Stage::kChunk && graph_.may_compute_long()) ? streams::WorkerCalls::kChangeAndFinish
                                                                              : streams::WorkerCalls::kChange;
}

Step AlertDataflow::change(size_t input, const streams::Batch& delta) {
  if (delta.rows > 0 && !is_view(input)) clock_.on_records_read();
  const streams::Batch rows = filter_.apply(delta);
  if (rows.rows == 0) return Step::kDone;
  if (tick_ == streams::kNoTime) loads_.observe(input, rows);
  if (catch_up_.awaits_sources() && !is_view(input))
    catch_up_.observe(*rows.columns[TickRows::hidden_column(inputs_[input], streams::HiddenColumn::kTimestamp)], rows.rows);
  // A view may be computed from the same cut as a table, and in held epochs either may come first. The changes of a view have no
  // event time, so a table in which they are looked up must keep its place among them too.
  const auto keeps_order = [&](const streams::SourceDefinition& source) {
    const auto is_looked_up = [&](const streams::Graph::Lookup& lookup) {
      return lookup.tables.contains(static_cast<size_t>(&source - inputs_.data())) &&
             std::ranges::any_of(lookup.rows, [this](size_t left) { return is_view(left); });
    };
    return !source.checkpoint_topic.empty() || (!source.key.empty() && std::ranges::any_of(graph_.lookups(), is_looked_up));
  };
  const bool follows_cuts = is_view(input) ? std::ranges::any_of(inputs_, keeps_order) : keeps_order(inputs_[input]);
  if (follows_cuts && !notifier_.is_observed()) {  // a backtest gives the rows the times of their cuts instead
    cut_rows_.add(input, rows);
  } else if (is_view(input)) {
    view_rows_.add(input, rows);
  } else {
    const bool is_load = tick_ == streams::kNoTime && (loads_.contains(input) || loads_.follows_wall_clock());
    rows_.add(input, rows, is_load || loads_.defers(input));
  }
  return Step::kDone;
}

void AlertDataflow::limit_epoch(size_t bytes) {
  graph_.limit_epoch(bytes);
  view_rows_.set_limit(bytes / 2);
  ahead_bytes_max_ = std::min(bytes / 4, kAheadBytesMax);
}

// Event time is behind the wall clock by the delay of the watermark. A change of a joined table must not wait that long if it can
// withdraw a message.
void AlertDataflow::set_input_times(TimestampUs now) {
  const std::optional<TimestampUs> start = existing_.start(now);
  rows_.set_start(start);
  const int64_t lead_us = longest_delay_us(inputs_);
  for (size_t input = 0; definition_.policy.withdraws_on_resolve && input < inputs_.size(); ++input) {
    if (!loads_.contains(input)) continue;
    rows_.set_lead(input, lead_us);
    if (!inputs_[input].checkpoint_topic.empty() && until_ >= start.value_or(until_)) cut_rows_.set_lead(lead_us);
  }
}

void AlertDataflow::hold_epoch(const Frontier& at) {
  rows_.begin(until_, until_, at.now);
  rows_.end(0);
  view_rows_.end();
  if (notifier_.needs_review(at.now)) notifier_.review_silences(until_, at.now);
  outbox_.mark_stored();
  last_epoch_at_ = at.now;
}

Step AlertDataflow::finish_epoch(const Frontier& at) {
  if (!is_finishing_epoch_) set_input_times(at.now);
  if (at.is_held) {
    hold_epoch(at);
    return Step::kDone;
  }
  if (!is_finishing_epoch_) {
    begin_epoch(at);
    return Step::kMoreOutput;
  }
  // Each call performs one step of one tick, so that other dataflows are not starved.
  switch (stage_) {
    case Stage::kOrder:
      rows_.begin(previous_until_, until_, at.now);
      stage_ = Stage::kPlanTicks;
      return Step::kMoreOutput;
    case Stage::kPlanTicks: plan_ticks(at); return Step::kMoreOutput;
    case Stage::kTimerUpdate: update_timers(at); return Step::kMoreOutput;
    case Stage::kBegin:
      if (begin_tick(at)) return Step::kMoreOutput;
      if (evidence_.pending_bytes() == 0) break;
      stage_ = Stage::kEvidence;
      return Step::kMoreOutput;
    case Stage::kEvidence:
      evidence_.store();
      stage_ = Stage::kBegin;
      return Step::kMoreOutput;
    case Stage::kRows: take_chunk(); return Step::kMoreOutput;
    case Stage::kChunk: feed_chunk(); return Step::kMoreOutput;
    case Stage::kGraph: finish_graph_epoch(at); return Step::kMoreOutput;
    case Stage::kResult: take_result(); return Step::kMoreOutput;
    case Stage::kKeys: apply_key_changes(at); return Step::kMoreOutput;
    case Stage::kTimers: fire_due_timers(at); return Step::kMoreOutput;
  }
  // The first tick takes the loads of tables from the table of deferred rows.
  rows_.end(tick_ == streams::kNoTime ? 0 : kept_bytes_max_);
  view_rows_.end();
  if (follows_wall_clock() && tick_ != streams::kNoTime) inheritance_.end_replay(until_);
  if (until_ >= inheritance_.replay_end() && !periods_.is_known()) periods_.reconcile(std::max(tick_, inheritance_.replay_end()));
  const TimestampUs unprocessed = std::min(rows_.first_deferred_tick().value_or(at.now), cut_rows_.next_tick().value_or(at.now));
  outbox_.on_progress({until_, clock_.is_idle() ? std::max(until_, unprocessed - kTickUs) : until_, at.now});
  inheritance_.expire(until_);
  update_catch_up(at);
  outbox_.mark_stored();
  last_epoch_at_ = at.now;
  is_finishing_epoch_ = false;
  return Step::kDone;
}

void AlertDataflow::catch_up(TimestampUs time) {
  if (follows_wall_clock()) return;  // the first tick has all of that input anyway
  if (tracker_.stores_rows()) catch_up_.begin(time, rows_.deferred_rows() > 0 || !cut_rows_.is_empty());
  loads_.look_up_current_rows(graph_.lookups());
}

// The first tick takes the loads of tables, whose own times would prolong the period.
void AlertDataflow::update_catch_up(const Frontier& at) {
  if (catch_up_.awaits_sources() && tick_ != streams::kNoTime && loads_.have_caught_up(at) && cut_rows_.is_empty()) {
    const TickRows::LastTicks last = rows_.last_deferred_ticks();
    catch_up_.on_caught_up({.tick = std::max(until_, last.of_all),
                            .events_until = at.now + longest_delay_us(inputs_) + AlertClock::kIdleMinUs,
                            .table_tick = last.of_keyed});
  }
  catch_up_.expire(until_, at.now);
}

void AlertDataflow::begin_epoch(const Frontier& at) {
  is_finishing_epoch_ = true;
  previous_until_ = until_;
  if (catch_up_.awaits_sources() && !catch_up_.has_old_rows() && loads_.have_caught_up(at)) catch_up_.on_caught_up({until_});
  if (has_event_time_) loads_.follows_wall_clock() ? advance_wall_clock(at) : advance_event_time(at);
  stage_ = has_event_time_ ? Stage::kOrder : Stage::kPlanTicks;
}

void AlertDataflow::plan_ticks(const Frontier& at) {
  const TimestampUs done = previous_until_;
  view_tick_.reset();
  if (has_event_time_) {
    // A view that is looked up must change before the rows that have waited for it.
    const bool is_view_first =
        done == streams::kNoTime || std::ranges::any_of(graph_.lookups(), [this](const streams::Graph::Lookup& lookup) {
          return std::ranges::any_of(lookup.tables, [this](size_t input) { return is_view(input); });
        });
    if (until_ > done) view_tick_ = is_view_first ? rows_.next().value_or(until_) : until_;
    cut_rows_.release(done, at.now);
    if (view_tick_ && done == streams::kNoTime) cut_rows_.release(*view_tick_ - kTickUs, at.now);
    // The changes in view_rows_ are older than those in cut_rows_.
    if (view_tick_) view_tick_ = std::max(start_tick_, std::min(*view_tick_, cut_rows_.next_tick().value_or(kNever)));
    is_view_tick_live_ = done != streams::kNoTime;
    if (view_tick_ && is_view_tick_live_ && !rows_.next()) existing_.on_tick_without_records(*view_tick_, at);
    // In a replay, only the rows that still exist at its end fire.
    timers_from_ = tracker_.stores_rows() ? quiet_until() : streams::kNoTime;
    if (loads_.follows_wall_clock()) timers_from_ = std::max(timers_from_, until_);
  } else {
    until_ = std::max(at.now, done + 1);
    view_tick_ = until_;
    // A row that has been removed by now does not fire, even if its delay expired while the process was down.
    timers_from_ = until_;
  }
  if (notifier_.needs_review(at.now)) notifier_.review_silences(until_, at.now);
  // The first tick also produces the rows that a plan has without any input, such as a count of 0.
  if (view_rows_.is_empty() && (!follows_wall_clock() || tick_ != streams::kNoTime)) view_tick_.reset();
  stage_ = timer_update_.is_pending() ? Stage::kTimerUpdate : Stage::kBegin;
}

void AlertDataflow::advance_wall_clock(const Frontier& at) {
  clock_.advance(at);
  if (!loads_.have_caught_up(at)) return;
  until_ = std::max(until_, floor_tick(at.now));
  if (tick_ != streams::kNoTime) return;
  until_ = start_tick_ = live_tick_ = tick_of(at.now);
  if (definition_.skips_history) inheritance_.begin_replay(until_);
}

void AlertDataflow::update_timers(const Frontier& at) {
  // After a start, event time is that of the last tick until the sources have been idle for some seconds.
  const TimestampUs now = floor_tick(at.now + std::min<int64_t>(clock_.offset_us().value_or(0), 0));
  timer_update_.step(tick_, std::max(now, until_));
  apply_transitions(at);
  if (!timer_update_.is_pending()) stage_ = Stage::kBegin;
}

void AlertDataflow::advance_event_time(const Frontier& at) {
  if (inheritance_.replay_end() == kNever) inheritance_.end_replay(at.now);  // the predecessor was still waiting for a snapshot
  if (definition_.skips_history && until_ == streams::kNoTime) inheritance_.begin_replay(floor_tick(at.now));
  if ((tick_ == streams::kNoTime && loads_.holds_time(at)) || loads_.awaits_lookups(at)) return;
  const TimestampUs time = clock_.advance(at);
  if (time != streams::kNoTime) until_ = std::max(until_, floor_tick(time));
  if (until_ >= inheritance_.replay_end() || !clock_.is_idle()) return;
  // All records have been read. The predecessor's time is later only because it advanced while the sources were idle.
  if (const std::optional<int64_t> offset_us = inheritance_.clock_offset_us()) {
    clock_.resume_at(*offset_us, at.now);
    until_ = std::max(until_, floor_tick(at.now + *offset_us));
  }
  inheritance_.end_replay(until_);
}

}  // namespace weir::alert
