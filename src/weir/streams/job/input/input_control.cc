#include "weir/streams/job/input/input_control.h"

#include <algorithm>
#include <map>
#include <utility>

#include "weir/streams/graph.h"
#include "weir/streams/source/version_warnings.h"

namespace weir::streams {
namespace {

// A shorter wait is part of normal operation, and is not reported.
constexpr Duration kReportedInputWait = 3s;
constexpr std::string_view kDisagreementWarning = "waits until all inputs of its job have reached the same transaction";
constexpr std::string_view kUnorderedLookupWarning =
    "depends on a lookup that may miss recent records, because its table cannot be read ahead of its left input; create the "
    "object with the lookup again by itself, with a separate materialized view for each side";
constexpr std::string_view kSharedDatabaseWarning =
    "depends on a lookup that may miss recent records, because its sides advance with one database and also have other sources; "
    "create the object with the lookup again by itself, over the tables and topics instead of a view that joins them";
constexpr Duration kReleaseAfterComparisonMax = 5s;
constexpr Duration kInputPollMax = 200ms;

}  // namespace

InputControl::InputControl(TopicReaders& readers, SourceFeed& feed, JobDataflows& dataflows, JobInputs* views, PlantedBug planted)
    : context_{readers, feed, tasks_, stop_.token(), planted},
      dataflows_(dataflows),
      views_(views),
      tasks_(readers.environment().executor) {
  for (size_t index = 0; index < feed.topic_count(); ++index) {
    Topic& topic = topics_.emplace_back(TopicBarrier(context_, index));
    const TopicScan& scan = feed.scan(index);
    is_query_ = scan.range.stops_at_log_end;
    if (scan.checkpoint_topic.empty()) continue;
    const auto known = std::ranges::find(trackers_, scan.checkpoint_topic, &CutTracker::checkpoint_topic);
    topic.cuts = known != trackers_.end() ? &*known : &trackers_.emplace_back(context_, scan.checkpoint_topic);
    topic.cuts->add_table(index, topic.barrier);
  }
  if (views_ != nullptr) views_->set_executor(readers.environment().executor, feed.wakeups());
  for (size_t input = 0; input < topics_.size() + view_count(); ++input) published_.push_back(current_progress(input));
  find_inputs();
}

void InputControl::find_inputs() {
  lookups_.resize(published_.size());
  lookups_of_.resize(dataflows_.size());
  InputsByName below;
  std::map<std::string, std::set<InputLookup>> lookups_below;
  for (size_t topic = 0; topic < topics_.size(); ++topic) {
    for (const TopicSubscription::Source& source : context_.feed.decodings(topic)) below[source.definition->name] = {topic};
  }
  for (size_t view = 0; view < view_count(); ++view) below[views_->name(view)] = {topics_.size() + view};
  for (size_t index = 0; index < dataflows_.size(); ++index) {
    Dataflow& dataflow = dataflows_[index];
    std::set<size_t> own = below[dataflow.name()];
    for (const std::string& input : dataflow.inputs()) own.merge(std::set(below[input]));
    below[dataflow.name()] = inputs_of_.emplace_back(std::move(own));
    const Graph* const graph = is_query_ ? nullptr : dataflow.graph();
    if (graph == nullptr || context_.planted == PlantedBug::kNoBarrier) continue;
    std::set<InputLookup>& lookups = lookups_below[dataflow.name()] = input_lookups(*graph, below);
    for (const InputLookup& lookup : lookups) lookups_[lookup.rows].tables.insert(lookup.table);
    for (const std::string& input : dataflow.inputs()) lookups.merge(std::set(lookups_below[input]));
    lookups_of_[index] = lookups;
  }
  awaited_ = awaited_tables(lookups_);
}

std::vector<size_t> InputControl::alerts_reading(const CutTracker& cuts) const {
  const auto is_table = [&](size_t input) { return input < topics_.size() && topics_[input].cuts == &cuts; };
  std::vector<size_t> alerts;
  for (size_t index = 0; index < dataflows_.size() && !is_query_; ++index) {
    if (dataflows_[index].kind() == DataflowKind::kAlert && std::ranges::any_of(inputs_of_[index], is_table))
      alerts.push_back(index);
  }
  return alerts;
}

std::optional<CutReader::History> InputControl::history_for(const CutTracker& cuts) const {
  const std::vector<size_t> alerts = alerts_reading(cuts);
  if (alerts.empty()) return std::nullopt;
  const InputState::CutPosition stored = dataflows_.progress().input_state(alerts.front()).cut(cuts.checkpoint_topic());
  if (cuts.has_positions() && stored.number == 0) return std::nullopt;
  return CutReader::History{stored.number, stored.time};
}

void InputControl::store_targets() {
  for (const CutTracker& cuts : trackers_) {
    const CutPtr& target = cuts.target();
    if (target == nullptr && cuts.has_cuts()) continue;
    InputState::CutPosition position;
    if (target != nullptr) position = {target->number, std::max<int64_t>(target->time, 0)};
    for (const size_t alert : alerts_reading(cuts))
      dataflows_.progress().input_state(alert).set_cut(cuts.checkpoint_topic(), position);
  }
}

// After a restart, they are needed before the views are attached, and also if this job stays paused.
void InputControl::store_databases() {
  for (size_t dataflow = 0; dataflow < dataflows_.size(); ++dataflow) {
    std::set<std::string> databases;
    for (const size_t input : inputs_of_[dataflow]) databases.merge(std::set(lookups_[input].databases));
    dataflows_.progress().input_state(dataflow).set_databases(databases);
  }
}

void InputControl::on_restored() {
  // Without any note, the state may be from before version 0.4, so the job waits for all views if one turns out to have cuts.
  bool has_notes = false;
  for (size_t dataflow = 0; dataflow < dataflows_.size(); ++dataflow)
    has_notes = has_notes || dataflows_.progress().input_state(dataflow).databases();
  for (size_t dataflow = 0; dataflow < dataflows_.size() && views_ != nullptr; ++dataflow) {
    if (dataflows_[dataflow].kind() != DataflowKind::kViewCopy) continue;
    const size_t input = *inputs_of_[dataflow].begin();
    const std::set<std::string> names = dataflows_.progress().input_state(dataflow).databases().value_or(std::set<std::string>());
    // An empty copy may never have been attached.
    published_[input].is_known = !names.empty() || views_->stored_rows(input - topics_.size()).size() > 0;
    for (const std::string& name : names) published_[input].cuts.emplace(name, nullptr);
    if (has_notes) views_->versions(input - topics_.size()).reset({.progress = published_[input]});
  }
}

void InputControl::start() {
  is_running_ = true;
  for (size_t dataflow = 0; dataflow < dataflows_.size(); ++dataflow)
    is_held_ = is_held_ || dataflows_.progress().input_state(dataflow).is_held();
  if (is_held_) held_since_ = context_.now();
  for (CutTracker& cuts : trackers_) cuts.start(!is_held_, history_for(cuts));
  for (size_t index = 0; index < topics_.size() && !is_query_; ++index) {
    for (const TopicSubscription::Source& source : context_.feed.decodings(index)) {
      if (source.definition->key.empty() || context_.planted == PlantedBug::kNoDeleteRepair) continue;
      if (repairs_.emplace_back(context_, dataflows_, *source.definition, index, topics_[index].barrier).has_readers())
        topics_[index].repairs.push_back(&repairs_.back());
      else
        repairs_.pop_back();
    }
    if (is_held_) on_gap(index);
  }
  views_agree_ = !is_held_ || view_count() == 0;
  update_lookups();
  update();
}

runtime::Task<void> InputControl::close() {
  is_running_ = false;
  stop_.request_stop();
  for (CutTracker& cuts : trackers_) cuts.close();
  for (DeleteRepair& repair : repairs_) repair.close();
  (void)co_await tasks_.join();
}

InputProgress InputControl::current_progress(size_t input) const {
  if (input >= topics_.size()) return views_->versions(input - topics_.size()).current().progress;
  InputProgress progress{.is_known = true, .complete_before = complete_before(input)};
  const CutTracker* const cuts = topics_[input].cuts;
  progress.has_other_topics = cuts == nullptr;
  if (cuts != nullptr && cuts->has_cuts()) progress.cuts.emplace(cuts->checkpoint_topic(), cuts->target());
  return progress;
}

MonoTime InputControl::complete_before(size_t input) const {
  if (input < topics_.size()) return topics_[input].barrier.complete_before();
  return views_->versions(input - topics_.size()).current().progress.complete_before;
}

bool InputControl::pass_barrier(size_t input, MonoTime time) {
  if (input < topics_.size()) return topics_[input].barrier.pass(time);
  if (complete_before(input) > time) return true;
  views_->request_barrier(input - topics_.size(), time);
  return false;
}

bool InputControl::pass_table_barriers(size_t input, MonoTime time) {
  return std::ranges::count_if(awaited_[input], [&](size_t table) { return !pass_barrier(table, time); }) == 0;
}

void InputControl::request_barrier(size_t dataflow, MonoTime after) {
  if (!is_running_ || std::exchange(is_forwarding_request_, true)) return;
  for (const size_t input : inputs_of_[dataflow]) pass_barrier(input, after);
  is_forwarding_request_ = false;
}

// The databases of a view are known only once it is attached.
void InputControl::update_lookups() {
  bool has_changed = false;
  for (size_t input = 0; input < lookups_.size(); ++input) {
    const InputProgress progress = input < topics_.size() ? published_[input] : views_->latest_progress(input - topics_.size());
    for (const auto& [database, cut] : progress.cuts)
      has_changed = lookups_[input].databases.insert(database).second || has_changed;
  }
  if (!has_changed) return;
  awaited_ = awaited_tables(lookups_);
  store_databases();
}

std::string_view InputControl::lookup_warning(size_t dataflow, InputLookup lookup) const {
  const InputProgress& rows = published_[lookup.rows];
  const InputProgress& table = published_[lookup.table];
  if (awaited_[lookup.rows].contains(lookup.table)) return {};
  // Without a barrier, cuts, event time or the offsets of a single partition may give the order.
  const bool is_captured = !rows.has_other_topics && !table.has_other_topics;
  if (is_captured && (rows.cuts.empty() || table.cuts.empty())) return {};  // not known yet
  if (std::ranges::any_of(rows.cuts, [&](const auto& cut) { return table.cuts.contains(cut.first); }))
    return is_captured && rows.cuts.size() == 1 && table.cuts.size() == 1 ? std::string_view() : kSharedDatabaseWarning;
  if (std::max(lookup.rows, lookup.table) >= topics_.size()) return kUnorderedLookupWarning;
  const bool has_one_partition = lookup.rows == lookup.table && context_.feed.taken_offsets(lookup.rows).size() <= 1;
  const bool is_alert = dataflows_[dataflow].kind() == DataflowKind::kAlert;
  return has_one_partition || is_alert ? std::string_view() : kUnorderedLookupWarning;
}

void InputControl::on_gap(size_t topic) {
  if (topics_[topic].cuts != nullptr && context_.planted != PlantedBug::kCutBeforeGap) topics_[topic].cuts->on_gap(topic);
  for (DeleteRepair* const repair : topics_[topic].repairs) repair->on_gap();
}

void InputControl::update() {
  if (!is_running_) return;
  for (size_t index = 0; index < topics_.size(); ++index) {
    Topic& topic = topics_[index];
    if ((topic.cuts != nullptr || !topic.repairs.empty()) && context_.feed.take_gap(index)) on_gap(index);
    topic.barrier.update();
  }
  for (CutTracker& cuts : trackers_) cuts.update();
  for (DeleteRepair& repair : repairs_) repair.update();
  for (size_t topic = 0; topic < topics_.size(); ++topic) update_limit(topic);
}

void InputControl::update_limit(size_t topic) {
  Topic& own = topics_[topic];
  std::optional<EndOffsets> limit;
  if (!awaited_[topic].empty()) {
    if (!own.arrived_at || pass_table_barriers(topic, *own.arrived_at)) {
      own.allowed = std::exchange(own.arrived, context_.feed.arrived_offsets(topic));
      own.arrived_at = own.arrived != own.allowed ? std::optional(context_.now()) : std::nullopt;
      if (own.arrived_at && pass_table_barriers(topic, *own.arrived_at)) own.allowed = own.arrived;
    }
    limit = own.allowed;
  }
  if (const EndOffsets* const cut = own.cuts != nullptr ? own.cuts->limit(topic) : nullptr) {
    EndOffsets ends = limit.value_or(*cut);
    ends.resize(std::min(ends.size(), cut->size()));
    for (size_t partition = 0; partition < ends.size(); ++partition)
      ends[partition] = std::min(ends[partition], (*cut)[partition]);
    limit = std::move(ends);
  }
  if (std::ranges::any_of(own.repairs, &DeleteRepair::pauses_reading)) limit.emplace();
  context_.feed.set_limit(topic, std::move(limit));
}

bool InputControl::is_shared(const CutTracker& cuts) const {
  for (size_t view = 0; view < view_count(); ++view) {
    const InputProgress& progress = views_->versions(view).current().progress;
    if (!progress.is_known || progress.cuts.contains(cuts.checkpoint_topic())) return true;
  }
  return false;
}

void InputControl::plan() {
  update();
  if (!is_running_ || is_query_ || is_planned_ || (trackers_.empty() && view_count() == 0)) return;
  for (CutTracker& cuts : trackers_) {
    const bool was_catching_up = cuts.is_catching_up();
    if (!cuts.can_advance() || is_shared(cuts) || !cuts.advance()) continue;
    cuts.update();
    // A cut that changes only other tables matters only to downstream jobs.
    is_planned_ = is_planned_ || !cuts.is_at_cut() || !listeners_.empty() || was_catching_up;
  }
  if (view_count() > 0) plan_views();
  update();
}

void InputControl::plan_views() {
  update_lookups();
  const bool has_cuts = std::ranges::any_of(lookups_, [](const LookupInput& input) { return !input.databases.empty(); });
  const bool has_left_view =
      std::ranges::any_of(std::span(awaited_).subspan(topics_.size()), [](const auto& tables) { return !tables.empty(); });
  if (has_cuts || has_left_view || !views_agree_) views_->keep_versions();
  if (!views_->keeps_versions()) {
    views_->take_latest();
    is_planned_ = views_->has_new_barrier();
    return;
  }
  const bool has_agreement = advance_views();
  views_agree_ = views_agree_ || has_agreement;
  update_comparison();
  // A view that changes faster than it can be followed must not keep the epochs held for ever.
  const bool is_about_to_release =
      is_held_ && has_agreement && (!must_hold() || context_.now() < last_comparison_ + kReleaseAfterComparisonMax);
  if (is_about_to_release || !views_->needs_comparison()) return;
  views_->take_latest();
  is_planned_ = is_comparing_ = true;
  if (has_left_view || !trackers_.empty() || view_count() > 1) views_agree_ = false;
}

InputVersions InputControl::versions_to_take(size_t view) {
  const ViewVersions& versions = views_->versions(view);
  const size_t input = topics_.size() + view;
  // The table of a lookup may be ahead of the other views of its job.
  const bool is_table = std::ranges::any_of(awaited_, [&](const std::set<size_t>& tables) { return tables.contains(input); });
  InputVersions found{{&versions.current().progress}, is_table ? nullptr : views_->followed_job(view)};
  for (const ViewVersions::Version& version : versions.waiting()) {
    if (version.rows > 0 && !pass_table_barriers(input, version.arrived_at)) break;
    found.versions.push_back(&version.progress);
  }
  return found;
}

bool InputControl::advance_views() {
  std::vector<InputVersions> inputs;
  for (size_t view = 0; view < view_count(); ++view) inputs.push_back(versions_to_take(view));
  // A tracker that can advance follows the views. The views wait for any other.
  InputProgress fixed{.is_known = true};
  std::vector<CutTracker*> following;
  for (CutTracker& cuts : trackers_) {
    if (!cuts.has_cuts() || !is_shared(cuts)) continue;
    if (cuts.can_advance())
      following.push_back(&cuts);
    else
      fixed.cuts.emplace(cuts.checkpoint_topic(), cuts.target());
  }
  inputs.push_back({{&fixed}});
  const std::optional<std::vector<size_t>> chosen = agreeing_versions(inputs, !listeners_.empty() && views_agree_);
  if (!chosen) return false;
  Cuts agreed;
  for (size_t view = 0; view < view_count(); ++view) {
    const InputProgress& progress = *inputs[view].versions[(*chosen)[view]];
    if (progress.epoch == 0 && !views_agree_ && !views_->is_attached(view)) return false;
    agreed.insert(progress.cuts.begin(), progress.cuts.end());
  }
  for (const CutTracker* const cuts : following) {
    const CutPtr& cut = agreed[cuts->checkpoint_topic()];
    if (cut == nullptr || cut->number < cuts->least_number()) return false;
  }
  for (CutTracker* const cuts : following) is_planned_ = cuts->advance(agreed[cuts->checkpoint_topic()]) || is_planned_;
  for (size_t view = 0; view < view_count(); ++view) {
    ViewVersions& versions = views_->versions(view);
    versions.advance((*chosen)[view]);
    const bool has_new_cut = (*chosen)[view] > 0 && versions.current().progress.cuts != published_[topics_.size() + view].cuts;
    is_planned_ = is_planned_ || versions.has_current_rows() || (has_new_cut && !listeners_.empty());
  }
  return true;
}

void InputControl::update_comparison() {
  bool has_passed = true;
  for (size_t input = topics_.size(); compared_at_ && input < awaited_.size(); ++input)
    has_passed = pass_table_barriers(input, *compared_at_) && has_passed;
  if (has_passed) compared_at_.reset();
}

bool InputControl::is_at_cuts() const { return std::ranges::all_of(trackers_, &CutTracker::is_at_cut); }

bool InputControl::must_hold() const {
  return !is_query_ &&
         (!is_at_cuts() || !views_agree_ || compared_at_ || std::ranges::any_of(repairs_, &DeleteRepair::holds_epochs));
}

bool InputControl::needs_epoch() const {
  if (is_planned_ || std::ranges::any_of(repairs_, &DeleteRepair::needs_epoch)) return true;
  if (is_held_) return !must_hold();
  for (size_t input = 0; !listeners_.empty() && input < published_.size(); ++input) {
    if (complete_before(input) != published_[input].complete_before) return true;
  }
  return false;
}

bool InputControl::awaits_records() const {
  return std::ranges::any_of(trackers_, [](const CutTracker& cuts) { return cuts.reading_since().has_value(); });
}

MonoTime InputControl::next_poll() const {
  MonoTime due = kFarFuture;
  const auto add = [&](std::optional<MonoTime> since) {
    if (since) due = std::min(due, context_.now() + std::clamp<Duration>((context_.now() - *since) / 2, 2ms, kInputPollMax));
  };
  for (const Topic& topic : topics_) add(topic.barrier.reading_since());
  for (const CutTracker& cuts : trackers_) add(cuts.reading_since());
  return due;
}

bool InputControl::end_input() {
  if (!is_running_) return false;
  update();
  for (DeleteRepair& repair : repairs_) repair.retract_some();
  is_held_ = must_hold();
  return is_held_ && context_.planted != PlantedBug::kPublishHeldEpochs;
}

void InputControl::on_published(uint64_t epoch, bool has_records) {
  if (!is_running_) return;
  is_planned_ = false;
  if (std::exchange(is_comparing_, false)) compared_at_ = last_comparison_ = context_.now();
  for (DeleteRepair& repair : repairs_) repair.store(has_records);
  if (has_records || published_epoch_ == 0) store_targets();
  if (is_held_ != held_since_.has_value()) {
    held_since_ = is_held_ ? std::optional(context_.now()) : std::nullopt;
    for (size_t dataflow = 0; dataflow < dataflows_.size(); ++dataflow)
      dataflows_.progress().input_state(dataflow).set_held(is_held_);
  }
  if (is_held_) return;
  for (size_t input = 0; input < published_.size(); ++input) published_[input] = current_progress(input);
  bool is_current = has_been_current_ || !context_.feed.is_catching_up();
  for (size_t view = 0; view < view_count() && !has_been_current_; ++view)
    is_current = is_current && views_->is_attached(view) && !views_->needs_comparison();
  has_been_current_ = is_current;
  published_epoch_ = epoch;
  input_epoch_ = views_ != nullptr ? std::min(epoch, views_->oldest_waiting_epoch()) : epoch;
  for (JobListener* const listener : listeners_) listener->on_job_published();
}

InputProgress InputControl::progress(size_t dataflow) const {
  InputProgress all{.is_known = true, .epoch = published_epoch_, .complete_before = kFarFuture};
  for (const size_t input : inputs_of_[dataflow]) {
    const InputProgress& one = published_[input];
    all.is_known = all.is_known && one.is_known;
    all.has_other_topics = all.has_other_topics || one.has_other_topics;
    if (context_.planted != PlantedBug::kViewsWithoutCuts) all.cuts.insert(one.cuts.begin(), one.cuts.end());
    all.complete_before = std::min(all.complete_before, one.complete_before);
  }
  return all;
}

std::optional<InputWarning> InputControl::wait_reason(size_t input) const {
  const bool is_topic = input < topics_.size();
  const std::optional<MonoTime> since = is_topic ? topics_[input].arrived_at : views_->waiting_since(input - topics_.size());
  if (!since || context_.now() < *since + kReportedInputWait) return std::nullopt;
  for (const size_t table : awaited_[input]) {
    if (complete_before(table) > *since) continue;
    return InputWarning{"waits for the table of a lookup, which is behind, has stopped or has an open transaction",
                        table < topics_.size() ? context_.feed.scan(table).topic : views_->name(table - topics_.size())};
  }
  return is_topic ? std::nullopt : std::optional(InputWarning{std::string(kDisagreementWarning)});
}

void InputControl::amend(size_t dataflow, DataflowStatus& status) const {
  const auto wait_for = [&](InputWarning reason) {
    status.is_catching_up = true;
    add_input_warning(status.input_warnings, std::move(reason));
  };
  const bool is_stalled = is_running_ && held_since_ && context_.now() >= *held_since_ + kReportedInputWait;
  for (size_t input = 0; input < published_.size(); ++input) {
    const bool is_read = inputs_of_[dataflow].contains(input);
    if (std::optional<InputWarning> reason = is_read && is_running_ ? wait_reason(input) : std::nullopt)
      wait_for(std::move(*reason));
    const CutTracker* const cuts = input < topics_.size() ? topics_[input].cuts : nullptr;
    if (cuts == nullptr || !(is_read || (is_stalled && !cuts->is_at_cut()))) continue;
    cuts->add_warnings(input, status.input_warnings);
    status.is_catching_up = status.is_catching_up || (is_running_ && cuts->is_catching_up());
    if (!status.failure && cuts->target() == nullptr) status.failure = cuts->error();
    if (cuts->target() == nullptr) continue;
    for (const TopicSubscription::Source& source : context_.feed.decodings(input)) {
      for (std::string& detail : version_warnings(*cuts->target(), *source.definition, dataflows_, dataflow))
        add_input_warning(status.input_warnings, {"depends on versions of a table that may be inexact", std::move(detail)});
    }
  }
  for (const InputLookup& lookup : lookups_of_[dataflow]) {
    const std::string_view warning = lookup_warning(dataflow, lookup);
    if (!warning.empty()) add_input_warning(status.input_warnings, {std::string(warning)});
  }
  if (is_running_ && held_since_) {
    status.is_catching_up = status.is_catching_up || is_stalled || !has_been_current_;
    if (status.records_lag == 0) status.records_lag = -1;
  }
  if (is_stalled && !views_agree_) wait_for({std::string(kDisagreementWarning)});
  if (is_stalled && std::ranges::any_of(repairs_, &DeleteRepair::holds_epochs))
    wait_for({"is looking for deletes whose tombstones have expired"});
}

}  // namespace weir::streams
