#include "weir/engine/table/table_records.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/client/produce.h"
#include "weir/columnar/expression/volatile.h"
#include "weir/record/builder.h"
#include "weir/sql/table_alteration.h"
#include "weir/streams/row_record.h"

namespace weir::engine {
namespace {

constexpr Duration kTableRequestTimeMax = 30s;
constexpr size_t kAlwaysAcceptedBytes = 1000;  // records up to this size are not checked against the topic's limit
// The overhead of a record: its slot in a vector that doubles, and its delivery.
constexpr size_t kRowRecordOverheadBytes = 2 * sizeof(RowRecord) + sizeof(client::Delivery);

bool changes_existing_rows(const sql::InsertRows& insert) {
  return insert.kind == sql::InsertRows::Kind::kUpdate || insert.kind == sql::InsertRows::Kind::kDelete;
}

// `old_key` is null for a new row. A change repeats the key of the row's record, which another producer may have written in
// another form. Any other key could go to another partition, and compaction would keep the old record.
Result<RowRecord> encode_table_row(const sql::InsertRows& insert, const TableEncoding& encoding,
                                   std::span<const columnar::Value> row, const columnar::Value* old_key) {
  const streams::RowEncoder& encoder = *encoding.registered.encoder;
  const bool is_delete = insert.kind == sql::InsertRows::Kind::kDelete;
  RowRecord record;
  record.partition = partition_of_row(*insert.table, row);
  if (old_key != nullptr && !old_key->is_null()) record.key = columnar::text_of(*old_key);
  WEIR_TRY(record.returned, returned_values(insert, row));
  if (encoding.has_key && !record.key) {
    WEIR_TRY(record.key, encoder.key(row));
    streams::set_schema_id(*record.key, encoding.registered.ids.key);
  }
  if (!is_delete || encoder.writes_change_events()) {
    WEIR_TRY(record.value, encoder.value(row));
    streams::set_schema_id(*record.value, encoding.registered.ids.value);
  }
  if (!encoder.writes_change_events()) return record;
  record.is_followed_by_tombstone = is_delete;
  record.value = is_delete ? encoder.change_event("d", *record.value, {}, encoding.now)
                           : encoder.change_event(old_key == nullptr ? "c" : "u", {}, *record.value, encoding.now);
  return record;
}

}  // namespace

size_t RowRecord::batch_bytes() const {
  return record::kHeaderBytes + record::BatchBuilder::record_bytes_max(bytes_of(key), bytes_of(value));
}

size_t RowRecord::returned_bytes() const { return row_memory_bytes(returned); }

size_t RowRecord::memory_bytes() const {
  return kRowRecordOverheadBytes + returned_bytes() + (key ? key->capacity() : 0) + (value ? value->capacity() : 0);
}

PartitionIndex RowRecord::partition_among(size_t count) const {
  return partition ? *partition : client::partition_of_key(bytes_of(key).value_or(ByteView()), count);
}

size_t row_memory_bytes(std::span<const columnar::Value> row) {
  size_t bytes = row.size_bytes();
  for (const columnar::Value& one : row) {
    if (const auto* const text = std::get_if<std::string>(&one.datum)) bytes += text->size();
  }
  return bytes;
}

Result<std::vector<columnar::Value>> returned_values(const sql::InsertRows& insert, std::span<const columnar::Value> row) {
  std::vector<columnar::Value> values;
  if (insert.returning.empty()) return values;
  columnar::BatchBuilder builder(insert.table->plan->schema);
  const size_t count = builder.schema()->fields.size();
  for (size_t i = 0; i < count; ++i)
    i + streams::kHiddenColumns < count ? builder.column(i).add_value(row[i]) : builder.column(i).add_null();
  builder.end_row();
  const columnar::Batch batch = builder.finish();
  columnar::HeldValues held;
  for (const columnar::ExpressionPtr& expression : insert.returning) {
    columnar::RowErrors errors;
    const columnar::ColumnPtr column = held.hold(expression->evaluate(batch, nullptr, errors));
    if (!errors.empty()) return fail(errors.front().state, errors.front().reason);
    values.push_back(column->value(0));
  }
  return values;
}

Task<Result<TableEncoding>> table_encoding(EngineContext* context, streams::SourceDefinition table) {
  Result<streams::RegisteredEncoder> made =
      co_await streams::table_encoder(&context->schemas, &table, context->patience(kTableRequestTimeMax));
  if (!made) co_return fail(made.error().within(fmt::format("cannot write to table \"{}\"", table.name)));
  const bool has_row_id = table.key.size() == 1 && table.schema->fields[table.key.front()].name == sql::kRowIdColumn;
  co_return TableEncoding{std::move(*made), !table.key.empty(), context->env.clock.wall_ms(),
                          has_row_id ? context->env.random.word() >> 16 : 0};
}

std::optional<PartitionIndex> partition_of_row(const sql::Object& table, std::span<const columnar::Value> row) {
  const sql::TableConstraints& options = *table.table;
  if (options.partition_by == 0) return std::nullopt;
  const std::string key =
      streams::record_key(*sql::stored_rows_of(table)->schema, row, std::span(table.key).first(options.partition_by));
  return client::partition_of_key(as_bytes(key), static_cast<size_t>(std::max(options.partitions, 1)));
}

Result<void> check_not_null(const sql::Object& table, size_t column, const columnar::Value& value) {
  const std::vector<bool>& required = table.table->required;
  if (column >= required.size() || !required[column] || !value.is_null()) return {};
  return fail(SqlState::kNotNullViolation,
              fmt::format("null value in column \"{}\" of relation \"{}\" violates not-null constraint",
                          table.plan->schema->fields[column].name, table.name));
}

Result<RowRecord> record_of_row(const sql::InsertRows& insert, TableEncoding& encoding, std::span<const columnar::Value> row) {
  if (changes_existing_rows(insert)) return encode_table_row(insert, encoding, row.first(row.size() - 1), &row.back());
  if (!insert.table->table->has_row_id) return encode_table_row(insert, encoding, row, nullptr);
  std::vector<columnar::Value> with_id(row.begin(), row.end());
  with_id.push_back({{columnar::TypeKind::kText},
                     fmt::format("{:012x}{:012x}{:08x}", encoding.now, encoding.row_id_random, encoding.row_ids++)});
  return encode_table_row(insert, encoding, with_id, nullptr);
}

Result<RowRecord> record_of_updated_row(const sql::InsertRows& insert, const TableEncoding& encoding,
                                        std::span<const columnar::Value> row, const columnar::Value& old_key) {
  return encode_table_row(insert, encoding, row, &old_key);
}

Result<size_t> for_each_table_row(const sql::InsertRows& insert, const columnar::Batch& found, FailedCell& failed,
                                  TableRowConsumer consume) {
  std::optional<Error> first_error;
  columnar::HeldValues held;
  std::vector<columnar::ColumnPtr> columns;
  columns.reserve(insert.columns.size());
  for (const columnar::ExpressionPtr& column : insert.columns) {
    columnar::RowErrors errors;
    columns.push_back(held.hold(columnar::evaluate_with_random_values(column, found, errors)));
    if (errors.empty() || (first_error && errors.front().row >= failed.row)) continue;
    first_error = Error(errors.front().state, errors.front().reason);
    failed = {errors.front().row, columns.size() - 1};
  }
  if (first_error) return fail(*first_error);
  size_t bytes = 0;
  std::vector<columnar::Value> row(columns.size());
  for (uint32_t i = 0; i < found.rows; ++i) {
    failed.row = i;
    for (size_t column = 0; column < row.size(); ++column) {
      row[column] = columns[column]->value(i);
      failed.column = column;
      WEIR_CHECK(check_not_null(*insert.table, column, row[column]));
    }
    failed.column.reset();
    WEIR_TRY(const size_t record_bytes, consume(i, row));
    bytes += record_bytes;
    if (!charge_memory(record_bytes)) break;
  }
  return bytes;
}

Result<size_t> append_row_records(const sql::InsertRows& insert, TableEncoding& encoding, const columnar::Batch& found,
                                  std::vector<RowRecord>& records, FailedCell& failed) {
  const auto append = [&](uint32_t, std::span<const columnar::Value> row) -> Result<size_t> {
    WEIR_TRY(RowRecord encoded, record_of_row(insert, encoding, row));
    return records.emplace_back(std::move(encoded)).memory_bytes();
  };
  return for_each_table_row(insert, found, failed, append);
}

Task<Result<void>> check_record_size(EngineContext* context, std::string topic, size_t batch_bytes, std::string row) {
  if (batch_bytes <= kAlwaysAcceptedBytes) co_return Result<void>();
  const std::optional<size_t> most =
      co_await client::batch_bytes_max(context->cluster, topic, context->patience(kTableRequestTimeMax));
  if (!most || batch_bytes <= *most) co_return Result<void>();
  co_return fail(SqlState::kProgramLimitExceeded, fmt::format("{} is too large: its record has {} bytes, and topic \"{}\" "
                                                              "accepts at most {} (max.message.bytes); no rows were written",
                                                              row, batch_bytes, topic, *most));
}

}  // namespace weir::engine
