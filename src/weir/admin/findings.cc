#include "weir/admin/findings.h"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/base/disk_reserve.h"
#include "weir/base/loopback.h"
#include "weir/base/split.h"
#include "weir/base/weir_topics.h"

namespace weir::admin {

namespace {

constexpr double kLowDiskShare = 0.10;
constexpr size_t kRecommendedReplicas = 3;
// A directory is full as soon as a batch does not fit above the reserve.
constexpr int64_t kFullDiskSlackMax = 4 << 20;

void say(Findings& findings, Severity severity, std::string about, std::string what, std::string advice = {}) {
  findings.push_back({severity, std::move(about), std::move(what), std::move(advice)});
}

// Of a listener by the map "NAME:PROTOCOL,..."; one that is not in it speaks what its name says.
std::string_view protocol_of(std::string_view name, std::string_view map) {
  for (const std::string_view pair : nonempty_parts(map, ",")) {
    const size_t colon = pair.find(':');
    if (colon != std::string_view::npos && pair.substr(0, colon) == name) return pair.substr(colon + 1);
  }
  return name;
}

// Listeners of "NAME://host:port,..." that are reachable from elsewhere and speak PLAINTEXT or SSL without asking who it is.
std::vector<std::string> open_listeners(const Options& options) {
  std::vector<std::string> found;
  const std::vector<std::string_view> controllers = nonempty_parts(option_of(options, "controller.listener.names"), ",");
  for (const auto& [name, protocol, address] : listeners_of(options, "listeners")) {
    if (!address.contains(':')) continue;
    std::string_view host = address.substr(0, address.rfind(':'));
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    const bool asks = protocol.starts_with("SASL_") || (protocol == "SSL" && option_of(options, "ssl.client.auth") == "required");
    const bool is_controller = std::ranges::find(controllers, name) != controllers.end();
    if (!asks && !is_loopback_address(host) && !is_controller) found.push_back(fmt::format("{}://{}", name, address));
  }
  return found;
}

}  // namespace

std::string some_names(const std::vector<std::string>& names, size_t shown_max) {
  std::string text;
  for (size_t i = 0; i < std::min(shown_max, names.size()); ++i) text += (i == 0 ? "" : ", ") + names[i];
  if (names.size() > shown_max) text += fmt::format(" and {} more", names.size() - shown_max);
  return text;
}

Options options_of(const std::vector<client::ConfigEntry>& entries) {
  Options options;
  for (const client::ConfigEntry& one : entries) options[one.name] = one.value.value_or("");
  return options;
}

Options options_to_check(const std::vector<client::ConfigEntry>& entries) {
  Options options = options_of(entries);
  const bool is_weir = options.contains("weir.flush.on.ack") || options.contains("weir.state.dir");
  for (const client::ConfigEntry& one : entries) {
    const bool is_default = one.source == client::ConfigSource::kDefault;
    // A cluster of three sets min.insync.replicas=2 for all topics, also for those with one replica.
    const bool is_cluster_min_isr =
        one.name == "min.insync.replicas" && one.source == client::ConfigSource::kAllBrokers && one.value == "2";
    const bool is_adapted = is_cluster_min_isr || (is_default && one.name == "default.replication.factor");
    if ((is_weir && is_adapted) || (is_default && one.name == "auto.create.topics.enable")) options.erase(one.name);
  }
  return options;
}

std::string_view option_of(const Options& options, std::string_view name) {
  const auto found = options.find(name);
  return found == options.end() ? std::string_view() : std::string_view(found->second);
}

std::vector<Listener> listeners_of(const Options& options, std::string_view option) {
  std::vector<Listener> listeners;
  for (const std::string_view one : nonempty_parts(option_of(options, option), ",")) {
    const size_t mark = one.find("://");
    if (mark == std::string_view::npos) continue;
    const std::string_view name = one.substr(0, mark);
    listeners.push_back({name, protocol_of(name, option_of(options, "listener.security.protocol.map")), one.substr(mark + 3)});
  }
  return listeners;
}

bool has_tiered_storage(const Options& options) { return !option_of(options, "weir.tier.url").empty(); }

int64_t disk_reserve(const client::LogDir& dir, const Options& options) {
  // Only Weir keeps a part of the disk free.
  const int64_t configured = std::strtoll(std::string(option_of(options, "weir.disk.reserve.bytes.max")).c_str(), nullptr, 10);
  return configured >= 0 ? configured : default_disk_reserve(dir.total_bytes);
}

bool is_disk_full(const client::LogDir& dir, const Options& options) {
  if (dir.total_bytes <= 0 || dir.usable_bytes < 0) return false;
  const int64_t reserve = disk_reserve(dir, options);
  return dir.usable_bytes - reserve <= std::min(reserve / 8, kFullDiskSlackMax);
}

void check_partitions(const std::vector<client::TopicPtr>& topics, Findings& findings) {
  std::vector<std::string> leaderless;
  std::vector<std::string> behind;
  size_t count = 0;
  for (const client::TopicPtr& topic : topics) {
    for (const client::Partition& one : topic->partitions) {
      ++count;
      const std::string name = fmt::format("{}-{}", topic->name, one.index);
      if (one.leader == kNoBroker)
        leaderless.push_back(name);
      else if (one.isr.size() < one.replicas.size())
        behind.push_back(fmt::format("{} ({} of {})", name, one.isr.size(), one.replicas.size()));
    }
  }
  if (!leaderless.empty()) {
    say(findings, Severity::kError, "cluster",
        fmt::format("{} of {} partitions have no leader: {}", leaderless.size(), count, some_names(leaderless)),
        "start the brokers that host them or check their disks; to continue without them, weir cluster elect shows what may "
        "be lost and elects the longest logs");
  }
  if (!behind.empty()) {
    say(findings, Severity::kWarning, "cluster",
        fmt::format("{} of {} partitions are under-replicated: {}", behind.size(), count, some_names(behind)),
        "unless replicas are being moved, a broker is down, lagging or out of disk space; see weir cluster");
  }
  if (leaderless.empty() && behind.empty())
    say(findings, Severity::kOk, "cluster", fmt::format("all {} partitions have a leader and are fully replicated", count));
}

void check_single_replicas(const std::vector<client::TopicPtr>& topics, size_t brokers, Findings& findings) {
  if (brokers < 2) return;
  std::vector<std::string> names;
  const auto has_one_replica = [](const client::Partition& one) { return one.replicas.size() == 1; };
  for (const client::TopicPtr& topic : topics) {
    if (!has_managed_replicas(topic->name) && std::ranges::any_of(topic->partitions, has_one_replica))
      names.push_back(topic->name);
  }
  if (names.empty()) return;
  say(findings, Severity::kWarning, "cluster",
      fmt::format("{} with only one replica in a cluster of {} brokers, so one failed disk loses records: {}",
                  counted(names.size(), "topic"), brokers, some_names(names)),
      fmt::format("add replicas with weir cluster balance --replicas {}", std::min(brokers, kRecommendedReplicas)));
}

void check_disk(std::string about, const client::LogDir& dir, const Options& options, Findings& findings) {
  if (dir.is_offline) {
    say(findings, Severity::kError, about, fmt::format("log directory {} is offline", dir.path),
        "check for disk errors (dmesg), repair the disk and restart the broker");
    return;
  }
  if (dir.total_bytes <= 0 || dir.usable_bytes < 0) {
    say(findings, Severity::kOk, about, fmt::format("{}: the broker does not report free disk space", dir.path));
    return;
  }
  const int64_t usable_bytes = dir.usable_bytes;
  const double share = static_cast<double>(usable_bytes) / static_cast<double>(dir.total_bytes);
  const std::string text = fmt::format("{}: {} of {} free ({:.0f} %)", dir.path, bytes_text(static_cast<double>(usable_bytes)),
                                       bytes_text(static_cast<double>(dir.total_bytes)), share * 100);
  std::string advice = "free disk space, add a disk, or reduce retention: weir config set topic NAME retention.bytes=N";
  if (has_tiered_storage(options)) advice += "; for a tiered topic, set local.retention.bytes instead, which loses no records";
  if (is_disk_full(dir, options))
    say(findings, Severity::kError, about, text + ": writes are rejected", advice);
  else if (share < kLowDiskShare)
    say(findings, Severity::kWarning, about, text, advice);
  else
    say(findings, Severity::kOk, about, text);
}

void check_options(std::string about, const Options& options, size_t brokers, Findings& findings) {
  const size_t before = findings.size();
  if (option_of(options, "unclean.leader.election.enable") == "true") {
    say(findings, Severity::kWarning, about,
        "unclean.leader.election.enable=true: an out-of-sync replica can become leader, which loses acknowledged records",
        fmt::format("weir config set {} --reset unclean.leader.election.enable", about));
  }
  for (const std::string& listener : open_listeners(options)) {
    say(findings, Severity::kWarning, about,
        fmt::format("listener {} is reachable from other machines without authentication", listener),
        "bind it to localhost, or enable SASL or TLS client authentication");
  }
  if (brokers >= 3) {
    for (const std::string_view name :
         {"default.replication.factor", "offsets.topic.replication.factor", "transaction.state.log.replication.factor"}) {
      if (option_of(options, name) == "1") {
        say(findings, Severity::kWarning, about,
            fmt::format("{}=1 with {} brokers: topics created with this setting have only one replica", name, brokers),
            fmt::format("set {}=3", name));
      }
    }
  }
  if (option_of(options, "auto.create.topics.enable") == "true") {
    say(findings, Severity::kWarning, about, "auto.create.topics.enable=true: a misspelled topic name creates a topic",
        "set auto.create.topics.enable=false and create topics with weir topic create");
  }
  if (findings.size() == before) say(findings, Severity::kOk, about, "no risky configuration found");
}

void check_topic_options(const client::Topic& topic, const Options& options, Findings& findings) {
  const std::string about = fmt::format("topic {}", topic.name);
  size_t copies = 0;
  for (const client::Partition& one : topic.partitions) copies = std::max(copies, one.replicas.size());
  const std::string_view flush = option_of(options, "weir.flush.on.ack");
  const bool is_weir = options.contains("weir.flush.on.ack");
  const bool flushes = is_weir ? flush != "false" : option_of(options, "flush.messages") == "1";
  if (copies == 1 && !flushes) {
    say(findings, Severity::kWarning, about,
        fmt::format("one replica, and writes are acknowledged before fsync: a power failure can lose acknowledged records"),
        is_weir ? fmt::format("weir config set topic {} --reset weir.flush.on.ack", topic.name)
                : std::string("increase the replication factor, or set flush.messages=1"));
  }
  const std::string insync(option_of(options, "min.insync.replicas"));
  if (copies >= 3 && insync == "1") {
    const bool would_block =
        std::ranges::any_of(topic.partitions, [](const client::Partition& one) { return one.isr.size() == 1; });
    say(findings, Severity::kWarning, about,
        fmt::format("{} replicas, but min.insync.replicas=1: a write with acks=all may reach only one replica", copies),
        fmt::format("{}weir config set topic {} min.insync.replicas=2",
                    would_block ? "if this remains when all replicas are in sync: " : "", topic.name));
  }
  if (!insync.empty() && insync != "1" && static_cast<size_t>(std::atoi(insync.c_str())) > copies) {
    say(findings, Severity::kWarning, about,
        fmt::format("min.insync.replicas={} with {} replica{}: the value is capped at the number of replicas{}", insync, copies,
                    copies == 1 ? "" : "s", is_weir ? "" : ", and older versions of Kafka reject writes with acks=all"),
        fmt::format("weir config set topic {} min.insync.replicas={}", topic.name, copies));
  }
  if (option_of(options, "unclean.leader.election.enable") == "true") {
    say(findings, Severity::kWarning, about, "unclean.leader.election.enable=true: acknowledged records may be lost",
        fmt::format("weir config set topic {} --reset unclean.leader.election.enable", topic.name));
  }
}

}  // namespace weir::admin
