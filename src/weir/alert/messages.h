// The messages of a firing: the notifications of its alert, filled with its row. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/alert/definition.h"
#include "weir/alert/firing.h"
#include "weir/base/error.h"

namespace weir::alert {

inline constexpr size_t kRecipientsMax = 100;  // of one notification

struct Draft {
  Message message;
  std::optional<std::string> failure;  // why it cannot be sent
};
// One for each webhook and each recipient of an e-mail, with ids that are the same whenever this is called.
std::vector<Draft> messages_of(const Definition& definition, const Firing& firing);
// Id, URL and headers of the webhooks among them. The firing may be of an earlier definition: a webhook that needs a column
// which its row lacks is skipped.
std::vector<Message> webhooks_of(const Definition& definition, const Firing& firing);

// Finds the mistakes in addresses, URLs, headers and JSON bodies that no row can make good. For CREATE ALERT only: a stored alert
// must load in spite of them. Errors: SqlState::kInvalidParameterValue.
Result<void> check_notifications(const Definition& definition);

bool is_content_type(std::string_view header_name);

}  // namespace weir::alert
