#include "weir/alert/table_loads.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "weir/alert/metadata_table.h"

namespace weir::alert {
namespace {

constexpr int64_t kLoadSpanMaxUs = 86'400 * kTickUs;  // from the first record of a table
constexpr int64_t kLoadLagMinUs = 60 * kTickUs;       // a table that begins this soon after the events has its whole history
constexpr int64_t kLoadWaitMaxUs = 900 * kTickUs;
constexpr int64_t kLoadPauseMaxUs = 3 * kTickUs;  // between the statements of a load in progress
constexpr TimestampUs kLoadTimeMax = INT64_MAX / 4;

constexpr std::string_view kFirstEventKey = "first event";
constexpr std::string_view kLoadWaitKey = "load awaited since";
// The topic of a table follows.
constexpr std::string_view kFirstWriteKey = "first write ";
constexpr std::string_view kLastWriteKey = "last write ";
constexpr std::string_view kLoadEndKey = "load end ";

bool is_event_source(const streams::SourceDefinition& input) {
  return !input.topic.empty() && (input.time_column || (!input.is_table && input.key.empty()));
}

// How the inputs contribute to the result of one step.
struct InputRoles {
  bool has_events = false;
  bool has_constant_row = false;  // it may have a row without any input, such as a count of 0
  std::set<size_t> unjoined;      // tables that yield rows without an event
  std::set<size_t> looked_up;     // tables whose versions must keep their times
  std::set<size_t> required;
};

const InputRoles& input_roles(const streams::PlanNode& step, const std::vector<streams::SourceDefinition>& inputs,
                              std::map<const streams::PlanNode*, InputRoles>& known) {
  if (const auto found = known.find(&step); found != known.end()) return found->second;
  InputRoles roles;
  if (const auto leaf = std::ranges::find(inputs, step.name, &streams::SourceDefinition::name); leaf != inputs.end()) {
    roles.has_events = is_event_source(*leaf);
    if (!roles.has_events) roles.required = roles.unjoined = {static_cast<size_t>(leaf - inputs.begin())};
  }
  roles.has_constant_row =
      step.inputs.empty() ? step.name.empty() : step.kind == streams::PlanNode::Kind::kGroup && step.columns.empty();
  const bool is_join = step.kind == streams::PlanNode::Kind::kJoin;
  for (size_t side = 0; side < step.inputs.size(); ++side) {
    InputRoles below = input_roles(*step.inputs[side], inputs, known);
    const bool is_preserved = side == 0 ? step.keeps_left : step.keeps_right;
    const bool is_optional = side == 0 ? step.keeps_right : step.keeps_left;
    roles.has_events = roles.has_events || below.has_events;
    roles.has_constant_row = roles.has_constant_row || below.has_constant_row;
    roles.looked_up.merge(below.looked_up);
    if (step.temporal) roles.looked_up.merge(below.unjoined);
    if (!is_join || is_preserved || !input_roles(*step.inputs[1 - side], inputs, known).has_events)
      roles.unjoined.merge(below.unjoined);
    if (is_join ? !is_optional : step.inputs.size() == 1) roles.required.merge(below.required);
  }
  return known[&step] = std::move(roles);
}

}  // namespace

TableLoads::TableLoads(const Definition& definition, const std::vector<streams::SourceDefinition>& inputs,
                       streams::Table& metadata)
    : inputs_(inputs), metadata_(metadata) {
  if (!definition.backdates_table_loads) return;
  std::map<const streams::PlanNode*, InputRoles> known;
  const InputRoles& roles = input_roles(*definition.plan, inputs, known);
  const auto views = static_cast<size_t>(std::ranges::count(inputs, "", &streams::SourceDefinition::topic));
  follows_wall_clock_ = !roles.has_events && views > 0 && views < inputs.size();
  bool splits_cuts = false;
  for (size_t i = 0; i < inputs.size(); ++i) {
    if (inputs[i].topic.empty() || is_event_source(inputs[i]) || roles.unjoined.contains(i) || roles.looked_up.contains(i)) {
      splits_cuts = splits_cuts || !inputs[i].checkpoint_topic.empty();
    } else {
      tables_.push_back({i, roles.required.contains(i)});
    }
  }
  if (splits_cuts)
    std::erase_if(tables_, [&](const JoinedTable& table) { return !inputs[table.input].checkpoint_topic.empty(); });
  needs_events_ = !tables_.empty() && roles.unjoined.empty() && roles.looked_up.empty() && !roles.has_constant_row;
}

bool TableLoads::contains(size_t input) const { return std::ranges::count(tables_, input, &JoinedTable::input) > 0; }

bool TableLoads::have_caught_up(const streams::Frontier& at) const {
  if (at.inputs.size() != inputs_.size()) return false;
  for (size_t i = 0; i < inputs_.size(); ++i) {
    if (!inputs_[i].topic.empty() && !at.inputs[i].has_caught_up()) return false;
  }
  return true;
}

void TableLoads::inherit(const TableLoads& predecessor) {
  for (const JoinedTable& table : tables_) {
    if (std::ranges::count(predecessor.inputs_, inputs_[table.input].topic, &streams::SourceDefinition::topic) == 0) continue;
    const std::string key = key_of(kLoadEndKey, table.input);
    put_metadata(metadata_, key, find_metadata(predecessor.metadata_, key).value_or(streams::kNoTime));
  }
}

void TableLoads::look_up_current_rows(const std::vector<streams::Graph::Lookup>& lookups) {
  for (const streams::Graph::Lookup& lookup : lookups) {
    if (!lookup.has_versions) looked_up_.insert_range(lookup.tables);
  }
  // The times of events and of versions must stay as they are. Captured tables can only move together, because of their cuts.
  const auto keeps_times = [&](size_t input) {
    return std::ranges::any_of(lookups, [&](const streams::Graph::Lookup& lookup) {
      return lookup.rows.contains(input) || (lookup.has_versions && lookup.tables.contains(input));
    });
  };
  std::erase_if(looked_up_, [&](size_t input) { return inputs_[input].topic.empty() || keeps_times(input); });
  const bool splits_cuts = std::ranges::any_of(std::views::iota(size_t{0}, inputs_.size()), [&](size_t input) {
    return !inputs_[input].checkpoint_topic.empty() && !looked_up_.contains(input);
  });
  if (splits_cuts) std::erase_if(looked_up_, [&](size_t input) { return !inputs_[input].checkpoint_topic.empty(); });
  has_pending_lookups_ = !looked_up_.empty();
}

bool TableLoads::awaits_lookups(const streams::Frontier& at) const {
  if (!has_pending_lookups_ || at.inputs.size() != inputs_.size()) return false;  // a backtest reads the tables first
  return std::ranges::any_of(looked_up_, [&](size_t input) { return !at.inputs[input].has_caught_up(); });
}

void TableLoads::on_tick() {
  if (!std::exchange(has_pending_lookups_, false)) return;
  for (const size_t input : looked_up_) remaining_.push_back({.input = input, .from = {}, .end = kLoadTimeMax});
}

void TableLoads::observe(size_t input, const columnar::Batch& rows) {
  const bool is_table = contains(input);
  if (tables_.empty() || (!is_table && !is_event_source(inputs_[input]))) return;
  const std::string first_key = is_table ? key_of(kFirstWriteKey, input) : std::string(kFirstEventKey);
  TimestampUs first = find_metadata(metadata_, first_key).value_or(kLoadTimeMax);
  TimestampUs last = find_metadata(metadata_, key_of(kLastWriteKey, input)).value_or(-kLoadTimeMax);
  const columnar::Column& times = *rows.columns[TickRows::time_column(inputs_[input])];
  for (uint32_t row = 0; row < rows.rows; ++row) {
    if (times.is_null(row)) continue;
    const TimestampUs time = std::clamp(times.get<TimestampUs>(row), -kLoadTimeMax, kLoadTimeMax);
    first = std::min(first, time);
    last = std::max(last, time);
  }
  put_metadata(metadata_, first_key, first);
  if (is_table) put_metadata(metadata_, key_of(kLastWriteKey, input), last);
}

bool TableLoads::has_event_before(TimestampUs time) const {
  return find_metadata(metadata_, kFirstEventKey).value_or(time) < time;
}

bool TableLoads::holds_time(const streams::Frontier& at) {
  if (at.inputs.size() != inputs_.size()) return false;  // a backtest reads the tables first
  if (needs_events_ && !find_metadata(metadata_, kFirstEventKey)) return true;
  if (!has_event_before(at.now - kLoadLagMinUs)) return false;
  if (!find_metadata(metadata_, kLoadWaitKey)) put_metadata(metadata_, kLoadWaitKey, at.now);
  const TimestampUs since = *find_metadata(metadata_, kLoadWaitKey);
  return std::ranges::any_of(tables_, [&](const JoinedTable& table) { return is_loading(table, at, since); });
}

bool TableLoads::is_loading(const JoinedTable& table, const streams::Frontier& at, TimestampUs since) const {
  const bool is_read = at.inputs[table.input].is_at_end();
  const bool may_wait = at.now < since + kLoadWaitMaxUs && !find_metadata(metadata_, key_of(kLoadEndKey, table.input));
  const std::optional<TimestampUs> first = find_metadata(metadata_, key_of(kFirstWriteKey, table.input));
  if (!first) return !is_read || (may_wait && table.is_required);
  if (!has_event_before(*first - kLoadLagMinUs)) return false;
  const TimestampUs last = *find_metadata(metadata_, key_of(kLastWriteKey, table.input));
  if (may_wait && *first > since - kLoadPauseMaxUs) return !is_read || std::abs(at.now - last) < kLoadPauseMaxUs;
  return !is_read && last <= since;  // a busy table may never be read to its end
}

void TableLoads::on_first_tick() {
  for (const JoinedTable& table : tables_) {
    const std::optional<TimestampUs> first = find_metadata(metadata_, key_of(kFirstWriteKey, table.input));
    if (!first || !has_event_before(*first - kLoadLagMinUs)) continue;
    const TimestampUs last = *find_metadata(metadata_, key_of(kLastWriteKey, table.input));
    const std::string key = key_of(kLoadEndKey, table.input);
    const TimestampUs end = find_metadata(metadata_, key).value_or(std::min(last + 1, *first + kLoadSpanMaxUs));
    put_metadata(metadata_, key, end);
    if (end <= *first) continue;
    remaining_.push_back({.input = table.input, .from = {}, .end = end});
    const int64_t lead_us = std::ranges::max_element(inputs_, {}, &streams::SourceDefinition::delay_us)->delay_us;
    append_time(remaining_.back().from, *first - lead_us - kTickUs);  // see TickRows::set_lead() and set_start()
  }
}

std::optional<TickRows::Chunk> TableLoads::take(TickRows& rows, CutRows& cut_rows) {
  for (; !remaining_.empty(); remaining_.pop_back()) {
    TickRows::Range& load = remaining_.back();
    std::optional<TickRows::Chunk> chunk = rows.take_early(load);
    if (!chunk && !inputs_[load.input].checkpoint_topic.empty()) chunk = cut_rows.take(tick_of(load.end));
    if (chunk) return chunk;
  }
  return std::nullopt;
}

}  // namespace weir::alert
