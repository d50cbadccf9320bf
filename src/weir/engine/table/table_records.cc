#include "weir/engine/table/table_records.h"

#include <utility>

#include <fmt/format.h>

#include "weir/client/produce.h"
#include "weir/client/producer.h"
#include "weir/columnar/expression/volatile.h"
#include "weir/record/builder.h"

namespace weir::engine {
namespace {

constexpr Duration kTableRequestTimeMax = 30s;
constexpr size_t kAlwaysAcceptedBytes = 1000;  // records up to this size are not checked against the topic's limit
// The overhead of a record: its slot in a vector that doubles, and its delivery.
constexpr size_t kRowRecordOverheadBytes = 2 * sizeof(RowRecord) + sizeof(client::Delivery);

bool changes_existing_rows(const sql::InsertRows& insert) {
  return insert.kind == sql::InsertRows::Kind::kUpdate || insert.kind == sql::InsertRows::Kind::kDelete;
}

}  // namespace

size_t RowRecord::batch_bytes() const {
  return record::kHeaderBytes + record::BatchBuilder::record_bytes_max(bytes_of(key), bytes_of(value));
}

size_t RowRecord::returned_bytes() const {
  size_t bytes = returned.size() * sizeof(columnar::Value);
  for (const columnar::Value& one : returned) {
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
  co_return TableEncoding{std::move(*made), !table.key.empty(), context->env.clock.wall_ms(), context->env.random.word() >> 16};
}

// UPDATE and DELETE repeat the key of the row's record, which another producer may have written in another form. Any other key
// could go to another partition, and compaction would keep the old record.
Result<RowRecord> record_of_row(const sql::InsertRows& insert, TableEncoding& encoding, std::span<const columnar::Value> row) {
  const streams::RowEncoder& encoder = *encoding.registered.encoder;
  const bool is_delete = insert.kind == sql::InsertRows::Kind::kDelete;
  const bool is_new =
      !changes_existing_rows(insert) || (insert.on_conflict != sql::InsertRows::OnConflict::kNone && row.back().is_null());
  RowRecord record;
  if (changes_existing_rows(insert)) {
    if (!row.back().is_null()) record.key = columnar::text_of(row.back());
    row = row.first(row.size() - 1);
  }
  std::vector<columnar::Value> with_id;
  if (insert.table->table->has_row_id && !changes_existing_rows(insert)) {
    with_id.assign(row.begin(), row.end());
    with_id.push_back({{columnar::TypeKind::kText},
                       fmt::format("{:012x}{:012x}{:08x}", encoding.now, encoding.row_id_random, encoding.row_ids++)});
    row = with_id;
  }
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
                           : encoder.change_event(is_new ? "c" : "u", {}, *record.value, encoding.now);
  return record;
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
    failed = {i};
    for (size_t column = 0; column < row.size(); ++column) {
      row[column] = columns[column]->value(i);
      const std::vector<bool>& required = insert.table->table->required;
      if (column >= required.size() || !required[column] || !row[column].is_null()) continue;
      failed.column = column;
      return fail(SqlState::kNotNullViolation,
                  fmt::format("null value in column \"{}\" of relation \"{}\" violates not-null constraint",
                              insert.table->plan->schema->fields[column].name, insert.table->name));
    }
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
    const RowRecord& record = records.emplace_back(std::move(encoded));
    return kRowRecordOverheadBytes + record.returned_bytes() + (record.key ? record.key->capacity() : 0) +
           (record.value ? record.value->capacity() : 0);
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
