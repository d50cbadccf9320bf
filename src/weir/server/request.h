// One request on its way through the server, and its answer.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/time.h"
#include "weir/protocol/frame_writer.h"
#include "weir/runtime/network.h"
#include "weir/runtime/semaphore.h"
#include "weir/runtime/stop.h"
#include "weir/server/login.h"
#include "weir/server/options.h"
#include "weir/server/rejected_batches.h"

namespace weir::server {

class BatchPrecheck;
struct DecodedRequest;
struct HandlerRow;
struct QuotaAccounts;
class UserPace;

// A connection as its requests see it.
//
// Owner    the connection.
struct Session {
  const ListenerOptions* listener = nullptr;
  const runtime::Endpoint* peer = nullptr;
  BrokerId broker = kNoBroker;   // whose heartbeats came by it
  runtime::Semaphore to_logs{1}; // taken while batches wait for their transaction's coordinator: none behind them may overtake them
  std::string software;                     // the client's and its version, as ApiVersions told it
  std::unique_ptr<Login> login;             // where clients are asked who they are
  std::string user{auth::kAnonymous};       // whom quotas for users are set for
  std::string principal = auth::Principal().text();  // whom access rules are for
  std::vector<std::string> groups = {};     // from the token of the latest login
  bool by_token = false;                    // logged in with a delegation token
  bool is_this_node = false;                // a part of this process or another node of the cluster, which may everything
  bool is_other_account = false;            // with guards_node_state: it has not proved to be a process of the node's owner
  bool is_assigning = false;                // a classic group's leader, between its JoinGroup and its SyncGroup
  std::shared_ptr<QuotaAccounts> accounts;  // once something was charged to its client
  BatchPrecheck* precheck = nullptr;        // once its connection has left the control shard
  RejectedBatches rejected_batches = {};
  std::optional<std::shared_ptr<UserPace>> pace = {};  // once it has been looked up; null if the user has no limit
};

// Who logs in again is the same one, and what he has under way goes on.
inline void log_in(Session& session, const auth::Principal& who) {
  session.by_token = who.by_token;
  session.groups = who.groups;
  if (session.principal == who.text()) return;
  session.user = who.name;
  session.principal = who.text();
  session.accounts.reset();  // of whoever it was before
  session.pace.reset();
}

// Who asks, and how; lives as long as the request.
struct RequestInfo {
  int16_t api_key = 0;
  int16_t version = 0;
  bool is_version_unknown = false;   // an ApiVersions of a version we do not have: its body was not read
  std::optional<std::string> client_id;
  Session* session = nullptr;
  runtime::StopToken stop;           // the connection is ending: nobody will read the answer
  std::shared_ptr<DecodedRequest> decoded = {};  // if the connection's shard has decoded it
};

// A request whose header was read.
struct Request {
  RequestInfo info;
  const HandlerRow* handler = nullptr;   // of its API
  int32_t correlation_id = 0;
  SharedBytes body;                      // behind the header; empty if it is decoded
  size_t bytes = 0;                      // of the whole, without its size
  bool is_out_of_turn = false;           // it came between two messages of a login
};

// The answer to one request; no parts when the client asked for none.
struct Answer {
  std::vector<protocol::FramePart> parts;   // the whole frame with its length
  size_t bytes_in_memory = 0;               // of the parts that are not in files
  bool close_connection = false;            // after sending
  Duration rest{0};                         // for which no further request is taken
  std::shared_ptr<DecodedRequest> unencoded = {};  // instead of parts: the connection's shard encodes its response
};

}  // namespace weir::server
