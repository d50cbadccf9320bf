#include "weir/engine/table/table_copy.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/client/admin.h"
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
  const Result<size_t> appended = append_row_records(insert, encoding, batch.rows, records, failed);
  if (!appended) {
    const std::string column = failed.column ? ", column " + insert.table->plan->schema->fields[*failed.column].name : "";
    return fail(appended.error().within(fmt::format("COPY {}, line {}{}", copy.table, batch.lines[failed.row], column)));
  }
  CopyInput::Records& packed = copy.records.emplace_back();
  for (size_t row = 0; row < records.size(); ++row) {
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
  const auto memory = control.reserve_result(packed.bytes.size() + packed.sizes.capacity() * sizeof(int32_t));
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

Task<Result<uint64_t>> write_copied(EngineContext* context, const CopyInput* copy, QueryControl* control, Warnings* warnings) {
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
  // Ending the transaction must not be interrupted, not even by a shutdown.
  const client::Patience to_end{Deadline::at(context->env.executor.now() + kCopyEndTimeMax), {}};
  if (done) done = co_await transaction.commit(to_end);
  const bool is_undecided = transaction.state() == client::TransactionState::kUndecided;
  if (transaction.state() == client::TransactionState::kOpen || transaction.state() == client::TransactionState::kFailed)
    (void)co_await transaction.abort(to_end);
  co_await transaction.close();
  if (!done) co_return fail(done.error().within(is_undecided ? "either all rows or none were written" : "no rows were written"));
  const bool is_visible = co_await wait_for_markers(context, topic);
  if (!is_visible)
    *warnings = {"the rows are stored, but queries see them only once earlier transactions on the table's topic end"};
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
