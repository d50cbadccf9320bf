// Builds the messages of a firing by filling its alert's notification templates with its row. Performs no I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/alert/definition.h"
#include "weir/alert/delivery/report.h"
#include "weir/alert/firing/firing.h"
#include "weir/base/error.h"

namespace weir::alert {

inline constexpr size_t kRecipientsMax = 100;  // per notification

struct Draft {
  Message message;
  std::optional<std::string> failure;  // the reason why the message cannot be sent
};
// Returns one draft per webhook and per e-mail recipient. The message IDs are deterministic.
std::vector<Draft> messages_of(const Definition& definition, const Firing& firing, const Report& report = {});
// The part of a message's ID that is the same in all messages of an alert to one receiver.
std::string_view receiver_of(const Message& message);
// Returns the receiver_of(), URL and headers of the firing's webhooks. The firing may be from an earlier definition, so a webhook
// that needs a column missing from its row is skipped.
std::vector<Message> webhooks_of(const Definition& definition, const Firing& firing);

// Whether the addresses, URLs or headers of a notification use the column.
bool is_address_column(const Definition& definition, std::string_view column);

// Rejects addresses, URLs, headers and JSON bodies that are invalid for every row, and templates that do not fit the alert's
// policy. Call it only for CREATE ALERT, because a stored alert must load even if it fails this check. Errors:
// SqlState::kInvalidParameterValue.
Result<void> check_notifications(const Definition& definition);
// Rejects {{alert.url}} if `console_url` is empty. Errors: SqlState::kInvalidParameterValue.
Result<void> check_console_url(const Definition& definition, std::string_view console_url);

bool is_content_type(std::string_view header_name);

}  // namespace weir::alert
