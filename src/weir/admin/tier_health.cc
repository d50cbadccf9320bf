#include "weir/admin/checks.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "weir/admin/replica_storage.h"
#include "weir/base/amounts.h"
#include "weir/base/parse_prefix.h"
#include "weir/client/admin.h"
#include "weir/protocol/weir/tier_state.h"

namespace weir::admin {
namespace {

constexpr int64_t kTaskIntervalsBehindMax = 4;
constexpr Duration kUploadLagMin = 2s;
constexpr int64_t kSecondsPerDay = 86'400;

// The replicas of one broker that have the same kind of problem.
struct AffectedReplicas {
  std::vector<std::string> names;
  int64_t pending_bytes = 0;
  TierStatus oldest;

  void add(const PartitionKey& key, const TierStatus& status) {
    if (names.empty() || status.waiting > oldest.waiting) oldest = status;
    names.push_back(fmt::format("{}-{}", key.topic, key.index));
    pending_bytes += status.pending_bytes;
  }
  std::string backlog() const { return bytes_text(static_cast<double>(pending_bytes)) + " not uploaded"; }
};

struct TierProblems {
  AffectedReplicas failing;
  AffectedReplicas behind;
  AffectedReplicas unreadable;
  AffectedReplicas blocked;
};

// The partitions whose local segments accumulate. A problem of the object store reaches all of them with their next upload.
struct StalledUploads {
  bool is_everywhere = false;
  std::set<PartitionKey> partitions;
};

bool is_upload_late(Duration waiting, const Options& options) {
  const auto interval_ms = parse_prefix<int64_t>(option_of(options, "remote.log.manager.task.interval.ms"), 30'000);
  return waiting >= kUploadLagMin && waiting / 1ms / kTaskIntervalsBehindMax >= interval_ms;
}

TierProblems find_tier_problems(const std::vector<DirectoryStorage>& directories, const Options& options,
                                StalledUploads& stalled) {
  TierProblems problems;
  for (const DirectoryStorage& directory : directories) {
    for (const auto& [key, replica] : directory.replicas) {
      const TierStatus status = replica.tier.value_or(TierStatus());
      if (!status.error.empty())
        problems.failing.add(key, status);
      else if (is_upload_late(status.waiting, options))
        problems.behind.add(key, status);
      if (!status.read_error.empty()) problems.unreadable.add(key, status);
      if (status.blocked_bytes == 0) continue;
      problems.blocked.add(key, status);
      stalled.partitions.insert(key);
    }
  }
  if (!problems.failing.names.empty() || !problems.behind.names.empty()) stalled.is_everywhere = true;
  return problems;
}

// Returns the error of the broker that saves the object `cluster`, which uses the object store even if no partition does.
Task<Result<std::optional<Error>>> read_save_error(client::Cluster* cluster) {
  client::Admin admin(*cluster);
  const client::Resource all_brokers{client::ResourceType::kBroker, ""};
  WEIR_CO_TRY(const auto entries, co_await admin.describe_configs(all_brokers, within(*cluster)));
  const auto found = std::ranges::find(entries, kTierSaveErrorKey, &client::ConfigEntry::name);
  if (found == entries.end() || !found->value) co_return std::optional<Error>();
  const std::string& text = *found->value;
  const auto code = parse_prefix<std::underlying_type_t<ErrorCode>>(text);
  co_return std::optional(Error(static_cast<ErrorCode>(code), text.substr(text.find(' ') + 1)));
}

std::string tier_advice(const std::optional<Error>& save_error) {
  switch (save_error ? save_error->code() : ErrorCode::kNone) {
    case ErrorCode::kFencedLeaderEpoch:
      return "move the clients to the restored cluster, and stop this one; its new records are never uploaded";
    case ErrorCode::kDuplicateBrokerRegistration:
      return "only one copy of a cluster may write to the object store; to test a snapshot, declare it with weir recovery begin";
    case ErrorCode::kStaleControllerEpoch:
    case ErrorCode::kInconsistentClusterId:
      return "if the disks were lost or reset to a snapshot, run weir tier restore, or delete the cluster object to keep this "
             "state";
    case ErrorCode::kMalformedFile: return "run weir tier check; if you delete the cluster object, the cluster writes a new one";
    default: return "check weir.tier.url, its credentials and the object store; the broker keeps its local segments and retries";
  }
}

// The controller rejects this combination, but does not know the configuration files of the brokers.
Task<void> check_inherited_compaction(client::Cluster* cluster, const std::vector<DirectoryStorage>& directories,
                                      std::string about, Findings& findings) {
  std::set<std::string> topics;
  for (const DirectoryStorage& directory : directories) {
    for (const auto& [key, replica] : directory.replicas) {
      if (replica.tier) topics.insert(key.topic);
    }
  }
  std::vector<std::string> compacted;
  client::Admin admin(*cluster);
  for (const std::string& topic : topics) {
    const client::Resource resource{client::ResourceType::kTopic, topic};
    const auto entries = co_await admin.describe_configs(resource, within(*cluster));
    if (!entries) {
      findings.push_back(not_checked(about, "cannot check the cleanup.policy of tiered topics: " + reason_of(entries.error())));
      break;
    }
    const auto policy = std::ranges::find(*entries, "cleanup.policy", &client::ConfigEntry::name);
    if (policy != entries->end() && policy->source != client::ConfigSource::kTopic) compacted.push_back(topic);
  }
  if (compacted.empty()) co_return;
  findings.push_back({Severity::kError, about,
                      "log.cleanup.policy requests compaction of tiered topics: " + some_names(compacted),
                      "they are not compacted, and reject records without a key; set cleanup.policy=delete on them"});
}

bool writes_to_tier(const Options& options) {
  return has_tiered_storage(options) && option_of(options, "weir.tier.read.only") != "true";
}

void report_tier_problems(const std::string& about, const TierProblems& problems, const std::string& failure_advice,
                          Findings& findings) {
  const auto report = [&](Severity severity, const AffectedReplicas& replicas, std::string_view what, const std::string& detail,
                          std::string advice) {
    if (replicas.names.empty()) return;
    findings.push_back({severity, about, fmt::format("{} {}: {}", what, some_names(replicas.names), detail), std::move(advice)});
  };
  const auto& [failing, behind, unreadable, blocked] = problems;
  report(Severity::kError, failing, "tiered storage fails for", fmt::format("{} ({})", failing.oldest.error, failing.backlog()),
         failure_advice);
  report(Severity::kWarning, behind, "tiered storage is slow or does not respond for",
         fmt::format("behind for {} ({})", duration_text(behind.oldest.waiting), behind.backlog()),
         "check the object store, the network and remote.log.manager.copy.max.bytes.per.second");
  report(Severity::kError, unreadable, "cannot read tiered records of", unreadable.oldest.read_error,
         "consumers wait at these records; if the object store is available, weir tier check --verify finds missing and corrupt "
         "objects");
  report(Severity::kWarning, blocked, "an open transaction holds back the uploads of", blocked.backlog(),
         "see weir txn list, and end the transaction or wait for it");
}

void forecast_disk(const std::string& about, const DirectoryStorage& directory, const Options& options,
                   const StalledUploads& stalled, Findings& findings) {
  std::optional<int64_t> rate;
  for (const auto& [key, replica] : directory.replicas) {
    if (replica.tier && (stalled.is_everywhere || stalled.partitions.contains(key)))
      rate = rate.value_or(0) + std::max<int64_t>(replica.tier->write_rate, 0);
  }
  const client::LogDir& dir = directory.dir;
  if (!rate || dir.usable_bytes < 0 || is_disk_full(dir, options)) return;
  const int64_t room = dir.usable_bytes - disk_reserve(dir, options);
  std::string forecast = "its tiered partitions have received no records recently";
  if (*rate > 0) {
    const int64_t seconds = room / *rate;
    forecast = fmt::format("without uploads, it is full in about {} at the recent {}/s of its tiered partitions",
                           seconds < 2 * kSecondsPerDay ? duration_text(std::chrono::seconds(seconds))
                                                        : counted(static_cast<uint64_t>(seconds / kSecondsPerDay), "day"),
                           bytes_text(static_cast<double>(*rate)));
  }
  findings.push_back({Severity::kWarning, about,
                      fmt::format("{} has room for {}; {}", dir.path, bytes_text(static_cast<double>(room)), forecast),
                      "local retention deletes only uploaded segments; restore the uploads, or add disk space"});
}

}  // namespace

Task<Findings> check_tiered_storage(client::Cluster* cluster, std::map<BrokerId, Options> brokers) {
  Findings findings;
  // Without weir.tier.url, a broker can still have tiered partitions.
  const bool is_configured = std::ranges::any_of(brokers, [](const auto& broker) { return has_tiered_storage(broker.second); });
  if (!is_configured) std::erase_if(brokers, [](const auto& broker) { return !broker.second.contains("weir.tier.url"); });
  std::map<BrokerId, std::vector<DirectoryStorage>> storage;
  StalledUploads stalled;
  std::optional<Error> save_error;
  if (std::ranges::any_of(brokers, [](const auto& broker) { return writes_to_tier(broker.second); })) {
    const Result<std::optional<Error>> read = co_await read_save_error(cluster);
    if (!read) findings.push_back(not_checked("cluster", "cannot check tiered storage: " + reason_of(read.error())));
    save_error = read.value_or(std::nullopt);
  }
  const std::string advice = tier_advice(save_error);
  if (save_error) findings.push_back({Severity::kError, "cluster", save_error->message(), advice});
  stalled.is_everywhere = save_error.has_value();
  for (const auto& [id, options] : brokers) {
    const std::string about = fmt::format("broker {}", id);
    auto directories = co_await read_broker_storage(cluster, id);
    if (!directories) {
      if (is_configured) findings.push_back(not_checked(about, "cannot check tiered storage: " + reason_of(directories.error())));
      continue;
    }
    report_tier_problems(about, find_tier_problems(*directories, options, stalled), advice, findings);
    if (option_of(options, "log.cleanup.policy").contains("compact"))
      co_await check_inherited_compaction(cluster, *directories, about, findings);
    storage[id] = std::move(*directories);
  }
  if (save_error && save_error->code() == ErrorCode::kFencedLeaderEpoch) co_return findings;  // uploads cannot resume
  for (const auto& [id, directories] : storage) {
    for (const DirectoryStorage& directory : directories)
      forecast_disk(fmt::format("broker {}", id), directory, brokers.at(id), stalled, findings);
  }
  if (is_configured && findings.empty())
    findings.push_back({Severity::kOk, "cluster", "no broker reports a problem with tiered storage"});
  co_return findings;
}

}  // namespace weir::admin
