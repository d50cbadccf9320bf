#include "weir/coordinator/group_store.h"

#include "weir/base/assert.h"
#include "weir/base/internal_topics.h"
#include "weir/base/retention_readers.h"

namespace weir::coordinator {
namespace {

constexpr Duration kOutcomeGrace = std::chrono::seconds(1);  // the writer times out first; this only bounds the wait

InternalTopicSpec offsets_topic_spec(const Options& options) {
  return {.name = std::string(kOffsetsTopic),
          .partitions = options.topic_partitions,
          .replicas = options.topic_replicas,
          .configs = {{"cleanup.policy", "compact"},
                      {"compression.type", "producer"},
                      {"segment.bytes", fmt::format("{}", options.topic_segment_bytes)}},
          .commit_timeout = std::chrono::milliseconds(options.commit_timeout_ms),
          .load_bytes = static_cast<size_t>(options.load_bytes),
          .planted_commit_at_once = options.planted.answer_before_commit};
}

}  // namespace

Result<void> check_group_not_reserved(std::string_view group) {
  if (!is_sql_reader_group(group)) return {};
  return fail(ErrorCode::kInvalidGroupId, "group IDs that begin with weir-sql. are reserved for views, sinks and alerts");
}

GroupStore::GroupStore(RuntimeServices runtime_services, GroupServices services, GroupListener& listener)
    : services_(services),
      runtime_(runtime_services, offsets_topic_spec(services.options), [this, events = &listener](WriterPlace place) {
        return std::make_shared<GroupPartition>(std::move(place), services_, *events);
      }) {}

Result<GroupPartition*> GroupStore::partition_for(std::string_view group) const {
  WEIR_TRY(const std::shared_ptr<CoordinatorPartition> found, runtime_.partition_for(group));
  auto* const partition = static_cast<GroupPartition*>(found.get());
  WEIR_ASSERT(partition->is_loaded() && !partition->is_closed(), group);
  return partition;
}

Result<GroupEntry*> GroupStore::find(std::string_view group) const {
  WEIR_TRY(const GroupPartition* const partition, partition_for(group));
  return partition->find(group);
}

Task<Result<void>> GroupStore::wait(std::shared_ptr<WriteOutcome> outcome) const {
  runtime::Executor& executor = services_.environment.executor;
  const MonoTime latest = executor.now() + std::chrono::milliseconds(services_.options.commit_timeout_ms) + kOutcomeGrace;
  const Result<void> done = co_await outcome->done.wait(executor, Deadline::at(latest));
  if (!done) co_return fail(ErrorCode::kCoordinatorNotAvailable);
  co_return outcome->result;
}

Task<Result<void>> GroupStore::wait_committed(const GroupEntry& entry) const {
  if (entry.last_outcome == nullptr || entry.partition.is_committed(entry.last_write_offset)) co_return Result<void>();
  co_return co_await wait(entry.last_outcome);
}

Task<Result<void>> GroupStore::wait_committed(std::string group) const {
  WEIR_CO_TRY(const GroupEntry* const found, find(group));
  if (found == nullptr) co_return Result<void>();
  co_return co_await wait_committed(*found);
}

}  // namespace weir::coordinator
