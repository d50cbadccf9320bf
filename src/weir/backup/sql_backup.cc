#include "weir/backup/sql_backup.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "weir/admin/sql_jobs.h"
#include "weir/backup/job_state.h"
#include "weir/backup/sql_reader.h"
#include "weir/base/crc32c.h"
#include "weir/engine/topic_names.h"
#include "weir/runtime/private_file.h"

namespace weir::backup {

namespace {

constexpr uint64_t kSavedCatalogBytesMax = uint64_t{1} << 30;

// Raises the ends of the backup's partitions to the offsets that the states refer to.
class PartitionEnds {
 public:
  PartitionEnds(command::ClientContext& context, Manifest& manifest) : context_(context), manifest_(manifest) {}

  // Call it in the order in which the states were copied.
  Task<Result<void>> include(uint64_t job, const JobState* state, const engine::ObjectsFile* objects) {
    for (const auto& [key, stored] : state->positions) {
      const streams::Position& at = stored.position;
      WEIR_CO_CHECK(co_await raise(job, at.topic, at.partition.value(), at.next.value()));
    }
    for (const auto& [key, outbox] : state->sinks) {
      const std::string& name = key.first;
      // After a split the log still has the sinks that another job has continued.
      if (entry_in_job(*objects, name, job) == nullptr) continue;
      for (const auto& [partition, offset] : outbox.safe_offsets())
        WEIR_CO_CHECK(co_await raise(job, outbox.topic(), partition, offset));
      sinks_[outbox.topic()].emplace(name, job);
    }
    co_return Result<void>();
  }

  std::vector<std::string> warnings() const { return {warnings_.begin(), warnings_.end()}; }

 private:
  Task<Result<void>> raise(uint64_t job, Uuid topic_id, int32_t index, int64_t offset) {
    const auto topic = std::ranges::find(manifest_.topics, topic_id, &BackupTopic::id);
    if (topic_id.is_zero() || topic == manifest_.topics.end()) co_return Result<void>();
    const auto partition = std::ranges::find(topic->partitions, index, &BackupPartition::index);
    if (partition == topic->partitions.end() || offset <= partition->end) co_return Result<void>();
    WEIR_CO_TRY(const auto ends,
                co_await context_.admin.list_offsets(topic->name, {PartitionIndex(index)}, client::kLatest, context_.patience()));
    if (ends.empty() || ends.front().offset.value() < offset) co_return Result<void>();  // the log was truncated
    partition->end = offset;
    for (const auto& [sink, writer] : sinks_[topic_id]) {
      if (writer == job) continue;
      warnings_.insert(fmt::format(
          "sink \"{}\" may write some rows again after a restore, because job {} used its topic \"{}\" during the backup\n"
          "for an exact backup, pause the sink first",
          sink, job, topic->name));
    }
    co_return Result<void>();
  }

  command::ClientContext& context_;
  Manifest& manifest_;
  std::map<Uuid, std::map<std::string, uint64_t>> sinks_;  // whose states were included, by topic, with their jobs
  std::set<std::string> warnings_;
};

// Why the backup has no objects although there may be some; otherwise empty.
std::string reason_for_no_objects(const Result<SqlSnapshot>& snapshot, const std::string& group) {
  if (!snapshot) return group.empty() ? "only a super user may read them" : snapshot.error().message();
  if (snapshot->support == SqlSnapshot::Support::kOldRelease) return "a node runs an earlier release of Weir";
  if (!snapshot->catalog.objects.is_empty()) return "";
  if (snapshot->is_catalog_lost) return "their catalog is lost; run RESTORE CATALOG on a node that has a copy";
  return group.empty() ? "" : fmt::format("group \"{}\" has none", group);
}

}  // namespace

const engine::ObjectEntry* entry_in_job(const engine::ObjectsFile& file, const std::string& name, uint64_t job) {
  for (const auto* const entries : {&file.objects, &file.saved}) {
    for (const engine::ObjectEntry& entry : *entries) {
      if (entry.job == job && entry.name == name) return &entry;
    }
  }
  return nullptr;
}

bool is_topic_of_sql_group(const std::string& topic, const std::string& group) {
  const engine::TopicNames names(group);
  if (group.empty() || !topic.starts_with(names.job_prefix()))
    return !group.empty() && (topic == names.catalog() || topic == names.status());
  return topic.find_first_not_of("0123456789", names.job_prefix().size()) == std::string::npos;
}

Task<Result<std::vector<std::string>>> back_up_sql(command::ClientContext* context, std::string group, std::string dir,
                                                   Manifest* manifest) {
  runtime::Disk& disk = context->env.disk;
  Result<SqlSnapshot> snapshot = co_await read_sql(context, group, dir);
  if (!snapshot && snapshot.error().code() != ErrorCode::kTopicAuthorizationFailed) co_return fail(snapshot.error());
  if (const std::string reason = reason_for_no_objects(snapshot, group); !reason.empty()) {
    manifest->omissions.push_back(fmt::format("SQL objects, if any, are not included: {}; use --no-sql to omit them", reason));
    co_return std::vector<std::string>();
  }
  engine::CatalogState& catalog = snapshot->catalog;
  if (catalog.objects.is_empty()) co_return std::vector<std::string>();
  BackupSql sql{.group = std::move(group), .objects = catalog.objects.objects.size()};
  PartitionEnds ends(*context, *manifest);
  for (const uint64_t job : snapshot->logs) {
    const std::string path = dir + "/" + job_log_file(job);
    WEIR_CO_TRY(const std::unique_ptr<runtime::File> file, co_await disk.open(path, runtime::OpenMode::kReadWrite));
    JobState state;
    const Result<uint64_t> size = co_await state.read(file.get());
    if (!size) co_return fail(size.error().within(fmt::format("the state of job {}", job)));
    WEIR_CO_CHECK(co_await file->truncate(*size));
    WEIR_CO_CHECK(co_await file->sync_data());
    WEIR_CO_CHECK(co_await disk.sync_directory(runtime::parent_directory(path)));
    WEIR_CO_CHECK(co_await ends.include(job, &state, &catalog.objects));
    sql.log_bytes[job] = *size;
  }
  const bool is_cluster_catalog = catalog.revision > 0 && sql.group.empty();
  catalog.revision = std::max<uint64_t>(catalog.revision, 1);
  const std::string text = text_of(catalog);
  WEIR_CO_CHECK(co_await disk.create_directories(dir + "/sql"));
  WEIR_CO_CHECK(co_await runtime::write_private_file(disk, fmt::format("{}/{}", dir, kSqlCatalogFile), to_bytes(text)));
  sql.catalog_crc = crc32c(as_bytes(text));
  sql.warnings = ends.warnings();
  if (is_cluster_catalog) {
    const Result<placement::GroupDescription> members = co_await admin::describe_sql_group(&context->cluster);
    for (const client::Broker& broker : context->cluster.brokers()) {
      if (!members || std::ranges::contains(members->placement.members, std::to_string(broker.id.value()))) continue;
      sql.warnings.push_back(
          fmt::format("objects that node {} has not imported into the shared catalog, if any, are not in the backup\n"
                      "run weir doctor",
                      broker.id.value()));
    }
  }
  manifest->sql = std::move(sql);
  co_return manifest->sql->warnings;
}

Task<Result<std::string>> read_saved_catalog(runtime::Disk* disk, std::string dir, const BackupSql* sql) {
  WEIR_CO_TRY(const Bytes bytes,
              co_await runtime::read_file(*disk, fmt::format("{}/{}", dir, kSqlCatalogFile), kSavedCatalogBytesMax));
  if (crc32c(bytes) == sql->catalog_crc) co_return std::string(as_text(bytes));
  co_return fail(ErrorCode::kMalformedFile,
                 fmt::format("{} does not have the checksum that backup.json records", kSqlCatalogFile));
}

Task<Result<void>> verify_sql(runtime::Disk* disk, std::string dir, const BackupSql* sql) {
  WEIR_CO_TRY(const std::string text, co_await read_saved_catalog(disk, dir, sql));
  WEIR_CO_TRY(const engine::CatalogState catalog, engine::parse_catalog(text));
  WEIR_CO_CHECK(engine::check_planner_versions(catalog.objects));
  for (const auto& [job, bytes] : sql->log_bytes) {
    const std::string name = job_log_file(job);
    WEIR_CO_TRY(const std::unique_ptr<runtime::File> file,
                co_await disk->open(fmt::format("{}/{}", dir, name), runtime::OpenMode::kRead));
    JobState state;
    const Result<uint64_t> size = co_await state.read(file.get());
    if (!size) co_return fail(size.error().within(name));
    if (*size != bytes)
      co_return fail(ErrorCode::kMalformedFile,
                     fmt::format("{} has {} valid bytes, but backup.json records {}", name, *size, bytes));
  }
  co_return Result<void>();
}

}  // namespace weir::backup
