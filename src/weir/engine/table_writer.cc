#include "weir/engine/table_writer.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/client/produce.h"
#include "weir/record/builder.h"
#include "weir/streams/encode/registration.h"

namespace weir::engine {
namespace {

constexpr Duration kStoreTimeMax = 30s;
constexpr size_t kInsertBatchBytes = 256 << 10;
constexpr size_t kAlwaysAcceptedBytes = 1000;  // records up to this size are not checked against the topic's limit
// The overhead of a record: its slot in a vector that doubles, and its delivery.
constexpr size_t kRowRecordOverheadBytes = 2 * sizeof(RowRecord) + sizeof(client::Delivery);

using Row = std::vector<columnar::Value>;

// How one statement encodes its rows.
struct TableEncoding {
  streams::RegisteredEncoder registered;
  bool has_key = false;
  TimestampMs now = 0;
};

bool changes_existing_rows(const sql::InsertRows& insert) {
  return insert.kind == sql::InsertRows::Kind::kUpdate || insert.kind == sql::InsertRows::Kind::kDelete;
}

Task<Result<TableEncoding>> table_encoding(EngineContext* context, streams::SourceDefinition table) {
  streams::RowLayout layout{
      .name = table.name, .topic = table.topic, .schema = table.schema, .columns = table.declared, .is_table = true};
  if (!table.key.empty()) layout.key = table.key;
  streams::RecordFormat format = table.format != nullptr ? *table.format : streams::RecordFormat();
  Result<streams::RegisteredEncoder> made =
      co_await streams::table_encoder(context->schemas, std::move(format), std::move(layout), context->patience(kStoreTimeMax));
  if (!made) co_return fail(made.error().within(fmt::format("cannot write to table \"{}\"", table.name)));
  co_return TableEncoding{std::move(*made), !table.key.empty(), context->env.clock.wall_ms()};
}

// UPDATE and DELETE repeat the key of the row's record, which another producer may have written in another form. Any other key
// could go to another partition, and compaction would keep the old record.
Result<RowRecord> record_of_row(const sql::InsertRows& insert, const TableEncoding& encoding,
                                std::span<const columnar::Value> row) {
  const streams::RowEncoder& encoder = *encoding.registered.encoder;
  const bool is_delete = insert.kind == sql::InsertRows::Kind::kDelete;
  RowRecord record;
  if (changes_existing_rows(insert)) {
    if (!row.back().is_null()) record.key = columnar::text_of(row.back());
    row = row.first(row.size() - 1);
  }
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
                           : encoder.change_event(changes_existing_rows(insert) ? "u" : "c", {}, *record.value, encoding.now);
  return record;
}

// Appends a record for each row of the query, and returns their memory size.
Result<size_t> append_row_records(const sql::InsertRows& insert, const TableEncoding& encoding, const columnar::Batch& found,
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
      const std::vector<bool>& required = insert.table->table->required;
      if (column >= required.size() || !required[column] || !row[column].is_null()) continue;
      return fail(SqlState::kNotNullViolation,
                  fmt::format("null value in column \"{}\" of relation \"{}\" violates not-null constraint",
                              insert.table->plan->schema->fields[column].name, insert.table->name));
    }
    WEIR_TRY(RowRecord encoded, record_of_row(insert, encoding, row));
    const RowRecord& record = records.emplace_back(std::move(encoded));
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
    client::OutRecord out{.topic = topic,
                          .partition = std::nullopt,
                          .key = record.key ? std::optional(as_bytes(*record.key)) : std::nullopt,
                          .value = record.value ? std::optional(as_bytes(*record.value)) : std::nullopt,
                          .headers = {}};
    Result<client::Delivery> sent = co_await producer_->send(out, patience);
    if (sent && record.is_followed_by_tombstone) {
      out.value.reset();
      sent = co_await producer_->send(out, patience);
    }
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

Result<streams::SourceDefinition> TableWriter::definition_of(const sql::InsertRows& insert) const {
  const streams::SourceDefinition* const table = store_.objects().definitions.source(insert.table->name);
  if (table != nullptr && *table->schema == *insert.table->plan->schema && table->topic == insert.table->topic) return *table;
  return fail(Error(ErrorCode::kNotFound, fmt::format("table \"{}\" no longer exists", insert.table->name))
                  .with(SqlState::kUndefinedTable));
}

Task<Result<uint64_t>> TableWriter::write_rows_locked(const sql::InsertRows* insert, const PreparedQueries* queries,
                                                      QueryControl* control, std::string* warning) {
  WEIR_CO_TRY(const streams::SourceDefinition table, definition_of(*insert));
  WEIR_CO_TRY(const TableEncoding encoding, co_await table_encoding(&context_, table));
  const uint64_t earlier_bytes = control->result_bytes();
  std::vector<RowRecord> records;
  if (insert->query) {
    const auto append = [&](const columnar::Batch& found) { return append_row_records(*insert, encoding, found, records); };
    WEIR_CO_TRY(*warning, co_await select_runner_.stream_rows(&*insert->query, queries, control, append));
    // Another session may have dropped or replaced the table meanwhile.
    WEIR_CO_TRY(const streams::SourceDefinition now, definition_of(*insert));
    if (now.key != table.key || streams::format_text(now.format.get()) != streams::format_text(table.format.get()))
      co_return fail(SqlState::kObjectNotInPrerequisiteState,
                     fmt::format("table \"{}\" was replaced; no rows were written", insert->table->name));
  } else {
    for (const Row& row : insert->rows) {
      WEIR_CO_TRY(RowRecord record, record_of_row(*insert, encoding, row));
      records.push_back(std::move(record));
    }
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
