#include "weir/streams/decode/event_check.h"

#include <algorithm>
#include <string>

#include "weir/base/text.h"
#include "weir/columnar/json/json_text.h"
#include "weir/streams/decode/change_event.h"
#include "weir/streams/decode/format_decoder.h"
#include "weir/streams/decode/json_members.h"
#include "weir/streams/source/error_policy.h"

namespace weir::streams {

EventCheck::EventCheck(const SourceDefinition& source, RowWriter& row)
    : source_(source), row_(row), known_(source.format->event_columns ? &*source.format->event_columns : nullptr) {
  const bool has_other_unit =
      source.time_unit == columnar::EpochUnit::kSeconds || source.time_unit == columnar::EpochUnit::kMilliseconds;
  const bool needs_all = known_ == nullptr || known_->names.empty() || source.key.empty();
  for (const size_t column : value_columns(source)) {
    if (row.field(column).name == kBeforeColumn) continue;
    const auto is_its_name = [&](const std::string& name) { return row.find(RowWriter::kNoColumn, name) == column; };
    if (needs_all || std::ranges::any_of(known_->names, is_its_name)) required_.push_back(column);
    if (has_other_unit && row.field(column).type.kind == columnar::TypeKind::kTime) times_.push_back(column);
  }
}

std::string_view EventCheck::value_in(std::string_view row, size_t column) const {
  std::string name;
  for (JsonMembers members(row); members.next(); name.clear()) {
    if (columnar::append_unescaped(name, members.name()) && row_.find(RowWriter::kNoColumn, name) == column)
      return members.value();
  }
  return {};
}

void EventCheck::check(std::string_view row, const DebeziumJson& json, const VersionReader* avro, int64_t timestamp_ms) {
  constexpr int64_t kMsOfDay = 86'400'000;
  for (const size_t column : times_) {
    if (avro != nullptr || !row_.is_wanted(column) || !json.has_ambiguous_times()) continue;
    if (!parse_integer<int64_t>(value_in(row, column), {.min = 1, .max = kMsOfDay})) continue;
    fail_field(column, lasting_,
               "without a schema, MySQL's TIME may count milliseconds or microseconds. Set "
               "value.converter.schemas.enable=true in the connector, or declare the column as interval for microseconds");
  }
  last_ = lasting_;
  if (known_ != nullptr && timestamp_ms < known_->since_ms && !source_.key.empty()) return;
  // In JSON, only a column that is NULL can be missing.
  missing_.clear();
  for (const size_t column : required_) {
    if (row_.is_wanted(column) && (avro != nullptr ? !avro->has_field(column) : json.lists_all_columns() && !row_.is_set(column)))
      missing_.push_back(column);
  }
  std::string name;
  for (JsonMembers members(row); avro == nullptr && !missing_.empty() && members.next(); name.clear()) {
    if (columnar::append_unescaped(name, members.name())) std::erase(missing_, row_.find(RowWriter::kNoColumn, name));
  }
  for (const size_t column : missing_) {
    fail_field(
        column, *last_,
        known_ == nullptr ? "the event lacks it, so it was renamed or dropped in the database. It is read as NULL"
        : source_.key.empty()
            ? "the event lacks it. Without a primary key, declare only the columns that all events have"
            : "the event lacks it, so it was renamed or dropped in the database. ALTER SOURCE ... REFRESH reads it as NULL");
  }
}

void EventCheck::fail_field(size_t column, SourceBatch::Doubt& doubt, std::string_view reason) {
  if (known_ != nullptr) return row_.reject_because(column, reason);
  doubt = {column, reason};
}

Result<void> EventCheck::check_transaction(const ChangeEventParts& event, int64_t timestamp_ms) {
  if (event.transaction.empty() || !source_.checkpoint_topic.empty() || source_.format->transaction_topic) return {};
  // The connector creates its transaction topic only with the first transaction after the snapshot.
  if (known_ != nullptr && known_->awaits_transactions && timestamp_ms >= known_->since_ms &&
      has_error_action(source_, ErrorPolicy::Action::kStop))
    return fail(ErrorCode::kInvalidArgument, "the events now have transaction metadata. Run ALTER SOURCE ... REFRESH to use it");
  if (lasting_.reason.empty())
    lasting_.reason = "a part of a transaction can be visible. Replace the source with one that sets transaction_topic";
  return {};
}

}  // namespace weir::streams
