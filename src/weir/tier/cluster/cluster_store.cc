#include "weir/tier/cluster/cluster_store.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "weir/base/text.h"
#include "weir/tier/manifest.h"

namespace weir::tier {

Task<Result<std::string>> find_cluster_id(s3::ObjectStore& store, std::string wanted) {
  WEIR_CO_TRY(const std::vector<std::string> names, co_await store.list("", wanted));
  if (std::ranges::contains(names, wanted)) co_return wanted;
  if (!wanted.empty()) co_return fail(ErrorCode::kNotFound, fmt::format("{} has no cluster {}", store.location(), wanted));
  std::vector<std::string> found;
  for (const std::string& name : names) {
    const Result<std::vector<std::string>> inside = co_await store.list(name + "/", "");
    // Other entries, such as lost+found, need not be readable directories.
    if (!inside && Uuid::parse(name)) co_return fail(inside.error());
    if (inside && (std::ranges::contains(*inside, "cluster") || std::ranges::contains(*inside, "brokers"))) found.push_back(name);
  }
  if (found.size() == 1) co_return found.front();
  if (found.empty())
    co_return fail(ErrorCode::kNotFound, fmt::format("{} has no cluster; pass the value of weir.tier.url", store.location()));
  co_return fail(ErrorCode::kInvalidArgument,
                 fmt::format("{} has the clusters {}; choose one with --cluster-id", store.location(), fmt::join(found, ", ")));
}

Task<Result<ClusterObject>> ClusterStore::load() {
  version_.clear();
  WEIR_CO_TRY(s3::VersionedObject stored, co_await store_.get_versioned(key()));
  const auto decode = [&] { return ClusterObject::decode(stored.content); };
  Result<ClusterObject> object = co_await env_.offload.run(env_.executor, decode);
  if (!object) co_return fail(object.error().within(key()));
  version_ = std::move(stored.version);
  co_return object;
}

Task<Result<void>> ClusterStore::replace(ClusterObject& object) {
  ++object.serial;
  object.writer = env_.random.uuid();
  const auto encode = [&] { return object.encode(); };
  std::string content = co_await env_.offload.run(env_.executor, encode);
  WEIR_CO_TRY(version_, co_await store_.replace(key(), std::move(content), version_));
  co_return Result<void>();
}

Task<Result<std::set<Uuid>>> ClusterStore::topics() {
  WEIR_CO_TRY(const std::vector<std::string> names, co_await store_.list(cluster_id_ + "/", ""));
  std::set<Uuid> ids;
  for (const std::string& name : names) {
    if (const std::optional<Uuid> id = Uuid::parse(name)) ids.insert(*id);
  }
  co_return ids;
}

Task<Result<std::set<PartitionIndex>>> ClusterStore::partitions(Uuid topic) {
  WEIR_CO_TRY(const std::vector<std::string> names, co_await store_.list(fmt::format("{}/{}/", cluster_id_, topic.text()), ""));
  std::set<PartitionIndex> indexes;
  for (const std::string& name : names) {
    if (const auto index = parse_integer<int32_t>(name); index && *index >= 0) indexes.emplace(*index);
  }
  co_return indexes;
}

Task<Result<bool>> ClusterStore::sweep(Uuid topic, MonoTime until, runtime::StopToken stop) {
  WEIR_CO_TRY(const std::set<PartitionIndex> indexes, co_await partitions(topic));
  for (const PartitionIndex index : indexes) {
    const std::string directory = partition_directory(cluster_id_, topic, index);
    WEIR_CO_TRY(const std::vector<std::string> names, co_await store_.list(directory, ""));
    for (const std::string& name : names) {
      if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
      WEIR_CO_CHECK(co_await store_.remove(directory + name));
      if (env_.executor.now() >= until) co_return false;
    }
  }
  co_return true;
}

}  // namespace weir::tier
