#include "weir/engine/ddl/table_rewrite.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/engine/query_error.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/table_alteration.h"
#include "weir/streams/row_record.h"

namespace weir::engine {
namespace {

constexpr Duration kCopyFetchTimeMax = 200ms;   // between two checks for a cancellation
constexpr size_t kCopiedKeyOverheadBytes = 80;  // a node of std::set

class RowCopier {
 public:
  RowCopier(EngineContext& context, QueryService& queries, const sql::CreateSource& altered, const ExecuteOptions& options)
      : context_(context),
        queries_(queries),
        altered_(altered),
        writes_(!options.dry_run),
        control_(context, "ALTER TABLE", internal_caller(), options.request->stop.token()) {
    // The rows have their IDs already.
    auto table = std::make_shared<sql::Object>(*altered.object);
    auto constraints = std::make_shared<sql::TableConstraints>(*table->table);
    constraints->has_row_id = false;
    table->table = std::move(constraints);
    insert_ = {.table = std::move(table), .rows = {}, .columns = altered.alteration->copied_columns};
  }

  Task<Result<void>> run() {
    if (writes_) {
      WEIR_CO_TRY(encoding_, co_await table_encoding(&context_, altered_.source));
    }
    std::vector<std::string> names;
    for (const columnar::Field& field : old_fields_) names.push_back(sql::print_quoted_name(field.name));
    // With partition_by, consumers rely on the order of the rows of different keys.
    const std::string query = fmt::format("SELECT {} FROM {}{}", fmt::join(names, ", "), sql::print_quoted_name(table_.name),
                                          table_.table->partition_by > 0 ? " ORDER BY _partition, _offset" : "");
    // Each partition is read in its order, and keeps its rows.
    WEIR_CO_TRY(FetchedRows rows, co_await queries_.open_cursor(query, false, kCopyFetchTimeMax, internal_caller(), nullptr));
    for (;;) {
      const Result<void> copied = co_await copy(&rows);
      if (!copied) co_await queries_.close_cursor(rows.cursor);
      if (!copied || rows.is_last) co_return copied;
      WEIR_CO_TRY(rows, co_await queries_.fetch(rows.cursor, kCopyFetchTimeMax));
    }
  }

 private:
  Task<Result<void>> copy(const FetchedRows* rows) {
    if (!rows->warnings.empty()) {
      co_return fail(query_error(SqlState::kObjectNotInPrerequisiteState,
                                 fmt::format("cannot copy all rows of table \"{}\": {}", table_.name, rows->warnings.front()),
                                 "Declare the affected columns as text with CREATE OR REPLACE TABLE, or copy the readable rows "
                                 "to a new table with INSERT ... SELECT."));
    }
    for (const columnar::Batch& batch : rows->batches) {
      if (!std::ranges::equal(rows->columns->fields, old_fields_, {}, &columnar::Field::type, &columnar::Field::type))
        co_return fail(SqlState::kObjectNotInPrerequisiteState,
                       fmt::format("table \"{}\" was replaced by another session", table_.name));
      std::vector<RowRecord> records;
      const auto work = [&] { return convert(batch, records); };
      WEIR_CO_CHECK(co_await control_.run_once(work));
      WEIR_CO_CHECK(co_await queries_.writer().insert_records(table_.topic, records));
      control_.set_result_bytes(key_bytes_);
    }
    co_return control_.check();
  }

  Result<void> convert(const columnar::Batch& batch, std::vector<RowRecord>& records) {
    const auto add = [&](uint32_t index, std::span<const columnar::Value> row) -> Result<size_t> {
      WEIR_CHECK(check_unique(row));
      if (!writes_) return 0;
      WEIR_TRY(records.emplace_back(), record_of_row(insert_, encoding_, row));
      keep_metadata(batch, index, records.back());
      return records.back().batch_bytes();
    };
    FailedCell failed;
    const Result<size_t> done = for_each_table_row(insert_, batch, failed, add);
    if (done) return {};
    if (done.error().sql_state() != SqlState::kNotNullViolation || !failed.column) return fail(done.error());
    return fail(SqlState::kNotNullViolation, fmt::format("column \"{}\" of relation \"{}\" contains null values",
                                                         table_.plan->schema->fields[*failed.column].name, table_.name));
  }

  // Windows and lookups depend on the timestamps.
  void keep_metadata(const columnar::Batch& batch, uint32_t row, RowRecord& record) const {
    const auto hidden = [&](streams::HiddenColumn column) {
      return batch.columns[old_fields_.size() - streams::kHiddenColumns + static_cast<size_t>(column)].get();
    };
    if (const auto* const time = hidden(streams::HiddenColumn::kTimestamp); !time->is_null(row))
      record.timestamp = time->get<columnar::TimestampUs>(row) / 1000;
    if (table_.has_key) return;
    record.partition = PartitionIndex(hidden(streams::HiddenColumn::kPartition)->get<int32_t>(row));
    const columnar::Value key = hidden(streams::HiddenColumn::kKey)->value(row);
    if (!key.is_null() && !altered_.alteration->before->has_key) record.key = columnar::text_of(key);
  }

  Result<void> check_unique(std::span<const columnar::Value> row) {
    if (!table_.has_key || table_.table->has_row_id) return {};
    const auto [key, is_new] = keys_.insert(streams::record_key(*table_.plan->schema, row, table_.key));
    key_bytes_ += kCopiedKeyOverheadBytes + key->size();
    if (is_new) return {};
    std::vector<std::string> names;
    std::vector<std::string> values;
    for (const size_t column : table_.key) {
      names.push_back(sql::print_name(table_.plan->schema->fields[column].name));
      values.push_back(columnar::text_of(row[column]));
    }
    return fail(query_error(SqlState::kUniqueViolation, fmt::format("could not create unique index \"{}_pkey\"", table_.name),
                            fmt::format("Key ({})=({}) is duplicated.", fmt::join(names, ", "), fmt::join(values, ", "))));
  }

  EngineContext& context_;
  QueryService& queries_;
  const sql::CreateSource& altered_;
  const bool writes_;
  const sql::Object& table_ = *altered_.object;
  const std::vector<columnar::Field>& old_fields_ = altered_.alteration->before->plan->schema->fields;
  QueryControl control_;
  sql::InsertRows insert_;
  TableEncoding encoding_;
  std::set<std::string> keys_;
  uint64_t key_bytes_ = 0;
};

}  // namespace

Task<Result<void>> copy_table_rows(EngineContext* context, QueryService* queries, const sql::CreateSource* altered,
                                   const ExecuteOptions* options) {
  RowCopier copier(*context, *queries, *altered, *options);
  co_return co_await copier.run();
}

}  // namespace weir::engine
