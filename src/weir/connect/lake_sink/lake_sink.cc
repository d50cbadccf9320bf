#include "weir/connect/lake_sink/lake_sink.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/connect/context.h"
#include "weir/connect/lake_sink/changelog.h"
#include "weir/connect/lake_sink/lake_options.h"
#include "weir/lake/data_files.h"
#include "weir/lake/table.h"

namespace weir::connect {
namespace {

constexpr char kLakeSinkProperty[] = "weir.sink";
constexpr char kLakeCommitIdProperty[] = "weir.commit.id";
constexpr char kLakeCommitNumberProperty[] = "weir.commit.number";
constexpr char kLakeOffsetsProperty[] = "weir.offsets";

// Credentials that have worked may have been rotated since. The next open() reads them again, and fails if they are still denied.
Result<void> retrying_denied_access(Result<void> result) {
  if (result || result.error().code() != ErrorCode::kPermissionDenied) return result;
  return fail(ErrorCode::kUnavailable, result.error().message());
}

class LakeSink final : public SinkConnector {
 public:
  LakeSink(Context& context, SinkRows rows, LakeOptions options, columnar::Schema schema)
      : context_(context),
        rows_(std::move(rows)),
        options_(std::move(options)),
        table_schema_(std::make_shared<const columnar::Schema>(std::move(schema))) {}

  Task<Result<std::string>> check(bool is_new, runtime::StopToken stop) override {
    WEIR_CO_CHECK(co_await load(std::move(stop)));
    WEIR_CO_CHECK(check_owner());
    const bool starts_over = is_new && !can_resume();
    WEIR_CO_CHECK(begin_table({}, starts_over));
    if (!is_new || stored_rows() == 0) co_return std::string();
    if (!starts_over)
      co_return fmt::format("it keeps the {} rows of table {}, and continues after their records", stored_rows(),
                            table_->location());
    const char* const effect = options_.if_exists == IfExists::kReplace ? "its first commit deletes them"
                               : rows_.is_append_only                   ? "it may write them again"
                                                                        : "it writes a truncate row and then all current rows";
    co_return fmt::format("table {} has {} rows; the sink starts over, so {}", table_->location(), stored_rows(), effect);
  }

  Task<Result<SinkTarget>> open(bool is_new, runtime::StopToken stop) override {
    WEIR_CO_CHECK(co_await load(std::move(stop)));
    if (is_new) WEIR_CO_CHECK(check_owner());
    if (table_->metadata() != nullptr) {
      // A sink that has begun to skip records could no longer replace a table whose columns turn out to be incompatible.
      if (is_new && can_resume()) WEIR_CO_CHECK(begin_table({}, false));
      WEIR_CO_CHECK(co_await table_->repair());
    } else if (is_new) {
      WEIR_CO_CHECK(begin_table({}, false));
      WEIR_CO_CHECK(co_await table_->commit());
    } else {
      co_return fail(SqlState::kUndefinedTable,
                     fmt::format("table {} no longer exists; restore it, or drop and create the sink to write it again",
                                 table_->location()));
    }
    const bool replaces_rows = is_new && stored_rows() > 0 && (options_.if_exists == IfExists::kReplace || !rows_.is_append_only);
    co_return SinkTarget{stored_progress(is_new), replaces_rows};
  }

  Task<Result<void>> begin(SinkCommit commit, runtime::StopToken) override {
    if (commit.previous_id != property(kLakeCommitIdProperty))
      co_return fail(ErrorCode::kUnavailable, fmt::format("table {} has a commit of another writer", table_->location()));
    WEIR_CO_CHECK(begin_table(commit.progress, commit.starts_over));
    if (commit.starts_over && !rows_.is_append_only && table_->rows() > 0)
      WEIR_CO_CHECK(co_await append(changelog_truncation(table_schema_, table_->rows())));
    co_return Result<void>();
  }

  Task<Result<std::vector<RejectedRow>>> write(const columnar::Batch* rows, runtime::StopToken stop) override {
    std::vector<RejectedRow> rejected;
    columnar::Batch accepted = without_unrepresentable(*rows, rejected);
    if (rows_.is_append_only) {
      WEIR_CO_CHECK(co_await append(std::move(accepted)));
      co_return rejected;
    }
    for (ChangelogRows changes(table_schema_, accepted, rows_.key.has_value()); !changes.is_done();) {
      if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
      WEIR_CO_CHECK(co_await append(changes.next(table_->rows())));
    }
    co_return rejected;
  }

  Task<Result<void>> commit(runtime::StopToken) override {
    Result<void> committed = co_await table_->commit();
    co_return retrying_denied_access(std::move(committed));
  }

  // The next commit reports a lasting error.
  Task<void> on_idle() override { (void)co_await table_->repair_version_hint(); }

  void limit_memory(size_t bytes) override {
    constexpr size_t kUnencodedShare = 8;
    limits_.file_bytes = std::min(limits_.file_bytes, bytes / lake::kDataFileCopies);
    limits_.buffered_bytes = std::min(limits_.buffered_bytes, bytes / kUnencodedShare);
  }
  size_t memory_bytes() const override { return table_->memory_bytes(); }
  std::string warning() const override { return table_->cleanup_warning(); }

 private:
  Task<Result<void>> append(columnar::Batch rows) {
    Result<void> appended = co_await table_->append(std::move(rows));
    co_return retrying_denied_access(std::move(appended));
  }

  // `stop` also cancels all later calls.
  Task<Result<void>> load(runtime::StopToken stop) {
    WEIR_CO_TRY(std::unique_ptr<lake::ObjectStore> store, co_await open_lake_store(context_, options_, std::move(stop)));
    table_.emplace(context_.env(), std::move(store), limits_);
    co_return co_await table_->load();
  }

  std::string property(const char* name) const {
    const lake::TableMetadata* const metadata = table_->metadata();
    return metadata != nullptr && metadata->properties.contains(name) ? metadata->properties.at(name) : "";
  }
  int64_t stored_rows() const { return table_->metadata() != nullptr ? table_->metadata()->snapshots.back().total.rows : 0; }
  bool is_owner() const { return table_->metadata() == nullptr || property(kLakeSinkProperty) == rows_.name; }
  bool can_resume() const { return rows_.can_resume && !stored_progress(true).offsets.empty(); }

  SinkProgress stored_progress(bool is_new) const {
    SinkProgress progress{property(kLakeCommitIdProperty), 0, property(kLakeOffsetsProperty)};
    const std::string number = property(kLakeCommitNumberProperty);
    std::from_chars(number.data(), number.data() + number.size(), progress.number);
    if (is_new && (!is_owner() || options_.if_exists == IfExists::kReplace)) progress.offsets.clear();
    return progress;
  }

  std::unexpected<Error> refuse_table(const std::string& reason) const {
    return fail(SqlState::kDuplicateTable,
                fmt::format("table {} {}; use another url, or create the sink with if_exists = 'replace' or 'append'",
                            table_->location(), reason));
  }

  Result<void> check_owner() const {
    if (is_owner() || options_.if_exists != IfExists::kError) return {};
    return refuse_table(fmt::format("belongs to sink \"{}\"", property(kLakeSinkProperty)));
  }

  Result<void> begin_table(const SinkProgress& progress, bool starts_over) {
    const bool has_rows = stored_rows() > 0;
    if (starts_over && has_rows && rows_.is_append_only && options_.if_exists == IfExists::kError)
      return refuse_table(fmt::format("has {} rows, which this sink would write again", stored_rows()));
    const lake::TableLayout layout{*table_schema_, options_.partition_column};
    const lake::Properties properties{{kLakeSinkProperty, rows_.name},
                                      {kLakeCommitIdProperty, progress.id},
                                      {kLakeCommitNumberProperty, std::to_string(progress.number)},
                                      {kLakeOffsetsProperty, progress.offsets}};
    const Result<void> begun =
        table_->begin(layout, properties, starts_over && has_rows && options_.if_exists == IfExists::kReplace);
    // Any change of the columns is possible while there are no rows.
    return begun || has_rows ? begun : table_->begin(layout, properties, true);
  }

  columnar::Batch without_unrepresentable(const columnar::Batch& batch, std::vector<RejectedRow>& rejected) const {
    if (!lake::may_be_unrepresentable(*rows_.schema)) return batch;
    std::vector<uint32_t> kept;
    for (uint32_t row = 0; row < batch.rows; ++row) {
      if (const std::optional<size_t> column = lake::unrepresentable_column(batch, row)) {
        rejected.push_back(
            {row, Error(SqlState::kDatetimeFieldOverflow, fmt::format("Iceberg cannot store the time 24:00:00 of column \"{}\"",
                                                                      rows_.schema->fields[*column].name))});
      } else {
        kept.push_back(row);
      }
    }
    return rejected.empty() ? batch : columnar::pick(batch, kept);
  }

  Context& context_;
  const SinkRows rows_;
  const LakeOptions options_;
  const columnar::SchemaPtr table_schema_;
  lake::TableLimits limits_;
  std::optional<lake::Table> table_;
};

}  // namespace

Result<std::unique_ptr<SinkConnector>> make_lake_sink(Context& context, const SinkRows& rows, Options& options) {
  WEIR_TRY(LakeOptions lake_options, read_lake_options(options, *rows.schema));
  WEIR_TRY(columnar::Schema schema,
           rows.is_append_only ? Result<columnar::Schema>(*rows.schema) : changelog_schema(*rows.schema));
  return std::make_unique<LakeSink>(context, rows, std::move(lake_options), std::move(schema));
}

}  // namespace weir::connect
