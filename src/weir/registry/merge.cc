#include "weir/registry/merge.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/client/producer.h"
#include "weir/registry/registry.h"

namespace weir::registry {
namespace {

std::string merge_conflict(const Subjects& source, const Subjects& target, const SubjectVersion& version, MergeOptions options) {
  const bool has_id = !target.with_id(version.id).empty();
  if (has_id && !has_same_schema(source, target, version.id)) return fmt::format("schema ID {} stands for", version.id);
  if (!has_id && version.id <= target.highest_id() && !options.shares_history)
    return fmt::format("schema ID {} was deleted permanently, and may have stood for", version.id);
  const SubjectVersion* const stored = target.find(version.subject, version.number);
  if (stored == nullptr || stored->id == version.id) return {};
  return fmt::format("version {} of subject \"{}\" stands for", version.number, version.subject);
}

runtime::Task<Result<void>> send_merged_records(runtime::Executor& executor, client::Producer& producer,
                                                const std::vector<SchemasRecord>& records, Duration timeout,
                                                runtime::StopToken stop) {
  const auto patience = [&] { return client::Patience{Deadline::at(executor.now() + timeout), stop}; };
  std::vector<client::Delivery> deliveries;
  for (const SchemasRecord& record : records) {
    client::OutRecord out{.topic = kSchemasTopic, .partition = PartitionIndex(0), .key = as_bytes(record.key)};
    if (record.value) out.value = as_bytes(*record.value);
    WEIR_CO_TRY(client::Delivery delivery, co_await producer.send(out, patience()));
    deliveries.push_back(std::move(delivery));
  }
  for (client::Delivery& delivery : deliveries) WEIR_CO_CHECK(co_await delivery.wait(executor, patience()));
  co_return Result<void>();
}

}  // namespace

bool has_same_schema(const Subjects& source, const Subjects& target, int32_t id) {
  const VersionList stored = target.with_id(id);
  if (stored.empty()) return false;
  const SchemaSource& own = source.with_id(id).front()->source;
  if (stored.front()->source == own) return true;
  const Result<SchemaPtr> theirs = target.parse(stored.front()->source);
  const Result<SchemaPtr> ours = source.parse(own);
  return theirs && ours && stored.front()->source.references == own.references &&
         (*theirs)->normalized_text() == (*ours)->normalized_text();
}

MergePlan plan_merge(const Subjects& source, const Subjects& target, MergeOptions options) {
  MergePlan plan;
  // In the order of their IDs, so that none looks deleted after an interruption.
  VersionList versions = source.all();
  std::ranges::sort(versions, {}, &SubjectVersion::id);
  std::set<std::string> subjects{""};  // with the global settings
  for (const SubjectVersion* version : versions) {
    if (std::string conflict = merge_conflict(source, target, *version, options); !conflict.empty()) {
      if (plan.conflict.empty()) plan.conflict = std::move(conflict);
      continue;
    }
    const SubjectVersion* const stored = target.find(version->subject, version->number);
    subjects.insert(version->subject);
    if (stored != nullptr && (stored->is_deleted == version->is_deleted || (version->is_deleted && !options.follows_source)))
      continue;
    plan.records.push_back(version_record(*version));
    ++plan.versions;
  }
  if (source.highest_id() > target.highest_id()) plan.records.push_back(highest_id_record(source.highest_id()));
  for (const std::string& subject : subjects) {
    const SubjectConfig* const wanted = source.own_config(subject);
    const SubjectConfig* const stored = target.own_config(subject);
    if (wanted != nullptr && (stored == nullptr || (options.follows_source &&
                                                    (stored->level != wanted->level || stored->normalize != wanted->normalize))))
      plan.records.push_back(config_record(subject, *wanted));
    if (!source.own_mode(subject).empty() && target.own_mode(subject).empty())
      plan.records.push_back(mode_record(subject, source.own_mode(subject)));
  }
  return plan;
}

runtime::Task<Result<void>> write_records(client::Cluster& cluster, std::vector<SchemasRecord> records, Duration timeout,
                                          runtime::StopToken stop) {
  if (records.empty()) co_return Result<void>();
  client::Producer producer(cluster, {.request_bytes_max = 2 * kRequestBytesMax, .ends_at_failure = true});
  const Result<void> sent = co_await send_merged_records(cluster.environment().executor, producer, records, timeout, stop);
  co_await producer.close();
  if (!sent) co_return fail(sent.error().within(fmt::format("cannot write to topic \"{}\"", kSchemasTopic)));
  co_return sent;
}

}  // namespace weir::registry
