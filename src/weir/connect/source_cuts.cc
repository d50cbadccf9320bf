#include "weir/connect/source_cuts.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"

namespace weir::connect {

std::optional<Offset> stored_end_of(const Checkpoint& checkpoint, const std::string& topic, Uuid topic_id) {
  // A restored topic is in the cut but not in `topics`, and may have later records.
  if (!checkpoint.cut || checkpoint.is_past_cut || !std::ranges::contains(checkpoint.topics, topic_id.text()))
    return std::nullopt;
  for (const streams::TableCut& table : checkpoint.cut->tables) {
    if (table.topic_id == topic_id && table.topic == topic && !table.ends.empty()) return table.ends.front();
  }
  return std::nullopt;
}

void SourceCuts::add_table(std::string topic, Uuid topic_id, Offset end, TimestampMs time) {
  tables_.push_back({.topic = std::move(topic), .topic_id = topic_id, .ends = {end}});
  marker_ends_.push_back(end);
  if (end > Offset(0)) time_ = std::max(time_, time);
}

void SourceCuts::on_written(size_t table, Offset last, TimestampMs time) {
  time_ = std::max(time_, time);
  tables_[table].ends.front() = last + 1;
  marker_ends_[table] = last + 2;
}

void SourceCuts::on_listed(size_t table, PartitionIndex partition, Offset end, TimestampMs now) {
  std::vector<Offset>& ends = tables_[table].ends;
  const auto index = static_cast<size_t>(partition.value());
  if (end <= (index < ends.size() ? ends[index] : Offset(0)) || (index == 0 && end <= marker_ends_[table])) return;
  ends.resize(std::max(ends.size(), index + 1), Offset(0));
  ends[index] = end;
  time_ = std::max(time_, now);
}

std::vector<streams::TableCut> SourceCuts::tables_with(const std::vector<TableCompleteness>& completeness) const {
  WEIR_ASSERT(completeness.size() == tables_.size(), completeness.size(), tables_.size());
  std::vector<streams::TableCut> tables = tables_;
  for (size_t i = 0; i < tables.size(); ++i) {
    tables[i].has_all_rows = completeness[i].has_all_rows;
    tables[i].complete_columns = completeness[i].columns;
    tables[i].warning = completeness[i].warning;
    tables[i].version_warnings = completeness[i].version_warnings;
  }
  return tables;
}

bool SourceCuts::is_new(const std::vector<TableCompleteness>& tables, const Checkpoint& checkpoint) const {
  return !checkpoint.cut || checkpoint.cut->tables != tables_with(tables);
}

void SourceCuts::cut(const std::vector<TableCompleteness>& tables, TimestampMs now, Checkpoint& checkpoint) {
  checkpoint.is_past_cut = false;
  std::vector<streams::TableCut> next = tables_with(tables);
  if (checkpoint.cut && checkpoint.cut->tables == next) return;
  streams::Cut& last = checkpoint.cut ? *checkpoint.cut : checkpoint.cut.emplace();
  // Readers may know later cuts than the checkpoint, if it was deleted or restored. Numbers therefore start at the clock's
  // microseconds, which grow faster than cuts are made.
  last.number = std::max(last.number + 1, marked_second_ ? 0 : now * 1000);
  if (std::exchange(marked_second_, now / 1000) != now / 1000) last.marked = last.number;
  last.time = std::max(last.time, time_);
  last.tables = std::move(next);
}

}  // namespace weir::connect
