#include "weir/engine/table_writer.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/client/produce.h"
#include "weir/record/builder.h"
#include "weir/streams/row_record.h"

namespace weir::engine {
namespace {

constexpr Duration kStoreTimeMax = 30s;
constexpr size_t kInsertBatchBytes = 256 << 10;
constexpr size_t kAlwaysAcceptedBytes = 1000;  // records up to this size are not checked against the topic's limit
// The overhead of a record: its slot in a vector that doubles, and its delivery.
constexpr size_t kRowRecordOverheadBytes = 2 * sizeof(RowRecord) + sizeof(client::Delivery);

using Row = std::vector<columnar::Value>;

RowRecord record_of_row(const sql::InsertRows& insert, const std::vector<size_t>& key, const Row& row) {
  const columnar::Schema& schema = *insert.table->plan->schema;
  RowRecord record;
  if (!key.empty()) record.key = streams::record_key(schema, row, key);
  if (insert.kind != sql::InsertRows::Kind::kDelete) record.value = streams::table_record_value(schema, row);
  return record;
}

// Appends a record for each row of the query, and returns their memory size.
Result<size_t> append_row_records(const sql::InsertRows& insert, const std::vector<size_t>& key, const columnar::Batch& found,
                                  std::vector<RowRecord>& records) {
  columnar::RowErrors errors;
  columnar::HeldValues held;
  std::vector<columnar::ColumnPtr> columns;
  columns.reserve(insert.columns.size());
  for (const columnar::ExpressionPtr& column : insert.columns)
    columns.push_back(held.hold(column->evaluate(found, nullptr, errors)));
  if (!errors.empty()) return fail(errors.front().state, errors.front().reason);
  size_t bytes = 0;
  Row row(columns.size());
  for (uint32_t i = 0; i < found.rows; ++i) {
    for (size_t column = 0; column < row.size(); ++column) {
      row[column] = columns[column]->value(i);
      if (!insert.table->table->required[column] || !row[column].is_null()) continue;
      return fail(SqlState::kNotNullViolation,
                  fmt::format("null value in column \"{}\" of relation \"{}\" violates not-null constraint",
                              insert.table->plan->schema->fields[column].name, insert.table->name));
    }
    const RowRecord& record = records.emplace_back(record_of_row(insert, key, row));
    const size_t record_bytes =
        kRowRecordOverheadBytes + (record.key ? record.key->capacity() : 0) + (record.value ? record.value->capacity() : 0);
    bytes += record_bytes;
    if (!charge_memory(record_bytes)) break;
  }
  return bytes;
}

size_t bytes_of(const RowRecord& record) {
  const auto bytes = [](const std::optional<std::string>& text) { return text ? std::optional(as_bytes(*text)) : std::nullopt; };
  return record::kHeaderBytes + record::BatchBuilder::record_bytes_max(bytes(record.key), bytes(record.value));
}

// Checks sizes in advance, so that no row is written if the topic would reject any of them.
Task<Result<void>> check_sizes(client::Cluster* cluster, std::string topic, const std::vector<RowRecord>* records,
                               client::Patience patience) {
  const auto largest = std::ranges::max_element(*records, {}, bytes_of);
  if (largest == records->end() || bytes_of(*largest) <= kAlwaysAcceptedBytes) co_return Result<void>();
  const std::optional<size_t> most = co_await client::batch_bytes_max(*cluster, topic, patience);
  if (!most || bytes_of(*largest) <= *most) co_return Result<void>();
  co_return fail(SqlState::kProgramLimitExceeded, fmt::format("row {} is too large: its record has {} bytes, and topic \"{}\" "
                                                              "accepts at most {} (max.message.bytes); no rows were written",
                                                              largest - records->begin() + 1, bytes_of(*largest), topic, *most));
}

}  // namespace

Task<Result<void>> TableWriter::write_records(std::string topic, std::vector<RowRecord> records) {
  if (producer_ == nullptr) {
    producer_ = std::make_unique<client::Producer>(
        context_.cluster, client::ProducerOptions{.linger = 0ms,
                                                  .batch_bytes = kInsertBatchBytes,
                                                  .delivery_timeout = kStoreTimeMax,
                                                  .on_deleted_topic = client::ProducerOptions::OnDeletedTopic::kFail});
  }
  const client::Patience patience = context_.patience(2 * kStoreTimeMax);
  WEIR_CO_CHECK(co_await check_sizes(&context_.cluster, topic, &records, patience));
  std::vector<client::Delivery> deliveries;
  Result<void> outcome;
  for (const RowRecord& record : records) {
    const client::OutRecord out{.topic = topic,
                                .partition = std::nullopt,
                                .key = record.key ? std::optional(as_bytes(*record.key)) : std::nullopt,
                                .value = record.value ? std::optional(as_bytes(*record.value)) : std::nullopt,
                                .headers = {}};
    Result<client::Delivery> sent = co_await producer_->send(out, patience);
    if (!sent) {
      outcome = fail(sent.error());
      break;
    }
    deliveries.push_back(std::move(*sent));
  }
  size_t stored = 0;
  for (client::Delivery& delivery : deliveries) {
    const Result<client::Stored> one = co_await delivery.wait(context_.env.executor, patience);
    if (one) ++stored;
    if (!one && outcome) outcome = fail(one.error());
  }
  if (outcome || stored == 0) co_return outcome;
  co_return fail(outcome.error().within(fmt::format("{} of {} rows were stored", stored, records.size())));
}

Task<Result<StatementResult>> TableWriter::write_rows(const sql::InsertRows* insert, const PreparedQueries* queries,
                                                      QueryControl* control) {
  using Kind = sql::InsertRows::Kind;
  const int64_t share = insert->kind == Kind::kInsert ? 1 : kInsertsMax;
  const Result<void> acquired = co_await writing_.acquire(context_.env.executor, share, Deadline::never(), control->token());
  if (!acquired) {
    WEIR_CO_CHECK(control->check());
    co_return fail(acquired.error());
  }
  std::string warning;
  const Result<uint64_t> written = co_await write_rows_locked(insert, queries, control, &warning);
  writing_.release(share);
  if (!written) co_return fail(written.error());
  const std::string_view tag = insert->kind == Kind::kInsert ? "INSERT 0" : insert->kind == Kind::kUpdate ? "UPDATE" : "DELETE";
  co_return StatementResult{.tag = fmt::format("{} {}", tag, *written), .text = "", .warning = std::move(warning)};
}

Result<std::vector<size_t>> TableWriter::key_of(const sql::InsertRows& insert) const {
  const streams::SourceDefinition* const table = store_.objects().definitions.source(insert.table->name);
  if (table != nullptr && *table->schema == *insert.table->plan->schema && table->topic == insert.table->topic) return table->key;
  return fail(Error(ErrorCode::kNotFound, fmt::format("table \"{}\" no longer exists", insert.table->name))
                  .with(SqlState::kUndefinedTable));
}

Task<Result<uint64_t>> TableWriter::write_rows_locked(const sql::InsertRows* insert, const PreparedQueries* queries,
                                                      QueryControl* control, std::string* warning) {
  WEIR_CO_TRY(const std::vector<size_t> key, key_of(*insert));
  const uint64_t earlier_bytes = control->result_bytes();
  std::vector<RowRecord> records;
  if (insert->query) {
    const auto append = [&](const columnar::Batch& found) { return append_row_records(*insert, key, found, records); };
    WEIR_CO_TRY(*warning, co_await select_runner_.stream_rows(&*insert->query, queries, control, append));
    // Another session may have dropped or replaced the table meanwhile.
    WEIR_CO_TRY(const std::vector<size_t> key_now, key_of(*insert));
    if (key_now != key)
      co_return fail(SqlState::kObjectNotInPrerequisiteState,
                     fmt::format("table \"{}\" was replaced; no rows were written", insert->table->name));
  } else {
    for (const Row& row : insert->rows) records.push_back(record_of_row(*insert, key, row));
  }
  WEIR_CO_CHECK(control->check());
  control->exempt_from_budget();
  const size_t count = records.size();
  WEIR_CO_CHECK(co_await write_records(insert->table->topic, std::move(records)));
  control->set_result_bytes(earlier_bytes);
  co_return count;
}

Task<void> TableWriter::close() {
  if (producer_ != nullptr) co_await producer_->close();
}

}  // namespace weir::engine
