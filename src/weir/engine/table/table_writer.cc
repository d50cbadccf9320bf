#include "weir/engine/table/table_writer.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "weir/columnar/expression/parameter.h"
#include "weir/columnar/expression/volatile.h"
#include "weir/engine/own_writes.h"
#include "weir/engine/query_error.h"
#include "weir/engine/table/table_copy.h"
#include "weir/engine/table/table_update.h"
#include "weir/engine/table/table_write.h"
#include "weir/sql/table_alteration.h"
#include "weir/streams/plan_cost.h"

namespace weir::engine {
namespace {

constexpr Duration kStoreTimeMax = 30s;
constexpr size_t kInsertBatchBytes = 256 << 10;
constexpr size_t kWrittenTopicsMax = 1000;  // beyond that, those that are not in use are forgotten
constexpr Duration kRowConflictPauseMax = 100ms;

Result<std::vector<columnar::Value>> values_of_generic_row(const sql::Object& table,
                                                           std::span<const columnar::ExpressionPtr> row) {
  std::vector<columnar::Value> values;
  values.reserve(row.size());
  for (const columnar::ExpressionPtr& expression : row) {
    if (const columnar::Value* const known = columnar::known_value(*expression)) {
      values.push_back(*known);
    } else {
      columnar::RowErrors errors;
      values.push_back(columnar::evaluate_with_random_values(expression, {.columns = {}, .rows = 1}, errors)->value(0));
      if (!errors.empty()) return fail(errors.front().state, errors.front().reason);
    }
    WEIR_CHECK(check_not_null(table, values.size() - 1, values.back()));
  }
  return values;
}

streams::SourceDefinition definition_of_created(const sql::Object& table) {
  streams::SourceDefinition created;
  created.name = table.name;
  created.topic = table.topic;
  created.schema = table.plan->schema;
  created.declared = created.schema->fields.size() - streams::kHiddenColumns;
  created.key = table.key;
  return created;
}

}  // namespace

Error table_write_error(const Error& error) {
  if (error.code() != ErrorCode::kDeadlineExceeded) return error;
  return query_error(SqlState::kIoError, fmt::format("could not write to the table's topic: {}", error.message()),
                     "Some rows may have been stored. Check the cluster with weir doctor.");
}

Task<Result<void>> TableWriter::Write::lock(runtime::Executor* executor, int64_t share) {
  WEIR_ASSERT(permits == 0, permits);
  Result<void> acquired;
  if (!topic->lock.try_acquire(share))
    acquired = co_await topic->lock.acquire(*executor, share, Deadline::never(), control->token());
  if (acquired) {
    acquired = co_await topic->keys.acquire(executor, keys, control->token());
    if (!acquired) topic->lock.release(share);
  }
  if (!acquired) WEIR_CO_CHECK(control->check());
  if (acquired) permits = share;
  co_return acquired;
}

void TableWriter::Write::unlock() {
  if (permits == 0) return;
  topic->keys.release(keys);
  topic->lock.release(std::exchange(permits, 0));
}

Task<Result<void>> TableWriter::Write::compute(bool is_fast, FunctionRef<Result<bool>()> step,
                                               FunctionRef<size_t()> bytes) const {
  Result<bool> continues = true;
  const auto next = [&] {
    const columnar::ParameterScope scope(parameters);
    continues = step();
    return continues && *continues;
  };
  if (is_fast) control->skip_handoff();
  while (continues && *continues) {
    const Result<void> ran = co_await control->run_slice(next);
    if (!ran) continues = fail(ran.error());
    if (ran) control->set_result_bytes(result_bytes + bytes());
  }
  control->end_scan();
  if (!continues) co_return fail(continues.error());
  co_return control->check();
}

void TableWriter::Write::warn_once(const std::string& warning) {
  if (std::ranges::count(warnings, warning) == 0) warnings.push_back(warning);
}

void TableWriter::Write::take_stored(std::vector<RowRecord>& records) {
  count = stored + records.size();
  for (RowRecord& record : records) {
    if (!record.stored) continue;
    ++stored;
    Offset& end = ends.try_emplace(record.stored->partition, Offset(0)).first->second;
    end = std::max(end, record.stored->offset.next());
    result_bytes += record.returned_bytes();
    if (!insert->returning.empty()) returned.push_back(std::move(record.returned));
  }
  std::erase_if(records, [](const RowRecord& record) { return record.stored.has_value(); });
  control->set_result_bytes(result_bytes);
}

std::shared_ptr<TableWriter::Topic> TableWriter::topic_named(const std::string& name) {
  if (topics_.size() > kWrittenTopicsMax) std::erase_if(topics_, [](const auto& one) { return one.second.use_count() == 1; });
  std::shared_ptr<Topic>& topic = topics_[name];
  if (topic == nullptr) topic = std::make_shared<Topic>();
  return topic;
}

std::shared_ptr<ConditionalProducer> TableWriter::producer_for(Topic& topic, const client::TopicPtr& metadata) {
  if (topic.producer == nullptr || topic.producer->topic_id() != metadata->id)
    topic.producer = std::make_shared<ConditionalProducer>(context_.cluster, lane_, metadata, context_.stop.token());
  return topic.producer;
}

Task<Result<std::shared_ptr<const void>>> TableWriter::lock(std::string topic, runtime::StopToken stop) {
  const std::shared_ptr<Topic> locked = topic_named(topic);
  WEIR_CO_CHECK(co_await locked->lock.acquire(context_.env.executor, Topic::kSharesMax, Deadline::never(), stop));
  co_return std::shared_ptr<const void>(locked.get(), [locked](const void*) { locked->lock.release(Topic::kSharesMax); });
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
    WEIR_CO_TRY(const streams::SourceDefinition* const definition, definition_of(*insert));
    const sql::ObjectPtr table = deployment_->objects().catalog.find(insert->table->name);
    WEIR_CO_CHECK(co_await add_copied(&context_, insert, table, *definition, copy, control));
    if (!copy->is_last) co_return StatementResult{.tag = "COPY 0", .text = ""};
  }
  Write write{insert, queries, control, topic_named(insert->table->topic)};
  const Result<void> written = co_await write_any(&write);
  co_return finish(write, prepared->tag, written);
}

Task<Result<std::optional<StatementResult>>> TableWriter::write_planned(const PlannedWrite* planned,
                                                                        const PreparedQueries* queries, QueryControl* control) {
  const WritePlan& plan = *planned->plan->write;
  const auto* const insert = &std::get<sql::InsertRows>(plan.statement.what);
  Write write{.insert = insert,
              .queries = queries,
              .control = control,
              .topic = topic_named(insert->table->topic),
              .parameters = planned->parameters};
  if (plan.change) {
    const Result<bool> changed = co_await change_row(&write, &*plan.change);
    write.unlock();
    if (changed && !*changed) co_return std::nullopt;
    co_return finish(write, plan.statement.tag, changed ? Result<void>() : fail(changed.error()));
  }
  std::vector<Write::Row> rows;
  size_t bytes = 0;
  const auto next = [&]() -> Result<bool> {
    WEIR_TRY(Write::Row row, values_of_generic_row(*insert->table, insert->generic_rows[rows.size()]));
    bytes += row_memory_bytes(rows.emplace_back(std::move(row)));
    return rows.size() < insert->generic_rows.size();
  };
  const bool is_fast = std::ranges::none_of(insert->generic_rows, [](const auto& row) { return streams::may_compute_long(row); });
  const Result<void> computed = co_await write.compute(is_fast, next, [&] { return bytes; });
  WEIR_CO_CHECK(control->check());
  if (!computed) co_return std::nullopt;  // the binder reports the error with its position
  write.rows = rows;
  const Result<void> written = co_await write_any(&write);
  co_return finish(write, plan.statement.tag, written);
}

Result<StatementResult> TableWriter::finish(Write& write, const std::string& tag, const Result<void>& written) {
  using Kind = sql::InsertRows::Kind;
  const sql::InsertRows& insert = *write.insert;
  write.unlock();
  if (const std::shared_ptr<OwnWrites>& own = write.queries->request->own_writes; own != nullptr && write.stored > 0)
    own->add(insert.table->topic, write.ends);
  if (!written && write.stored == 0) return fail(written.error());
  if (!written) {
    const Error error = written.error().within(fmt::format("{} of {} rows were stored", write.stored, write.count));
    // Engine repeats a statement that fails with that state.
    return fail(error.sql_state() == SqlState::kUndefinedTable ? error.with(SqlState::kObjectInUse) : error);
  }
  StatementResult result{.tag = insert.kind == Kind::kInsert   ? "INSERT 0"
                                : insert.kind == Kind::kCreate ? "SELECT"
                                                               : tag,
                         .text = ""};
  if (!insert.is_truncate) result.tag += fmt::format(" {}", write.stored);
  if (insert.returning.empty())
    result.warnings = std::move(write.warnings);
  else
    result.rows = ViewRows{insert.returned_columns, {}, std::move(write.returned), {}, std::move(write.warnings)};
  return result;
}

Result<const streams::SourceDefinition*> TableWriter::definition_of(const sql::InsertRows& insert) const {
  const streams::SourceDefinition* const table = deployment_->objects().definitions.source(insert.table->name);
  const columnar::SchemaPtr& planned = sql::stored_rows_of(*insert.table)->schema;
  if (table != nullptr && (table->schema == planned || *table->schema == *planned) && table->topic == insert.table->topic)
    return table;
  return fail(Error(ErrorCode::kNotFound, fmt::format("table \"{}\" no longer exists", insert.table->name))
                  .with(SqlState::kUndefinedTable));
}

Task<Result<void>> TableWriter::write_any(Write* write) {
  using Kind = sql::InsertRows::Kind;
  const sql::InsertRows& insert = *write->insert;
  runtime::Executor* const executor = &context_.env.executor;
  if (insert.kind == Kind::kUpdate || insert.kind == Kind::kDelete) {
    const std::optional<RowChange> change =
        write->queries->request->session.has_effect_call() ? std::nullopt : RowChange::of(insert);
    if (change) {
      WEIR_CO_TRY(const bool is_done, co_await change_row(write, &*change));
      if (is_done) co_return Result<void>();
      write->unlock();
      write->keys.clear();
    }
    WEIR_CO_CHECK(co_await write->lock(executor, Topic::kSharesMax));
    co_return co_await change_rows(write);
  }
  if (insert.kind == Kind::kCopy) {
    // Its open transaction would hide the rows of a concurrent INSERT.
    WEIR_CO_CHECK(co_await write->lock(executor, Topic::kSharesMax));
    if (insert.on_conflict != nullptr) co_return co_await copy_new_keys(write);
    WEIR_CO_CHECK(definition_of(insert));
    WEIR_CO_TRY(const std::optional<uint64_t> count,
                co_await write_copied(&context_, write->queries->request->copy.get(), nullptr, write->control, &write->warnings));
    write->stored = count.value_or(0);
    co_return Result<void>();
  }
  if (insert.on_conflict != nullptr) co_return co_await insert_conditionally(write);
  WEIR_CO_CHECK(co_await write->lock(executor, 1));
  WEIR_CO_TRY(std::vector<RowRecord> records, co_await records_of(write));
  const Result<void> written = co_await insert_records(insert.table->topic, records);
  write->take_stored(records);
  co_return written;
}

Task<Result<void>> TableWriter::change_rows(Write* write) {
  runtime::Executor& executor = context_.env.executor;
  const std::string& name = write->insert->table->name;
  const runtime::StopToken stop = write->control->token();
  std::set<std::optional<std::string>> conflicts;
  bool is_safe = true;
  for (MonoTime stored_at = executor.now();;) {
    const uint64_t ticket = caches_.ticket();
    const Result<StableRange> range = co_await caches_.stable_offsets(name, ticket, stop);
    // The records below those offsets may have columns that another process has just added.
    Result<void> current;
    if (range) current = co_await deployment_->require_current(stop);
    WEIR_CO_CHECK(write->control->check());
    WEIR_CO_CHECK(range);
    WEIR_CO_CHECK(current);
    write->queries->request->table_ticket = ticket;
    Result<std::vector<RowRecord>> records = co_await records_of(write);
    write->queries->request->table_ticket = 0;
    WEIR_CO_CHECK(records);
    const uint64_t stored = write->stored;
    if (stored > 0) std::erase_if(*records, [&](const RowRecord& record) { return !conflicts.contains(record.key); });
    WEIR_ASSERT(write->permits == Topic::kSharesMax, write->permits);
    const std::shared_ptr<ConditionalProducer> producer = producer_for(*write->topic, range->topic);
    const Result<bool> written = co_await producer->write(*records, &range->ends, ConditionalProducer::Mode::kLockedTable);
    write->take_stored(*records);
    if (!written) co_return fail(table_write_error(written.error()));
    is_safe = is_safe && *written;
    if (records->empty()) break;
    conflicts.clear();
    for (RowRecord& record : *records) conflicts.insert(std::move(record.key));
    if (write->stored > stored) stored_at = executor.now();
    WEIR_CO_CHECK(co_await pause_after_conflict(write, stored_at));
  }
  if (!is_safe) {
    append_warning(write->warnings,
                   fmt::format("a concurrent change of a row may have been overwritten: table \"{}\" received other records "
                               "during the statement, and only brokers of Weir 0.4 or later check them",
                               name));
  }
  co_return Result<void>();
}

Task<Result<void>> TableWriter::pause_after_conflict(Write* write, MonoTime stored_at) {
  runtime::Executor& executor = context_.env.executor;
  const Duration waited = executor.now() - stored_at;
  if (waited > kRowConflictTimeMax) {
    co_return fail(
        query_error(SqlState::kObjectInUse,
                    fmt::format("could not change rows of table \"{}\" due to concurrent writes", write->insert->table->name),
                    "Repeat the statement. An open transaction on the table's topic must end first."));
  }
  const int64_t share = write->permits;
  write->unlock();
  (void)co_await runtime::sleep_until(executor, executor.now() + std::min(waited / 4 + 1ms, kRowConflictPauseMax),
                                      write->control->token());
  co_return co_await write->lock(&executor, share);
}

Task<Result<std::vector<RowRecord>>> TableWriter::records_of(Write* write) {
  const sql::InsertRows* const insert = write->insert;
  QueryControl* const control = write->control;
  const bool is_created = insert->kind == sql::InsertRows::Kind::kCreate;
  const streams::SourceDefinition* known = nullptr;
  if (!is_created) {
    WEIR_CO_TRY(known, definition_of(*insert));
  }
  const streams::SourceDefinition table = is_created ? definition_of_created(*insert->table) : *known;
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
  } else {
    size_t bytes = 0;
    const auto next = [&]() -> Result<bool> {
      WEIR_TRY(RowRecord record, record_of_row(*insert, encoding, write->rows[records.size()]));
      bytes += records.emplace_back(std::move(record)).returned_bytes();
      return records.size() < write->rows.size();
    };
    WEIR_CO_CHECK(co_await write->compute(!streams::may_compute_long(insert->returning), next, [&] { return bytes; }));
  }
  // Another session may have dropped or replaced the table meanwhile.
  if (insert->query && !is_created) {
    WEIR_CO_TRY(known, definition_of(*insert));
    if (known->key != table.key || streams::format_text(known->format.get()) != streams::format_text(table.format.get()))
      co_return fail(SqlState::kObjectNotInPrerequisiteState,
                     fmt::format("table \"{}\" was replaced; no rows were written", insert->table->name));
  }
  WEIR_CO_CHECK(co_await prepare_to_store(write, records));
  co_return records;
}

Task<Result<void>> TableWriter::prepare_to_store(Write* write, std::span<const RowRecord> records) {
  WEIR_CO_CHECK(write->control->check());
  write->control->exempt_from_budget();
  const auto largest = std::ranges::max_element(records, {}, &RowRecord::batch_bytes);
  if (largest == records.end()) co_return Result<void>();
  co_return co_await check_record_size(&context_, write->insert->table->topic, largest->batch_bytes(),
                                       fmt::format("row {}", largest - records.begin() + 1));
}

Task<void> TableWriter::close() {
  if (producer_ != nullptr) co_await producer_->close();
}

}  // namespace weir::engine
