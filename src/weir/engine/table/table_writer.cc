#include "weir/engine/table/table_writer.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "weir/engine/own_writes.h"
#include "weir/engine/query_error.h"
#include "weir/engine/table/conditional_producer.h"
#include "weir/engine/table/table_copy.h"
#include "weir/engine/table/table_update.h"
#include "weir/engine/view_warnings.h"
#include "weir/runtime/semaphore.h"
#include "weir/sql/table_alteration.h"
#include "weir/streams/plan_cost.h"

namespace weir::engine {
namespace {

constexpr Duration kStoreTimeMax = 30s;
constexpr size_t kInsertBatchBytes = 256 << 10;
constexpr int64_t kInsertsMax = 1000;          // concurrent INSERT statements of one table
constexpr size_t kWrittenTopicsMax = 1000;     // beyond that, those that are not in use are forgotten
constexpr Duration kRowConflictTimeMax = 30s;  // without storing any row
constexpr Duration kRowConflictPauseMax = 100ms;

// The producers retry until their time limit, for example on a full disk. An attempt may have stored its records.
Error table_write_error(const Error& error) {
  if (error.code() != ErrorCode::kDeadlineExceeded) return error;
  return query_error(SqlState::kIoError, fmt::format("could not write to the table's topic: {}", error.message()),
                     "Some rows may have been stored. Check the cluster with weir doctor.");
}

Task<Result<std::vector<RowRecord>>> records_of_values(const sql::InsertRows* insert, TableEncoding* encoding,
                                                       QueryControl* control) {
  std::vector<RowRecord> records;
  uint64_t bytes = control->result_bytes();
  Result<RowRecord> record;
  const auto next = [&] {
    record = record_of_row(*insert, *encoding, insert->rows[records.size()]);
    if (record) bytes += records.emplace_back(std::move(*record)).returned_bytes();
    return record && records.size() < insert->rows.size();
  };
  if (!streams::may_compute_long(insert->returning)) control->skip_handoff();
  while (records.size() < insert->rows.size()) {
    WEIR_CO_CHECK(co_await control->run_slice(next));
    WEIR_CO_CHECK(record);
    control->set_result_bytes(bytes);
  }
  control->end_scan();
  co_return records;
}

// The rows that an INSERT ... ON CONFLICT proposes can also conflict with each other.
Result<void> resolve_repeated_keys(sql::InsertRows::OnConflict action, std::vector<RowRecord>& records) {
  if (action == sql::InsertRows::OnConflict::kNone) return {};
  std::set<std::optional<std::string>> keys;
  const size_t repeated = std::erase_if(records, [&](const RowRecord& record) { return !keys.insert(record.key).second; });
  if (repeated == 0 || action == sql::InsertRows::OnConflict::kSkip) return {};
  return fail(query_error(SqlState::kCardinalityViolation, "ON CONFLICT DO UPDATE command cannot affect row a second time",
                          "Give each key only once."));
}

}  // namespace

struct TableWriter::Topic {
  Topic(client::Cluster& cluster, rpc::Lane lane, const std::string& name) : producer(cluster, lane, name) {}

  runtime::Semaphore lock{kInsertsMax};
  ConditionalProducer producer;
};

// One statement.
struct TableWriter::Write {
  Task<Result<void>> lock(runtime::Executor* executor, Topic* topic, int64_t share) {
    WEIR_ASSERT(permits == 0, permits);
    const Result<void> acquired = co_await topic->lock.acquire(*executor, share, Deadline::never(), control->token());
    if (!acquired) WEIR_CO_CHECK(control->check());
    if (acquired) permits = share;
    co_return acquired;
  }
  void unlock(Topic& topic) { topic.lock.release(std::exchange(permits, 0)); }

  // Takes the results of the records that were stored, and leaves the others.
  void take_stored(std::vector<RowRecord>& records) {
    count = stored + records.size();
    for (RowRecord& record : records) {
      if (!record.stored) continue;
      ++stored;
      ends[record.stored->partition] = record.stored->offset.next();
      result_bytes += record.returned_bytes();
      if (!insert->returning.empty()) returned.push_back(std::move(record.returned));
    }
    std::erase_if(records, [](const RowRecord& record) { return record.stored.has_value(); });
    control->set_result_bytes(result_bytes);
  }

  const sql::InsertRows* insert;
  const PreparedQueries* queries;
  QueryControl* control;
  uint64_t result_bytes = control->result_bytes();
  int64_t permits = 0;  // of Topic::lock
  uint64_t count = 0;
  uint64_t stored = 0;
  std::map<PartitionIndex, Offset> ends = {};
  std::vector<std::vector<columnar::Value>> returned = {};
  Warnings warnings = {};
};

std::shared_ptr<TableWriter::Topic> TableWriter::topic_named(const std::string& name) {
  if (topics_.size() > kWrittenTopicsMax) std::erase_if(topics_, [](const auto& one) { return one.second.use_count() == 1; });
  std::shared_ptr<Topic>& topic = topics_[name];
  if (topic == nullptr) topic = std::make_shared<Topic>(context_.cluster, lane_, name);
  return topic;
}

Task<Result<std::shared_ptr<const void>>> TableWriter::lock(std::string topic, runtime::StopToken stop) {
  const std::shared_ptr<Topic> locked = topic_named(topic);
  WEIR_CO_CHECK(co_await locked->lock.acquire(context_.env.executor, kInsertsMax, Deadline::never(), stop));
  co_return std::shared_ptr<const void>(locked.get(), [locked](const void*) { locked->lock.release(kInsertsMax); });
}

Task<Result<void>> TableWriter::insert_records(std::string topic, std::span<RowRecord> records) {
  if (producer_ == nullptr) {
    producer_ = std::make_unique<client::Producer>(
        context_.cluster, client::ProducerOptions{.linger = 0ms,
                                                  .batch_bytes = kInsertBatchBytes,
                                                  .delivery_timeout = kStoreTimeMax,
                                                  .on_deleted_topic = client::ProducerOptions::OnDeletedTopic::kFail,
                                                  .must_flush = true});
  }
  const client::Patience patience = context_.patience(2 * kStoreTimeMax);
  std::vector<client::Delivery> deliveries;
  Result<void> outcome;
  for (const RowRecord& record : records) {
    WEIR_ASSERT(!record.is_followed_by_tombstone);  // only ConditionalProducer writes it
    const client::OutRecord out{.topic = topic,
                                .partition = record.partition,
                                .key = bytes_of(record.key),
                                .value = bytes_of(record.value),
                                .timestamp = record.timestamp};
    Result<client::Delivery> sent = co_await producer_->send(out, patience);
    if (!sent) {
      outcome = fail(sent.error());
      break;
    }
    deliveries.push_back(std::move(*sent));
  }
  for (size_t i = 0; i < deliveries.size(); ++i) {
    const Result<client::Stored> one = co_await deliveries[i].wait(context_.env.executor, patience);
    if (one) records[i].stored = *one;
    if (!one && outcome) outcome = fail(one.error());
  }
  if (!outcome) co_return fail(table_write_error(outcome.error()));
  co_return outcome;
}

Task<Result<StatementResult>> TableWriter::write_rows(const sql::Prepared* prepared, const PreparedQueries* queries,
                                                      QueryControl* control) {
  using Kind = sql::InsertRows::Kind;
  const auto* const insert = &std::get<sql::InsertRows>(prepared->what);
  if (insert->kind == Kind::kCopy) {
    CopyInput* const copy = queries->request->copy.get();
    if (copy == nullptr) {
      co_return fail(query_error(SqlState::kFeatureNotSupported, "COPY is only supported in PostgreSQL sessions",
                                 "Use psql, INSERT INTO name VALUES (...), (...), or weir produce TOPIC < FILE."));
    }
    WEIR_CO_TRY(streams::SourceDefinition definition, definition_of(*insert));
    const sql::ObjectPtr table = deployment_->objects().catalog.find(insert->table->name);
    WEIR_CO_CHECK(co_await add_copied(&context_, insert, table, std::move(definition), copy, control));
    if (!copy->is_last) co_return StatementResult{.tag = "COPY 0", .text = ""};
  }
  const int64_t share = insert->kind == Kind::kInsert || insert->kind == Kind::kCreate ? 1 : kInsertsMax;
  const std::shared_ptr<Topic> topic = topic_named(insert->table->topic);
  Write write{insert, queries, control};
  WEIR_CO_CHECK(co_await write.lock(&context_.env.executor, topic.get(), share));
  const Result<void> written = co_await write_locked(&write, topic.get());
  write.unlock(*topic);
  if (const std::shared_ptr<OwnWrites>& own = queries->request->own_writes; own != nullptr && write.stored > 0)
    own->add(insert->table->topic, write.ends);
  if (!written && write.stored == 0) co_return fail(written.error());
  if (!written) {
    const Error error = written.error().within(fmt::format("{} of {} rows were stored", write.stored, write.count));
    // Engine repeats a statement that fails with that state.
    co_return fail(error.sql_state() == SqlState::kUndefinedTable ? error.with(SqlState::kObjectInUse) : error);
  }
  const bool is_insert = insert->kind == Kind::kInsert || insert->on_conflict != sql::InsertRows::OnConflict::kNone;
  std::string tag = is_insert ? "INSERT 0" : insert->kind == Kind::kCreate ? "SELECT" : prepared->tag;
  if (tag != "TRUNCATE TABLE") tag += fmt::format(" {}", write.stored);
  if (insert->returning.empty())
    co_return StatementResult{.tag = std::move(tag), .text = "", .warnings = std::move(write.warnings)};
  co_return StatementResult{std::move(tag), "",
                            ViewRows{insert->returned_columns, {}, std::move(write.returned), {}, write.warnings}};
}

Result<streams::SourceDefinition> TableWriter::definition_of(const sql::InsertRows& insert) const {
  if (insert.kind == sql::InsertRows::Kind::kCreate) {
    streams::SourceDefinition created;
    created.name = insert.table->name;
    created.topic = insert.table->topic;
    created.schema = insert.table->plan->schema;
    created.declared = created.schema->fields.size() - streams::kHiddenColumns;
    created.key = insert.table->key;
    return created;
  }
  const streams::SourceDefinition* const table = deployment_->objects().definitions.source(insert.table->name);
  if (table != nullptr && *table->schema == *sql::stored_rows_of(*insert.table)->schema && table->topic == insert.table->topic)
    return *table;
  return fail(Error(ErrorCode::kNotFound, fmt::format("table \"{}\" no longer exists", insert.table->name))
                  .with(SqlState::kUndefinedTable));
}

Task<Result<void>> TableWriter::write_locked(Write* write, Topic* topic) {
  using Kind = sql::InsertRows::Kind;
  const sql::InsertRows& insert = *write->insert;
  WEIR_ASSERT(write->permits > 0);
  if (insert.kind == Kind::kUpdate || insert.kind == Kind::kDelete) co_return co_await change_rows(write, topic);
  if (insert.kind == Kind::kCopy) {
    WEIR_ASSERT(write->permits == kInsertsMax, write->permits);
    WEIR_CO_CHECK(definition_of(insert));
    WEIR_CO_TRY(write->stored,
                co_await write_copied(&context_, write->queries->request->copy.get(), write->control, &write->warnings));
    co_return Result<void>();
  }
  WEIR_CO_TRY(std::vector<RowRecord> records, co_await records_of(write));
  const Result<void> written = co_await insert_records(insert.table->topic, records);
  write->take_stored(records);
  co_return written;
}

Task<Result<void>> TableWriter::change_rows(Write* write, Topic* topic) {
  runtime::Executor& executor = context_.env.executor;
  const std::string& name = write->insert->table->name;
  const runtime::StopToken stop = write->control->token();
  std::set<std::optional<std::string>> conflicts;
  bool is_safe = true;
  for (MonoTime stored_at = executor.now();;) {
    const uint64_t ticket = caches_.ticket();
    const Result<streams::EndOffsets> read_ends = co_await caches_.stable_offsets(name, ticket, stop);
    // The records below those offsets may have columns that another process has just added.
    Result<void> current;
    if (read_ends) current = co_await deployment_->require_current(stop);
    WEIR_CO_CHECK(write->control->check());
    WEIR_CO_CHECK(read_ends);
    WEIR_CO_CHECK(current);
    write->queries->request->table_ticket = ticket;
    Result<std::vector<RowRecord>> records = co_await records_of(write);
    write->queries->request->table_ticket = 0;
    WEIR_CO_CHECK(records);
    WEIR_CO_CHECK(resolve_repeated_keys(write->insert->on_conflict, *records));
    const uint64_t stored = write->stored;
    if (stored > 0) std::erase_if(*records, [&](const RowRecord& record) { return !conflicts.contains(record.key); });
    WEIR_ASSERT(write->permits == kInsertsMax, write->permits);
    const Result<bool> written = co_await topic->producer.write(*records, *read_ends, context_.stop.token());
    write->take_stored(*records);
    if (!written) co_return fail(table_write_error(written.error()));
    is_safe = is_safe && *written;
    if (records->empty()) break;
    conflicts.clear();
    for (RowRecord& record : *records) conflicts.insert(std::move(record.key));
    if (write->stored > stored) stored_at = executor.now();
    const Duration waited = executor.now() - stored_at;
    if (waited > kRowConflictTimeMax) {
      co_return fail(query_error(SqlState::kObjectInUse,
                                 fmt::format("could not change rows of table \"{}\" due to concurrent writes", name),
                                 "Repeat the statement. An open transaction on the table's topic must end first."));
    }
    // The next attempt reads the rows again, so other statements may write meanwhile, as those of other nodes do.
    write->unlock(*topic);
    (void)co_await runtime::sleep_until(executor, executor.now() + std::min(waited / 4 + 1ms, kRowConflictPauseMax), stop);
    WEIR_CO_CHECK(co_await write->lock(&executor, topic, kInsertsMax));
  }
  if (!is_safe) {
    append_warning(write->warnings,
                   fmt::format("a concurrent change of a row may have been overwritten: table \"{}\" received other records "
                               "during the statement, and only brokers of Weir 0.4 or later check them",
                               name));
  }
  co_return Result<void>();
}

Task<Result<std::vector<RowRecord>>> TableWriter::records_of(Write* write) {
  const sql::InsertRows* const insert = write->insert;
  QueryControl* const control = write->control;
  WEIR_CO_TRY(const streams::SourceDefinition table, definition_of(*insert));
  std::optional<TableUpdate> update;
  TableEncoding encoding;
  if (TableUpdate::applies_to(*insert, table)) {
    update.emplace(context_, *insert, table, *control);
  } else {
    WEIR_CO_TRY(encoding, co_await table_encoding(&context_, table));
  }
  std::vector<RowRecord> records;
  if (insert->query) {
    FailedCell failed;
    const auto append = [&](const columnar::Batch& found) {
      return update ? update->add(found) : append_row_records(*insert, encoding, found, records, failed);
    };
    const bool is_fast = !streams::may_compute_long(insert->columns) && !streams::may_compute_long(insert->returning);
    WEIR_CO_TRY(write->warnings, co_await select_runner_.stream_rows(&*insert->query, write->queries, control, append, is_fast));
    if (update) {
      WEIR_CO_TRY(records, co_await update->finish());
    }
    // Another session may have dropped or replaced the table meanwhile.
    WEIR_CO_TRY(const streams::SourceDefinition now, definition_of(*insert));
    if (now.key != table.key || streams::format_text(now.format.get()) != streams::format_text(table.format.get()))
      co_return fail(SqlState::kObjectNotInPrerequisiteState,
                     fmt::format("table \"{}\" was replaced; no rows were written", insert->table->name));
  } else {
    WEIR_CO_TRY(records, co_await records_of_values(insert, &encoding, control));
  }
  WEIR_CO_CHECK(control->check());
  control->exempt_from_budget();
  if (const auto largest = std::ranges::max_element(records, {}, &RowRecord::batch_bytes); largest != records.end()) {
    const std::string row = fmt::format("row {}", largest - records.begin() + 1);
    WEIR_CO_CHECK(co_await check_record_size(&context_, table.topic, largest->batch_bytes(), row));
  }
  co_return records;
}

Task<void> TableWriter::close() {
  if (producer_ != nullptr) co_await producer_->close();
}

}  // namespace weir::engine
