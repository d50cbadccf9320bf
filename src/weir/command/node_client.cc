#include "weir/command/node_client.h"

#include <fmt/format.h>

#include "weir/auth/access_token.h"
#include "weir/base/text.h"
#include "weir/client/bootstrap.h"
#include "weir/command/client_properties.h"
#include "weir/command/data_dir.h"
#include "weir/command/exit_code.h"
#include "weir/command/report.h"
#include "weir/command/saved_login.h"
#include "weir/runtime/local_files.h"
#include "weir/runtime/real/process.h"

namespace weir::command {
namespace {

constexpr Duration kTokenTimeout = 60s;
constexpr uint16_t kHttpPort = 8080;
constexpr std::string_view kTlsUrl = "https://";
constexpr std::string_view kPlainUrl = "http://";

struct NodeConnection {
  http::Url url;
  tls::Settings tls;
  std::shared_ptr<const auth::Identity> identity;  // null: no authentication
  std::string access_token = {};                   // used without `identity`
};

// Accepts "http://localhost:8080", "localhost:8080" and "https://weir.corp". A path is ignored.
Result<http::Url> parse_node_url(const std::string& text) {
  const std::optional<http::Url> url = http::Url::parse(text.contains("://") ? text : std::string(kPlainUrl) + text, kHttpPort);
  if (url) return http::Url::of(url->server, url->is_secure);
  return fail(ErrorCode::kInvalidArgument, fmt::format("invalid address \"{}\": expected a URL like {}", text, kDefaultUrl));
}

// `url` may be the link that a node logs.
std::string access_token_for(std::string_view url) {
  constexpr std::string_view kParameter = "?token=";
  const size_t at = url.find(kParameter);
  return at == std::string_view::npos ? access_token_of_environment() : std::string(url.substr(at + kParameter.size()));
}

// Returns "" if there are no credentials. Errors: those of TokenSource::next.
Task<Result<std::string>> authorization_of(const runtime::Environment& env, const NodeConnection* connection) {
  std::shared_ptr<const auth::Identity> identity = connection->identity;
  if (identity == nullptr) co_return connection->access_token.empty() ? std::string() : "Bearer " + connection->access_token;
  if (identity->tokens == nullptr) {
    co_return "Basic " + base64_encode(as_bytes(fmt::format("{}:{}", identity->user, identity->password.reveal())));
  }
  identity = auth::bind_identity(env, std::move(identity));
  WEIR_CO_TRY(const auth::Secret token, co_await identity->tokens->next(Deadline::at(env.executor.now() + kTokenTimeout), {}));
  co_return fmt::format("Bearer {}", token.reveal());
}

// Derives the HTTP address from a client.properties file: the first broker's host, with TLS if the broker uses it.
Result<std::string> url_on_broker_host(const ClientSecurity& security) {
  if (security.bootstrap.empty()) return std::string(kDefaultUrl);
  WEIR_TRY(const std::vector<runtime::Endpoint> brokers, client::parse_bootstrap(security.bootstrap));
  return fmt::format("{}{}", security.tls ? kTlsUrl : kPlainUrl, runtime::Endpoint{brokers.front().host, kHttpPort}.text());
}

// Returns the saved login if it applies to `url`. It never applies to an explicit http:// URL.
std::string login_for(const std::string& url) {
  if (url.empty()) return saved_login_for_brokers("");
  const Result<http::Url> typed = parse_node_url(url);
  return typed && typed->is_secure ? saved_login_for_host(typed->server.host) : std::string();
}

// In order of precedence: --url, the broker host in --command-config, the owner socket of a local node, and the broker host in
// the saved login.
Result<NodeConnection> resolve_node(const NodeArgs& args) {
  if (args.url.empty() && args.config.empty()) {
    const std::optional<std::string> socket = owner_http_socket(args.data_dir);
    if (socket) return NodeConnection{.url = http::Url::of({*socket, 0}), .tls = {}, .identity = {}};
    if (!args.data_dir.empty()) {
      return fail(
          ErrorCode::kInvalidArgument,
          fmt::format(
              "--data-dir {}: no running node with authentication enabled uses this directory; for other nodes, use --url",
              args.data_dir));
    }
  }
  ClientSecurity security;
  const std::string config = args.config.empty() ? login_for(args.url) : args.config;
  if (!config.empty()) {
    auto read = read_client_security(config);
    if (!read) return fail(args.config.empty() ? read.error() : read.error().within("--command-config"));
    security = std::move(*read);
  }
  std::string typed = args.url;
  if (typed.empty()) {
    auto beside = url_on_broker_host(security);
    if (!beside) return fail(beside.error().within("--command-config"));
    typed = std::move(*beside);
  }
  const Result<http::Url> url = parse_node_url(typed);
  if (!url) return fail(url.error().within("--url"));
  NodeConnection connection{.url = *url, .tls = security.tls.value_or(tls::Settings()), .identity = {}};
  if (security.identity == nullptr) {
    connection.access_token = access_token_for(typed);
    if (connection.access_token.empty() || auth::AccessToken::is_well_formed(connection.access_token)) return connection;
    return fail(ErrorCode::kInvalidArgument, "invalid access token in --url or WEIR_ACCESS_TOKEN; copy it from the node's log");
  }
  if (!url->is_secure && !url->is_loopback()) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("--url {}: credentials cannot be sent over plain HTTP to another machine; use https://", typed));
  }
  connection.identity = std::move(security.identity);
  return connection;
}

std::string_view hint_after(ErrorCode code) {
  switch (code) {
    case ErrorCode::kConnectionRefused:
      return "\nspecify the node's HTTP address with --url, or start a local node with weir serve";
    case ErrorCode::kSaslAuthenticationFailed:
      return "\nspecify a client.properties file with credentials (see weir user add) with --command-config FILE";
    default: return "";
  }
}

Task<int> run_in_process(runtime::Environment& plain, const NodeConnection* connection, const NodeCommand* command) {
  const Result<std::string> authorization = co_await authorization_of(plain, connection);
  if (!authorization) {
    report(authorization.error().within("--command-config"));
    co_return kFailed;
  }
  http::Client client(plain, connection->url);
  const Result<void> opened = co_await client.set_up_tls(connection->tls);
  if (!opened) {
    report(opened.error().within("--command-config"));
    co_return kUsage;
  }
  NodeClient context{plain, client, *authorization};
  const Result<void> done = co_await (*command)(context);
  if (done) co_return kDone;
  const std::string_view hint = hint_after(done.error().code());
  if (hint.empty())
    report(done.error());
  else
    report(done.error().message() + std::string(hint));
  co_return kFailed;
}

Result<codec::JsonValue> parse_response(std::string_view target, const std::string& body) {
  Result<codec::JsonValue> parsed = codec::parse_json(body);
  if (parsed) return parsed;
  return fail(ErrorCode::kMalformedFrame,
              fmt::format("unexpected response for {}; the server may not be a Weir node: {}", target, parsed.error().message()));
}

}  // namespace

std::string access_token_of_environment() { return runtime::environment_variable("WEIR_ACCESS_TOKEN").value_or(""); }

void add_node_options(OptionList& options, NodeArgs& into) {
  options.text("--url", into.url);
  options.text("--command-config", into.config);
  options.text("--data-dir", into.data_dir);
}

Task<Result<std::string>> NodeClient::call(std::string method, std::string target, std::string body,
                                           std::string content_type) const {
  http::Request request{.method = std::move(method), .target = std::move(target), .fields = {}, .body = std::move(body)};
  if (!content_type.empty()) request.fields.push_back({"Content-Type", std::move(content_type)});
  if (!authorization.empty()) request.fields.push_back({"Authorization", authorization});
  WEIR_CO_TRY(http::Response response,
              co_await client.send(std::move(request), {.deadline = Deadline::at(env.executor.now() + timeout)}));
  if (response.status == 200) co_return std::move(response.body);
  const Result<codec::JsonValue> parsed = codec::parse_json(response.body);
  const codec::JsonValue* const message = parsed ? parsed->field("error") : nullptr;
  if (parsed && parsed->field("needs_token") != nullptr) {
    co_return fail(
        ErrorCode::kPermissionDenied,
        "the node requires its access token, which it logs at startup; set WEIR_ACCESS_TOKEN, or pass the link as --url");
  }
  const ErrorCode code = response.status == 401 ? ErrorCode::kSaslAuthenticationFailed : ErrorCode::kInvalidArgument;
  co_return fail(code, message != nullptr ? message->text : response.body);
}

Task<Result<codec::JsonValue>> NodeClient::get(std::string target) const {
  WEIR_CO_TRY(const std::string body, co_await call("GET", target, "", ""));
  co_return parse_response(target, body);
}

Task<Result<codec::JsonValue>> get_from_node(runtime::Environment* plain, NodeArgs args, std::string target, Duration timeout) {
  WEIR_CO_TRY(const std::string body, co_await get_text_from_node(plain, std::move(args), target, timeout));
  co_return parse_response(target, body);
}

Task<Result<std::string>> get_text_from_node(runtime::Environment* plain, NodeArgs args, std::string target, Duration timeout) {
  WEIR_CO_TRY(const NodeConnection connection, resolve_node(args));
  WEIR_CO_TRY(const std::string authorization, co_await authorization_of(*plain, &connection));
  http::Client client(*plain, connection.url);
  WEIR_CO_CHECK(co_await client.set_up_tls(connection.tls));
  const NodeClient context{*plain, client, authorization, timeout};
  co_return co_await context.call("GET", std::move(target), "", "");
}

int run_node_command(const NodeArgs& args, const NodeCommand& command) {
  const Result<NodeConnection> connection = resolve_node(args);
  if (!connection) {
    report(connection.error());
    return kUsage;
  }
  runtime::RealProcess process({.log_level = LogLevel::kError});
  return process.run(&run_in_process, &*connection, &command);
}

}  // namespace weir::command
