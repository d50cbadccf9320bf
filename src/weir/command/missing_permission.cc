#include "weir/command/missing_permission.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/node_state_topics.h"

namespace weir::command {
namespace {

// The operations that a command needs, by resource type. A missing entry means "describe".
struct RequiredOperations {
  std::string_view command;
  std::string_view topic = {};
  std::string_view group = {};
  std::string_view transaction = {};
  std::string_view cluster = {};
};
constexpr RequiredOperations kRequiredOperations[] = {
    {.command = "acl allow", .cluster = "alter"},
    {.command = "acl deny", .cluster = "alter"},
    {.command = "acl remove", .cluster = "alter"},
    {.command = "audit", .topic = "read"},
    {.command = "audit verify", .topic = "read"},
    {.command = "backup", .topic = "read,describe-configs", .group = "describe"},
    {.command = "bench consume", .topic = "read", .group = "read"},
    {.command = "bench e2e", .topic = "read,write", .group = "read"},
    {.command = "bench groups", .topic = "read", .group = "read"},
    {.command = "bench produce", .topic = "write", .transaction = "write"},
    {.command = "cluster balance", .cluster = "alter"},
    {.command = "cluster elect", .topic = "describe", .cluster = "alter"},
    {.command = "cluster remove", .cluster = "alter"},
    {.command = "config get", .topic = "describe-configs", .group = "describe-configs", .cluster = "describe-configs"},
    {.command = "config set", .topic = "alter-configs", .group = "alter-configs", .cluster = "alter-configs"},
    {.command = "consume", .topic = "read", .group = "read"},
    {.command = "group delete", .group = "delete"},
    {.command = "group reset", .topic = "read", .group = "read"},
    {.command = "mirror create", .topic = "read,describe-configs", .cluster = "alter"},
    {.command = "mirror delete", .cluster = "alter"},
    {.command = "mirror pause", .cluster = "alter"},
    {.command = "mirror promote", .cluster = "alter"},
    {.command = "mirror resume", .cluster = "alter"},
    {.command = "mirror verify", .topic = "read,describe-configs", .cluster = "describe"},
    {.command = "produce", .topic = "write", .transaction = "write"},
    {.command = "quota delete", .cluster = "alter-configs"},
    {.command = "quota list", .cluster = "describe-configs"},
    {.command = "quota set", .cluster = "alter-configs"},
    {.command = "restore", .topic = "write", .group = "read", .cluster = "create"},
    {.command = "topic alter", .topic = "alter"},
    {.command = "topic create", .topic = "create", .cluster = "create"},
    {.command = "topic delete", .topic = "delete"},
    {.command = "topic delete-records", .topic = "delete"},
    {.command = "txn abort", .topic = "write", .transaction = "write", .cluster = "alter"},
    {.command = "user add", .cluster = "alter"},
    {.command = "user remove", .cluster = "alter"},
};

struct DeniedResource {
  std::string_view type;  // as spelled for `weir acl`
  std::string_view RequiredOperations::* operation;
  std::optional<ErrorResource> kind = {};  // the cluster has no name
};
constexpr DeniedResource kDeniedTopic{"topic", &RequiredOperations::topic, ErrorResource::kTopic};

std::optional<DeniedResource> denied_resource(ErrorCode code) {
  switch (code) {
    case ErrorCode::kTopicAuthorizationFailed: return kDeniedTopic;
    case ErrorCode::kGroupAuthorizationFailed: return DeniedResource{"group", &RequiredOperations::group, ErrorResource::kGroup};
    case ErrorCode::kTransactionalIdAuthorizationFailed:
      return DeniedResource{"transactional-id", &RequiredOperations::transaction, ErrorResource::kTransactionalId};
    case ErrorCode::kClusterAuthorizationFailed: return DeniedResource{"cluster", &RequiredOperations::cluster};
    default: return std::nullopt;
  }
}

}  // namespace

std::string shell_quoted(std::string_view text) {
  constexpr std::string_view kPlain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-:@%+/,=";
  if (!text.empty() && text.find_first_not_of(kPlain) == std::string_view::npos) return std::string(text);
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? "'\\''" : std::string(1, c);
  return quoted + '\'';
}

std::optional<std::string> explain_missing_permission(std::string_view command, std::string_view user, const Error& error) {
  std::optional<DeniedResource> resource = denied_resource(error.code());
  if (!resource) return std::nullopt;
  const auto found = std::ranges::find(kRequiredOperations, command, &RequiredOperations::command);
  const RequiredOperations required = found == std::end(kRequiredOperations) ? RequiredOperations{} : *found;
  // A user who cannot write to any topic is denied a producer ID, which is reported as a cluster authorization error.
  if (!resource->kind && required.cluster.empty() && !required.topic.empty()) resource = kDeniedTopic;
  const std::string_view operation = (required.*(resource->operation)).empty() ? "describe" : required.*(resource->operation);
  const std::string& message = error.message();
  const size_t line = std::min(message.find('\n'), message.size());
  const bool has_name = resource->kind.has_value();
  const std::string_view name = has_name ? error.resource(*resource->kind) : "";
  const bool only_reads = operation.starts_with("read") || operation.starts_with("describe");
  if (resource->kind == ErrorResource::kTopic && is_node_state_topic(name) && !only_reads) {
    return fmt::format(
        "topic \"{}\" holds the state of SQL objects, which {} may not change ({})\n"
        "run the command as the node's owner, or as a super user if the node has ACLs{}",
        name, user.empty() ? "you" : user, name_of(error.code()), message.substr(line));
  }
  const std::string what = !has_name      ? "the cluster"
                           : name.empty() ? fmt::format("a required {}", resource->type)
                                          : fmt::format("{} \"{}\"", resource->type, name);
  const std::string words = !has_name ? "" : name.empty() ? " NAME" : " " + shell_quoted(name);
  return fmt::format("{} the \"{}\" permission on {} ({})\nan administrator can grant it with: weir acl allow {} {} {}{}{}",
                     user.empty() ? "you lack" : fmt::format("{} lacks", user), operation, what, name_of(error.code()),
                     user.empty() ? "USER" : shell_quoted(user), operation, resource->type, words, message.substr(line));
}

}  // namespace weir::command
