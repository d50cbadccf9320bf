// What the configuration says about listeners, requests and fetches. Names and defaults are Kafka's.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "weir/auth/bearer.h"
#include "weir/auth/jaas.h"
#include "weir/base/ids.h"
#include "weir/base/time.h"
#include "weir/runtime/network.h"

namespace weir::auth {
class Invitations;
}
namespace weir::runtime {
class ShardPool;
}
namespace weir::tls {
class PrincipalMapper;
}

namespace weir::server {

struct ListenerOptions {
  std::string name;                  // "PLAINTEXT", "CONTROLLER"
  runtime::Endpoint bind;            // of `listeners`
  bool serves_controller = false;    // listed in controller.listener.names
  std::vector<std::string> mechanisms = {};  // SASL: by which of these clients say who they are; none: nobody is asked
  auth::PlainUsers plain_users = {};         // that log in here with PLAIN, beside those of the cluster
  // connections.max.reauth.ms by mechanism: who is in must log in again before that is over. None: a login lasts.
  std::map<std::string, Duration, std::less<>> session_max = {};
  std::shared_ptr<const auth::BearerRules> bearer_rules = nullptr;  // OAUTHBEARER: whose tokens are taken
  auth::BearerTokenValidator* bearer = nullptr;                             // by those rules; outlives the listener
  bool is_encrypted = false;                 // SSL and SASL_SSL
  runtime::Network* network = nullptr;       // on which it listens; none: the node's own
  const tls::PrincipalMapper* names = nullptr;     // SSL: which user a client's certificate stands for
  // Our own authority made its certificate: nodes show theirs in the place of a login and may everything, and new ones are let in.
  const auth::Invitations* invitations = nullptr;
  bool is_of_owner = false;                  // only processes of the node's owner reach it, and they may everything
};

inline constexpr size_t kBytesInFlightMax = size_t{1} << 30;

struct ServerOptions {
  BrokerId node_id{1};
  std::string cluster_id;
  std::vector<ListenerOptions> listeners;
  bool guards_node_state = false;  // other operating system users may neither act as nodes nor write base/node_state_topics.h
  size_t socket_request_max_bytes = 100 * 1024 * 1024;
  Duration connections_max_idle = std::chrono::minutes(10);
  // Bytes over all connections: of requests that are not answered, of answers that are not sent.
  size_t request_bytes_max = kBytesInFlightMax;
  size_t answer_bytes_max = kBytesInFlightMax;
  size_t max_connections = 20'000;
  size_t max_connections_per_ip = INT32_MAX;
  size_t connections_possible = SIZE_MAX;            // with the descriptors that the process may have, whatever is configured
  int32_t fetch_max_bytes = 55 * 1024 * 1024;
  size_t fetch_session_slots = 1000;                 // max.incremental.fetch.session.cache.slots
  int32_t max_request_partition_size_limit = 2000;   // DescribeTopicPartitions
  Duration (*busy_clock)() = nullptr;                // time on this thread, for quotas of it; null on the simulator
  runtime::ShardPool* shards = nullptr;              // null: the broker has one shard. Outlives the node
};

}  // namespace weir::server
