// weir cluster.
#include <algorithm>
#include <set>

#include <fmt/ranges.h>

#include "weir/base/amounts.h"
#include "weir/cli/cluster/auto_balance.h"
#include "weir/cli/cluster/sql_jobs.h"
#include "weir/cli/cluster/state.h"
#include "weir/cli/cluster_command.h"
#include "weir/cli/doctor/findings.h"
#include "weir/cli/doctor/views.h"
#include "weir/client/admin_brokers.h"
#include "weir/codec/json_writer.h"

namespace weir::cli {
namespace {

constexpr std::string_view kClusterPage =
    R"(weir cluster: show a cluster's nodes, log directories, SQL jobs and under-replicated partitions

usage: weir cluster [options]
       weir cluster COMMAND [options]

  invite                      create a secret that lets new nodes join
  wait                        wait until all replicas are in sync, as during a rolling restart
  balance                     add missing replicas and distribute replicas and leaders evenly
  remove ID                   decommission a node
  upgrade                     raise the feature versions after the last node is upgraded
  elect                       elect leaders for partitions that have none, and accept the loss of records
  recover                     rebuild the cluster from one node after the controller quorum is lost permanently

  {connection options}
  --json                      print one JSON object

exit codes: 0 the state is current, 1 no active controller or the cluster is unreachable, 2 usage error

examples
  weir cluster --bootstrap-server kafka1:9092
  weir cluster wait --timeout 5m
)";

constexpr size_t kPartitionsShownMax = 20;
constexpr Duration kReachabilityTimeout = 2s;

struct BrokerFacts {
  std::string features;
  std::vector<client::LogDir> dirs;
  Options options;
};

// Fields that the broker does not report are left empty.
Task<BrokerFacts> fetch_broker_facts(ClientContext& context, BrokerId id) {
  BrokerFacts facts;
  const auto connection = co_await context.cluster.broker(id, rpc::Lane::kQuick, context.cluster.one_attempt(context.patience()));
  if (!connection) co_return facts;
  auto versions = co_await client::describe_versions(*connection, context.cluster.one_attempt(context.patience()));
  if (versions) facts.features = std::move(versions->features);
  auto dirs = co_await client::describe_log_dirs(*connection, true, context.cluster.one_attempt(context.patience()));
  if (!dirs) co_return facts;
  facts.dirs = std::move(*dirs);
  const client::Resource resource{client::ResourceType::kBroker, fmt::to_string(id)};
  const auto entries = co_await context.admin.describe_configs(resource, context.cluster.one_attempt(context.patience()));
  if (entries) facts.options = options_of(*entries);
  co_return facts;
}

struct Counts {
  size_t leads = 0;
  size_t replica_count = 0;
};

// The data for both the text and the JSON output.
struct ClusterReport {
  ClusterState state;
  std::string cluster_id;
  BrokerId controller = kNoBroker;
  std::string features;
  std::map<BrokerId, BrokerFacts> facts;
  std::map<BrokerId, Counts> counts;
  size_t partitions = 0;
  admin::SqlJobs sql;
  AutoBalanceState balancing;
};

std::string broker_list(const std::vector<BrokerId>& ids) { return fmt::format("{}", fmt::join(ids, ",")); }

void write_broker(codec::JsonWriter& json, const ClusterReport& report, const client::RegisteredBroker& broker) {
  const Counts& counts = report.counts.at(broker.id);
  json.begin_object().field("id", broker.id).field("host", broker.endpoint.host).field("port", broker.endpoint.port);
  json.field("rack", broker.rack).field("fenced", broker.is_fenced);
  json.field("leads", counts.leads).field("replicas", counts.replica_count).key("log_dirs").begin_array();
  for (const client::LogDir& dir : report.facts.at(broker.id).dirs) {
    json.begin_object().field("dir", dir.path).field("offline", dir.is_offline).field("cordoned", dir.is_cordoned);
    json.field("full", is_disk_full(dir, report.facts.at(broker.id).options));
    json.field("bytes", dir.bytes).field("total_bytes", dir.total_bytes).field("usable_bytes", dir.usable_bytes).end_object();
  }
  json.end_array().end_object();
}

void print_json(const ClusterReport& report) {
  const ClusterState& state = report.state;
  codec::JsonWriter json;
  json.begin_object().field("cluster", report.cluster_id).field("controller", report.controller).field("quorum", true);
  json.field("features", report.features).field("topics", state.topics.size()).field("partitions", report.partitions);
  json.key("brokers").begin_array();
  for (const client::RegisteredBroker& broker : state.brokers) write_broker(json, report, broker);
  json.end_array().key("voters").begin_array();
  for (const client::QuorumReplica& voter : state.quorum.voters) {
    json.begin_object().field("id", voter.id).field("leader", voter.id == state.quorum.leader);
    json.field("lag", state.quorum.lag_of(voter)).field("caught_up", state.quorum.is_caught_up(voter)).end_object();
  }
  json.end_array().key("not_in_sync").begin_array();
  for (const auto& [topic, partition] : under_replicated_partitions(state)) {
    json.begin_object().field("topic", topic).field("partition", partition.index).field("leader", partition.leader);
    json.key("replicas").array(partition.replicas).key("in_sync").array(partition.isr).end_object();
  }
  json.end_array().field("replicas_of_new_topics", state.default_replication_factor).key("topics_with_fewer").begin_array();
  for (const auto& [topic, replica_count] : topics_below_default_replication(state)) {
    json.begin_object().field("topic", topic).field("replicas", replica_count).end_object();
  }
  write_sql_jobs(report.sql, json.end_array());
  write_auto_balance(report.balancing, json);
  command::print_json_line(json.end_object());
}

// Returns a list like "broker, controller".
std::string roles_of(const ClusterState& state, BrokerId id) {
  std::string roles = state.broker(id) != nullptr ? "broker" : "";
  const auto add = [&](std::string_view role) { roles += fmt::format("{}{}", roles.empty() ? "" : ", ", role); };
  if (id == state.quorum.leader)
    add("active controller");
  else if (state.quorum.voter(id) != nullptr)
    add("controller");
  return roles.empty() ? "observer" : roles;  // follows the quorum but is not registered
}

// The local node reports the owner's Unix socket as its endpoint. Its first advertised listener is shown instead.
std::string address_of(const ClusterReport& report, const client::RegisteredBroker& broker) {
  const auto facts = report.facts.find(broker.id);
  if (broker.endpoint.port != 0 || facts == report.facts.end()) return broker.endpoint.text();
  const std::vector<admin::Listener> advertised = admin::listeners_of(facts->second.options, "advertised.listeners");
  return advertised.empty() ? broker.endpoint.text() : std::string(advertised.front().address);
}

void print_nodes(const ClusterReport& report) {
  const ClusterState& state = report.state;
  std::set<BrokerId> ids;
  for (const client::RegisteredBroker& broker : state.brokers) ids.insert(broker.id);
  for (const client::QuorumReplica& voter : state.quorum.voters) ids.insert(voter.id);
  for (const client::QuorumReplica& observer : state.quorum.observers) ids.insert(observer.id);
  Table table({">NODE", "ADDRESS", "RACK", "ROLES", "STATE", ">LEADERS", ">REPLICAS", ">LAG"});
  for (const BrokerId id : ids) {
    const client::RegisteredBroker* const broker = state.broker(id);
    const client::QuorumReplica* const voter = state.quorum.voter(id);
    const auto counts = report.counts.find(id);
    const bool has_counts = broker != nullptr && counts != report.counts.end();
    const bool is_behind = voter != nullptr && !state.quorum.is_caught_up(*voter);
    table.add({fmt::to_string(id),
               broker != nullptr                             ? address_of(report, *broker)
               : voter != nullptr && !voter->address.empty() ? voter->address
                                                             : "-",
               broker != nullptr ? broker->rack.value_or("-") : "-", roles_of(state, id),
               broker != nullptr && broker->is_fenced  ? "down"
               : broker == nullptr && voter == nullptr ? "unregistered"
               : is_behind                             ? "behind"
                                                       : "ok",
               has_counts ? fmt::to_string(counts->second.leads) : "-",
               has_counts ? fmt::to_string(counts->second.replica_count) : "-",
               voter != nullptr ? fmt::to_string(state.quorum.lag_of(*voter)) : "-"});
  }
  table.print();
}

void print_dirs(const ClusterReport& report) {
  Table dirs({">BROKER", "LOG DIRECTORY", ">USED", ">FREE", ">TOTAL", "STATE"});
  bool has_dirs = false;
  for (const auto& [id, facts] : report.facts) {
    for (const client::LogDir& dir : facts.dirs) {
      has_dirs = true;
      const auto size = [](int64_t bytes) { return bytes < 0 ? std::string("-") : bytes_text(static_cast<double>(bytes)); };
      dirs.add({fmt::to_string(id), dir.path, size(dir.bytes), size(dir.usable_bytes), size(dir.total_bytes),
                dir.is_offline                     ? "offline"
                : is_disk_full(dir, facts.options) ? "full"
                : dir.is_cordoned                  ? "cordoned"
                                                   : "ok"});
    }
  }
  if (!has_dirs) return;
  fmt::print("\n");
  dirs.print();
}

void print_problems(const ClusterState& state) {
  const std::vector<UnderReplicatedPartition> under_replicated = under_replicated_partitions(state);
  if (!under_replicated.empty()) {
    fmt::print("\n{} offline or under-replicated\n", counted(under_replicated.size(), "partition"));
    Table table({"TOPIC", ">PARTITION", ">LEADER", "REPLICAS", "ISR"});
    for (size_t i = 0; i < std::min(under_replicated.size(), kPartitionsShownMax); ++i) {
      const client::Partition& one = under_replicated[i].partition;
      table.add({under_replicated[i].topic, fmt::to_string(one.index),
                 one.leader == kNoBroker ? "none" : fmt::to_string(one.leader), broker_list(one.replicas), broker_list(one.isr)});
    }
    table.print();
    if (under_replicated.size() > kPartitionsShownMax) fmt::print("and {} more\n", under_replicated.size() - kPartitionsShownMax);
  }
  const auto is_leaderless = [](const UnderReplicatedPartition& one) { return one.partition.leader == kNoBroker; };
  if (std::ranges::any_of(under_replicated, is_leaderless))
    fmt::print("start the missing nodes, or run weir cluster elect to continue without them\n");
  std::vector<std::string> few;
  for (const auto& [topic, replica_count] : topics_below_default_replication(state))
    few.push_back(fmt::format("{} ({})", topic, replica_count));
  if (few.empty()) return;
  fmt::print("\n{} below the default replication factor ({}): {}\nrun weir cluster balance to add replicas\n",
             counted(few.size(), "topic"), state.default_replication_factor, abbreviated_list(few));
}

// Without a controller the metadata is stale, so only the reachability of the last known brokers is shown.
Task<void> print_without_quorum(ClientContext* context, bool as_json) {
  Table table({">NODE", "ADDRESS", "RACK", "STATE"});
  codec::JsonWriter json;
  json.begin_object().field("cluster", context->cluster.cluster_id()).field("controller", kNoBroker).field("quorum", false);
  json.key("brokers").begin_array();
  const std::vector<client::Broker> brokers = context->cluster.brokers();
  for (const client::Broker& broker : brokers) {
    const client::Patience patience{Deadline::at(context->env.executor.now() + kReachabilityTimeout), context->stop};
    const auto connection = co_await context->cluster.broker(broker.id, rpc::Lane::kQuick, patience);
    table.add(
        {fmt::to_string(broker.id), broker.endpoint.text(), broker.rack.value_or("-"), connection ? "reachable" : "unreachable"});
    json.begin_object().field("id", broker.id).field("host", broker.endpoint.host).field("port", broker.endpoint.port);
    json.field("rack", broker.rack).field("reachable", connection.has_value()).end_object();
  }
  if (as_json) {
    command::print_json_line(json.end_array().end_object());
    co_return;
  }
  fmt::print("cluster {}: no controller quorum\ncontroller none\n", context->cluster.cluster_id());
  table.print();
}

Task<Result<void>> describe_cluster(ClientContext& context, ClusterArgs args) {
  ClusterReport report;
  Result<ClusterState> state = co_await fetch_cluster_state(context, context.patience());
  if (!state) {
    if (state.error().code() == ErrorCode::kNotController) co_await print_without_quorum(&context, args.json);
    co_return fail(state.error());
  }
  report.state = std::move(*state);
  Result<AutoBalanceState> balancing = co_await fetch_auto_balance(context);
  if (balancing)
    report.balancing = std::move(*balancing);
  else
    report_warning("cannot read the state of automatic balancing: " + balancing.error().describe());
  report.cluster_id = context.cluster.cluster_id();
  // Metadata responses name an arbitrary broker as the controller, because admin requests go to brokers.
  const BrokerId leader = report.state.quorum.leader;
  report.controller = leader != kNoBroker ? leader : context.cluster.controller();
  for (const client::TopicPtr& topic : report.state.topics) {
    for (const client::Partition& one : topic->partitions) {
      ++report.partitions;
      ++report.counts[one.leader].leads;
      for (const BrokerId id : one.replicas) ++report.counts[id].replica_count;
    }
  }
  for (const client::RegisteredBroker& broker : report.state.brokers) {
    report.counts.try_emplace(broker.id);
    BrokerFacts& facts = report.facts[broker.id];
    if (!broker.is_fenced) facts = co_await fetch_broker_facts(context, broker.id);
    if (report.features.empty()) report.features = facts.features;
  }
  if (admin::has_shared_sql(report.state.topics)) {
    std::map<BrokerId, Options> options;
    for (const auto& [id, facts] : report.facts) options[id] = facts.options;
    report.sql = co_await fetch_sql_jobs(&context, &options, {.url = {}, .config = args.config, .data_dir = args.data_dir});
  }
  if (args.json) {
    print_json(report);
    co_return Result<void>();
  }
  fmt::print("cluster {}: {}, {}\n", report.cluster_id, counted(report.state.topics.size(), "topic"),
             counted(report.partitions, "partition"));
  fmt::print("controller {}\nfeatures {}\n",
             report.controller == kNoBroker ? std::string("none") : fmt::to_string(report.controller),
             report.features.empty() ? "none reported" : report.features);
  print_nodes(report);
  print_dirs(report);
  print_sql_jobs(report.sql);
  print_auto_balance(report.balancing);
  print_problems(report.state);
  co_return Result<void>();
}

}  // namespace

extern constinit const Command kClusterCommand{"cluster", kClusterPage, &with_cluster<declare_connection, describe_cluster>};

}  // namespace weir::cli
