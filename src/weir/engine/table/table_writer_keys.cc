// The statements of TableWriter that name their keys.
//
// Their first attempt reads the cache as it is, without asking the leaders for their offsets. That is safe if the attempt writes
// all keys in one batch, because the leader rejects it if the cache lacked a record of any of them. Every other outcome, such as
// an error or a row that is left alone, needs a current read.
#include <algorithm>
#include <functional>
#include <utility>

#include <fmt/core.h>

#include "weir/engine/complete_results.h"
#include "weir/engine/query_error.h"
#include "weir/engine/table/table_copy.h"
#include "weir/engine/table/table_update.h"
#include "weir/engine/table/table_write.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/table_alteration.h"
#include "weir/streams/plan_cost.h"
#include "weir/streams/view/view_snapshot.h"

namespace weir::engine {
namespace {

constexpr size_t kLockedKeysMax = 1024;  // a statement with more keys locks its table

size_t key_lock_of(const ExistingRows::Key& key) { return std::hash<std::string>()(key.bytes); }

// Nodes that know different numbers would send one key to different leaders.
Result<void> check_partition_count(const sql::Object& table, size_t count) {
  const int32_t declared = table.table->partitions;
  if (declared == 0 || std::cmp_equal(declared, count)) return {};
  return fail(query_error(SqlState::kObjectNotInPrerequisiteState,
                          fmt::format("cannot check the keys of table \"{}\", because its topic has {} partitions instead of {}",
                                      table.name, count, declared),
                          "Copy the rows to a new table, or accept that keys change their partition: declare the number with "
                          "CREATE OR REPLACE TABLE."));
}

}  // namespace

Task<Result<void>> TableWriter::insert_conditionally(Write* write) {
  const sql::InsertRows& insert = *write->insert;
  std::vector<Write::Row> selected;
  const uint64_t result_bytes = write->result_bytes;
  if (insert.query) {
    FailedCell failed;
    const auto keep = [&](uint32_t, std::span<const columnar::Value> row) -> Result<size_t> {
      return sizeof(Write::Row) + row_memory_bytes(selected.emplace_back(row.begin(), row.end()));
    };
    const auto append = [&](const columnar::Batch& found) { return for_each_table_row(insert, found, failed, keep); };
    WEIR_CO_TRY(write->warnings, co_await select_runner_.stream_rows(&*insert.query, write->queries, write->control, append,
                                                                     !streams::may_compute_long(insert.columns)));
    write->rows = selected;
    write->result_bytes = write->control->result_bytes();
  }
  std::optional<KeyedWrite> keyed;
  const auto sort_keys = [&]() -> Result<void> {
    keyed.emplace(insert, write->rows);
    return {};
  };
  if (write->rows.size() <= kLockedKeysMax) write->control->skip_handoff();
  WEIR_CO_CHECK(co_await write->control->run_once(sort_keys));
  const Result<bool> written = co_await write_keys(write, &*keyed);
  std::vector<RowRecord> stored = keyed->take_stored();
  write->result_bytes = result_bytes;
  write->take_stored(stored);
  write->count = write->rows.size();
  if (!written) co_return fail(written.error());
  co_return Result<void>();
}

Task<Result<bool>> TableWriter::change_row(Write* write, const RowChange* change) {
  std::optional<std::string> key;
  const auto find_key = [&]() -> Result<bool> {
    key = change->key(*write->insert->table);
    return false;
  };
  WEIR_CO_CHECK(co_await write->compute(true, find_key, [] { return size_t{0}; }));
  if (!key) co_return false;
  KeyedWrite keyed(*write->insert, *change, std::move(*key));
  const Result<bool> written = co_await write_keys(write, &keyed);
  std::vector<RowRecord> stored = keyed.take_stored();
  write->take_stored(stored);
  co_return written;
}

Task<Result<bool>> TableWriter::write_keys(Write* write, KeyedWrite* keyed) {
  const std::span<const ExistingRows::Key> keys = keyed->existing().keys();
  const bool locks_keys = keys.size() <= kLockedKeysMax;
  if (locks_keys) {
    for (const ExistingRows::Key& key : keys) write->keys.push_back(key_lock_of(key));
    std::ranges::sort(write->keys);
    write->keys.erase(std::ranges::unique(write->keys).begin(), write->keys.end());
  }
  WEIR_CO_CHECK(co_await write->lock(&context_.env.executor, locks_keys ? 1 : Topic::kSharesMax));
  std::optional<TableState> state = locks_keys ? caches_.recent_state(write->insert->table->name) : std::nullopt;
  const auto is_outdated = [&](size_t key) { return write->topic->keys.has_write_after(key, state->ends); };
  if (state && std::ranges::any_of(write->keys, is_outdated)) state.reset();
  for (MonoTime stored_at = context_.env.executor.now();; state.reset()) {
    const bool is_current = !state;
    if (is_current) {
      WEIR_CO_TRY(state, co_await read_table_state(write));
    }
    const Result<Attempt> attempt = co_await attempt_keys(write, keyed, &*state, is_current);
    for (size_t i = 0; i < keyed->records().size(); ++i) {
      if (const auto& stored = keyed->records()[i].stored)
        write->topic->keys.note_write(key_lock_of(keys[keyed->key_of_record(i)]), *stored);
    }
    if (keyed->keep_stored() > 0) stored_at = context_.env.executor.now();
    WEIR_CO_CHECK(attempt);
    if (*attempt != Attempt::kReadAgain) co_return *attempt == Attempt::kDone;
    if (is_current) WEIR_CO_CHECK(co_await pause_after_conflict(write, stored_at));
  }
}

Task<Result<TableState>> TableWriter::read_table_state(Write* write) {
  const std::string& table = write->insert->table->name;
  WEIR_CO_CHECK(co_await select_runner_.wait_for_session_writes(table, write->queries->request.get(), write->control));
  const Result<TableState> state = co_await caches_.current_state(table, caches_.ticket(), write->control->token());
  WEIR_CO_CHECK(write->control->check());
  co_return state;
}

Task<Result<void>> TableWriter::find_existing_rows(Write* write, ExistingRows* existing, TableState* state) {
  const sql::Object& table = *write->insert->table;
  const streams::PlanPtr& plan = sql::stored_rows_of(table);
  existing->forget_rows();
  if (state->rows == nullptr) {
    const sql::SelectRows all{.plan = plan, .names = sql::names_of_fields(*plan->schema), .order = {}, .limit = {}};
    const auto add = [&](const columnar::Batch& rows) -> Result<size_t> {
      const size_t before = existing->bytes();
      existing->add(rows);
      return existing->bytes() - before;
    };
    WEIR_CO_TRY(const Warnings warnings, co_await select_runner_.stream_rows(&all, write->queries, write->control, add, false));
    for (const std::string& warning : warnings) write->warn_once(warning);
    co_return Result<void>();
  }
  const std::shared_ptr<const streams::ViewSnapshot> rows = std::move(state->rows);
  if (rows->layout().schema != plan->schema && *rows->layout().schema != *plan->schema)
    co_return fail(SqlState::kUndefinedTable, fmt::format("table \"{}\" no longer exists", table.name));
  if (state->bad_records > 0) {
    write->warn_once(
        fmt::format("table \"{}\" has records that do not match its columns; their keys count as absent", table.name));
    WEIR_CO_CHECK(check_complete_result(*write->queries->request, write->warnings));
  }
  const auto next = [&] { return existing->read_next(rows); };
  co_return co_await write->compute(!rows->summary().is_spilled, next, [&] { return existing->bytes(); });
}

Task<Result<TableWriter::Attempt>> TableWriter::attempt_keys(Write* write, KeyedWrite* keyed, TableState* state,
                                                             bool is_current) {
  const sql::InsertRows& insert = *write->insert;
  const bool is_insert = keyed->change() == nullptr;
  const size_t partitions = state->ends.size();
  if (!is_insert && (state->rows == nullptr || state->bad_records > 0)) co_return Attempt::kDeclined;
  if (is_insert) WEIR_CO_CHECK(check_partition_count(*insert.table, partitions));
  WEIR_CO_CHECK(co_await find_existing_rows(write, &keyed->existing(), state));
  // Those rows may have columns that another process has just added.
  if (keyed->reads_values()) WEIR_CO_CHECK(co_await deployment_->require_current(write->control->token()));
  WEIR_CO_TRY(const streams::SourceDefinition* const table, definition_of(insert));
  if (TableUpdate::applies_to(insert, *table)) co_return Attempt::kDeclined;
  WEIR_CO_TRY(TableEncoding encoding, co_await table_encoding(&context_, *table));
  const auto next = [&]() -> Result<bool> {
    if (!keyed->is_complete()) WEIR_CHECK(keyed->add_next(encoding));
    return !keyed->is_complete();
  };
  const Result<void> computed = co_await write->compute(keyed->is_fast(), next, [&] { return keyed->bytes(); });
  WEIR_CO_CHECK(write->control->check());
  std::vector<RowRecord>& records = keyed->records();
  if (!is_current &&
      (!computed || !keyed->covers_all_keys(partitions) || !ConditionalProducer::is_one_batch(records, partitions)))
    co_return Attempt::kReadAgain;
  WEIR_CO_CHECK(computed);
  WEIR_CO_CHECK(co_await prepare_to_store(write, records));
  const std::shared_ptr<ConditionalProducer> producer = producer_for(*write->topic, state->topic);
  const Result<bool> written = co_await producer->write(
      records, &state->ends, is_insert ? ConditionalProducer::Mode::kInsert : ConditionalProducer::Mode::kOneRow);
  if (!written && !is_insert && written.error().sql_state() == SqlState::kFeatureNotSupported) co_return Attempt::kDeclined;
  if (!written) co_return fail(table_write_error(written.error()));
  const bool is_stored = std::ranges::all_of(records, [](const RowRecord& record) { return record.stored.has_value(); });
  co_return is_stored ? Attempt::kDone : Attempt::kReadAgain;
}

// The leader cannot check the keys of a large transaction, so write_copied() looks for other writers before it commits.
Task<Result<void>> TableWriter::copy_new_keys(Write* write) {
  const sql::InsertRows& insert = *write->insert;
  CopyInput* const copy = write->queries->request->copy.get();
  std::optional<CopiedKeys> keys;
  const auto sort_keys = [&]() -> Result<void> { return keys.emplace(*insert.table, *copy).check_distinct(insert); };
  WEIR_CO_CHECK(co_await write->control->run_once(sort_keys));
  write->result_bytes += keys->bytes();
  for (const MonoTime began = context_.env.executor.now();;) {
    WEIR_CO_TRY(TableState state, co_await read_table_state(write));
    WEIR_CO_CHECK(check_partition_count(*insert.table, state.ends.size()));
    std::vector<PartitionIndex> partitions;
    for (const client::Partition& partition : state.topic->partitions) partitions.push_back(partition.index);
    const std::shared_ptr<ConditionalProducer> producer = producer_for(*write->topic, state.topic);
    WEIR_CO_CHECK(co_await producer->require_key_checks(std::move(partitions)));
    WEIR_CO_CHECK(co_await find_existing_rows(write, &keys->existing(), &state));
    WEIR_CO_CHECK(keys->check_absent(insert));
    WEIR_CO_CHECK(definition_of(insert));
    WEIR_CO_TRY(const std::optional<uint64_t> count,
                co_await write_copied(&context_, copy, &state.ends, write->control, &write->warnings));
    write->stored = count.value_or(0);
    if (count) co_return Result<void>();
    WEIR_CO_CHECK(co_await pause_after_conflict(write, began));
  }
}

}  // namespace weir::engine
