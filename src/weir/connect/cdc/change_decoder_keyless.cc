// The part of ChangeDecoder for tables without a key. Their rows are a multiset, so the rows of a snapshot and the changes that
// it does not see can be counted in any order.
#include <algorithm>

#include "weir/base/assert.h"
#include "weir/connect/cdc/change_decoder.h"

namespace weir::connect::cdc {

bool ChangeDecoder::lacks_row_counts(size_t table) const {
  return tables_[table].is_keyless && !tables_[table].is_skipped && !row_counts_.contains(table);
}

bool ChangeDecoder::has_records_of(size_t table) const {
  return std::ranges::count(batch_.records, table, &SourceBatch::Record::table) > 0;
}

bool ChangeDecoder::has_too_many_rows(size_t table) const {
  const auto counts = row_counts_.find(table);
  return counts != row_counts_.end() && counts->second.distinct_rows() > kKeylessRowsMax;
}

bool ChangeDecoder::use_server_cursor(size_t table, const Visibility& visibility) {
  merge_.observe(visibility);
  if (!merge_.has_invisible_changes(table)) server_cursor_ = {table, visibility};
  return has_server_cursor();
}

ChangeDecoder::Outcome ChangeDecoder::on_keyless_change(size_t table, const Relation& relation) {
  const bool is_snapshotting = position_.tables[table].is_snapshotting;
  // The cursor that is opened later must see this change, and then includes it.
  if (is_snapshotting && (!server_cursor_ || server_cursor_->table != table)) {
    merge_.on_change(origin_.xid, table, "");
    return Outcome::kContinue;
  }
  if (is_snapshotting && server_cursor_->visibility.sees(origin_.xid)) return Outcome::kContinue;
  const bool removes = message_.kind != PgoutputMessage::Kind::kInsert;
  const bool adds = message_.kind != PgoutputMessage::Kind::kDelete;
  const bool has_same_columns = relation.missing_fields.empty() && relation.written.size() == tables_[table].format.fields.size();
  // A row is identified by its whole text.
  if (!has_same_columns || (removes && !message_.is_old_row_whole)) {
    lose_change(table);
    return Outcome::kContinue;
  }
  if (removes) relation.format->write_row(before_, message_.old_row);
  if (adds) relation.format->write_row(after_, message_.new_row);
  if (removes) write_keyless_row(table, Operation::kDelete, before_, origin_);
  if (adds) write_keyless_row(table, Operation::kCreate, after_, origin_);
  // The text of the row has changed without an event, as with the label of an enum.
  if (!is_snapshotting && row_counts_.at(table).has_unmatched_deletes()) lose_change(table);
  return has_too_many_rows(table) ? Outcome::kReadCatalog : Outcome::kContinue;
}

void ChangeDecoder::write_keyless_row(size_t table, Operation operation, std::string& row, const EventOrigin& origin) {
  WEIR_ASSERT(tables_[table].is_keyless, table);
  const bool is_added = operation != Operation::kDelete;
  if (!row_counts_.at(table).count(is_added, row, key_)) return;
  Event event{.table = table, .operation = operation, .key = key_, .generation = position_.tables[table].generation};
  (is_added ? event.after : event.before) = row;
  append_event(batch_, event, tables_[table].source_fields, origin);
}

}  // namespace weir::connect::cdc
