#include "weir/connect/cdc/postgres/change_decoder.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/connect/cdc/column_lists.h"
#include "weir/connect/cdc/completeness.h"
#include "weir/postgres/replication.h"

namespace weir::connect::cdc {
namespace {

using MessageKind = PgoutputMessage::Kind;

constexpr int64_t kEpoch2000Us = postgres::kEpoch2000Ms * 1000;

bool is_unchanged_toast(const Datum& datum) { return datum.kind == Datum::Kind::kUnchanged; }

size_t stored_size(uint32_t size) { return size == SourceBatch::kNull ? 0 : size; }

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
  replace_tables(std::move(tables), [&](size_t table) { observe_table(table, std::ranges::contains(extended, table)); });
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
      set_commit_time(std::clamp<int64_t>(message_.commit_time_us, -kEpoch2000Us, INT64_MAX / 2) + kEpoch2000Us);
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

void ChangeDecoder::write_row_change(size_t table, const Relation& relation) {
  const RowFormat& format = *relation.format;
  const Tuple& row = message_.new_row;
  const std::optional<Operation> operation =
      begin_row_change(table, format, message_.has_old_row ? &message_.old_row : nullptr,
                       message_.kind == MessageKind::kDelete ? nullptr : &row, message_.is_old_row_whole);
  if (!operation) return;
  WEIR_ASSERT(row.size() == format.fields.size(), row.size(), format.fields.size());
  // An UPDATE has no old row unless its key has changed.
  const Operation written = message_.kind == MessageKind::kUpdate && !message_.has_old_row ? Operation::kUpdate : *operation;
  if (std::ranges::any_of(row, is_unchanged_toast)) return defer(relation, written);
  format.write_row(after_, row);
  write(table, written, key_, before_, after_);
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
  WEIR_ASSERT(!row.missing.empty(), row.table);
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

// The rows of such a table are a multiset, so the rows of a snapshot and the changes that it does not see can be counted in any
// order.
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

}  // namespace weir::connect::cdc
