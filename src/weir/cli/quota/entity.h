// The entity (client ID, user or IP address) whose quotas `weir quota` changes.
#pragma once

#include <optional>
#include <string>

#include "weir/client/admin_quotas.h"
#include "weir/command/client_command.h"
#include "weir/command/option_list.h"

namespace weir::cli {

struct QuotaEntityArgs {
  std::optional<std::string> client, user, ip;
  bool any_client = false;
  bool any_user = false;
  bool any_ip = false;

  // Errors: kInvalidArgument if no entity is specified.
  Result<client::QuotaEntity> entity() const;
};
void declare_entity(command::OptionList& options, QuotaEntityArgs& into);

// Returns text like "client web of user alice" or "any client".
std::string quota_entity_text(const client::QuotaEntity& entity);

}  // namespace weir::cli
