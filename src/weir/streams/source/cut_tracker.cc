#include "weir/streams/source/cut_tracker.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

namespace weir::streams {
namespace {

// A target whose records do not arrive for this long may be replaced, because later records may fill the reader's queue.
constexpr Duration kCutTargetStallMax = 5s;
// How long an ad hoc query waits for the end of a transaction that has displaced records of the last cut.
constexpr Duration kQueryCutWaitMax = 10s;
// How long a starting job waits for an upgraded source to add a cut to its checkpoint.
constexpr Duration kFirstCutWaitMax = 10s;

}  // namespace

// The reader remains only after a simulated crash.
CutTracker::~CutTracker() {
  if (reader_ != nullptr) reader_->unsubscribe(context_.feed.wakeups());
}

void CutTracker::start(bool is_at_cut, std::optional<CutReader::History> history) {
  is_at_cut_ = is_at_cut && has_positions();
  advanced_at_ = context_.now();
  if (history && name_.starts_with(kCheckpointTopicPrefix)) {
    for (const Table& table : tables_) history->topics.push_back(context_.feed.scan(table.topic).topic);
    reader_ = std::make_shared<CutReader>(context_.readers.cluster(), name_, std::move(history));
    context_.tasks.spawn([](std::shared_ptr<CutReader> own) -> runtime::Task<void> { co_await own->run(); }, reader_);
  } else {
    reader_ = context_.readers.cut_reader(name_);
  }
  CutReader::Tables tables;
  for (const Table& table : tables_)
    tables.emplace(context_.feed.scan(table.topic).topic, context_.feed.decodings(table.topic).front().definition->format);
  subscription_ = reader_->subscribe(context_.feed.wakeups(), std::move(tables));
}

bool CutTracker::has_positions() const {
  return std::ranges::any_of(tables_, [this](const Table& table) { return context_.feed.has_positions(table.topic); });
}

void CutTracker::close() {
  if (reader_ == nullptr) return;
  reader_->unsubscribe(context_.feed.wakeups());
  std::exchange(reader_, nullptr)->end_if_unused();
}

void CutTracker::on_gap(size_t topic) {
  if (has_cuts_) std::ranges::find(tables_, topic, &Table::topic)->gap_at = context_.now();
}

const TableCut* CutTracker::find(const Cut& cut, size_t topic) const {
  const TopicScan& scan = context_.feed.scan(topic);
  const auto table = std::ranges::find(cut.tables, scan.topic, &TableCut::topic);
  if (table == cut.tables.end()) return nullptr;
  const Uuid id = context_.feed.topic_id(topic);
  return id.is_zero() || table->topic_id.is_zero() || id == table->topic_id ? &*table : nullptr;
}

std::optional<InputWarning> CutTracker::obstacle_in(const Cut& cut) const {
  for (const Table& table : tables_) {
    const TableCut* const found = find(cut, table.topic);
    for (const TopicSubscription::Source& source : context_.feed.decodings(table.topic)) {
      const SourceDefinition& definition = *source.definition;
      if (definition.checkpoint_topic.empty()) continue;
      if (found != nullptr && !found->has_all_rows && !found->warning.empty())
        return InputWarning{"depends on a table that has stopped", found->warning};
      if (found == nullptr || !found->has_all_rows)
        return InputWarning{"depends on a table whose snapshot is not complete", definition.name};
      for (const size_t column : source.columns) {
        const columnar::Field& field = definition.schema->fields[column];
        if (cut.markers || found->is_complete(field)) continue;
        return InputWarning{"depends on a column that is being copied, or has changed in the database",
                            fmt::format("\"{}\" of {}", field.name, definition.name)};
      }
    }
  }
  return std::nullopt;
}

bool CutTracker::has_passed_gaps() {
  for (Table& table : tables_) {
    if (table.gap_at && table.barrier->pass(*table.gap_at)) table.gap_at.reset();
  }
  return std::ranges::none_of(tables_, [](const Table& table) { return table.gap_at.has_value(); });
}

void CutTracker::compare_positions() {
  if (is_at_cut_ || target_ == nullptr) return;
  is_reached_ = is_reached_ || std::ranges::all_of(tables_, [this](const Table& table) {
                  return context_.feed.has_taken(table.topic, table.ends) || find(*target_, table.topic) == nullptr;
                });
  if (!is_reached_) return;
  obstacle_ = obstacle_in(*target_);
  is_at_cut_ = !obstacle_ && has_passed_gaps();
}

void CutTracker::update() {
  const bool gives_up = is_query() && error() && client::reaction_to(error()->code()) == client::Reaction::kFail;
  if (gives_up) obstacle_ = InputWarning{"may include a part of a transaction", error()->message()};
  if (!reader_->is_current(subscription_) && !gives_up) return;
  if (is_query()) return update_query();
  const bool awaits_first_cut = target_ == nullptr && has_cuts_ && context_.now() < advanced_at_ + kFirstCutWaitMax;
  if (reader_->has_checkpoint() && !awaits_first_cut) has_cuts_ = reader_->last() != nullptr;
  if (!has_cuts_) {
    target_ = nullptr;
    first_number_ = 0;
    obstacle_.reset();
    is_reached_ = is_at_cut_ = true;
    return;
  }
  if (first_number_ == 0 && reader_->last() != nullptr) first_number_ = reader_->last()->number;
  compare_positions();
}

void CutTracker::update_query() {
  if (has_cuts_) compare_positions();
  if (has_cuts_ && !is_at_cut_ && can_advance() && advance()) compare_positions();
  if (has_cuts_ && !is_at_cut_) {
    if ((!is_reached_ && context_.feed.has_input()) || context_.feed.transient_error()) advanced_at_ = context_.now();
    if (target_ != nullptr && context_.now() > advanced_at_ + kQueryCutWaitMax)
      obstacle_ = InputWarning{"may include a part of a transaction that is still being captured"};
    if (!obstacle_ && reader_->last() != nullptr) return;
    for (Table& table : tables_) table.gap_at = context_.now();
    has_cuts_ = false;
    is_reached_ = true;
  }
  is_at_cut_ = is_at_cut_ || has_passed_gaps();
  for (const Table& table : tables_) {
    if (is_at_cut_) context_.feed.finish(table.topic);
  }
}

bool CutTracker::can_advance() const {
  if (!has_cuts_ || !reader_->is_current(subscription_) || reader_->last() == nullptr) return false;
  return is_reached_ ||
         (context_.now() > advanced_at_ + kCutTargetStallMax && !context_.feed.has_input() && !context_.feed.expects_more());
}

CutPtr CutTracker::next_cut() {
  const CutPtr& marked = reader_->last_marked();
  const bool stops_at_mark = is_at_cut_ && marked != nullptr && marked->number > least_number() && !obstacle_in(*marked);
  const CutPtr& newest = stops_at_mark ? marked : reader_->last();
  std::deque<CutPtr>& listed = reader_->listed();
  if (std::ranges::any_of(tables_, [](const Table& table) { return table.gap_at.has_value(); })) listed.clear();
  while (!listed.empty() && obstacle_in(*listed.front())) listed.pop_front();
  return !listed.empty() && listed.front()->number < newest->number ? listed.front() : newest;
}

bool CutTracker::advance(CutPtr cut) {
  std::deque<CutPtr>& listed = reader_->listed();
  while (target_ != nullptr && !listed.empty() && listed.front()->number <= target_->number) listed.pop_front();
  const bool is_own_choice = cut == nullptr;
  if (is_own_choice) cut = next_cut();
  if (target_ != nullptr && cut->number <= target_->number) return false;
  obstacle_ = obstacle_in(*cut);
  if (obstacle_ && is_at_cut_ && is_own_choice) return false;
  target_ = std::move(cut);
  advanced_at_ = context_.now();
  is_reached_ = is_at_cut_ = false;
  for (Table& table : tables_) {
    const TableCut* const found = find(*target_, table.topic);
    table.ends = found != nullptr ? found->ends : EndOffsets();
  }
  return true;
}

const EndOffsets* CutTracker::limit(size_t topic) const {
  return has_cuts_ ? &std::ranges::find(tables_, topic, &Table::topic)->ends : nullptr;
}

void CutTracker::add_warnings(size_t topic, std::vector<InputWarning>& warnings) const {
  if (obstacle_) add_input_warning(warnings, *obstacle_);
  if (reader_ != nullptr && reader_->is_stalled())
    add_input_warning(warnings, {"waits for the rest of a transaction",
                                 fmt::format("check Debezium and topic \"{}\", or set transaction_topic = ''", name_)});
  const TableCut* const table = target_ != nullptr ? find(*target_, topic) : nullptr;
  if (table != nullptr && table->has_all_rows && !table->warning.empty())
    add_input_warning(warnings, {"depends on a table whose schema has changed", table->warning});
}

}  // namespace weir::streams
