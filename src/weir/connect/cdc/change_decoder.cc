#include "weir/connect/cdc/change_decoder.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/is_among.h"
#include "weir/connect/cdc/column_lists.h"
#include "weir/connect/cdc/completeness.h"
#include "weir/postgres/replication.h"

namespace weir::connect::cdc {
namespace {

using MessageKind = PgoutputMessage::Kind;

bool is_unchanged_toast(const Datum& datum) { return datum.kind == Datum::Kind::kUnchanged; }

size_t stored_size(uint32_t size) { return size == SourceBatch::kNull ? 0 : size; }

// PostgreSQL reads its clock before it orders commits, and the clock can be adjusted. A version must still not begin before the
// one that it replaces. After a large step back, the previous time was wrong and must not delay all further versions.
int64_t next_version_time(int64_t previous_us, int64_t commit_since_2000_us) {
  constexpr int64_t kStepBackMaxUs = 60'000'000;
  constexpr int64_t kEpochUs = postgres::kEpoch2000Ms * 1000;
  const int64_t commit_us = std::clamp<int64_t>(commit_since_2000_us, -kEpochUs, INT64_MAX / 2) + kEpochUs;
  return previous_us - commit_us > kStepBackMaxUs ? commit_us : std::max(previous_us, commit_us);
}

bool has_partition(const CapturedTable& table, uint32_t oid) {
  return table.partitions.contains("," + std::to_string(oid) + ",");
}

// Whether the replica identity of a Relation message is the key of `format`.
bool is_identified_by_key(const std::vector<RelationColumn>& columns, const RowFormat& format) {
  return std::ranges::count(columns, true, &RelationColumn::is_in_identity) == std::ssize(format.key) &&
         std::ranges::all_of(format.key, [&](size_t field) { return format.fields[field].column.is_in_identity; });
}

// Returns false unless the tuple has `size` values.
bool keep_values(Tuple& tuple, size_t size, const std::vector<size_t>& kept) {
  if (tuple.size() != size) return false;
  if (kept.size() == size) return true;
  for (size_t i = 0; i < kept.size(); ++i) tuple[i] = tuple[kept[i]];
  tuple.resize(kept.size());
  return true;
}

}  // namespace

void ChangeDecoder::set_tables(std::vector<CapturedTable> tables, const std::vector<size_t>& extended) {
  WEIR_ASSERT(tables.size() == position_.tables.size());
  const std::vector<CapturedTable> before = std::exchange(tables_, std::move(tables));
  for (size_t i = 0; i < tables_.size(); ++i) {
    WEIR_ASSERT(!tables_[i].is_skipped || tables_[i].stop, i);
    const bool was_read = position_.tables[i].is_being_read() && !before.empty() && !before[i].stop;
    observe_table(i, is_among(extended, i));
    // The merge knows only the changes of the tables that were being read.
    if (was_read != (position_.tables[i].is_being_read() && !tables_[i].stop)) merge_.restart();
  }
  // A partition that is still unknown has been removed since, with its rows.
  if (const auto partition = std::exchange(unknown_partition_, {});
      partition && !has_partition(tables_[partition->root], partition->oid)) {
    position_.tables[partition->root].fingerprint = 0;
    position_.tables[partition->root].has_outdated_rows = true;
  }
  for (auto& [oid, relation] : relations_) bind(oid, relation);
}

void ChangeDecoder::observe_table(size_t table, bool added_empty_partitions) {
  const CapturedTable& captured = tables_[table];
  TableProgress& progress = position_.tables[table];
  observe_definition(captured, added_empty_partitions, progress);
  if (captured.oid != 0) {
    progress.excluded = exclusions_to_store(captured);
    progress.excluded_from = captured.oid;
  }
  if (captured.is_skipped) {
    const size_t dropped = std::erase_if(incomplete_, [&](const IncompleteRow& row) { return row.table == table; });
    if (incomplete_.empty()) incomplete_bytes_ = 0;
    // The server sends nothing for a table that is not published, so a loss would go unnoticed.
    if (dropped > 0 || !captured.publishing.is_possible || !captured.publishing.is_included) lose_change(table);
    row_counts_.erase(table);
    if (server_cursor_ && server_cursor_->table == table) server_cursor_.reset();
  }
  // The cursor of the snapshot is gone.
  if (progress.is_snapshotting && lacks_row_counts(table)) progress.fingerprint = 0;
}

void ChangeDecoder::outdate_column(size_t table, size_t field) {
  TableProgress& progress = position_.tables[table];
  if (progress.generation == 0) return;
  mark_outdated(tables_[table], field, progress);
  progress.fingerprint = 0;
}

bool ChangeDecoder::bind(uint32_t oid, Relation& relation) const {
  relation.table.reset();
  relation.format.reset();
  const auto table = std::find_if(tables_.begin(), tables_.end(), [&](const CapturedTable& one) { return one.oid == oid; });
  if (table == tables_.end()) return true;
  const RowFormat& current = table->format;
  relation.written = writable_columns(relation.columns, *table);
  bool is_current = relation.written.size() == current.fields.size();
  RowFormat format;
  std::vector<RelationColumn> columns;
  for (const size_t index : relation.written) {
    const RelationColumn& column = columns.emplace_back(relation.columns[index]);
    const std::optional<size_t> found = current.find(column.name);
    const bool is_same = found && current.fields[*found].column.type == column.type;
    is_current = is_current && is_same && current.fields[*found].column.modifier == column.modifier;
    // The change may be older than the table's definition.
    const ValueType older = value_type_of(column.type, column.modifier, false, 2, position_.trims_padding);
    format.add(column, is_same ? current.fields[*found].type : older);
  }
  for (const size_t index : current.key) {
    if (const auto found = format.find(current.fields[index].column.name)) format.key.push_back(*found);
  }
  // Without the current key, a change cannot be written; see write_row_change().
  if (format.key.size() != current.key.size() ||
      !(relation.has_full_identity || is_identified_by_key(relation.columns, format))) {
    format.key.clear();
    is_current = false;
  }
  relation.table = static_cast<size_t>(table - tables_.begin());
  relation.format = std::make_shared<const RowFormat>(std::move(format));
  relation.missing_fields = fields_missing_from(columns, *table);
  // With a column list, the same names may belong to other columns now.
  return is_current && relation.missing_fields.empty() && !table->has_column_list;
}

ChangeDecoder::Outcome ChangeDecoder::on_relation(std::optional<size_t> root) {
  Relation& relation = relations_[message_.relation];
  relation.columns = message_.columns;
  relation.has_full_identity = message_.has_full_identity;
  const bool is_current = bind(message_.relation, relation);
  if (relation.table && tables_[*relation.table].is_partitioned) announced_root_ = relation.table;
  // The partition of a change is announced after its root.
  const bool is_unknown_partition = root && !relation.table && !has_partition(tables_[*root], message_.relation);
  if (is_unknown_partition) unknown_partition_ = {*root, message_.relation};
  if (root && relation.table) captured_partition_ = {*root, message_.relation};
  return is_current && !is_unknown_partition ? Outcome::kContinue : Outcome::kReadCatalog;
}

Result<ChangeDecoder::Outcome> ChangeDecoder::on_message(uint64_t lsn, ByteView bytes) {
  WEIR_CHECK(parse_pgoutput(bytes, message_));
  origin_.lsn = lsn;
  const std::optional<size_t> root = message_.kind == MessageKind::kType ? std::nullopt : std::exchange(announced_root_, {});
  switch (message_.kind) {
    case MessageKind::kBegin:
      is_in_transaction_ = true;
      commit_lsn_ = message_.lsn;
      origin_.xid = message_.xid;
      origin_.sequence = 0;
      received_xids_.push_back(message_.xid);
      origin_.commit_ms = message_.commit_time_us / 1000 + postgres::kEpoch2000Ms;
      origin_.valid_from_us = position_.valid_from_us = next_version_time(position_.valid_from_us, message_.commit_time_us);
      break;
    case MessageKind::kCommit:
      is_in_transaction_ = false;
      position_.lsn = std::max(position_.lsn, message_.lsn);
      if (position_.partial_commit_lsn <= commit_lsn_) position_.partial_commit_lsn = position_.partial_changes = 0;
      break;
    case MessageKind::kRelation: return on_relation(root);
    case MessageKind::kInsert:
    case MessageKind::kUpdate:
    case MessageKind::kDelete:
      if (count_change()) return on_row_change();
      break;
    case MessageKind::kTruncate:
      captured_partition_.reset();
      if (!count_change()) break;
      for (size_t table = 0; table < tables_.size(); ++table) {
        if (std::count(message_.truncated.begin(), message_.truncated.end(), tables_[table].oid) > 0) on_truncate(table);
      }
      return Outcome::kEndBatch;
    case MessageKind::kMessage:
      if (message_.prefix != kMarkerPrefix) break;
      if (std::optional<Chunk> chunk = merge_.on_marker(message_.content)) {
        write_chunk(*chunk);
        return Outcome::kEndBatchAtCommit;
      }
      break;
    case MessageKind::kOrigin:
    case MessageKind::kType: break;
  }
  return Outcome::kContinue;
}

void ChangeDecoder::on_keepalive(uint64_t lsn) {
  if (!is_in_transaction_) position_.lsn = std::max(position_.lsn, lsn);
}

bool ChangeDecoder::is_at_boundary() const {
  // After a restart, the server has yet to repeat the transaction that was written in part.
  const bool is_partial = position_.partial_changes > 0 && position_.partial_commit_lsn >= position_.lsn;
  return !is_in_transaction_ && !is_partial && !cleanup_table();
}

bool ChangeDecoder::count_change() {
  ++origin_.sequence;
  if (commit_lsn_ == position_.partial_commit_lsn && origin_.sequence <= position_.partial_changes) return false;
  position_.partial_commit_lsn = commit_lsn_;
  position_.partial_changes = origin_.sequence;
  return true;
}

Result<ChangeDecoder::Outcome> ChangeDecoder::on_row_change() {
  const auto found = relations_.find(message_.relation);
  if (found == relations_.end() || !is_in_transaction_) return postgres::protocol_violation();
  const Relation& relation = found->second;
  if (!relation.table) return Outcome::kContinue;
  const size_t table = *relation.table;
  if (const auto partition = std::exchange(captured_partition_, {}); partition && partition->root == table) {
    if (const std::optional<size_t> attached = relations_[partition->oid].table) lose_change(*attached);
    if (!has_partition(tables_[table], partition->oid)) lose_change(table);
  }
  if (tables_[table].is_skipped) {
    lose_change(table);
    return Outcome::kContinue;
  }
  const bool has_new_row = message_.kind != MessageKind::kDelete;
  Tuple& old_row = message_.old_row;
  Tuple& row = message_.new_row;
  if (message_.has_old_row && !keep_values(old_row, relation.columns.size(), relation.written))
    return postgres::protocol_violation();
  if (has_new_row && !keep_values(row, relation.columns.size(), relation.written)) return postgres::protocol_violation();
  for (size_t i = 0; has_new_row && message_.has_old_row && i < row.size(); ++i) {
    // A NULL in the old row is a column outside of the replica identity.
    if (is_unchanged_toast(row[i]) && old_row[i].kind == Datum::Kind::kText) row[i] = old_row[i];
  }
  if (tables_[table].is_keyless) return on_keyless_change(table, relation);
  write_row_change(table, relation);
  return relation.missing_fields.empty() ? Outcome::kContinue : mark_missing_fields(table, relation.missing_fields);
}

void ChangeDecoder::lose_change(size_t table) {
  TableProgress& progress = position_.tables[table];
  progress.lacks_rows = true;
  // A snapshot by key that has written no chunk only needs a later horizon.
  if (tables_[table].stop || tables_[table].is_keyless || !progress.is_snapshotting || !progress.cursor.empty())
    begin_snapshot(table);
  else
    merge_.restart();
}

ChangeDecoder::Outcome ChangeDecoder::mark_missing_fields(size_t table, const std::vector<size_t>& fields) {
  TableProgress& progress = position_.tables[table];
  for (const size_t field : fields) mark_outdated(tables_[table], field, progress);
  // Every chunk of such a snapshot sees this change, and so replaces its record.
  const bool will_be_read = progress.is_snapshotting && progress.cursor.empty() && merge_.precedes_horizon(origin_.xid);
  return will_be_read || std::exchange(progress.fingerprint, 0) == 0 ? Outcome::kContinue : Outcome::kReadCatalog;
}

void ChangeDecoder::write_row_change(size_t table, const Relation& relation) {
  const RowFormat& format = *relation.format;
  const bool is_delete = message_.kind == MessageKind::kDelete;
  const Tuple& old_row = message_.old_row;
  const Tuple& row = message_.new_row;
  if ((message_.has_old_row && !format.write_key(old_key_, old_row)) || (!is_delete && !format.write_key(key_, row))) {
    // The change is from a time when the table had another key.
    return lose_change(table);
  }

  Operation operation = message_.kind == MessageKind::kInsert ? Operation::kCreate : Operation::kUpdate;
  // Compaction would keep the row under its old key, so a changed key is a delete and an insert.
  if (is_delete || (message_.has_old_row && old_key_ != key_)) {
    format.write_row(before_, old_row);
    write(table, Operation::kDelete, old_key_, before_, "null");
    if (is_delete) return;
    operation = Operation::kCreate;
  }
  if (operation == Operation::kUpdate && message_.is_old_row_whole)
    format.write_row(before_, old_row);
  else
    before_ = "null";
  WEIR_ASSERT(row.size() == format.fields.size(), row.size(), format.fields.size());
  if (std::any_of(row.begin(), row.end(), is_unchanged_toast)) {
    defer(relation, operation);
    return;
  }
  format.write_row(after_, row);
  write(table, operation, key_, before_, after_);
}

void ChangeDecoder::write(size_t table, Operation operation, std::string_view key, std::string_view before,
                          std::string_view after) {
  WEIR_ASSERT(is_change_counted() && !tables_[table].is_skipped, table);
  if (position_.tables[table].is_being_read()) merge_.on_change(origin_.xid, table, key);
  append_event(batch_, {table, operation, key, before, after, generation_of_change(table)}, tables_[table].source_fields,
               origin_);
}

void ChangeDecoder::defer(const Relation& relation, Operation operation) {
  IncompleteRow& row = incomplete_.emplace_back();
  row.table = *relation.table;
  row.format = relation.format;
  for (const Datum& datum : message_.new_row) {
    if (is_unchanged_toast(datum)) row.missing.push_back(row.values.size());
    row.values.emplace_back();
    if (datum.kind == Datum::Kind::kText) row.values.back() = datum.text;
    incomplete_bytes_ += datum.text.size();
  }
  WEIR_ASSERT(is_change_counted() && !row.missing.empty(), row.table);
  row.record_index = batch_.records.size();
  row.operation = operation;
  row.key = key_;
  row.before = before_;
  row.generation = generation_of_change(row.table);
  row.origin = origin_;
  if (position_.tables[row.table].is_being_read()) merge_.on_change(origin_.xid, row.table, key_);
}

SourceBatch ChangeDecoder::take_batch() {
  SourceBatch complete = std::exchange(batch_, {});
  if (incomplete_.empty()) return complete;
  SourceBatch merged;
  size_t record = 0;
  size_t offset = 0;
  const auto copy_records_before = [&](size_t end) {
    for (; record < end; ++record) {
      merged.records.push_back(complete.records[record]);
      const size_t size = stored_size(merged.records.back().key_size) + stored_size(merged.records.back().value_size);
      merged.bytes.append(complete.bytes, offset, size);
      offset += size;
    }
  };
  for (const IncompleteRow& row : incomplete_) {
    WEIR_ASSERT(record <= row.record_index && row.record_index <= complete.records.size(), record, row.record_index);
    copy_records_before(row.record_index);
    Tuple tuple;
    for (const auto& value : row.values) tuple.push_back(value ? Datum{Datum::Kind::kText, *value} : Datum{});
    for (const size_t missing : row.missing) {
      if (!row.exists) tuple[missing].kind = Datum::Kind::kUnchanged;
    }
    row.format->write_row(after_, tuple);
    const ToastValues toast = row.exists ? ToastValues::kReread : ToastValues::kUnavailable;
    append_event(merged, {row.table, row.operation, row.key, row.before, after_, row.generation, toast},
                 tables_[row.table].source_fields, row.origin);
  }
  copy_records_before(complete.records.size());
  incomplete_.clear();
  incomplete_bytes_ = 0;
  return merged;
}

// A change that precedes the snapshot does not prove that its row still exists: it may have been removed without an event, as
// with its partition. If it exists, a chunk writes it again.
int64_t ChangeDecoder::generation_of_change(size_t table) const {
  const TableProgress& progress = position_.tables[table];
  const bool is_older =
      progress.is_snapshotting && progress.has_older_rows && progress.cursor.empty() && merge_.precedes_horizon(origin_.xid);
  return progress.generation - (is_older ? 1 : 0);
}

// The clock makes a generation differ from those of an earlier source with the same topics.
void ChangeDecoder::next_generation(size_t table) {
  TableProgress& progress = position_.tables[table];
  progress.has_older_rows = progress.has_older_rows || progress.generation != 0;
  progress.generation = std::max(progress.generation + 1, origin_.now_ms);
  progress.cursor.clear();
  if (progress.is_being_read()) merge_.restart();
  if (server_cursor_ && server_cursor_->table == table) server_cursor_.reset();
  if (tables_[table].is_keyless) set_row_counts(table, RowCounts(progress.generation));
}

void ChangeDecoder::begin_snapshot(size_t table) {
  TableProgress& progress = position_.tables[table];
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

void ChangeDecoder::on_truncate(size_t table) {
  if (tables_[table].is_skipped) return lose_change(table);
  next_generation(table);
  position_.tables[table].is_cleanup_due = true;
}

void ChangeDecoder::write_chunk(Chunk& chunk) {
  TableProgress& progress = position_.tables[chunk.table];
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

void ChangeDecoder::end_reading(size_t table) {
  TableProgress& progress = position_.tables[table];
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

std::optional<size_t> ChangeDecoder::snapshot_table() const {
  if (server_cursor_) return server_cursor_->table;
  for (size_t table = 0; table < position_.tables.size(); ++table) {
    if (position_.tables[table].is_being_read() && !tables_[table].stop) return table;
  }
  return std::nullopt;
}

std::optional<size_t> ChangeDecoder::cleanup_table() const {
  for (size_t table = 0; table < position_.tables.size(); ++table) {
    if (position_.tables[table].is_cleanup_due) return table;
  }
  return std::nullopt;
}

void ChangeDecoder::delete_stale_row(size_t table, std::string_view key) {
  // After a restart, the cleanup precedes the first transaction of the stream.
  origin_.valid_from_us = position_.valid_from_us != 0 ? position_.valid_from_us : origin_.now_ms * 1000;
  append_event(batch_, {table, Operation::kDelete, key, key, "null", position_.tables[table].generation},
               tables_[table].source_fields, origin_);
}

void ChangeDecoder::end_cleanup(size_t table) {
  WEIR_ASSERT(position_.tables[table].is_cleanup_due, table);
  position_.tables[table].is_cleanup_due = false;
  position_.tables[table].has_older_rows = position_.tables[table].is_snapshotting;
}

}  // namespace weir::connect::cdc
