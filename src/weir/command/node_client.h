// The HTTP client for commands that use a running node's SQL, view and alert APIs.
#pragma once

#include <functional>
#include <string>

#include "weir/codec/json.h"
#include "weir/command/option_list.h"
#include "weir/http/client.h"

namespace weir::command {

struct NodeArgs {
  std::string url;  // --url; empty: the owner socket of a local node, otherwise kDefaultUrl
  bool json = false;
  std::string config;    // --command-config FILE; empty: the saved login, if any
  std::string data_dir;  // --data-dir DIR of a local node that this user owns
};

inline constexpr std::string_view kDefaultUrl = "http://localhost:8080";

// The value of WEIR_ACCESS_TOKEN, for a node without authentication on another machine. Empty if it is not set.
std::string access_token_of_environment();

struct NodeClient {
  runtime::Environment& env;
  http::Client& client;
  std::string authorization = {};  // value of the Authorization header
  Duration timeout = 60s;          // timeout of each request

  // Returns the response body. Errors: kPermissionDenied without the right access token, kSaslAuthenticationFailed for another
  // status 401 and kInvalidArgument for any other error status, with the node's message; any error from http::Client::send().
  Task<Result<std::string>> call(std::string method, std::string target, std::string body, std::string content_type) const;
  Task<Result<codec::JsonValue>> get(std::string target) const;
};

// Declares --url, --command-config and --data-dir.
void add_node_options(OptionList& options, NodeArgs& into);

// Sends one GET request, for a command that already runs an event loop. The network of `plain` must not use TLS. Errors: any
// error from NodeClient::get(); kInvalidArgument if `args` identify no node or the credentials cannot be used.
Task<Result<codec::JsonValue>> get_from_node(runtime::Environment* plain, NodeArgs args, std::string target, Duration timeout);
// The same for a response that is not JSON.
Task<Result<std::string>> get_text_from_node(runtime::Environment* plain, NodeArgs args, std::string target, Duration timeout);

using NodeCommand = std::function<Task<Result<void>>(NodeClient&)>;
int run_node_command(const NodeArgs& args, const NodeCommand& command);

}  // namespace weir::command
