#include "weir/command/missing_permission.h"

#include <algorithm>

#include <fmt/format.h>

namespace weir::command {
namespace {

// The right that a command asks for, by what it was refused. A command that is not here, or asks for nothing of the kind, looks.
struct Asked {
  std::string_view command;
  std::string_view topic = {};
  std::string_view group = {};
  std::string_view transaction = {};
  std::string_view cluster = {};
};
constexpr Asked kAsked[] = {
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
    {.command = "cluster remove", .cluster = "alter"},
    {.command = "config get", .topic = "describe-configs", .group = "describe-configs", .cluster = "describe-configs"},
    {.command = "config set", .topic = "alter-configs", .group = "alter-configs", .cluster = "alter-configs"},
    {.command = "consume", .topic = "read", .group = "read"},
    {.command = "group delete", .group = "delete"},
    {.command = "group reset", .topic = "read", .group = "read"},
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

struct Thing {
  std::string_view type;  // as `weir acl` names it
  std::string_view Asked::* right;
};

std::optional<Thing> refused_thing(ErrorCode code) {
  switch (code) {
    case ErrorCode::kTopicAuthorizationFailed: return Thing{"topic", &Asked::topic};
    case ErrorCode::kGroupAuthorizationFailed: return Thing{"group", &Asked::group};
    case ErrorCode::kTransactionalIdAuthorizationFailed: return Thing{"transactional-id", &Asked::transaction};
    case ErrorCode::kClusterAuthorizationFailed: return Thing{"cluster", &Asked::cluster};
    default: return std::nullopt;
  }
}

// "orders" of `topic "orders": ...`, and of `orders-0: ...`.
std::string name_in(std::string_view sentence) {
  const size_t quote = sentence.find('"');
  const size_t end = quote == std::string_view::npos ? quote : sentence.find('"', quote + 1);
  if (end != std::string_view::npos) return std::string(sentence.substr(quote + 1, end - quote - 1));
  const std::string_view partition = sentence.substr(0, std::min(sentence.find(": "), sentence.size()));
  const size_t dash = partition.rfind('-');
  const bool is_partition = dash != std::string_view::npos && dash > 0 && dash + 1 < partition.size() &&
                            partition.find_first_not_of("0123456789", dash + 1) == std::string_view::npos;
  return is_partition ? std::string(partition.substr(0, dash)) : "";
}

// As a shell takes it.
std::string as_word(std::string_view text) {
  constexpr std::string_view kPlain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-:@%+/,=";
  if (!text.empty() && text.find_first_not_of(kPlain) == std::string_view::npos) return std::string(text);
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? "'\\''" : std::string(1, c);
  return quoted + '\'';
}

}  // namespace

std::optional<std::string> missing_right(std::string_view command, std::string_view user, const Error& error) {
  std::optional<Thing> thing = refused_thing(error.code());
  if (!thing) return std::nullopt;
  const auto found = std::ranges::find(kAsked, command, &Asked::command);
  const Asked asked = found == std::end(kAsked) ? Asked{} : *found;
  // Who may write to no topic at all gets no producer id: it is the cluster that refuses.
  if (thing->type == "cluster" && asked.cluster.empty() && !asked.topic.empty()) thing = Thing{"topic", &Asked::topic};
  const std::string_view right = (asked.*(thing->right)).empty() ? "describe" : asked.*(thing->right);
  const std::string& said = error.message();
  const size_t line = std::min(said.find('\n'), said.size());
  const bool has_name = thing->type != "cluster";
  const std::string name = has_name ? name_in(std::string_view(said).substr(0, line)) : "";
  const std::string what = !has_name      ? "the cluster"
                           : name.empty() ? fmt::format("a {} that this needs", thing->type)
                                          : fmt::format("{} \"{}\"", thing->type, name);
  const std::string words = !has_name ? "" : name.empty() ? " NAME" : " " + as_word(name);
  return fmt::format("{} the right \"{}\" on {} ({})\nwho may alter the cluster gives it: weir acl allow {} {} {}{}{}",
                     user.empty() ? "you lack" : fmt::format("{} lacks", user), right, what, name_of(error.code()),
                     user.empty() ? "USER" : as_word(user), right, thing->type, words, said.substr(line));
}

}  // namespace weir::command
