#include "weir/backup/schema_restore.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/backup/batch_file.h"
#include "weir/base/amounts.h"

namespace weir::backup {

using registry::kSchemasTopic;

Task<Result<void>> SchemaRestore::prepare(const Manifest* manifest) {
  const auto topic = std::ranges::find(manifest->topics, kSchemasTopic, &BackupTopic::name);
  if (topic == manifest->topics.end() || topic->partitions.size() != 1) co_return Result<void>();
  if (!args_.topics.empty() && !std::ranges::contains(args_.topics, topic->name)) {
    // Only for warnings. The user may lack the permission, and the rest of a damaged backup can be restored.
    const Result<bool> read = co_await read_target();
    is_target_known_ = read.has_value();
    (void)co_await read_saved(&*topic);
    co_return Result<void>();
  }
  const Result<bool> is_in_use = co_await read_target();
  if (!is_in_use && is_in_use.error().code() == ErrorCode::kTopicAuthorizationFailed) {
    co_return fail(ErrorCode::kPermissionDenied,
                   fmt::format("the restore needs the \"read\", \"write\" and \"alter-configs\" permissions on topic \"{}\"\n"
                               "an administrator can grant them with weir acl allow; or select other topics with --topic",
                               kSchemasTopic));
  }
  WEIR_CO_TRY(is_merged_, is_in_use);
  if (!is_merged_) co_return Result<void>();
  WEIR_CO_CHECK(co_await read_saved(&*topic));
  co_return plan_merge();
}

Task<Result<bool>> SchemaRestore::read_target() {
  const client::Resource resource{client::ResourceType::kTopic, std::string(kSchemasTopic)};
  const auto configs = co_await context_.admin.describe_configs(resource, context_.patience());
  if (!configs && configs.error().code() == ErrorCode::kUnknownTopicOrPartition) co_return false;
  if (!configs) co_return fail(configs.error());
  const auto policy = std::ranges::find(*configs, "cleanup.policy", &client::ConfigEntry::name);
  if (policy == configs->end() || policy->value != "compact") co_return false;
  WEIR_CO_TRY(const client::TopicPtr topic, co_await context_.cluster.topic(resource.name, context_.patience()));
  target_topic_ = topic->id;
  const Result<void> read = co_await target_.catch_up(topic, client::Isolation::kReadCommitted, context_.patience());
  if (!read) co_return fail(read.error().within(fmt::format("cannot read topic \"{}\"", kSchemasTopic)));
  co_return true;
}

Task<Result<void>> SchemaRestore::read_saved(const BackupTopic* topic) {
  saved_topic_ = topic->id;
  const BackupPartition& partition = topic->partitions.front();
  if (partition.file.empty()) co_return Result<void>();
  const auto apply = [&](const record::Record& record) {
    if (record.offset < Offset(partition.start) || !record.key) return;
    registry::SchemasRecord copy{std::string(as_text(*record.key)), std::nullopt};
    if (record.value) copy.value = as_text(*record.value);
    if (!saved_.apply(copy)) ++unsupported_records_;
  };
  WEIR_CO_TRY(BatchFile file, co_await BatchFile::open(context_.env.disk, args_.dir + "/" + partition.file));
  for (codec::Codecs codecs;;) {
    WEIR_CO_TRY(const std::optional<record::BatchView> batch, co_await file.next());
    if (!batch) break;
    WEIR_CO_CHECK(for_each_record(*batch, codecs, apply));
  }
  if (file.crc() == partition.crc) co_return Result<void>();
  co_return fail(ErrorCode::kCorruptMessage, fmt::format("the backup is corrupt: {} has a wrong checksum", partition.file));
}

Result<void> SchemaRestore::plan_merge() {
  plan_ = registry::plan_merge(saved_, target_.subjects(), {.shares_history = saved_topic_ == target_topic_});
  if (plan_.conflict.empty()) return {};
  return fail(ErrorCode::kAlreadyExists,
              fmt::format("{} another schema in this cluster than in the backup\n"
                          "restore into another cluster; or, if no topic here needs its schemas, delete topic {} first",
                          plan_.conflict, kSchemasTopic));
}

void SchemaRestore::describe(const std::map<std::string, RecordSummary>& records, PlanMessages& messages) const {
  if (is_merged_) {
    const std::string topic(kSchemasTopic);
    messages.notes.add(topic, fmt::format("the registry keeps its schemas, and gains {}", counted(plan_.versions, "version")));
    if (unsupported_records_ == 0) return;
    messages.warnings.add(topic, fmt::format("skipped {}, such as those of contexts\nto restore all, delete the topic first",
                                             counted(unsupported_records_, "unsupported record")));
    return;
  }
  for (const auto& [topic, summary] : records) {
    const auto is_wrong = [this](int32_t id) {
      return !saved_.with_id(id).empty() && !registry::has_same_schema(saved_, target_.subjects(), id);
    };
    const auto id = std::ranges::find_if(summary.schema_ids, is_wrong);
    if (id == summary.schema_ids.end()) continue;
    std::string_view problem = "stands for another schema in this cluster, so they will be decoded incorrectly";
    if (target_.subjects().with_id(*id).empty()) problem = "this cluster lacks\nto restore the schemas, add --topic _schemas";
    if (!is_target_known_) problem = "was not checked, because topic _schemas cannot be read";
    messages.warnings.add(topic, fmt::format("records have schema ID {}, which {}", *id, problem));
  }
}

Task<Result<void>> SchemaRestore::restore() {
  if (plan_.records.empty()) co_return Result<void>();
  // A client may have registered a schema since the check.
  WEIR_CO_CHECK(co_await read_target());
  WEIR_CO_CHECK(plan_merge());
  const client::Patience patience = context_.patience();
  co_return co_await registry::write_records(context_.cluster, plan_.records,
                                             patience.deadline.when - context_.env.executor.now(), patience.stop);
}

}  // namespace weir::backup
