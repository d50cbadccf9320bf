#include "weir/cli/quota/entity.h"

#include <fmt/format.h>

namespace weir::cli {

Result<client::QuotaEntity> QuotaEntityArgs::entity() const {
  client::QuotaEntity entity;
  const auto add = [&](const char* type, const std::optional<std::string>& name, bool any) {
    if (name || any) entity.emplace_back(type, name);
  };
  add("client-id", client, any_client);
  add("ip", ip, any_ip);
  add("user", user, any_user);
  if (entity.empty())
    return fail(ErrorCode::kInvalidArgument,
                "no quota entity specified; use --client ID, --user NAME, --ip ADDRESS or --any-client");
  return entity;
}

void declare_entity(command::OptionList& options, QuotaEntityArgs& into) {
  command::Option client = options.text("--client", into.client);
  command::Option user = options.text("--user", into.user);
  command::Option ip = options.text("--ip", into.ip);
  options.flag("--any-client", into.any_client).excludes(client);
  options.flag("--any-user", into.any_user).excludes(user);
  options.flag("--any-ip", into.any_ip).excludes(ip);
}

std::string quota_entity_text(const client::QuotaEntity& entity) {
  std::string text;
  for (const auto& [type, name] : entity) {
    const std::string_view word = type == "client-id" ? std::string_view("client") : std::string_view(type);
    if (!text.empty()) text += " of ";
    text += name ? fmt::format("{} {}", word, *name) : fmt::format("any {}", word);
  }
  return text;
}

}  // namespace weir::cli
