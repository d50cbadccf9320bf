#include "weir/backup/schema_restore.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "weir/backup/batch_file.h"
#include "weir/base/amounts.h"
#include "weir/base/is_among.h"
#include "weir/client/producer.h"
#include "weir/registry/registry.h"

namespace weir::backup {

using registry::kSchemasTopic;
using registry::SubjectVersion;

namespace {

Task<Result<void>> send_schema_records(ClientContext* context, client::Producer* producer,
                                       const std::vector<registry::SchemasRecord>* records) {
  std::vector<client::Delivery> deliveries;
  for (const registry::SchemasRecord& record : *records) {
    client::OutRecord out{.topic = kSchemasTopic, .partition = PartitionIndex(0), .key = as_bytes(record.key)};
    if (record.value) out.value = as_bytes(*record.value);
    WEIR_CO_TRY(client::Delivery delivery, co_await producer->send(out, context->patience()));
    deliveries.push_back(std::move(delivery));
  }
  for (client::Delivery& delivery : deliveries) WEIR_CO_CHECK(co_await delivery.wait(context->env.executor, context->patience()));
  co_return Result<void>();
}

}  // namespace

Task<Result<void>> SchemaRestore::prepare(const Manifest* manifest) {
  const auto topic = std::ranges::find(manifest->topics, kSchemasTopic, &BackupTopic::name);
  if (topic == manifest->topics.end() || topic->partitions.size() != 1) co_return Result<void>();
  if (!args_.topics.empty() && !is_among(args_.topics, topic->name)) {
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

// Two registries can spell one schema differently.
bool SchemaRestore::has_same_schema(int32_t id) const {
  const registry::VersionList stored = target_.subjects().with_id(id);
  if (stored.empty()) return false;
  const registry::SchemaSource& source = saved_.with_id(id).front()->source;
  if (stored.front()->source == source) return true;
  const Result<registry::SchemaPtr> theirs = target_.subjects().parse(stored.front()->source);
  const Result<registry::SchemaPtr> ours = saved_.parse(source);
  return theirs && ours && stored.front()->source.references == source.references &&
         (*theirs)->normalized_text() == (*ours)->normalized_text();
}

std::unexpected<Error> SchemaRestore::schema_conflict(std::string_view what) const {
  return fail(ErrorCode::kAlreadyExists,
              fmt::format("{} another schema in this cluster than in the {}\n"
                          "{} into another cluster; or, if no topic here needs its schemas, delete topic {} first",
                          what, is_import_ ? "source registry" : "backup", is_import_ ? "mirror" : "restore", kSchemasTopic));
}

Result<void> SchemaRestore::plan_merge() {
  const registry::Subjects& target = target_.subjects();
  // In the order of their IDs, so that none looks deleted after an interruption.
  registry::VersionList versions = saved_.all();
  std::ranges::sort(versions, {}, &SubjectVersion::id);
  std::set<std::string> subjects{""};  // with the global settings
  for (const SubjectVersion* version : versions) {
    if (!target.with_id(version->id).empty() && !has_same_schema(version->id))
      return schema_conflict(fmt::format("schema ID {} stands for", version->id));
    if (target.with_id(version->id).empty() && version->id <= target.highest_id() && saved_topic_ != target_topic_)
      return schema_conflict(fmt::format("schema ID {} was deleted permanently, and may have stood for", version->id));
    const SubjectVersion* const stored = target.find(version->subject, version->number);
    if (stored != nullptr && stored->id != version->id)
      return schema_conflict(fmt::format("version {} of subject \"{}\" stands for", version->number, version->subject));
    subjects.insert(version->subject);
    if (stored != nullptr && (stored->is_deleted == version->is_deleted || (version->is_deleted && !is_import_))) continue;
    added_.push_back(registry::version_record(*version));
    ++added_versions_;
  }
  if (saved_.highest_id() > target.highest_id()) added_.push_back(registry::highest_id_record(saved_.highest_id()));
  for (const std::string& subject : subjects) {
    const registry::SubjectConfig* const saved = saved_.own_config(subject);
    const registry::SubjectConfig* const stored = target.own_config(subject);
    if (saved != nullptr &&
        (stored == nullptr || (is_import_ && (stored->level != saved->level || stored->normalize != saved->normalize))))
      added_.push_back(registry::config_record(subject, *saved));
    if (!saved_.own_mode(subject).empty() && target.own_mode(subject).empty())
      added_.push_back(registry::mode_record(subject, saved_.own_mode(subject)));
  }
  return {};
}

void SchemaRestore::describe(const std::map<std::string, RecordSummary>& records, PlanMessages& messages) const {
  if (is_merged_) {
    const std::string topic(kSchemasTopic);
    messages.notes.add(topic, fmt::format("the registry keeps its schemas, and gains {}", counted(added_versions_, "version")));
    if (unsupported_records_ == 0) return;
    messages.warnings.add(topic, fmt::format("skipped {}, such as those of contexts\nto restore all, delete the topic first",
                                             counted(unsupported_records_, "unsupported record")));
    return;
  }
  for (const auto& [topic, summary] : records) {
    const auto is_wrong = [this](int32_t id) { return !saved_.with_id(id).empty() && !has_same_schema(id); };
    const auto id = std::ranges::find_if(summary.schema_ids, is_wrong);
    if (id == summary.schema_ids.end()) continue;
    std::string_view problem = "stands for another schema in this cluster, so they will be decoded incorrectly";
    if (target_.subjects().with_id(*id).empty()) problem = "this cluster lacks\nto restore the schemas, add --topic _schemas";
    if (!is_target_known_) problem = "was not checked, because topic _schemas cannot be read";
    messages.warnings.add(topic, fmt::format("records have schema ID {}, which {}", *id, problem));
  }
}

Task<Result<size_t>> SchemaRestore::import_subjects(registry::Subjects source, bool is_repeated) {
  saved_ = std::move(source);
  is_import_ = true;
  WEIR_CO_TRY(const bool exists, co_await read_target());
  if (is_repeated) saved_topic_ = target_topic_;
  WEIR_CO_CHECK(plan_merge());
  const size_t versions = added_versions_;
  if (!exists)
    WEIR_CO_CHECK(co_await context_.admin.create_topic(registry::new_schemas_topic(), args_.dry_run, context_.patience()));
  if (!args_.dry_run) WEIR_CO_CHECK(co_await restore());
  co_return versions;
}

Task<Result<void>> SchemaRestore::restore() {
  if (added_.empty()) co_return Result<void>();
  // A client may have registered a schema since the check.
  added_.clear();
  WEIR_CO_CHECK(co_await read_target());
  WEIR_CO_CHECK(plan_merge());
  client::Producer producer(context_.cluster, {.request_bytes_max = 2 * registry::kRequestBytesMax, .ends_at_failure = true});
  const Result<void> sent = co_await send_schema_records(&context_, &producer, &added_);
  co_await producer.close();
  if (!sent) co_return fail(sent.error().within(fmt::format("cannot write to topic \"{}\"", kSchemasTopic)));
  co_return sent;
}

}  // namespace weir::backup
