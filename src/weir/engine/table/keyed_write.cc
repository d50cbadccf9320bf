#include "weir/engine/table/keyed_write.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/columnar/expression/volatile.h"
#include "weir/columnar/row.h"
#include "weir/engine/map_steps.h"
#include "weir/engine/query_error.h"
#include "weir/engine/table/table_caches.h"
#include "weir/sql/conflict_action.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/planner/access_plan.h"
#include "weir/sql/planner/key_intervals.h"
#include "weir/sql/table_alteration.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/plan_cost.h"
#include "weir/streams/view/snapshot_cursor.h"

namespace weir::engine {
namespace {

constexpr size_t kKeysPerLookup = 64;

// Fills `key_of_row` with positions in the result.
std::vector<ExistingRows::Key> distinct_row_keys(const sql::Object& table, std::span<const KeyedWrite::Row> rows,
                                                 std::vector<size_t>& key_of_row) {
  std::vector<std::pair<std::string, size_t>> sorted;
  sorted.reserve(rows.size());
  for (const KeyedWrite::Row& row : rows) sorted.emplace_back(primary_key_of(table, row), sorted.size());
  std::ranges::sort(sorted);
  std::vector<ExistingRows::Key> keys;
  for (auto& [bytes, row] : sorted) {
    if (keys.empty() || keys.back().bytes != bytes) keys.push_back({std::move(bytes)});
    key_of_row[row] = keys.size() - 1;
  }
  return keys;
}

const columnar::Column& hidden_column_of(const columnar::Batch& rows, streams::HiddenColumn column) {
  return *rows.columns[rows.columns.size() - streams::kHiddenColumns + static_cast<size_t>(column)];
}

Result<columnar::Value> value_for_only_row(const columnar::ExpressionPtr& expression, const columnar::Batch& row) {
  columnar::RowErrors errors;
  const columnar::ColumnPtr column = columnar::evaluate_with_random_values(expression, row, errors);
  if (!errors.empty()) return fail(errors.front().state, errors.front().reason);
  return column->value(0);
}

}  // namespace

void ExistingRows::forget_rows() {
  for (Key& key : keys_) key.rows = nullptr;
  next_ = found_ = bytes_ = 0;
}

void ExistingRows::add(columnar::Batch rows) {
  if (rows.rows == 0) return;
  const auto shared = std::make_shared<const columnar::Batch>(std::move(rows));
  std::string bytes;
  for (uint32_t row = 0; row < shared->rows; ++row) {
    bytes.clear();
    append_key(bytes, *shared, row, columns_);
    const auto key = std::ranges::lower_bound(keys_, bytes, {}, &Key::bytes);
    if (key == keys_.end() || key->bytes != bytes) continue;
    key->rows = shared;
    key->row = row;
    ++found_;
  }
  if (shared.use_count() > 1) bytes_ += streams::memory_bytes(*shared);
}

Result<bool> ExistingRows::read_next(const std::shared_ptr<const streams::ViewSnapshot>& snapshot) {
  std::vector<streams::KeyInterval> points;
  for (; next_ < keys_.size() && points.size() < kKeysPerLookup; ++next_)
    points.push_back({.begin = keys_[next_].bytes, .is_point = true});
  streams::SnapshotCursor cursor(snapshot, {.intervals = std::move(points)});
  while (!cursor.is_done()) {
    WEIR_TRY(columnar::Batch rows, cursor.next());
    add(std::move(rows));
  }
  return next_ < keys_.size();
}

std::string primary_key_of(const sql::Object& table, std::span<const columnar::Value> row) {
  std::string key;
  for (const size_t column : table.key) columnar::append_key(key, row[column]);
  return key;
}

std::optional<RowChange> RowChange::of(const sql::InsertRows& statement) {
  const sql::SelectRows& query = *statement.query;
  const streams::PlanPtr plan = with_cached_tables(query.plan, {statement.table->name});
  const streams::PlanNode* const leaf = mapped_view(*plan);
  if (leaf == nullptr || leaf->name != statement.table->name || query.limit || !has_cheap_steps(*plan) ||
      streams::may_compute_long(statement.columns))
    return std::nullopt;
  sql::AccessPlan access = sql::plan_access(query);
  if (access.readers.size() != 1) return std::nullopt;
  return RowChange{plan, std::move(access.readers.front().condition)};
}

std::optional<std::string> RowChange::key(const sql::Object& table) const {
  const auto is_key = [&](size_t column) { return std::ranges::count(table.key, column) > 0; };
  const std::vector<sql::KeyConjunction> alternatives =
      sql::key_conjunctions_of(condition, {*sql::stored_rows_of(table)->schema, is_key, {}, false});
  if (alternatives.size() != 1) return std::nullopt;
  std::string bytes;
  for (const size_t position : table.key) {
    const sql::KeyConjunction::Column* const column = alternatives.front().find(position);
    if (column == nullptr || !column->has_single_values || column->ranges->size() != 1) return std::nullopt;
    bytes += column->ranges->front().begin;
  }
  return bytes;
}

KeyedWrite::KeyedWrite(const sql::InsertRows& statement, std::span<const Row> rows)
    : statement_(statement),
      rows_(rows),
      key_of_row_(rows.size()),
      existing_(statement.table->key, distinct_row_keys(*statement.table, rows, key_of_row_)) {}

KeyedWrite::KeyedWrite(const sql::InsertRows& statement, const RowChange& change, std::string key)
    : statement_(statement), change_(&change), key_of_row_(1), existing_(statement.table->key, {{std::move(key)}}) {}

bool KeyedWrite::reads_values() const {
  return existing_.found() > 0 && (change_ != nullptr || statement_.on_conflict->kind == sql::ConflictAction::Kind::kUpdate);
}

bool KeyedWrite::is_fast() const {
  const sql::ConflictAction* const action = statement_.on_conflict.get();
  return !streams::may_compute_long(statement_.returning) &&
         (action == nullptr ||
          (!streams::may_compute_long(action->columns) && !streams::may_compute_long({&action->condition, 1})));
}

void KeyedWrite::restart() {
  std::ranges::replace(states_, KeyState::kHasRecord, KeyState::kOpen);
  records_.clear();
  row_of_record_.clear();
  next_ = bytes_ = 0;
}

Result<void> KeyedWrite::add_next(TableEncoding& encoding) {
  const size_t row = next_++;
  const size_t key = key_of_row_[row];
  if (states_[key] == KeyState::kStored) return {};
  WEIR_TRY(std::optional<RowRecord> record,
           change_ != nullptr ? changed_record(existing_.keys()[key], encoding) : inserted_record(rows_[row], key, encoding));
  if (!record) return {};
  states_[key] = KeyState::kHasRecord;
  bytes_ += records_.emplace_back(std::move(*record)).memory_bytes();
  row_of_record_.push_back(row);
  return {};
}

Result<std::optional<RowRecord>> KeyedWrite::changed_record(const ExistingRows::Key& old, TableEncoding& encoding) const {
  if (old.rows == nullptr) return std::nullopt;
  WEIR_TRY(const columnar::Batch found,
           apply_map_steps(*change_->plan, old.rows->rows == 1 ? *old.rows : pick(*old.rows, {&old.row, 1})));
  if (found.rows == 0) return std::nullopt;
  std::vector<RowRecord> records;
  FailedCell failed;
  WEIR_CHECK(append_row_records(statement_, encoding, found, records, failed));
  return std::move(records.front());
}

Result<std::optional<RowRecord>> KeyedWrite::inserted_record(const Row& row, size_t key, TableEncoding& encoding) const {
  const ExistingRows::Key& old = existing_.keys()[key];
  const bool is_repeated = states_[key] == KeyState::kHasRecord;
  if (old.rows == nullptr && !is_repeated) return record_of_row(statement_, encoding, row);
  switch (statement_.on_conflict->kind) {
    case sql::ConflictAction::Kind::kFail: return fail(duplicate_key_error(statement_, row));
    case sql::ConflictAction::Kind::kSkip: return std::nullopt;
    case sql::ConflictAction::Kind::kUpdate: break;
  }
  if (!is_repeated) return updated_record(row, old, encoding);
  return fail(query_error(SqlState::kCardinalityViolation, "ON CONFLICT DO UPDATE command cannot affect row a second time",
                          "Give each key only once."));
}

Result<std::optional<RowRecord>> KeyedWrite::updated_record(const Row& row, const ExistingRows::Key& old,
                                                            const TableEncoding& encoding) const {
  const sql::ConflictAction& action = *statement_.on_conflict;
  columnar::BatchBuilder builder(action.input);
  for (size_t i = 0; i < row.size(); ++i) {
    builder.column(i).add_value(row[i]);
    builder.column(row.size() + i).add_from(*old.rows->columns[i], old.row);
  }
  builder.end_row();
  const columnar::Batch both = builder.finish();
  if (action.condition != nullptr) {
    WEIR_TRY(const columnar::Value matches, value_for_only_row(action.condition, both));
    if (matches.is_null() || !std::get<bool>(matches.datum)) return std::nullopt;
  }
  Row updated;
  for (const columnar::ExpressionPtr& column : action.columns) {
    WEIR_TRY(updated.emplace_back(), value_for_only_row(column, both));
    if (!charge_memory(row_memory_bytes({&updated.back(), 1}))) return std::nullopt;  // the statement is canceled
  }
  for (size_t i = 0; i < updated.size(); ++i) WEIR_CHECK(check_not_null(*statement_.table, i, updated[i]));
  return record_of_updated_row(statement_, encoding, updated,
                               hidden_column_of(*old.rows, streams::HiddenColumn::kKey).value(old.row));
}

bool KeyedWrite::covers_all_keys(size_t partitions) const {
  if (records_.size() < key_of_row_.size()) return false;
  for (size_t i = 0; i < records_.size(); ++i) {
    const ExistingRows::Key& old = existing_.keys()[key_of_record(i)];
    if (old.rows == nullptr) continue;
    const auto partition = hidden_column_of(*old.rows, streams::HiddenColumn::kPartition).get<int32_t>(old.row);
    if (partition != records_[i].partition_among(partitions).value()) return false;
  }
  return true;
}

size_t KeyedWrite::keep_stored() {
  const size_t before = stored_.size();
  for (size_t i = 0; i < records_.size(); ++i) {
    if (!records_[i].stored) continue;
    states_[key_of_record(i)] = KeyState::kStored;
    stored_bytes_ += stored_.emplace_back(row_of_record_[i], std::move(records_[i])).second.memory_bytes();
  }
  restart();
  return stored_.size() - before;
}

std::vector<RowRecord> KeyedWrite::take_stored() {
  std::ranges::sort(stored_, {}, [](const auto& one) { return one.first; });
  std::vector<RowRecord> records;
  records.reserve(stored_.size());
  for (auto& [row, record] : std::exchange(stored_, {})) records.push_back(std::move(record));
  return records;
}

Error duplicate_key_error(const sql::InsertRows& statement, std::span<const columnar::Value> row) {
  const std::string summary =
      fmt::format("duplicate key value violates unique constraint \"{}\"", statement.on_conflict->constraint);
  if (row.empty()) return query_error(SqlState::kUniqueViolation, summary, "");
  std::vector<std::string> names;
  std::vector<std::string> values;
  for (const size_t column : statement.table->key) {
    names.push_back(sql::print_name(statement.table->plan->schema->fields[column].name));
    values.push_back(columnar::text_of(row[column]));
  }
  return query_error(SqlState::kUniqueViolation, summary,
                     fmt::format("Key ({})=({}) already exists.", fmt::join(names, ", "), fmt::join(values, ", ")));
}

}  // namespace weir::engine
