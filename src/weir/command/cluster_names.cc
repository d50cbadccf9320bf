#include "weir/command/cluster_names.h"

#include <fmt/format.h>

#include "weir/client/admin.h"
#include "weir/client/admin_groups.h"
#include "weir/client/admin_transactions.h"
#include "weir/command/client_command.h"
#include "weir/command/connection_options.h"
#include "weir/tls/dialer.h"

namespace weir::command {
namespace {

constexpr Duration kCompletionTimeout = 500ms;

runtime::Task<Result<std::vector<std::string>>> list_names(client::Cluster& cluster, ClusterNames kind, std::string resource,
                                                           client::Patience patience) {
  std::vector<std::string> names;
  if (kind == ClusterNames::kGroups) {
    client::GroupAdmin groups(cluster);
    WEIR_CO_TRY(const auto listed, co_await groups.list(patience));
    for (const client::ListedGroup& group : listed) names.push_back(group.name);
    co_return names;
  }
  if (kind == ClusterNames::kTransactionalIds) {
    client::TransactionAdmin transactions(cluster);
    WEIR_CO_TRY(const auto listed, co_await transactions.list(std::nullopt, patience));
    for (const client::ListedTransaction& one : listed) names.push_back(one.id);
    co_return names;
  }
  if (kind == ClusterNames::kTopics || kind == ClusterNames::kBrokers) {
    WEIR_CO_TRY(const auto topics, co_await cluster.all_topics(patience));
    if (kind == ClusterNames::kTopics)
      for (const client::TopicPtr& topic : topics) names.push_back(topic->name);
    else
      for (const client::Broker& broker : cluster.brokers()) names.push_back(fmt::to_string(broker.id));
    co_return names;
  }
  client::Admin admin(cluster);
  const auto type = kind == ClusterNames::kTopicOptions ? client::ResourceType::kTopic : client::ResourceType::kBroker;
  WEIR_CO_TRY(const auto entries, co_await admin.describe_configs({type, resource}, patience));
  for (const client::ConfigEntry& entry : entries) names.push_back(entry.name);
  co_return names;
}

runtime::Task<int> connect_and_list(runtime::Environment& plain, const ConnectionOptions* connection, ClusterNames kind,
                                    std::string resource, std::vector<std::string>* names) {
  tls::Dialer dialer(plain);
  if (connection->security.tls) {
    const Result<void> opened = co_await dialer.secure(*connection->security.tls);
    if (!opened) co_return 0;
  }
  runtime::Environment env = dialer.environment();
  client::Cluster cluster(env, {.bootstrap = connection->bootstrap,
                                .client_id = "weir-cli",
                                .identity = auth::bind_identity(plain, connection->security.identity)});
  const client::Patience patience{Deadline::at(env.executor.now() + kCompletionTimeout), {}};
  auto found = co_await list_names(cluster, kind, std::move(resource), patience);
  if (found) *names = std::move(*found);
  co_await cluster.shut_down();
  co_return 0;
}

}  // namespace

std::vector<std::string> fetch_cluster_names(const ClusterArgs& cluster_args, ClusterNames kind, const std::string& resource) {
  std::vector<std::string> names;
  const Result<ConnectionOptions> connection = resolve_connection(cluster_args);
  if (!connection) return names;
  runtime::RealProcess process({.log_level = LogLevel::kError});
  (void)process.run(connect_and_list, &*connection, kind, resource, &names);
  return names;
}

}  // namespace weir::command
