#include "weir/engine/table/table_copy.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <tuple>
#include <unordered_set>
#include <utility>

#include <fmt/format.h>

#include "weir/client/admin.h"
#include "weir/client/consumer.h"
#include "weir/client/transaction.h"
#include "weir/engine/query_error.h"

namespace weir::engine {
namespace {

constexpr size_t kCopyBatchBytes = 256 << 10;
// A transaction that a crash leaves open hides the later records of its topic until it times out, so the timeout is short.
constexpr Duration kCopyTimeoutMin = 30s;
constexpr Duration kCopyTimeoutMax = 900s;  // the default of transaction.max.timeout.ms
constexpr size_t kCopyBytesPerSecondMin = 2 << 20;
constexpr Duration kCopyEndTimeMax = 30s;  // for the commit or the abort
constexpr Duration kCopyMarkerWaitMax = 5s;
constexpr Duration kCopyPollInterval = 20ms;

Task<Result<void>> send_copied(client::Transaction* transaction, const CopyInput* copy, client::Patience patience) {
  WEIR_CO_CHECK(co_await transaction->begin(patience));
  for (const CopyInput::Records& records : copy->records) {
    WEIR_ASSERT(records.sizes.size() % 2 == 0, records.sizes.size());
    ByteView rest = as_bytes(records.bytes);
    const auto take = [&](int32_t size) -> std::optional<ByteView> {
      if (size < 0) return std::nullopt;
      return std::exchange(rest, rest.subspan(static_cast<size_t>(size))).first(static_cast<size_t>(size));
    };
    for (size_t i = 0; i < records.sizes.size(); i += 2) {
      client::OutRecord out{.topic = copy->target->topic};
      if (!records.partitions.empty()) out.partition = PartitionIndex(records.partitions[i / 2]);
      out.key = take(records.sizes[i]);
      out.value = take(records.sizes[i + 1]);
      const Result<client::Delivery> sent = co_await transaction->send(out, patience);
      if (sent) continue;
      WEIR_CO_CHECK(co_await transaction->flush(patience));  // reports the first failure
      co_return fail(sent.error());
    }
  }
  co_return co_await transaction->flush(patience);
}

using RecordKeys = std::unordered_set<std::string_view>;

void add_record_keys(const CopyInput::Records& records, RecordKeys& keys) {
  std::string_view rest = records.bytes;
  for (size_t i = 0; i < records.sizes.size(); ++i) {
    const auto size = static_cast<size_t>(std::max(records.sizes[i], 0));
    if (i % 2 == 0) keys.insert(rest.substr(0, size));
    rest.remove_prefix(size);
  }
}

// Counts the records with one of `keys` from the assigned offsets to at least `ends`, including those of open transactions.
Task<Result<uint64_t>> count_records_of_keys(EngineContext* context, client::Consumer* consumer, std::string topic,
                                             std::vector<client::PartitionOffset> ends, const RecordKeys* keys,
                                             client::Patience patience) {
  runtime::Executor& executor = context->env.executor;
  uint64_t count = 0;
  while (!ends.empty()) {
    if (executor.now() >= patience.deadline.when)
      co_return fail(ErrorCode::kRequestTimedOut, "the records of concurrent writers could not be read in time");
    const client::Patience briefly{Deadline::at(executor.now() + kCopyPollInterval), patience.stop};
    WEIR_CO_TRY(const std::optional<client::ConsumedBatch> batch, co_await consumer->poll(briefly));
    for (size_t i = 0; batch && i < batch->records.size(); ++i)
      count += keys->count(as_text(batch->records[i].key.value_or(ByteView())));
    std::erase_if(ends, [&](const client::PartitionOffset& end) {
      return consumer->position(topic, end.partition).value_or(kNoOffset) >= end.offset;
    });
  }
  co_return count;
}

// Call it when the open transaction has all `count` records. From then on, conditional writers of their keys wait for its end.
Task<Result<bool>> has_other_writer(EngineContext* context, const CopyInput* copy, const streams::EndOffsets* read_ends,
                                    uint64_t count, QueryControl* control, client::Patience patience) {
  constexpr size_t kRecordKeyBytes = 48;  // a node of the set, and its bucket
  const std::string& topic = copy->target->topic;
  client::Admin admin(context->cluster);
  WEIR_CO_TRY(std::vector<client::PartitionOffset> ends, co_await admin.list_offsets(topic, {}, client::kLatest, patience));
  const auto start_of = [&](const client::PartitionOffset& end) {
    return streams::end_offset_of(*read_ends, end.partition).value();
  };
  std::erase_if(ends, [&](const client::PartitionOffset& end) { return end.offset.value() <= start_of(end); });
  int64_t offsets = 0;
  for (const client::PartitionOffset& end : ends) offsets += end.offset.value() - start_of(end);
  if (std::cmp_equal(offsets, count)) co_return false;
  control->set_result_bytes(control->result_bytes() + count * kRecordKeyBytes);
  RecordKeys keys;
  for (const CopyInput::Records& records : copy->records) {
    const auto add = [&]() -> Result<void> {
      add_record_keys(records, keys);
      return {};
    };
    WEIR_CO_CHECK(co_await control->run_once(add));
  }
  client::ConsumerOptions options;
  options.wait_max = kCopyPollInterval;
  options.prefetch_bytes = static_cast<size_t>(options.partition_bytes_max);
  client::Consumer consumer(context->cluster, options);
  for (const client::PartitionOffset& end : ends)
    consumer.assign(topic, end.partition, {.kind = client::Start::Kind::kOffset, .value = start_of(end)});
  const Result<uint64_t> found = co_await count_records_of_keys(context, &consumer, topic, std::move(ends), &keys, patience);
  co_await consumer.close();
  WEIR_CO_CHECK(found);
  co_return *found != count;
}

std::unexpected<Error> copied_key_error(const sql::InsertRows& statement, uint64_t line, std::span<const columnar::Value> row) {
  return fail(duplicate_key_error(statement, row).within(fmt::format("COPY {}, line {}", statement.table->name, line)));
}

// A commit completes before its markers are written, and queries see the rows only after that. Returns false if it gives up.
Task<bool> wait_for_markers(EngineContext* context, std::string topic) {
  const client::Patience patience = context->patience(kCopyMarkerWaitMax);
  client::Admin admin(context->cluster);
  const auto ends = co_await admin.list_offsets(topic, {}, client::kLatest, patience);
  const auto is_before = [](Offset end, Offset stable) { return end <= stable; };
  constexpr auto kOffset = &client::PartitionOffset::offset;
  runtime::Executor& executor = context->env.executor;
  for (const MonoTime end = executor.now() + kCopyMarkerWaitMax; ends && executor.now() < end;) {
    const auto stable = co_await admin.list_offsets(topic, {}, client::kLatest, patience, client::Isolation::kReadCommitted);
    if (!stable) break;
    if (std::ranges::equal(*ends, *stable, is_before, kOffset, kOffset)) co_return true;
    (void)co_await runtime::sleep_until(executor, executor.now() + 5ms, patience.stop);
  }
  co_return false;
}

Result<void> encode_copied(const sql::InsertRows& insert, TableEncoding& encoding, const CopyBatch& batch, CopyInput& copy) {
  std::vector<RowRecord> records;
  FailedCell failed;
  std::vector<CopyInput::Key> keys;
  const auto append = [&](uint32_t index, std::span<const columnar::Value> row) -> Result<size_t> {
    if (insert.on_conflict != nullptr) keys.push_back({primary_key_of(*insert.table, row), batch.lines[index]});
    WEIR_TRY(RowRecord record, record_of_row(insert, encoding, row));
    return records.emplace_back(std::move(record)).memory_bytes();
  };
  const Result<size_t> appended = for_each_table_row(insert, batch.rows, failed, append);
  if (!appended) {
    const std::string column = failed.column ? ", column " + insert.table->plan->schema->fields[*failed.column].name : "";
    return fail(appended.error().within(fmt::format("COPY {}, line {}{}", copy.table, batch.lines[failed.row], column)));
  }
  CopyInput::Records& packed = copy.records.emplace_back();
  packed.keys = std::move(keys);
  for (size_t row = 0; row < records.size(); ++row) {
    if (records[row].partition) packed.partitions.push_back(records[row].partition->value());
    for (const std::optional<std::string>* const part : {&records[row].key, &records[row].value}) {
      packed.sizes.push_back(*part ? static_cast<int32_t>((*part)->size()) : -1);
      if (*part) packed.bytes += **part;
    }
    if (records[row].batch_bytes() <= copy.largest_bytes) continue;
    copy.largest_bytes = records[row].batch_bytes();
    copy.largest_line = batch.lines[row];
  }
  packed.bytes.shrink_to_fit();
  return {};
}

// Accounts for the records that encode_copied() has just added.
Result<void> reserve_copied(const CopyBatch& batch, CopyInput& copy, QueryControl& control) {
  CopyInput::Records& packed = copy.records.back();
  size_t bytes = packed.bytes.size() + (packed.sizes.capacity() + packed.partitions.capacity()) * sizeof(int32_t);
  for (const CopyInput::Key& key : packed.keys) bytes += sizeof key + key.bytes.size();
  const auto memory = control.reserve_result(bytes);
  if (!memory) {
    return fail(query_error(
        memory.error().sql_state(),
        fmt::format("COPY {}, line {}: the rows need more than half of weir.sql.memory.budget", copy.table, batch.lines.front()),
        "Split the input, or raise weir.sql.memory.budget. No rows were written."));
  }
  packed.memory = *memory;
  return {};
}

}  // namespace

CopiedKeys::CopiedKeys(const sql::Object& table, CopyInput& copy) : existing_(table.key, take_keys(copy)) {}

std::vector<ExistingRows::Key> CopiedKeys::take_keys(CopyInput& copy) {
  std::vector<CopyInput::Key> all;
  for (CopyInput::Records& records : copy.records) {
    for (CopyInput::Key& key : std::exchange(records.keys, {})) all.push_back(std::move(key));
  }
  std::ranges::sort(all, {}, [](const CopyInput::Key& key) { return std::tie(key.bytes, key.line); });
  std::vector<ExistingRows::Key> keys;
  keys.reserve(all.size());
  for (CopyInput::Key& key : all) {
    if (!keys.empty() && keys.back().bytes == key.bytes) {
      repeated_line_ = std::min(repeated_line_.value_or(key.line), key.line);
      continue;
    }
    keys.push_back({std::move(key.bytes)});
    lines_.push_back(key.line);
  }
  return keys;
}

Result<void> CopiedKeys::check_distinct(const sql::InsertRows& statement) const {
  if (repeated_line_) return copied_key_error(statement, *repeated_line_, {});
  return {};
}

Result<void> CopiedKeys::check_absent(const sql::InsertRows& statement) const {
  const std::span<const ExistingRows::Key> keys = existing_.keys();
  std::optional<size_t> first;
  for (size_t i = 0; i < keys.size(); ++i) {
    if (keys[i].rows != nullptr && (!first || lines_[i] < lines_[*first])) first = i;
  }
  if (!first) return {};
  std::vector<columnar::Value> row;
  for (const columnar::ColumnPtr& column : keys[*first].rows->columns) row.push_back(column->value(keys[*first].row));
  return copied_key_error(statement, lines_[*first], row);
}

Task<Result<std::optional<uint64_t>>> write_copied(EngineContext* context, const CopyInput* copy,
                                                   const streams::EndOffsets* read_ends, QueryControl* control,
                                                   Warnings* warnings) {
  uint64_t count = 0;
  size_t bytes = 0;
  for (const CopyInput::Records& records : copy->records) {
    count += records.sizes.size() / 2;
    bytes += records.bytes.size();
  }
  if (count == 0) co_return count;
  const std::string& topic = copy->target->topic;
  WEIR_CO_CHECK(
      co_await check_record_size(context, topic, copy->largest_bytes, fmt::format("the row on line {}", copy->largest_line)));
  const Duration timeout =
      std::min<Duration>(kCopyTimeoutMin + std::chrono::seconds(bytes / kCopyBytesPerSecondMin), kCopyTimeoutMax);
  client::TransactionOptions options{
      .id = fmt::format("weir-copy-{:016x}", context->env.random.word()), .timeout = timeout, .producer = {}};
  options.producer.batch_bytes = kCopyBatchBytes;
  options.producer.on_deleted_topic = client::ProducerOptions::OnDeletedTopic::kFail;
  client::Transaction transaction(context->cluster, std::move(options));
  const client::Patience patience{Deadline::at(context->env.executor.now() + timeout), control->token()};
  Result<void> done = co_await send_copied(&transaction, copy, patience);
  Result<bool> has_conflict = false;
  if (done && read_ends != nullptr) has_conflict = co_await has_other_writer(context, copy, read_ends, count, control, patience);
  if (!has_conflict) done = fail(has_conflict.error());
  // Ending the transaction must not be interrupted, not even by a shutdown.
  const client::Patience to_end{Deadline::at(context->env.executor.now() + kCopyEndTimeMax), {}};
  if (done && !*has_conflict) done = co_await transaction.commit(to_end);
  const bool is_undecided = transaction.state() == client::TransactionState::kUndecided;
  if (transaction.state() == client::TransactionState::kOpen || transaction.state() == client::TransactionState::kFailed)
    (void)co_await transaction.abort(to_end);
  co_await transaction.close();
  if (!done) co_return fail(done.error().within(is_undecided ? "either all rows or none were written" : "no rows were written"));
  const bool is_visible = co_await wait_for_markers(context, topic);
  if (*has_conflict) co_return std::nullopt;
  if (!is_visible)
    warnings->emplace_back("the rows are stored, but queries see them only once earlier transactions on the table's topic end");
  co_return count;
}

Task<Result<void>> add_copied(EngineContext* context, const sql::InsertRows* insert, sql::ObjectPtr table,
                              streams::SourceDefinition definition, CopyInput* copy, QueryControl* control) {
  if (copy->target == nullptr) {
    copy->target = table;
    copy->table = table->name;
    for (const size_t column : insert->copied) copy->columns.fields.push_back(table->plan->schema->fields[column]);
  }
  if (table->text != copy->target->text) {
    co_return fail(SqlState::kObjectNotInPrerequisiteState,
                   fmt::format("table \"{}\" was replaced; no rows were written", table->name));
  }
  WEIR_CO_TRY(TableEncoding encoding, co_await table_encoding(context, std::move(definition)));
  for (const CopyBatch& batch : copy->batches) {
    const auto work = [&] { return encode_copied(*insert, encoding, batch, *copy); };
    WEIR_CO_CHECK(co_await control->run_once(work));
    WEIR_CO_CHECK(reserve_copied(batch, *copy, *control));
  }
  co_return Result<void>();
}

}  // namespace weir::engine
