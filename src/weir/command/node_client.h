// Commands that ask a running weir over HTTP: SQL, views and alerts live in it.
#pragma once

#include <functional>
#include <string>

#include "weir/codec/json.h"
#include "weir/command/option_list.h"
#include "weir/http/fetch.h"

namespace weir::command {

using runtime::Task;

struct NodeArgs {
  std::string url;  // --url; empty: the socket of a node of ours on this machine, else kDefaultUrl
  bool json = false;
  std::string config;    // --command-config FILE; none: nobody asks who we are
  std::string data_dir;  // --data-dir DIR of a node of ours on this machine
};

inline constexpr std::string_view kDefaultUrl = "http://localhost:8080";

struct NodeClient {
  runtime::Environment& env;
  runtime::Endpoint http;
  std::string authorization = {};  // sent with each question
  Duration timeout = 60s;          // of each request

  // The body of the answer. Errors: kInvalidArgument with the node's own sentence, or what kept it from answering.
  Task<Result<std::string>> call(std::string method, std::string target, std::string body, std::string content_type) const;
  Task<Result<codec::JsonValue>> get(std::string target) const;
};

struct NodeUrl {
  runtime::Endpoint at;
  bool is_encrypted = false;
};
// "http://localhost:8080", "localhost:8080", "https://weir.corp". Errors: kInvalidArgument.
Result<NodeUrl> parse_node_url(const std::string& url);

// --url, --command-config and --data-dir.
void add_node_options(OptionList& options, NodeArgs& into);

// One GET request, for a command that has its own process. `plain` has a network without TLS. Errors: those of NodeContext::get;
// `args` name no node, or a login that cannot be used.
Task<Result<codec::JsonValue>> get_from_node(runtime::Environment* plain, NodeArgs args, std::string target, Duration timeout);

using NodeCommand = std::function<Task<Result<void>>(NodeClient&)>;
int run_node_command(const NodeArgs& args, const NodeCommand& command);

}  // namespace weir::command
