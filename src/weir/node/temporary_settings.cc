#include "weir/node/temporary_settings.h"

#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace weir::node {
namespace {

// The listeners are numeric, because clients may try ::1 first for localhost.
constexpr std::pair<std::string_view, std::string_view> kTemporaryDefaults[] = {
    {"listeners", "PLAINTEXT://127.0.0.1:0"},
    {"weir.http.listener", "127.0.0.1:0"},
    {"weir.postgres.listener", "127.0.0.1:0"},
    {"weir.flush.on.ack", "false"},
    {"weir.journal.bytes", "0"},
    {"weir.shards", "1"},
    {"weir.disk.reserve.bytes.max", "16777216"},
    {"group.initial.rebalance.delay.ms", "0"},
    {"group.streams.initial.rebalance.delay.ms", "0"},
    {"group.consumer.assignment.interval.ms", "0"},
    {"group.share.assignment.interval.ms", "0"},
    {"group.streams.assignment.interval.ms", "0"},
    {"group.consumer.heartbeat.interval.ms", "500"},
    {"group.consumer.min.heartbeat.interval.ms", "500"},
    {"group.share.heartbeat.interval.ms", "500"},
    {"group.share.min.heartbeat.interval.ms", "500"},
    {"group.streams.heartbeat.interval.ms", "500"},
    {"group.streams.min.heartbeat.interval.ms", "500"},
    {"offsets.topic.num.partitions", "1"},
    {"transaction.state.log.num.partitions", "1"},
    {"share.coordinator.state.topic.num.partitions", "1"},
};

struct ExcludedOption {
  std::string_view name;
  std::string_view reason;
  bool allows_override = false;
};
constexpr std::string_view kUsesOwnDirectory = "a temporary node creates its own directory in $TMPDIR";
constexpr std::string_view kFormsOwnCluster = "a temporary node is the only node of its cluster";
constexpr ExcludedOption kExcludedOptions[] = {
    {"log.dirs", kUsesOwnDirectory},
    {"log.dir", kUsesOwnDirectory},
    {"metadata.log.dir", kUsesOwnDirectory},
    {"weir.state.dir", kUsesOwnDirectory},
    {"process.roles", kFormsOwnCluster},
    {"controller.quorum.voters", kFormsOwnCluster},
    {"controller.quorum.bootstrap.servers", kFormsOwnCluster},
    {"weir.join.secret", kFormsOwnCluster},
    {"advertised.listeners", "it could direct the clients of a temporary node to another node; set it with --override", true},
};

}  // namespace

void apply_temporary_settings(GatheredSettings& gathered) {
  for (const auto& [name, reason, allows_override] : kExcludedOptions) {
    const auto setting = gathered.settings.find(name);
    if (setting == gathered.settings.end()) continue;
    const std::string& from = setting->second.from;
    if (from == "--override") {
      if (allows_override) continue;
      gathered.problems.push_back(problem_at(from, fmt::format("{} cannot be set: {}", name, reason)));
    } else {
      gathered.warnings.push_back(problem_at(from, fmt::format("{} is ignored: {}", name, reason)));
    }
    gathered.settings.erase(setting);
  }
  for (const auto& [name, value] : kTemporaryDefaults)
    gathered.settings.try_emplace(std::string(name), Setting{std::string(value), "--temporary"});
}

}  // namespace weir::node
