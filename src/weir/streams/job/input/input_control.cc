#include "weir/streams/job/input/input_control.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/streams/job/input/input_warnings.h"

namespace weir::streams {
namespace {

constexpr Duration kInputPollMax = 200ms;

}  // namespace

InputControl::InputControl(TopicReaders& readers, SourceFeed& feed, JobDataflows& dataflows, JobInputs* views, PlantedBug planted)
    : context_{readers, feed, tasks_, stop_.token(), planted},
      inputs_(context_, dataflows, views),
      lookups_(inputs_),
      agreement_(inputs_, lookups_),
      tasks_(readers.environment().executor) {}

std::vector<size_t> InputControl::alerts_reading(const CutTracker& cuts) const {
  const auto is_table = [&](size_t input) { return inputs_.is_topic(input) && inputs_.topics[input].cuts == &cuts; };
  std::vector<size_t> alerts;
  for (size_t index = 0; index < inputs_.dataflows.size() && !inputs_.is_query; ++index) {
    if (inputs_.dataflows[index].kind() == DataflowKind::kAlert && std::ranges::any_of(inputs_.inputs_of[index], is_table))
      alerts.push_back(index);
  }
  return alerts;
}

std::optional<CutReader::History> InputControl::history_for(const CutTracker& cuts) const {
  const std::vector<size_t> alerts = alerts_reading(cuts);
  if (alerts.empty()) return std::nullopt;
  const InputState::CutPosition stored = inputs_.state(alerts.front()).cut(cuts.checkpoint_topic());
  // An alert that has read records but stored no cut does not know which cuts it has missed.
  if (cuts.has_positions() && stored.number == 0) return std::nullopt;
  return CutReader::History{stored.number, stored.time};
}

void InputControl::store_targets() {
  for (const CutTracker& cuts : inputs_.trackers) {
    const CutPtr& target = cuts.target();
    // The stored cut stays valid until the first target after a restart is chosen.
    if (target == nullptr && cuts.has_cuts()) continue;
    InputState::CutPosition position;
    if (target != nullptr) position = {target->number, std::max<int64_t>(target->time, 0)};
    for (const size_t alert : alerts_reading(cuts)) inputs_.state(alert).set_cut(cuts.checkpoint_topic(), position);
  }
}

void InputControl::on_restored() {
  // Without any note, the state may be from before version 0.4, so the job waits for all views if one turns out to have cuts.
  bool has_notes = false;
  for (size_t dataflow = 0; dataflow < inputs_.dataflows.size(); ++dataflow)
    has_notes = has_notes || inputs_.state(dataflow).databases();
  for (size_t dataflow = 0; dataflow < inputs_.dataflows.size() && inputs_.views != nullptr; ++dataflow) {
    if (inputs_.dataflows[dataflow].kind() != DataflowKind::kViewCopy) continue;
    const size_t input = *inputs_.inputs_of[dataflow].begin();
    const std::set<std::string> names = inputs_.state(dataflow).databases().value_or(std::set<std::string>());
    // An empty copy may never have been attached.
    inputs_.published[input].is_known = !names.empty() || inputs_.views->stored_rows(input - inputs_.topics.size()).size() > 0;
    for (const std::string& name : names) inputs_.published[input].cuts.emplace(name, nullptr);
    if (has_notes) inputs_.views->versions(input - inputs_.topics.size()).reset({.progress = inputs_.published[input]});
  }
}

void InputControl::start() {
  WEIR_ASSERT(!is_running_);
  is_running_ = true;
  for (size_t dataflow = 0; dataflow < inputs_.dataflows.size(); ++dataflow)
    is_held_ = is_held_ || inputs_.state(dataflow).is_held();
  if (is_held_) held_since_ = context_.now();
  for (CutTracker& cuts : inputs_.trackers) cuts.start(!is_held_, history_for(cuts));
  for (size_t index = 0; index < inputs_.topics.size() && !inputs_.is_query; ++index) {
    for (const TopicSubscription::Source& source : context_.feed.decodings(index)) {
      // Only a keyed source has tombstones.
      if (source.definition->key.empty() || context_.planted == PlantedBug::kNoDeleteRepair) continue;
      if (inputs_.repairs.emplace_back(context_, inputs_.dataflows, *source.definition, index, inputs_.topics[index].barrier)
              .has_readers())
        inputs_.topics[index].repairs.push_back(&inputs_.repairs.back());
      else
        inputs_.repairs.pop_back();
    }
    if (is_held_) on_gap(index);
  }
  agreement_.start(is_held_);
  lookups_.update_databases();
  update();
}

runtime::Task<void> InputControl::close() {
  is_running_ = false;
  stop_.request_stop();
  for (CutTracker& cuts : inputs_.trackers) cuts.close();
  for (DeleteRepair& repair : inputs_.repairs) repair.close();
  (void)co_await tasks_.join();
}

void InputControl::request_barrier(size_t dataflow, MonoTime after) {
  if (!is_running_ || std::exchange(is_forwarding_request_, true)) return;
  for (const size_t input : inputs_.inputs_of[dataflow]) inputs_.pass_barrier(input, after);
  is_forwarding_request_ = false;
}

void InputControl::on_gap(size_t topic) {
  if (inputs_.topics[topic].cuts != nullptr && context_.planted != PlantedBug::kCutBeforeGap)
    inputs_.topics[topic].cuts->on_gap(topic);
  for (DeleteRepair* const repair : inputs_.topics[topic].repairs) repair->on_gap();
}

void InputControl::update() {
  if (!is_running_) return;
  for (size_t index = 0; index < inputs_.topics.size(); ++index) {
    InputSet::Topic& topic = inputs_.topics[index];
    // A gap in the offsets matters only to cuts and to tombstones.
    if ((topic.cuts != nullptr || !topic.repairs.empty()) && context_.feed.take_gap(index)) on_gap(index);
    topic.barrier.update();
  }
  for (CutTracker& cuts : inputs_.trackers) cuts.update();
  for (DeleteRepair& repair : inputs_.repairs) repair.update();
  for (size_t topic = 0; topic < inputs_.topics.size(); ++topic) update_limit(topic);
}

void InputControl::update_limit(size_t topic) {
  const InputSet::Topic& own = inputs_.topics[topic];
  std::optional<EndOffsets> limit = lookups_.update_limit(topic);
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

void InputControl::plan() {
  update();
  // The trackers of an ad hoc query choose their cut in update(). Topics without cuts need no choice.
  if (!is_running_ || inputs_.is_query || is_planned_ || (inputs_.trackers.empty() && inputs_.view_count() == 0)) return;
  for (CutTracker& cuts : inputs_.trackers) {
    const bool was_catching_up = cuts.is_catching_up();
    // A tracker that shares its database with a view gets its target from ViewAgreement.
    if (!cuts.can_advance() || inputs_.is_shared(cuts) || !cuts.advance()) continue;
    cuts.update();
    // A cut that changes only other tables matters only to downstream jobs.
    is_planned_ = is_planned_ || !cuts.is_at_cut() || !listeners_.empty() || was_catching_up;
  }
  if (inputs_.view_count() > 0) is_planned_ = agreement_.plan(is_held_, !listeners_.empty()) || is_planned_;
  update();
}

bool InputControl::must_hold() const {
  // An ad hoc query holds no epoch. It reports is_query_incomplete() instead.
  return !inputs_.is_query && (!inputs_.is_at_cuts() || agreement_.holds_epochs() || inputs_.is_repairing());
}

bool InputControl::needs_epoch() const {
  if (is_planned_ || std::ranges::any_of(inputs_.repairs, &DeleteRepair::needs_epoch)) return true;
  // An empty epoch releases the held ones, or tells downstream jobs that a barrier has been passed.
  if (is_held_) return !must_hold() && !context_.feed.lacks_omitted_changes();
  for (size_t input = 0; !listeners_.empty() && input < inputs_.size(); ++input) {
    if (inputs_.complete_before(input) != inputs_.published[input].complete_before) return true;
  }
  return false;
}

bool InputControl::awaits_records() const {
  return std::ranges::any_of(inputs_.trackers, [](const CutTracker& cuts) { return cuts.reading_since().has_value(); });
}

MonoTime InputControl::next_poll() const {
  MonoTime due = kFarFuture;
  const auto add = [&](std::optional<MonoTime> since) {
    if (since) due = std::min(due, context_.now() + std::clamp<Duration>((context_.now() - *since) / 2, 2ms, kInputPollMax));
  };
  for (const InputSet::Topic& topic : inputs_.topics) add(topic.barrier.reading_since());
  for (const CutTracker& cuts : inputs_.trackers) add(cuts.reading_since());
  return due;
}

bool InputControl::end_input() {
  if (!is_running_) return false;
  update();
  for (DeleteRepair& repair : inputs_.repairs) repair.retract_some();
  lacks_omitted_changes_ = !inputs_.is_query && context_.feed.lacks_omitted_changes();
  is_held_ = must_hold() || lacks_omitted_changes_;
  return is_held_ && context_.planted != PlantedBug::kPublishHeldEpochs;
}

void InputControl::on_published(uint64_t epoch, bool has_records) {
  if (!is_running_) return;
  WEIR_ASSERT(is_held_ == (must_hold() || lacks_omitted_changes_), epoch, is_held_);
  WEIR_ASSERT(epoch > published_epoch_, epoch, published_epoch_);
  is_planned_ = false;
  agreement_.on_published();
  for (DeleteRepair& repair : inputs_.repairs) repair.store(has_records);
  // Storing the target of every empty epoch would make an idle job write to its log.
  if (has_records || published_epoch_ == 0) store_targets();
  if (is_held_ != held_since_.has_value()) {
    held_since_ = is_held_ ? std::optional(context_.now()) : std::nullopt;
    for (size_t dataflow = 0; dataflow < inputs_.dataflows.size(); ++dataflow) inputs_.state(dataflow).set_held(is_held_);
  }
  if (is_held_) return;
  for (size_t input = 0; input < inputs_.size(); ++input) inputs_.published[input] = inputs_.current_progress(input);
  // The job is current for the first time when its topics have caught up and every copy follows its view.
  bool is_current = has_been_current_ || !context_.feed.is_catching_up();
  for (size_t view = 0; view < inputs_.view_count() && !has_been_current_; ++view)
    is_current = is_current && inputs_.views->is_attached(view) && !inputs_.views->needs_comparison();
  has_been_current_ = is_current;
  published_epoch_ = epoch;
  input_epoch_ = inputs_.views != nullptr ? std::min(epoch, inputs_.views->oldest_waiting_epoch()) : epoch;
  for (JobListener* const listener : listeners_) listener->on_job_published();
}

InputProgress InputControl::progress(size_t dataflow) const {
  InputProgress all{.is_known = true, .epoch = published_epoch_, .complete_before = kFarFuture};
  for (const size_t input : inputs_.inputs_of[dataflow]) {
    const InputProgress& one = inputs_.published[input];
    all.is_known = all.is_known && one.is_known;
    all.has_other_topics = all.has_other_topics || one.has_other_topics;
    if (context_.planted != PlantedBug::kViewsWithoutCuts) all.cuts.insert(one.cuts.begin(), one.cuts.end());
    all.complete_before = std::min(all.complete_before, one.complete_before);
  }
  return all;
}

void InputControl::amend(size_t dataflow, DataflowStatus& status) const {
  InputWarnings{inputs_, lookups_, is_running_, held_since_, has_been_current_, agreement_.views_agree()}.amend(dataflow, status);
}

}  // namespace weir::streams
