#include "weir/streams/decode/event_check.h"

#include <algorithm>
#include <string>

#include "weir/base/text.h"
#include "weir/columnar/json/json_text.h"
#include "weir/streams/decode/format_decoder.h"
#include "weir/streams/decode/json_members.h"

namespace weir::streams {

EventCheck::EventCheck(const SourceDefinition& source, RowWriter& row) : row_(row) {
  const std::optional<EventColumns>& known = source.format->event_columns;
  if (!known) return;
  since_ms_ = known->since_ms;
  const bool has_other_unit =
      source.time_unit == columnar::EpochUnit::kSeconds || source.time_unit == columnar::EpochUnit::kMilliseconds;
  for (const size_t column : value_columns(source)) {
    const auto is_its_name = [&](const std::string& name) { return row.find(RowWriter::kNoColumn, name) == column; };
    if (known->names.empty() || std::ranges::any_of(known->names, is_its_name)) required_.push_back(column);
    if (has_other_unit && row.field(column).type.kind == columnar::TypeKind::kTime) times_.push_back(column);
  }
}

std::string_view EventCheck::value_in(std::string_view after, size_t column) const {
  std::string name;
  for (JsonMembers members(after); members.next(); name.clear()) {
    if (columnar::append_unescaped(name, members.name()) && row_.find(RowWriter::kNoColumn, name) == column)
      return members.value();
  }
  return {};
}

void EventCheck::check(const DebeziumJson& json, std::string_view after, int64_t timestamp_ms) {
  constexpr int64_t kMsOfDay = 86'400'000;
  for (const size_t column : times_) {
    if (!row_.is_wanted(column) || !json.has_ambiguous_times()) continue;
    if (!parse_integer<int64_t>(value_in(after, column), {.min = 1, .max = kMsOfDay})) continue;
    row_.reject_because(
        column,
        "without a schema, MySQL's TIME may count milliseconds or microseconds. Set "
        "value.converter.schemas.enable=true in the connector, or declare the column as interval for microseconds");
  }
  if (required_.empty() || timestamp_ms < since_ms_ || !json.lists_all_columns()) return;
  // Only a column that is NULL can be missing.
  missing_.clear();
  for (const size_t column : required_) {
    if (row_.is_wanted(column) && !row_.is_set(column)) missing_.push_back(column);
  }
  std::string name;
  for (JsonMembers members(after); !missing_.empty() && members.next(); name.clear()) {
    if (columnar::append_unescaped(name, members.name())) std::erase(missing_, row_.find(RowWriter::kNoColumn, name));
  }
  for (const size_t column : missing_) {
    row_.reject_because(
        column, "the event lacks it, so it was renamed or dropped in the database. ALTER SOURCE ... REFRESH reads it as NULL");
  }
}

}  // namespace weir::streams
