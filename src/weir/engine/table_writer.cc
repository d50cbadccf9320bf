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
constexpr size_t kSurelyTaken = 1000;  // a record: no topic is asked whether it takes it

using Row = std::vector<columnar::Value>;

// What the table's columns get of the rows that a query gave.
Result<std::vector<Row>> rows_for(const sql::InsertRows& insert, const ViewRows& found) {
  std::vector<Row> rows;
  columnar::BatchBuilder builder(std::make_shared<const columnar::Schema>(found.schema));
  for (size_t row = 0; row < found.rows.size(); ++row) {
    for (size_t column = 0; column < found.rows[row].size(); ++column) builder.column(column).add_value(found.rows[row][column]);
    builder.end_row();
    if (!builder.is_full() && row + 1 < found.rows.size()) continue;
    const columnar::Batch batch = builder.finish();
    columnar::RowErrors errors;
    std::vector<columnar::ColumnPtr> columns;
    for (const columnar::ExpressionPtr& column : insert.columns) columns.push_back(column->evaluate(batch, nullptr, errors));
    if (!errors.empty()) return fail(ErrorCode::kInvalidArgument, errors.front().reason);
    for (uint32_t i = 0; i < batch.rows; ++i) {
      Row& made = rows.emplace_back();
      for (const columnar::ColumnPtr& column : columns) made.push_back(column->value(i));
    }
  }
  return rows;
}

Result<void> check_required(const sql::InsertRows& insert, const std::vector<Row>& rows) {
  const std::vector<bool>& required = insert.table->table->required;
  for (const Row& row : rows) {
    for (size_t i = 0; i < row.size(); ++i) {
      if (!required[i] || !row[i].is_null()) continue;
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("column \"{}\" of \"{}\" cannot be NULL, and the query gives a row where it is",
                              insert.table->plan->schema->fields[i].name, insert.table->name));
    }
  }
  return {};
}

size_t bytes_of(const RowRecord& record) {
  const auto bytes = [](const std::optional<std::string>& text) { return text ? std::optional(as_bytes(*text)) : std::nullopt; };
  return record::kHeaderBytes + record::BatchBuilder::record_bytes_max(bytes(record.key), bytes(record.value));
}

// Of rows that the topic would refuse, none may be stored.
Task<Result<void>> check_sizes(client::Cluster* cluster, std::string topic, const std::vector<RowRecord>* records,
                               client::Patience patience) {
  const auto largest = std::ranges::max_element(*records, {}, bytes_of);
  if (largest == records->end() || bytes_of(*largest) <= kSurelyTaken) co_return Result<void>();
  const std::optional<size_t> most = co_await client::batch_bytes_max(*cluster, topic, patience);
  if (!most || bytes_of(*largest) <= *most) co_return Result<void>();
  co_return fail(
      ErrorCode::kInvalidArgument,
      fmt::format("row {} makes a record of {} bytes, and topic \"{}\" takes {} (max.message.bytes): no row was written",
                  largest - records->begin() + 1, bytes_of(*largest), topic, *most));
}

}  // namespace

Task<Result<void>> TableWriter::write_records(std::string topic, std::vector<RowRecord> records) {
  if (producer_ == nullptr) {
    producer_ = std::make_unique<client::Producer>(
        context_.cluster,
        client::ProducerOptions{.linger = 0ms, .batch_bytes = kInsertBatchBytes, .delivery_timeout = kStoreTimeMax});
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

Task<Result<StatementResult>> TableWriter::write_rows(const sql::InsertRows* insert, const Questions* questions) {
  using Kind = sql::InsertRows::Kind;
  const int64_t share = insert->kind == Kind::kInsert ? 1 : kInsertsMax;
  WEIR_CO_CHECK(co_await writing_.acquire(context_.env.executor, share, Deadline::never(), context_.stop.token()));
  const Result<uint64_t> written = co_await write_rows_now(insert, questions);
  writing_.release(share);
  if (!written) co_return fail(written.error());
  const std::string_view tag = insert->kind == Kind::kInsert ? "INSERT 0" : insert->kind == Kind::kUpdate ? "UPDATE" : "DELETE";
  co_return StatementResult{.tag = fmt::format("{} {}", tag, *written), .text = ""};
}

Task<Result<uint64_t>> TableWriter::write_rows_now(const sql::InsertRows* insert, const Questions* questions) {
  std::vector<Row> rows = insert->rows;
  if (insert->query) {
    WEIR_CO_TRY(const ViewRows found, co_await finder_.answer(&*insert->query, questions));
    WEIR_CO_TRY(rows, rows_for(*insert, found));
    WEIR_CO_CHECK(check_required(*insert, rows));
  }
  const streams::SourceDefinition* const table = store_.objects().definitions.source(insert->table->name);
  // Somebody else may have dropped it, or made another one.
  if (table == nullptr || *table->schema != *insert->table->plan->schema || table->topic != insert->table->topic)
    co_return fail(ErrorCode::kNotFound, fmt::format("table \"{}\" does not exist any more", insert->table->name));
  std::vector<RowRecord> records;
  for (const Row& row : rows) {
    RowRecord& record = records.emplace_back();
    if (!table->key.empty()) record.key = streams::record_key(*table->schema, row, table->key);
    if (insert->kind != sql::InsertRows::Kind::kDelete) record.value = streams::record_value(*table->schema, row);
  }
  WEIR_CO_CHECK(co_await write_records(table->topic, std::move(records)));
  co_return rows.size();
}

Task<void> TableWriter::close() {
  if (producer_ != nullptr) co_await producer_->close();
}

}  // namespace weir::engine
