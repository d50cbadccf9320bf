// The sink connector `lake`: writes to an Iceberg table in a directory or in S3 (docs/lake.md). Each commit of the sink is one
// snapshot, and the sink's progress is stored in the properties of the table by the same commit.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/connect/context.h"
#include "weir/connect/lake_sink/changelog.h"
#include "weir/connect/lake_sink/key_index.h"
#include "weir/connect/lake_sink/lake_options.h"
#include "weir/connect/lake_sink/written_columns.h"
#include "weir/connect/options.h"
#include "weir/connect/sink/sink_factory.h"
#include "weir/connect/sink/target_history.h"
#include "weir/lake/iceberg/compaction.h"

namespace weir::connect {
namespace {

constexpr char kLakeSinkProperty[] = "weir.sink";
constexpr char kLakeCommitIdProperty[] = "weir.commit.id";
constexpr char kLakeCommitNumberProperty[] = "weir.commit.number";
constexpr char kLakeOffsetsProperty[] = "weir.offsets";
constexpr char kLakeModeProperty[] = "weir.mode";
// The last `_seq` of a log of changes. The size of the table is lower if another program has deleted rows.
constexpr char kLakeLastSeqProperty[] = "weir.last-seq";
// The ID of a commit that may have been rolled back.
constexpr char kLakeUnverifiedProperty[] = "weir.unverified-commit";

constexpr Duration kSnapshotRetentionMax = std::chrono::hours(24 * 3650);
// Bounds the delay of the next commit.
constexpr int kCompactionsInARowMax = 4;
constexpr int kFailedCompactionDelay = 4;  // in commits or idle intervals

struct LakeWriteOptions {
  bool is_upsert = false;
  bool compacts = false;
  lake::TableLimits limits;
};

Result<LakeWriteOptions> read_lake_write_options(Options& options, const SinkRows& rows, bool has_catalog) {
  LakeWriteOptions result;
  WEIR_TRY(const std::string mode, options.choice("mode", {"append", "upsert"}));
  result.is_upsert = mode == "upsert";
  if (result.is_upsert && !rows.key)
    return options.invalid("mode",
                           "the sink's rows have no key; read a table with a primary key, or use GROUP BY or DISTINCT ON");
  WEIR_TRY(const std::string maintenance, options.choice("maintenance", {"on", "off"}));
  result.compacts = options.has("maintenance") ? maintenance == "on" : has_catalog || result.is_upsert;
  result.limits.expires_snapshots = result.compacts || !has_catalog;
  WEIR_TRY(const Duration retention, options.duration("snapshot_retention", {}, {}, kSnapshotRetentionMax));
  if (!options.has("snapshot_retention")) return result;
  if (!result.limits.expires_snapshots)
    return options.invalid("snapshot_retention", "maintenance = 'off' leaves the expiry of snapshots to the catalog");
  result.limits.snapshot_retention = retention;
  return result;
}

std::string join_lake_warnings(std::vector<std::string> warnings) {
  std::erase(warnings, "");
  return fmt::format("{}", fmt::join(warnings, "; "));
}

class LakeSink final : public SinkConnector {
 public:
  LakeSink(Context& context, SinkRows rows, LakeOptions options, LakeWriteOptions write, columnar::Schema schema)
      : context_(context),
        rows_(std::move(rows)),
        options_(std::move(options)),
        write_(write),
        table_schema_(std::make_shared<const columnar::Schema>(std::move(schema))) {}

  Task<Result<std::string>> check(bool is_new, runtime::StopToken stop) override {
    WEIR_CO_CHECK(co_await load(is_new, std::move(stop)));
    WEIR_CO_CHECK(check_owner());
    const bool starts_over = is_new && !can_resume();
    WEIR_CO_CHECK(begin_table(starts_over));
    if (!is_new || table_->metadata() == nullptr) co_return std::string();
    const std::string lacks =
        starts_over ? "" : TargetPosition::parse(property(kLakeOffsetsProperty)).warning(*rows_.schema, "lake");
    co_return join_lake_warnings({existing_rows_notice(starts_over), unwritten_columns_notice(*table_), lacks});
  }

  DefaultEffect default_effect() const override {
    const bool replaces = (write_.is_upsert || is_changelog()) && options_.if_exists == IfExists::kError &&
                          table_->metadata() != nullptr && has_rows();
    return replaces ? DefaultEffect::kReplacesRows : DefaultEffect::kNone;
  }
  std::string_view existing_rows_choice() const override { return "if_exists = 'append' or 'replace'"; }

  Task<Result<SinkTarget>> open(bool is_new, runtime::StopToken stop) override {
    WEIR_CO_CHECK(co_await load(is_new, std::move(stop)));
    WEIR_CO_CHECK(is_new ? check_owner() : check_history());
    if (table_->metadata() != nullptr) {
      // A sink that has begun to skip records could no longer replace a table whose columns turn out to be incompatible.
      if (is_new && can_resume()) WEIR_CO_CHECK(begin_table(false));
      WEIR_CO_CHECK(co_await table_->repair());
    } else if (is_new) {
      WEIR_CO_CHECK(co_await table_->create(layout(lake::SchemaChange::kExtend), properties()));
    } else {
      co_return fail(
          SqlState::kUndefinedTable,
          fmt::format("table {} no longer exists; restore it, or drop and create the sink to write it again", table_->name()));
    }
    progress_ = stored_progress(is_new);
    co_return SinkTarget{progress_, is_new && has_rows() && (deletes_existing_rows() || is_changelog())};
  }

  Task<Result<void>> begin(SinkCommit commit, runtime::StopToken) override { return begin_commit(std::move(commit)); }

  Task<Result<std::vector<RejectedRow>>> write(const columnar::Batch* rows, runtime::StopToken stop) override {
    std::vector<RejectedRow> rejected;
    columnar::Batch kept = without_unrepresentable(*rows, rejected);
    WEIR_CO_CHECK(co_await write_rows(std::move(kept), std::move(stop)));
    co_return rejected;
  }

  Task<Result<void>> commit(runtime::StopToken) override {
    const lake::Properties summary{{kLakeCommitIdProperty, progress_.id}};
    commit_properties_.merge(properties());
    Result<void> committed = co_await table_->commit(commit_properties_, summary);
    is_new_ = false;
    compaction_delay_ = std::max(compaction_delay_ - 1, 0);
    co_return committed;
  }

  bool needs_maintenance() const override { return write_.compacts && !is_new_ && compaction_delay_ == 0; }

  Task<void> maintain() override {
    const auto scope = write_.is_upsert ? lake::CompactionScope::kAllFiles : lake::CompactionScope::kOwnFiles;
    Result<bool> compacted = true;
    for (int i = 0; i < kCompactionsInARowMax && compacted.value_or(false); ++i) {
      if (property(kLakeCommitIdProperty) != progress_.id || table_->last_change() != lake::LastChange::kKept) co_return;
      compacted = co_await lake::compact(&*table_, scope);
    }
    compaction_warning_.clear();
    if (compacted || compacted.error().code() == ErrorCode::kCancelled) co_return;
    compaction_delay_ = kFailedCompactionDelay;
    compaction_warning_ =
        fmt::format("cannot compact table {}, and will try again: {}", table_->name(), compacted.error().message());
    context_.env().log.warning("{}", compaction_warning_);
  }

  // The next commit reports a lasting error.
  Task<void> on_idle() override {
    (void)co_await table_->repair_version_hint();
    if (compaction_delay_ > 0 && --compaction_delay_ == 0) (void)co_await table_->refresh();
  }

  void limit_memory(size_t bytes, const streams::SpillOptions& spill) override {
    constexpr size_t kUnencodedShare = 8;
    write_.limits.file_bytes = std::min(write_.limits.file_bytes, bytes / lake::kDataFileCopies);
    write_.limits.buffered_bytes = std::min(write_.limits.buffered_bytes, bytes / kUnencodedShare);
    index_bytes_max_ = bytes;
    spill_ = spill;
  }
  size_t memory_bytes() const override { return table_->memory_bytes() + (index_ ? index_->memory_bytes() : 0); }
  std::string warning() const override {
    return join_lake_warnings(
        {rollback_warning(), unwritten_columns_warning(*table_), compaction_warning_, table_->cleanup_warning()});
  }

 private:
  // `stop` also cancels all later calls.
  Task<Result<void>> load(bool is_new, runtime::StopToken stop) {
    is_new_ = is_new;
    std::unique_ptr<lake::Catalog> catalog;
    if (options_.catalog) {
      WEIR_CO_TRY(std::unique_ptr<lake::RestCatalog> service, co_await open_lake_catalog(context_, options_, stop));
      catalog = lake::make_shared_catalog(std::move(service), options_.url);
    } else {
      WEIR_CO_TRY(std::unique_ptr<s3::ObjectStore> store, co_await open_lake_store(context_, options_, stop));
      catalog = lake::make_file_catalog(std::move(store));
    }
    table_.emplace(context_.env(), std::move(catalog), write_.limits, std::move(stop));
    co_return co_await table_->load();
  }

  Task<Result<void>> begin_commit(SinkCommit commit) {
    WEIR_CO_CHECK(co_await table_->refresh());
    if (commit.previous_id != property(kLakeCommitIdProperty))
      co_return fail(ErrorCode::kUnavailable, fmt::format("table {} has a commit of another writer", table_->name()));
    WEIR_CO_CHECK(commit.starts_over ? check_owner() : check_history());
    WEIR_CO_CHECK(begin_table(commit.starts_over));
    if (!is_new_ && options_.catalog) WEIR_CO_CHECK(check_written_columns(*table_));
    commit_properties_ = written_column_properties(*table_, is_new_);
    if (commit.starts_over && options_.catalog)
      commit_properties_[kLakeUnverifiedProperty] = "";
    else if (table_->last_change() == lake::LastChange::kUnknown)
      commit_properties_[kLakeUnverifiedProperty] = commit.previous_id;
    progress_ = std::move(commit.progress);
    last_seq_ = 0;
    if (commit.starts_over && (deletes_existing_rows() || !has_rows())) co_return Result<void>();
    if (write_.is_upsert) {
      if (!index_) index_.emplace(context_.env(), *table_, rows_.schema, *rows_.key, index_bytes_max_, spill_);
      co_return co_await index_->update();
    }
    last_seq_ = std::max(table_->stored_rows(), lake::number_property(table_->metadata()->properties, kLakeLastSeqProperty));
    if (commit.starts_over && is_changelog())
      WEIR_CO_CHECK(co_await table_->append(changelog_truncation(table_schema_, last_seq_++)));
    co_return Result<void>();
  }

  Task<Result<void>> write_rows(columnar::Batch rows, runtime::StopToken stop) {
    if (rows_.is_append_only) co_return co_await table_->append(std::move(rows));
    if (write_.is_upsert) {
      if (index_) WEIR_CO_CHECK(co_await index_->delete_rows(&rows));
      std::vector<uint32_t> added;
      for (uint32_t row = 0; row < rows.rows; ++row)
        if (rows.weight(row) > 0) added.push_back(row);
      if (added.size() < rows.rows) rows = columnar::pick(rows, added);
      co_return co_await table_->append(std::move(rows));
    }
    for (ChangelogRows changes(table_schema_, rows, rows_.key.has_value()); !changes.is_done();) {
      if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
      columnar::Batch batch = changes.next(last_seq_);
      last_seq_ += batch.rows;
      WEIR_CO_CHECK(co_await table_->append(std::move(batch)));
    }
    co_return Result<void>();
  }

  std::string property(const char* name) const {
    return table_->metadata() != nullptr ? lake::text_property(table_->metadata()->properties, name) : "";
  }
  bool has_rows() const { return table_->stored_rows() > 0; }
  // The number is not known if there may be delete files.
  std::string rows_text() const {
    return options_.catalog || table_->metadata()->has_removals ? "rows" : fmt::format("{} rows", table_->stored_rows());
  }
  bool is_rolled_back() const { return table_->last_change() == lake::LastChange::kRolledBack; }
  bool is_changelog() const { return !rows_.is_append_only && !write_.is_upsert; }
  bool is_owner() const { return property(kLakeSinkProperty) == rows_.name; }
  bool can_resume() const { return rows_.can_resume && !stored_progress(true).offsets.empty(); }
  // When the sink starts over.
  bool deletes_existing_rows() const {
    return options_.if_exists == IfExists::kReplace || (write_.is_upsert && options_.if_exists == IfExists::kError);
  }

  std::string existing_rows_notice(bool starts_over) const {
    if (!has_rows()) return "";
    if (!starts_over)
      return fmt::format("it keeps the {} of table {}, and continues after their records", rows_text(), table_->name());
    const char* const effect = deletes_existing_rows() ? "its first commit deletes them"
                               : write_.is_upsert      ? "it keeps those whose keys it does not write"
                               : rows_.is_append_only  ? "it may write them again"
                                                       : "it writes a truncate row and then all current rows";
    return fmt::format("table {} has {}; the sink starts over, so {}", table_->name(), rows_text(), effect);
  }

  std::string rollback_warning() const {
    const std::string id = property(kLakeUnverifiedProperty);
    if (id.empty()) return "";
    return fmt::format(
        "table {} may lack rows: another program expired the snapshots that would show whether commit {} was "
        "rolled back. Check the rows, and remove the table property {}",
        table_->name(), id, kLakeUnverifiedProperty);
  }

  SinkProgress stored_progress(bool is_new) const {
    if (table_->metadata() == nullptr) return {};
    const int64_t number = lake::number_property(table_->metadata()->properties, kLakeCommitNumberProperty);
    SinkProgress progress{property(kLakeCommitIdProperty), static_cast<uint64_t>(number), property(kLakeOffsetsProperty)};
    if (is_new && (!is_owner() || options_.if_exists == IfExists::kReplace || is_rolled_back())) progress.offsets.clear();
    return progress;
  }

  lake::Properties properties() const {
    lake::Properties all{{kLakeSinkProperty, rows_.name},
                         {kLakeModeProperty, write_.is_upsert ? "upsert" : "append"},
                         {kLakeCommitIdProperty, progress_.id},
                         {kLakeCommitNumberProperty, std::to_string(progress_.number)},
                         {kLakeOffsetsProperty, progress_.offsets}};
    if (is_changelog()) all[kLakeLastSeqProperty] = std::to_string(last_seq_);
    return all;
  }

  std::unexpected<Error> refuse_table(const std::string& reason) const {
    return fail(SqlState::kDuplicateTable,
                fmt::format("table {} {}; use another {}, or create the sink with if_exists = 'replace' or 'append'",
                            table_->name(), reason, options_.catalog ? "table" : "url"));
  }

  Result<void> check_owner() const {
    const std::string owner = property(kLakeSinkProperty);
    if (is_owner() || options_.if_exists != IfExists::kError || (owner.empty() && !has_rows())) return {};
    return refuse_table(owner.empty() ? "has the rows of another program" : fmt::format("belongs to sink \"{}\"", owner));
  }

  Result<void> check_history() const {
    if (!is_rolled_back()) return {};
    return fail(SqlState::kObjectNotInPrerequisiteState,
                fmt::format("table {} was rolled back, and lacks the sink's last commit. Make the snapshot with {} = {} current "
                            "and resume the sink, or drop and create the sink",
                            table_->name(), kLakeCommitIdProperty, property(kLakeCommitIdProperty)));
  }

  lake::TableLayout layout(lake::SchemaChange change) const { return {*table_schema_, options_.partition_column, change}; }

  Result<void> begin_table(bool starts_over) {
    using lake::Operation;
    using lake::SchemaChange;
    const bool meets_rows = starts_over && has_rows();
    if (meets_rows && options_.if_exists == IfExists::kError) {
      if (rows_.is_append_only) return refuse_table(fmt::format("has {}, which this sink would write again", rows_text()));
      if (write_.is_upsert != (property(kLakeModeProperty) == "upsert")) return refuse_table("was written in another mode");
    }
    const bool replaces = options_.if_exists == IfExists::kReplace;
    if (meets_rows && replaces) return table_->begin(layout(SchemaChange::kReplace), Operation::kOverwrite);
    const Result<void> begun = table_->begin(layout(is_new_ || !options_.catalog ? SchemaChange::kExtend : SchemaChange::kNone),
                                             meets_rows && deletes_existing_rows() ? Operation::kOverwrite : Operation::kChange);
    // Any change of the columns is possible while there are no rows, unless others may have defined them.
    const bool may_replace = !has_rows() && (!options_.catalog || (is_new_ && replaces));
    return begun || !may_replace ? begun : table_->begin(layout(SchemaChange::kReplace), Operation::kOverwrite);
  }

  columnar::Batch without_unrepresentable(const columnar::Batch& batch, std::vector<RejectedRow>& rejected) const {
    std::map<uint32_t, Error> errors = lake::unrepresentable_rows(batch, table_->columns());
    // Such a deletion stores no values.
    if (write_.is_upsert) std::erase_if(errors, [&](const auto& error) { return batch.weight(error.first) < 0; });
    if (errors.empty()) return batch;
    std::vector<uint32_t> kept;
    for (uint32_t row = 0; row < batch.rows; ++row)
      if (!errors.contains(row)) kept.push_back(row);
    for (auto& [row, error] : errors) rejected.push_back({row, std::move(error)});
    return columnar::pick(batch, kept);
  }

  Context& context_;
  const SinkRows rows_;
  const LakeOptions options_;
  LakeWriteOptions write_;
  const columnar::SchemaPtr table_schema_;
  size_t index_bytes_max_ = SIZE_MAX;
  streams::SpillOptions spill_;
  std::optional<lake::Table> table_;
  std::optional<KeyIndex> index_;  // absent until a commit can replace stored rows
  bool is_new_ = false;
  SinkProgress progress_;  // of the open or last commit
  lake::Properties commit_properties_;
  int64_t last_seq_ = 0;
  int compaction_delay_ = 0;
  std::string compaction_warning_;
};

}  // namespace

Result<std::unique_ptr<SinkConnector>> make_lake_sink(Context& context, const SinkRows& rows, Options& options) {
  WEIR_TRY(LakeOptions lake_options, read_lake_options(options, *rows.schema));
  WEIR_TRY(const LakeWriteOptions write, read_lake_write_options(options, rows, lake_options.catalog.has_value()));
  WEIR_TRY(columnar::Schema schema,
           rows.is_append_only || write.is_upsert ? Result<columnar::Schema>(*rows.schema) : changelog_schema(*rows.schema));
  return std::make_unique<LakeSink>(context, rows, std::move(lake_options), write, std::move(schema));
}

}  // namespace weir::connect
