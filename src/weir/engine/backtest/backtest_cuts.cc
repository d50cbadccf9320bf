#include "weir/engine/backtest/backtest_cuts.h"

#include <algorithm>
#include <utility>

#include "weir/alert/tick_rows.h"
#include "weir/streams/source/source_columns.h"

namespace weir::engine {

void BacktestCuts::add_table(const streams::SourceDefinition& table, const streams::PlanNode& plan) {
  CapturedTable& added = tables_[table.topic];
  for (const size_t column : streams::columns_read(plan, table.name)) added.columns.push_back(table.schema->fields[column]);
}

bool BacktestCuts::is_complete(const streams::Cut& cut) const {
  return std::ranges::all_of(tables_, [&](const auto& table) {
    const auto found = std::ranges::find(cut.tables, table.first, &streams::TableCut::topic);
    return found != cut.tables.end() && found->has_all_rows && !found->ends.empty() &&
           std::ranges::all_of(table.second.columns, [&](const columnar::Field& column) { return found->is_complete(column); });
  });
}

void BacktestCuts::on_record(std::string_view, std::optional<std::string_view> value) {
  const std::optional<streams::Cut> cut = streams::cut_of_checkpoint(value.value_or("")).value_or(std::nullopt);
  if (!cut) return;
  const bool is_first = !std::exchange(has_cut_, true);
  if (!is_complete(*cut)) return;
  const columnar::TimestampUs time = std::clamp<int64_t>(cut->time, 0, INT64_MAX / 8000) * 1000;
  for (auto& [topic, table] : tables_) {
    const streams::TableCut& own = *std::ranges::find(cut->tables, topic, &streams::TableCut::topic);
    const Offset end = own.ends.front();
    if (std::exchange(table.topic_id, own.topic_id) != own.topic_id) {
      table.ticks.clear();
      table.unknown_until = is_first ? end : Offset(0);
    }
    if (!table.ticks.empty() && end <= table.ticks.back().end) continue;
    if (!table.ticks.empty() && alert::tick_of(table.ticks.back().time) == alert::tick_of(time)) table.ticks.pop_back();
    table.ticks.push_back({end, time});
  }
}

columnar::Batch BacktestCuts::at_cuts(const streams::SourceDefinition& table, columnar::Batch rows) {
  has_rows_without_cut_ = has_rows_without_cut_ || !has_cut_;
  if (!has_cut_ || !tables_.contains(table.topic)) return rows;
  CapturedTable& cuts = tables_.at(table.topic);
  const columnar::Column& offsets = *rows.columns[alert::TickRows::hidden_column(table, streams::HiddenColumn::kOffset)];
  columnar::ColumnPtr& stamps = rows.columns[alert::TickRows::hidden_column(table, streams::HiddenColumn::kTimestamp)];
  columnar::ColumnBuilder moved(stamps->type);
  std::vector<uint32_t> kept;
  for (uint32_t row = 0; row < rows.rows; ++row) {
    const Offset offset(offsets.get<int64_t>(row));
    const auto time = stamps->get<columnar::TimestampUs>(row);
    const auto cut = std::ranges::upper_bound(cuts.ticks, offset, {}, &TickEnd::end);
    if (cut != cuts.ticks.end()) kept.push_back(row);
    const bool is_in_other_tick = cut != cuts.ticks.end() && alert::floor_tick(time) != alert::floor_tick(cut->time);
    const bool is_known = offset >= cuts.unknown_until;
    has_rows_without_cut_ = has_rows_without_cut_ || (is_in_other_tick && !is_known);
    // An alert orders the rows of a tick by their times, and the last record of a key must win.
    cuts.last_time = std::max(cuts.last_time, is_in_other_tick && is_known ? cut->time : time);
    moved.add(cuts.last_time);
  }
  stamps = moved.finish();
  return kept.size() == rows.rows ? rows : pick(rows, kept);
}

}  // namespace weir::engine
