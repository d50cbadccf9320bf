#include "weir/connect/postgres_sink/change_writer.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/parse_prefix.h"
#include "weir/columnar/row.h"
#include "weir/postgres/server_error.h"

namespace weir::connect {
namespace {

using postgres::QueryResult;

// Each round applies at least one more link of each chain of changes that depend on each other.
constexpr int kWriteOrderRoundsMax = 100;
constexpr char kIsPendingSql[] = "NOT is_rejected";

// 54000 is a key that is too large for its index.
bool is_rejected_row(const Error& error) {
  const std::string_view state = postgres::sqlstate_of(error);
  return state.starts_with("22") || state.starts_with("23") || state == "54000";
}

// NOT NULL and CHECK constraints concern only the row itself.
bool may_succeed_later(const Error& error) {
  const std::string_view state = postgres::sqlstate_of(error);
  return state.starts_with("23") && state != "23502" && state != "23514";
}

uint64_t result_number(const QueryResult& result, size_t row, size_t column) {
  return parse_prefix<uint64_t>(result.text(row, column));
}

// The changes of one state ascend by these bytes, so no key repeats as long as they ascend.
std::string change_order(const SinkRows& rows, const columnar::Batch& batch, uint32_t row) {
  std::string bytes;
  rows.key ? columnar::append_key(bytes, batch, row, *rows.key) : columnar::append_row(bytes, batch, row);
  return bytes;
}

// In another table, the wrong order causes only rejections.
bool can_lose_rows(const TargetTable& table, const SinkRows& rows) {
  return !rows.is_append_only && (!has_exact_key(table, rows) || !table.cascade_condition.empty());
}

// `results` are those of an attempt with WriteMode::counts_changes.
uint64_t count_suppressed(std::span<const QueryResult> results, const SinkRows& rows) {
  while (!results.empty() && results.back().rows.empty()) results = results.first(results.size() - 1);
  if (results.empty()) return 0;
  const uint64_t counted = result_number(results.back(), 0, 0);
  if (rows.key) return counted;
  uint64_t written = 0;
  for (const QueryResult& result : results.first(results.size() - 1)) {
    if (result.rows.empty()) written += result.affected_rows();
    for (size_t step = 1; !result.text(0, step).empty(); ++step) written += result_number(result, 0, step);
  }
  return counted - std::min(counted, written);
}

}  // namespace

std::string staging_warning(const TargetTable& table, const SinkRows& rows) {
  if (table.can_stage || !depends_on_order(table, rows)) return "";
  return fmt::format(
      ". The sink needs a temporary table to order its changes, and {} without one; grant TEMPORARY on the database to its user",
      can_lose_rows(table, rows) ? "may stop" : "valid rows may be rejected");
}

// A WITH query cannot modify a table that has rules.
ChangeWriter::ChangeWriter(postgres::Connection& connection, const TargetTable& table, const SinkRows& rows, bool records_keys)
    : connection_(connection),
      table_(table),
      rows_(rows),
      mode_{.records_keys = records_keys,
            .counts_changes = table.may_skip_changes && (rows.key || !table.may_route_rows),
            .is_combined = depends_on_order(table, rows) && !table.has_rules},
      postpones_(depends_on_order(table, rows) && (table.can_stage || can_lose_rows(table, rows))),
      can_reinsert_(mode_.is_combined && can_reinsert_rows(table, rows)) {}

Task<Result<ChangeWriter::Rejection>> ChangeWriter::attempt(std::vector<postgres::Statement> statements, WriteMode mode) {
  statements.insert(statements.begin(), postgres::Statement{"SAVEPOINT batch"});
  if (!mode.is_combined) statements.push_back({"RELEASE batch"});
  const Result<std::vector<QueryResult>> results = co_await connection_.pipeline(std::move(statements));
  if (!results && !is_rejected_row(results.error())) co_return fail(results.error());
  if (results && mode.counts_changes && (*results)[1].text(0, 0).empty())
    suppressed_changes_ += count_suppressed(*results, rows_);
  if (results && !mode.is_combined) co_return Rejection();
  Rejection rejection;
  if (!results) {
    rejection = results.error();
  } else if (const std::string_view reason = (*results)[1].text(0, 0); !reason.empty()) {
    postgres::ServerMessage message;
    message.code = "23000";
    message.text = reason;
    rejection = postgres::to_error(message);
  } else if (mode.deletes_unwritten) {
    deleted_rows_ += result_number((*results)[1], 0, 1);
  }
  std::string end = rejection ? "ROLLBACK TO batch; RELEASE batch" : "RELEASE batch";
  WEIR_CO_CHECK(co_await connection_.query(std::move(end)));
  co_return rejection;
}

Task<Result<ChangeWriter::Rejection>> ChangeWriter::attempt_staged(std::set<std::string> kinds, std::string condition,
                                                                   WriteMode mode) {
  std::vector<postgres::Statement> statements = write_staged_statements(table_, rows_, kinds, condition, mode);
  statements.push_back({fmt::format("DELETE FROM {} WHERE {}", kStagingTable, condition)});
  return attempt(std::move(statements), mode);
}

// A range that the server rejects is halved until the rejected rows are isolated.
Task<Result<std::vector<RejectedRow>>> ChangeWriter::send(const columnar::Batch* batch, Destination destination) {
  const WriteMode mode = destination == Destination::kTable ? mode_ : WriteMode();
  std::vector<RejectedRow> rejected;
  for (std::vector<BatchRange> ranges{{0, batch->rows}}; !ranges.empty();) {
    const BatchRange range = ranges.back();
    ranges.pop_back();
    std::vector<postgres::Statement> statements;
    if (destination == Destination::kTable)
      statements = write_statements(table_, rows_, *batch, range, mode);
    else
      statements.push_back(stage_statement(table_, rows_, *batch, range, received_rows_ - batch->rows));
    WEIR_CO_TRY(const Rejection rejection, co_await attempt(std::move(statements), mode));
    if (!rejection) continue;
    const uint32_t middle = range.begin + (range.end - range.begin) / 2;
    if (middle == range.begin) {
      rejected.push_back({range.begin, *rejection});
      // If that is rejected too, the table cannot have the key.
      if (mode.records_keys && batch->weight(range.begin) > 0) {
        std::vector<postgres::Statement> record;
        record.push_back(record_key_statement(table_, rows_, *batch, range.begin));
        WEIR_CO_CHECK(co_await attempt(std::move(record), WriteMode()));
      }
      continue;
    }
    ranges.push_back({middle, range.end});
    ranges.push_back({range.begin, middle});
  }
  co_return rejected;
}

Task<Result<void>> ChangeWriter::stage_held_batch() {
  if (!std::exchange(has_staging_table_, true))
    WEIR_CO_CHECK(co_await connection_.query(create_staging_table_sql(table_, rows_)));
  WEIR_CO_TRY(const std::vector<RejectedRow> rejected, co_await send(&*held_, Destination::kStaging));
  for (const RejectedRow& row : rejected) {
    has_rejected_rows_ = true;
    WEIR_CO_CHECK(co_await connection_.query(fmt::format("INSERT INTO {} (n, is_rejected, reason) VALUES ({}, true, {})",
                                                         kStagingTable, received_rows_ - held_->rows + row.row,
                                                         postgres::quote_literal(row.error.message()))));
  }
  has_staged_changes_ = true;
  co_return Result<void>();
}

Task<Result<std::vector<RejectedRow>>> ChangeWriter::write(const columnar::Batch* batch) {
  if (!postpones_) co_return co_await send(batch, Destination::kTable);
  if (held_ && rows_.has_states && change_order(rows_, *batch, 0) <= change_order(rows_, *held_, held_->rows - 1))
    WEIR_CO_CHECK(co_await flush(false));
  if (held_) WEIR_CO_CHECK(co_await stage_held_batch());
  held_ = *batch;
  received_rows_ += batch->rows;
  for (uint32_t row = 0; row < batch->rows; ++row) kinds_.insert(change_kind(rows_, *batch, row));
  co_return std::vector<RejectedRow>();
}

Task<Result<bool>> ChangeWriter::finish_writes() {
  if (held_) WEIR_CO_CHECK(co_await flush(true));
  co_return has_rejected_rows_;
}

Task<Result<void>> ChangeWriter::flush(bool is_last) {
  const bool may_respell_keys = kinds_.begin()->front() != kinds_.rbegin()->front() && !has_exact_key(table_, rows_);
  bool needs_staging = has_staged_changes_ || may_respell_keys;
  if (!needs_staging) {
    WEIR_CO_TRY(const Rejection rejection,
                co_await attempt(write_statements(table_, rows_, *held_, {0, held_->rows}, mode_), mode_));
    needs_staging = rejection.has_value();
  }
  if (needs_staging) {
    WEIR_CO_CHECK(co_await stage_held_batch());
    WEIR_CO_CHECK(co_await connection_.query(fmt::format("ANALYZE {} (n, kind, is_rejected)", kStagingTable)));
    if (may_respell_keys) WEIR_CO_CHECK(co_await connection_.query(discard_superseded_sql(rows_)));
    WEIR_CO_CHECK(co_await apply_staged(is_last && mode_.records_keys));
  }
  held_.reset();
  kinds_.clear();
  has_staged_changes_ = false;
  co_return Result<void>();
}

Task<Result<void>> ChangeWriter::apply_staged(bool deletes_unwritten) {
  has_progressed_ = true;
  for (int round = 0; round < kWriteOrderRoundsMax && std::exchange(has_progressed_, false); ++round) {
    WEIR_CO_TRY(const bool is_applied, co_await apply_together(deletes_unwritten));
    if (is_applied) co_return Result<void>();
    WriteMode mode = mode_;
    mode.is_descending = round % 2 == 1;
    mode.forbids_cascade = true;
    if (deletes_unwritten) {
      WriteMode deletion = mode;
      deletion.deletes_unwritten = true;
      WEIR_CO_TRY(const Rejection rejection, co_await attempt_staged({}, "false", deletion));
      deletes_unwritten = rejection.has_value();
    }
    WEIR_CO_CHECK(co_await apply_separately(kDeletionKind, mode));
    WEIR_CO_CHECK(co_await apply_separately(kInsertionKind, mode));
    mode.reinserts = can_reinsert_ && !has_progressed_;
    if (mode.reinserts) WEIR_CO_CHECK(co_await apply_separately(kInsertionKind, mode));
  }
  has_rejected_rows_ = true;
  WEIR_CO_CHECK(
      co_await connection_.query(fmt::format("UPDATE {} SET is_rejected = true WHERE {}", kStagingTable, kIsPendingSql)));
  co_return Result<void>();
}

Task<Result<bool>> ChangeWriter::apply_together(bool deletes_unwritten) {
  WriteMode mode = mode_;
  mode.deletes_unwritten = deletes_unwritten;
  // A rejected update may have been meant to remove a reference.
  mode.forbids_cascade = has_rejected_rows_;
  for (int variant = 0; variant < (can_reinsert_ ? 3 : 2); ++variant) {
    mode.is_descending = variant == 1;
    mode.reinserts = variant == 2;
    WEIR_CO_TRY(const Rejection rejection, co_await attempt_staged(kinds_, kIsPendingSql, mode));
    if (!rejection || !may_succeed_later(*rejection)) co_return !rejection;
  }
  co_return false;
}

Task<Result<void>> ChangeWriter::apply_separately(char kind, WriteMode mode) {
  std::set<std::string> kinds = kinds_;
  std::erase_if(kinds, [kind](const std::string& other) { return other.front() != kind; });
  for (std::vector<std::pair<uint64_t, uint64_t>> ranges{{0, received_rows_}}; !kinds.empty() && !ranges.empty();) {
    const std::string condition = fmt::format("{} AND kind LIKE '{}%' AND n BETWEEN {} AND {}", kIsPendingSql, kind,
                                              ranges.back().first, ranges.back().second);
    ranges.pop_back();
    WEIR_CO_TRY(const QueryResult ends,
                co_await connection_.query(fmt::format("SELECT min(n), max(n) FROM {} WHERE {}", kStagingTable, condition)));
    if (ends.text(0, 0).empty()) continue;
    WEIR_CO_TRY(const Rejection rejection, co_await attempt_staged(kinds, condition, mode));
    const uint64_t first = result_number(ends, 0, 0);
    const uint64_t last = result_number(ends, 0, 1);
    if (!rejection) {
      has_progressed_ = true;
    } else if (first < last) {
      const uint64_t middle = first + (last - first) / 2;
      ranges.emplace_back(middle + 1, last);
      ranges.emplace(ranges.end() - (mode.is_descending ? 1 : 0), first, middle);
    } else {
      const bool is_final = !may_succeed_later(*rejection);
      if (is_final) has_rejected_rows_ = has_progressed_ = true;
      WEIR_CO_CHECK(
          co_await connection_.query(fmt::format("UPDATE {} SET is_rejected = {}, reason = {} WHERE n = {}", kStagingTable,
                                                 is_final, postgres::quote_literal(rejection->message()), first)));
    }
  }
  co_return Result<void>();
}

Task<Result<std::vector<RejectedRow>>> ChangeWriter::skipped_rows(uint64_t first, uint32_t count) {
  WEIR_CO_TRY(const QueryResult found,
              co_await connection_.query(fmt::format("SELECT n - {1}, reason FROM {0} WHERE n >= {1} AND n < {2} ORDER BY n",
                                                     kStagingTable, first, first + count)));
  std::vector<RejectedRow> rejected;
  for (size_t i = 0; i < found.rows.size(); ++i) {
    const uint64_t row = result_number(found, i, 0);
    if (row >= count) co_return postgres::protocol_violation();
    rejected.push_back({static_cast<uint32_t>(row), Error(ErrorCode::kInvalidRequest, std::string(found.text(i, 1)))});
  }
  co_return rejected;
}

}  // namespace weir::connect
