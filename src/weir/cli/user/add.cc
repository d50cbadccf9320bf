// weir user add.
#include <filesystem>

#include <fmt/format.h>

#include "weir/admin/findings.h"
#include "weir/base/amounts.h"
#include "weir/base/text.h"
#include "weir/cli/acl/rule.h"
#include "weir/cli/cluster_command.h"
#include "weir/cli/user/librdkafka_file.h"
#include "weir/client/admin_users.h"
#include "weir/codec/json_writer.h"
#include "weir/command/client_file.h"
#include "weir/command/data_dir.h"
#include "weir/command/missing_permission.h"
#include "weir/command/whole_file.h"

namespace weir::cli {
namespace {

constexpr std::string_view kUserAddPage =
    R"(weir user add: create a user or change a password, and print the user's client.properties

usage: weir user add NAME [options]

  --password-file FILE        read the password from the first line of FILE; - means standard input
                              (default: generate a password)
  --read TOPIC                allow reading the topic; 'orders.*' matches a prefix; repeatable
  --write TOPIC               allow writing to the topic; repeatable
  --group GROUP               allow using the consumer group; repeatable (default with --read: the group NAME,
                              and those whose names start with NAME and a dot)
  --keep-acls                 give a new user the ACLs that a removed user of that name has left
  --format FORMAT             java (default), or librdkafka for kcat -F and the clients built on that library
  --expire-tokens             when changing a password, also expire the user's delegation tokens
  {connection options}
  --json                      print one JSON object

Kafka clients can use the output unchanged. If the user exists, the new password replaces the old one and the user's
open connections are closed within a second. Delegation tokens remain valid so that applications keep running; use
--expire-tokens if the password was compromised.

ACLs that were created for the name in advance apply to a new user, and the command lists them. It fails if they belong
to a user whose credentials were deleted with Kafka's tools.

The librdkafka format refers to the CA certificate by its path; copy that file along with the output. It uses PLAIN
over TLS, because SCRAM requires librdkafka 2.6.1 or newer.

examples
  weir user add alice > alice.properties
  weir user add alice --read 'orders.*' --write invoices > alice.properties
  weir user add alice --format librdkafka > kcat.conf
)";

constexpr size_t kCaFileBytesMax = 64 << 10;
constexpr size_t kGeneratedPasswordBytes = 18;  // 24 characters
constexpr std::string_view kLibrdkafkaFormat = "librdkafka";

struct UserAddArgs {
  ClusterArgs cluster;
  std::string name;
  std::string password_file;
  std::vector<std::string> reads, writes, groups;
  std::string format = "java";
  bool expire_tokens = false;
  bool keep_acls = false;
};

constexpr std::string_view kExpireHint = "expire them with kafka-delegation-tokens.sh --expire";

// Prints to standard error, because standard output is the client.properties file.
void report_tokens(const UserAddArgs& args, std::optional<int32_t> left) {
  if (!left && args.expire_tokens) {
    fmt::print(stderr, "weir: any delegation tokens of {} remain valid; {}\n", args.name, kExpireHint);
  } else if (left.value_or(0) > 0) {
    fmt::print(stderr, "weir: {} of {} {} valid after the password change; use --expire-tokens to expire {}\n",
               counted(*left, "delegation token"), args.name, *left == 1 ? "remains" : "remain", *left == 1 ? "it" : "them");
  }
}

std::vector<client::AclBinding> rules_of(const UserAddArgs& args) {
  std::vector<std::string> groups = args.groups;
  if (groups.empty() && !args.reads.empty()) {
    groups.push_back(args.name + ".*");
    if (!args.name.ends_with('*')) groups.push_back(args.name);  // otherwise it would be a prefix
  }
  std::vector<client::AclBinding> rules = consumer_acls(args.name, args.reads, groups);
  for (client::AclBinding& rule : producer_acls(args.name, args.writes)) rules.push_back(std::move(rule));
  return rules;
}

// Returns the ACLs that a new user has before the command adds any.
Task<Result<std::vector<client::AclBinding>>> find_earlier_acls(ClientContext& context, const UserAddArgs* args) {
  auto acls = co_await client::check_new_user(context.cluster, args->name, args->keep_acls, context.patience());
  if (acls || acls.error().code() != ErrorCode::kAlreadyExists) co_return acls;
  co_return fail(ErrorCode::kAlreadyExists,
                 fmt::format("{0}\nsee weir acl list {1} and weir acl remove {1} --all; if it is the same user, add --keep-acls",
                             acls.error().message(), command::shell_quoted(args->name)));
}

void report_earlier_acls(const std::string& user, const std::vector<client::AclBinding>& acls) {
  if (acls.empty()) return;
  std::string text = fmt::format("the new user {} has {} that already existed", user, counted(acls.size(), "ACL"));
  for (const client::AclBinding& acl : acls) text += "\n" + text_of(acl);
  command::report(text);
}

auth::Secret generate_password(runtime::Random& random) {
  Bytes bytes(kGeneratedPasswordBytes);
  random.fill(bytes);
  std::string text = base64_encode(bytes);
  for (char& c : text) c = c == '+' ? '-' : c == '/' ? '_' : c;
  return auth::Secret(std::move(text));
}

// The listener on which users authenticate. SASL_SSL is preferred.
struct LoginListener {
  std::string protocol = "SASL_PLAINTEXT";
  std::string address;  // empty if unknown
  std::string name = {};
  std::string mechanisms = {};  // its sasl.enabled.mechanisms
};

LoginListener login_listener_in(const admin::Options& options) {
  for (const std::string_view wanted : {"SASL_SSL", "SASL_PLAINTEXT"}) {
    for (const auto& [name, protocol, address] : admin::listeners_of(options, "advertised.listeners")) {
      if (protocol == wanted) return {std::string(wanted), std::string(address), std::string(name)};
    }
  }
  return {};
}

// The strongest password mechanism among `enabled`. The broker offers SCRAM if the option names none.
std::string java_mechanism(std::string_view enabled) {
  for (const char* const mechanism : {"SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN"}) {
    if (enabled.contains(mechanism)) return mechanism;
  }
  return "SCRAM-SHA-512";
}

Task<LoginListener> find_login_listener(ClientContext& context) {
  const std::vector<client::ConfigEntry> entries = co_await command::broker_options(context);
  const admin::Options options = admin::options_of(entries);
  LoginListener listener = login_listener_in(options);
  listener.mechanisms =
      admin::option_of(options, fmt::format("listener.name.{}.sasl.enabled.mechanisms", ascii_lower(listener.name)));
  if (listener.mechanisms.empty()) listener.mechanisms = admin::option_of(options, "sasl.enabled.mechanisms");
  co_return listener;
}

// `state_dir` is empty unless the command is connected as the owner of a local node. Only then is the CA known.
std::string client_configuration(const UserAddArgs& args, const auth::Secret& password, const LoginListener& listener,
                                 const std::string& state_dir) {
  const std::string ca_file = !state_dir.empty() && listener.protocol == "SASL_SSL" ? command::trusted_file(state_dir) : "";
  const std::string ca_pem = ca_file.empty() ? "" : command::read_text_file(ca_file, kCaFileBytesMax).value_or("");
  if (listener.protocol == "SASL_SSL" && ca_pem.empty()) {
    fmt::print(stderr,
               "weir: the configuration has no CA certificate; unless clients already trust the broker's CA, set {}, or run this "
               "command on a node with --data-dir\n",
               args.format == kLibrdkafkaFormat ? "ssl.ca.location" : "ssl.truststore.location");
  }
  auth::Identity identity{.mechanism = java_mechanism(listener.mechanisms), .user = args.name, .password = password};
  const command::ClientFile file{
      .bootstrap = listener.address, .protocol = listener.protocol, .identity = &identity, .ca_pem = ca_pem};
  if (args.format != kLibrdkafkaFormat) return command::text_of(file);
  identity.mechanism = librdkafka_mechanism(listener.protocol, listener.address, listener.mechanisms);
  if (identity.mechanism != "PLAIN") {
    fmt::print(stderr,
               "weir: {} requires librdkafka 2.6.1 or newer; older versions need a SASL_SSL listener with PLAIN enabled\n",
               identity.mechanism);
  }
  std::error_code ignored;
  return librdkafka_text(file, ca_pem.empty() ? "" : std::filesystem::absolute(ca_file, ignored).string());
}

Task<Result<void>> add_user(ClientContext& context, UserAddArgs args) {
  if (args.name == "*" || args.name.find(':') != std::string::npos) {
    co_return fail(ErrorCode::kInvalidArgument,
                   fmt::format("invalid user name \"{}\": \"*\" and \":\" have a special meaning in ACLs", args.name));
  }
  auth::Secret password = generate_password(context.env.random);
  if (!args.password_file.empty()) {
    WEIR_CO_TRY(password, command::read_password(args.password_file));
  }
  if (args.format == kLibrdkafkaFormat) {
    WEIR_CO_CHECK(check_librdkafka_value("user name", args.name));
    WEIR_CO_CHECK(check_librdkafka_value("password", password.reveal()));
  }
  WEIR_CO_TRY(const std::vector<client::AclBinding> earlier, co_await find_earlier_acls(context, &args));
  // Create the ACLs first: without an authorizer this fails before anything has changed.
  std::vector<client::AclBinding> rules = rules_of(args);
  if (!rules.empty()) WEIR_CO_CHECK(co_await client::create_acls(context.cluster, std::move(rules), context.patience()));
  WEIR_CO_TRY(const std::optional<int32_t> tokens_left,
              co_await client::set_password(context.cluster, args.name, password, context.patience(), args.expire_tokens));
  report_earlier_acls(args.name, earlier);
  report_tokens(args, tokens_left);
  const LoginListener listener = co_await find_login_listener(context);
  const std::string properties = client_configuration(args, password, listener, context.state_dir);
  if (args.cluster.json) {
    command::print_json_line(
        codec::JsonWriter().begin_object().field("user", args.name).field("properties", properties).end_object());
  } else {
    fmt::print("{}", properties);
  }
  co_return Result<void>();
}

void declare_user_add(OptionList& options, UserAddArgs& args) {
  options.single_argument("name", args.name);
  options.text("--password-file", args.password_file);
  options.texts("--read", args.reads);
  options.texts("--write", args.writes);
  options.texts("--group", args.groups);
  options.one_of("--format", args.format, {"java", std::string(kLibrdkafkaFormat)});
  options.flag("--expire-tokens", args.expire_tokens);
  options.flag("--keep-acls", args.keep_acls);
  options.cluster(args.cluster);
}

}  // namespace

extern constinit const Command kUserAddCommand{"user add", kUserAddPage, &with_cluster<declare_user_add, add_user>};

}  // namespace weir::cli
