#include "weir/node/tier/saved_parts.h"

#include "weir/admin/group_requests.h"
#include "weir/base/internal_topics.h"
#include "weir/base/retention_readers.h"
#include "weir/chain/topic_log.h"
#include "weir/client/admin_groups.h"
#include "weir/client/consumer.h"
#include "weir/coordinator/held_offsets.h"
#include "weir/engine/topic_names.h"
#include "weir/node/tier/saved_sql.h"
#include "weir/registry/records.h"

namespace weir::node {

namespace {

constexpr uint64_t kSavedSqlBytesMax = uint64_t{128} << 20;
constexpr Duration kSchemasPollInterval = 20ms;  // poll() does not return at a transaction marker

// No broker lists the groups of a partition that has no leader, or that moves between the requests.
bool has_stable_leaders(const metadata::Topic& before, const metadata::MetadataImage& after) {
  for (const auto& [index, partition] : before.partitions) {
    const metadata::Partition* const now = after.partition(before.id, index);
    if (now == nullptr || now->leader == kNoBroker || now->leader_epoch != partition->leader_epoch) return false;
  }
  return true;
}

Task<Result<std::vector<tier::SavedRecord>>> read_last_records(runtime::Executor& executor, client::Consumer& consumer,
                                                               std::string topic, Offset end, client::Patience patience) {
  consumer.assign(topic, PartitionIndex(0), {});
  std::map<std::string, Offset> offsets;
  std::map<Offset, tier::SavedRecord> last;
  while (consumer.position(topic, PartitionIndex(0)).value_or(Offset(0)) < end) {
    if (executor.now() >= patience.deadline.when) co_return fail(ErrorCode::kDeadlineExceeded, "timed out reading " + topic);
    WEIR_CO_TRY(const auto batch, co_await consumer.poll({Deadline::at(executor.now() + kSchemasPollInterval), patience.stop}));
    if (!batch) continue;
    for (const record::Record& record : batch->records) {
      if (!record.key) continue;
      tier::SavedRecord copy{std::string(as_text(*record.key)), std::nullopt};
      if (record.value) copy.value = as_text(*record.value);
      last.erase(std::exchange(offsets.emplace(copy.key, kNoOffset).first->second, record.offset));
      last[record.offset] = std::move(copy);
    }
  }
  std::vector<tier::SavedRecord> records;
  for (auto& [offset, record] : last) records.push_back(std::move(record));
  co_return records;
}

Task<Result<std::string>> read_last_frame(chain::TopicLog& log, client::Patience patience) {
  WEIR_CO_TRY(const Offset end, co_await log.end_offset(patience));
  for (std::string last;;) {
    WEIR_CO_TRY(const std::optional<chain::Frame> frame, co_await log.read_until(end, patience));
    if (!frame) co_return last;
    last = as_text(frame->body.view());
  }
}

}  // namespace

Task<Result<tier::GroupOffsets>> SavedPartReader::groups(client::Patience patience) {
  const metadata::ImageRef image = metadata_.image();
  const metadata::Topic* const offsets_topic = image->topic(kOffsetsTopic);
  tier::GroupOffsets saved;
  if (offsets_topic == nullptr) co_return saved;
  client::GroupAdmin group_admin(cluster_);
  WEIR_CO_TRY(const std::vector<client::ListedGroup> listed, co_await group_admin.list(patience));
  if (!has_stable_leaders(*offsets_topic, *metadata_.image()))
    co_return fail(ErrorCode::kCoordinatorNotAvailable, "a group coordinator is unavailable or has moved");
  for (const client::ListedGroup& group : listed) {
    // A SQL object publishes its offsets again. Until then, a group for which retention waits holds all records.
    const bool is_sql = is_sql_reader_group(group.name);
    const bool is_share = group.type == "share";
    const Result<admin::GroupOffsets> offsets = co_await admin::read_group_offsets(&cluster_, group.name, is_share, patience);
    if (!offsets && is_share && offsets.error().code() == ErrorCode::kUnsupportedVersion) continue;  // they are disabled
    if (!offsets && offsets.error().code() == ErrorCode::kGroupIdNotFound) continue;
    if (!offsets) co_return fail(offsets.error());
    for (const auto& [key, committed] : offsets->committed) {
      const metadata::Topic* const topic = image->topic(key.topic);
      if (topic != nullptr && committed.offset >= Offset(0) &&
          (!is_sql || coordinator::is_held_offset(*image, key.topic, group.name)))
        (is_share ? saved.share : saved.committed)[group.name].push_back(
            {topic->id, key.index, is_sql ? Offset(0) : committed.offset, committed.metadata});
    }
    co_await runtime::yield(cluster_.environment().executor);  // a local coordinator responds without suspending
  }
  co_return saved;
}

Task<Result<std::vector<tier::SavedRecord>>> SavedPartReader::schemas(client::Patience patience) {
  const std::string topic(registry::kSchemasTopic);
  if (metadata_.image()->topic(topic) == nullptr) co_return std::vector<tier::SavedRecord>();
  client::Admin admin(cluster_);
  WEIR_CO_TRY(const auto ends, co_await admin.list_offsets(topic, {PartitionIndex(0)}, client::kLatest, patience,
                                                           client::Isolation::kReadCommitted));
  client::Consumer consumer(cluster_, {.wait_max = 10ms, .read_committed = true, .reset = client::Start::Kind::kBeginning});
  auto records = co_await read_last_records(cluster_.environment().executor, consumer, topic, ends.at(0).offset, patience);
  co_await consumer.close();
  co_return records;
}

Task<Result<std::string>> SavedPartReader::sql(std::string dir, std::string previous, client::Patience patience) {
  runtime::Environment& env = cluster_.environment();
  const metadata::ImageRef image = metadata_.image();
  std::string stored;
  if (const metadata::Topic* const catalog = image->topic(engine::TopicNames("").catalog())) {
    chain::TopicLog log(cluster_, {catalog->name, catalog->id});
    Result<std::string> frame = co_await read_last_frame(log, patience);
    co_await log.close();
    WEIR_CO_TRY(stored, std::move(frame));
  }
  if (stored.empty()) {
    const Result<Bytes> file = co_await runtime::read_file(env.disk, dir + "/objects", kSavedSqlBytesMax);
    if (!file && file.error().code() != ErrorCode::kNotFound) co_return fail(file.error());
    // Another node may have objects that it has not imported yet.
    if (!file) co_return image->brokers.size() > 1 ? previous : "";
    stored = as_text(*file);
  }
  const auto convert = [&] { return sql_to_save(stored); };
  co_return co_await env.offload.run(env.executor, convert);
}

}  // namespace weir::node
