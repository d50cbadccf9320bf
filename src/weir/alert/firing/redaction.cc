#include "weir/alert/firing/redaction.h"

#include <algorithm>

namespace weir::alert {
namespace {

// Returns "HTTP 503" if `reason` quotes such a status line, and otherwise an empty string.
std::string status_in(std::string_view reason) {
  constexpr size_t kDigits = 3;
  const size_t line = reason.find("HTTP/");
  const size_t space = line == std::string_view::npos ? line : reason.find(' ', line);
  if (space == std::string_view::npos) return {};
  const std::string_view code = reason.substr(space + 1, kDigits);
  const bool is_code = code.size() == kDigits && std::ranges::all_of(code, [](char c) { return c >= '0' && c <= '9'; });
  return is_code ? "HTTP " + std::string(code) : std::string();
}

}  // namespace

void redact_secrets(Firing& firing) {
  if (std::ranges::all_of(firing.messages, &Message::is_email)) return;
  for (Message& message : firing.messages) {
    if (message.is_email) continue;
    message.to = kHidden;
    message.headers.clear();
    if (!message.has_default_body) message.body = kHidden;
  }
  firing.last_error = redacted_error(firing.last_error);
}

std::string redacted_error(std::string_view error) {
  const std::string status = status_in(error);
  return status.empty() && !error.empty() ? std::string(kHidden) : status;
}

std::string without_response(std::string_view reason) {
  const std::string status = status_in(reason);
  return status.empty() ? std::string(reason) : status;
}

}  // namespace weir::alert
