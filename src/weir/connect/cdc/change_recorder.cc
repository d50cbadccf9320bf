#include "weir/connect/cdc/change_recorder.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/connect/cdc/completeness.h"

namespace weir::connect::cdc {

void ChangeRecorder::replace_tables(std::vector<CapturedTable> tables, FunctionRef<void(size_t)> observe) {
  WEIR_ASSERT(tables.size() == progress_.tables.size());
  const std::vector<CapturedTable> before = std::exchange(tables_, std::move(tables));
  for (size_t i = 0; i < tables_.size(); ++i) {
    WEIR_ASSERT(!tables_[i].is_skipped || tables_[i].stop, i);
    const bool was_read = progress_.tables[i].is_being_read() && !before.empty() && !before[i].stop;
    observe(i);
    // The merge knows only the changes of the tables that were being read.
    if (was_read != (progress_.tables[i].is_being_read() && !tables_[i].stop)) merge_.restart();
  }
}

// A server reads its clock before it orders commits, and the clock can be adjusted. A version must still not begin before the one
// that it replaces. After a large step back, the previous time was wrong and must not delay all further versions.
void ChangeRecorder::set_commit_time(int64_t since_1970_us) {
  constexpr int64_t kStepBackMaxUs = 60'000'000;
  int64_t& time_us = progress_.valid_from_us;
  origin_.valid_from_us = time_us = time_us - since_1970_us > kStepBackMaxUs ? since_1970_us : std::max(time_us, since_1970_us);
  origin_.commit_ms = since_1970_us / 1000;
}

SourceBatch ChangeRecorder::take_batch() { return std::exchange(batch_, {}); }

void ChangeRecorder::outdate_column(size_t table, size_t field) {
  TableProgress& progress = progress_.tables[table];
  if (progress.generation == 0) return;
  mark_outdated(tables_[table], field, progress);
  progress.fingerprint = 0;
}

void ChangeRecorder::lose_change(size_t table) {
  TableProgress& progress = progress_.tables[table];
  progress.lacks_rows = true;
  // A snapshot by key that has written no chunk only needs a later horizon.
  if (tables_[table].stop || tables_[table].is_keyless || !progress.is_snapshotting || !progress.cursor.empty())
    begin_snapshot(table);
  else
    merge_.restart();
}

ChangeRecorder::Outcome ChangeRecorder::mark_missing_fields(size_t table, const std::vector<size_t>& fields) {
  TableProgress& progress = progress_.tables[table];
  for (const size_t field : fields) mark_outdated(tables_[table], field, progress);
  // Every chunk of such a snapshot sees this change, and so replaces its record.
  const bool will_be_read = progress.is_snapshotting && progress.cursor.empty() && merge_.precedes_horizon(origin_.xid);
  return will_be_read || std::exchange(progress.fingerprint, 0) == 0 ? Outcome::kContinue : Outcome::kReadCatalog;
}

std::optional<Operation> ChangeRecorder::begin_row_change(size_t table, const RowFormat& format, const Tuple* old_row,
                                                          const Tuple* row, bool is_old_row_whole) {
  if ((old_row != nullptr && !format.write_key(old_key_, *old_row)) || (row != nullptr && !format.write_key(key_, *row))) {
    lose_change(table);  // the change is from a time when the table had another key
    return std::nullopt;
  }
  const bool is_update = old_row != nullptr && row != nullptr && old_key_ == key_;
  if (old_row != nullptr && (!is_update || is_old_row_whole)) format.write_row(before_, *old_row);
  // Compaction would keep the row under its old key, so a changed key is a delete and an insert.
  if (old_row != nullptr && !is_update) write(table, Operation::kDelete, old_key_, before_, "null");
  if (row == nullptr) return std::nullopt;
  if (!is_update || !is_old_row_whole) before_ = "null";
  return is_update ? Operation::kUpdate : Operation::kCreate;
}

void ChangeRecorder::write(size_t table, Operation operation, std::string_view key, std::string_view before,
                           std::string_view after) {
  WEIR_ASSERT(!tables_[table].is_skipped, table);
  if (progress_.tables[table].is_being_read()) merge_.on_change(origin_.xid, table, key);
  append_event(batch_, {table, operation, key, before, after, generation_of_change(table)}, tables_[table].source_fields,
               origin_);
}

// A change that precedes the snapshot does not prove that its row still exists: it may have been removed without an event, as
// with its partition. If it exists, a chunk writes it again.
int64_t ChangeRecorder::generation_of_change(size_t table) const {
  const TableProgress& progress = progress_.tables[table];
  const bool is_older =
      progress.is_snapshotting && progress.has_older_rows && progress.cursor.empty() && merge_.precedes_horizon(origin_.xid);
  return progress.generation - (is_older ? 1 : 0);
}

// The clock makes a generation differ from those of an earlier source with the same topics.
void ChangeRecorder::next_generation(size_t table) {
  TableProgress& progress = progress_.tables[table];
  progress.has_older_rows = progress.has_older_rows || progress.generation != 0;
  progress.generation = std::max(progress.generation + 1, origin_.now_ms);
  progress.cursor.clear();
  if (progress.is_being_read()) merge_.restart();
  if (server_cursor_ && server_cursor_->table == table) server_cursor_.reset();
  if (tables_[table].is_keyless) set_row_counts(table, RowCounts(progress.generation));
}

void ChangeRecorder::begin_snapshot(size_t table) {
  TableProgress& progress = progress_.tables[table];
  if (tables_[table].stop) {
    progress.fingerprint = 0;
    progress.lacks_rows = true;
    return;
  }
  progress.fingerprint = tables_[table].fingerprint;
  progress.new_partitions.clear();
  progress.key_format = tables_[table].key_format;
  // Otherwise the topic keeps a row for each key during the snapshot, and readers can continue.
  progress.lacks_rows = progress.lacks_rows || progress.generation == 0 || progress.is_cleanup_due || tables_[table].is_keyless;
  progress.is_snapshotting = true;
  progress.is_cleanup_due = false;
  next_generation(table);
}

void ChangeRecorder::on_truncate(size_t table) {
  if (tables_[table].is_skipped) return lose_change(table);
  next_generation(table);
  progress_.tables[table].is_cleanup_due = true;
}

void ChangeRecorder::write_chunk(Chunk& chunk) {
  TableProgress& progress = progress_.tables[chunk.table];
  EventOrigin origin = origin_;
  // The oldest known version stands for all earlier times. After a schema change, the rows must replace the streamed ones
  // instead.
  if (progress.is_first_snapshot && !progress.has_outdated_rows && progress.outdated_columns.empty()) origin.valid_from_us = 0;
  for (Chunk::Row& row : chunk.rows) {
    if (tables_[chunk.table].is_keyless) {
      write_keyless_row(chunk.table, Operation::kRead, row.json, origin);
      continue;
    }
    append_event(batch_, {chunk.table, Operation::kRead, row.key, "null", row.json, progress.generation},
                 tables_[chunk.table].source_fields, origin);
  }
  progress.cursor = chunk.last_key;
  if (chunk.is_last) end_reading(chunk.table);
}

void ChangeRecorder::end_reading(size_t table) {
  TableProgress& progress = progress_.tables[table];
  if (tables_[table].is_keyless && row_counts_.at(table).has_unmatched_deletes()) return lose_change(table);
  progress.cursor.clear();
  server_cursor_.reset();
  if (progress.is_snapshotting) {
    progress.is_snapshotting = progress.is_first_snapshot = progress.lacks_rows = progress.has_outdated_rows = false;
    progress.outdated_columns.clear();
    progress.is_cleanup_due = progress.has_older_rows;
  } else {
    progress.new_partitions.erase(progress.new_partitions.begin());
  }
  if (!snapshot_table()) merge_.restart();
}

std::optional<size_t> ChangeRecorder::snapshot_table() const {
  if (server_cursor_) return server_cursor_->table;
  for (size_t table = 0; table < progress_.tables.size(); ++table) {
    if (progress_.tables[table].is_being_read() && !tables_[table].stop) return table;
  }
  return std::nullopt;
}

std::optional<size_t> ChangeRecorder::cleanup_table() const {
  for (size_t table = 0; table < progress_.tables.size(); ++table) {
    if (progress_.tables[table].is_cleanup_due) return table;
  }
  return std::nullopt;
}

void ChangeRecorder::delete_stale_row(size_t table, std::string_view key) {
  // After a restart, the cleanup precedes the first transaction of the stream.
  origin_.valid_from_us = progress_.valid_from_us != 0 ? progress_.valid_from_us : origin_.now_ms * 1000;
  append_event(batch_, {table, Operation::kDelete, key, key, "null", progress_.tables[table].generation},
               tables_[table].source_fields, origin_);
}

void ChangeRecorder::end_cleanup(size_t table) {
  WEIR_ASSERT(progress_.tables[table].is_cleanup_due, table);
  progress_.tables[table].is_cleanup_due = false;
  progress_.tables[table].has_older_rows = progress_.tables[table].is_snapshotting;
}

bool ChangeRecorder::lacks_row_counts(size_t table) const {
  return tables_[table].is_keyless && !tables_[table].is_skipped && !row_counts_.contains(table);
}

bool ChangeRecorder::has_records_of(size_t table) const {
  return std::ranges::count(batch_.records, table, &SourceBatch::Record::table) > 0;
}

bool ChangeRecorder::has_too_many_rows(size_t table) const {
  const auto counts = row_counts_.find(table);
  return counts != row_counts_.end() && counts->second.distinct_rows() > kKeylessRowsMax;
}

bool ChangeRecorder::use_server_cursor(size_t table, const Visibility& visibility) {
  merge_.observe(visibility);
  if (!merge_.has_invisible_changes(table)) server_cursor_ = {table, visibility};
  return has_server_cursor();
}

void ChangeRecorder::write_keyless_row(size_t table, Operation operation, std::string& row, const EventOrigin& origin) {
  WEIR_ASSERT(tables_[table].is_keyless, table);
  const bool is_added = operation != Operation::kDelete;
  if (!row_counts_.at(table).count(is_added, row, key_)) return;
  Event event{.table = table, .operation = operation, .key = key_, .generation = progress_.tables[table].generation};
  (is_added ? event.after : event.before) = row;
  append_event(batch_, event, tables_[table].source_fields, origin);
}

}  // namespace weir::connect::cdc
