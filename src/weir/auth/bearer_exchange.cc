#include "weir/auth/bearer_exchange.h"

#include "weir/base/text.h"

namespace weir::auth {
namespace {

constexpr char kSeparator = '\x01';
constexpr std::string_view kAcknowledged("\x01", 1);
constexpr std::string_view kInvalidToken = R"({"status":"invalid_token"})";

std::unexpected<Error> bearer_rejected(std::string why) { return fail(ErrorCode::kSaslAuthenticationFailed, std::move(why)); }

// Removes the text up to and including `end`, and returns it without `end`. Returns nullopt if `end` does not occur.
std::optional<std::string_view> take_until(std::string_view& text, char end) {
  const size_t at = text.find(end);
  if (at == std::string_view::npos) return std::nullopt;
  const std::string_view taken = text.substr(0, at);
  text.remove_prefix(at + 1);
  return taken;
}

}  // namespace

Result<void> BearerExchange::read(std::string_view message) {
  const std::unexpected<Error> malformed = bearer_rejected("Invalid OAUTHBEARER client first message");
  const auto flag = take_until(message, ',');
  const auto identity = take_until(message, ',');
  if (flag != "n" || !identity || (!identity->empty() && !identity->starts_with("a="))) return malformed;
  if (!identity->empty()) authorization_id_ = identity->substr(2);
  if (!message.starts_with(kSeparator) || !message.ends_with(kSeparator)) return malformed;
  message.remove_prefix(1);
  while (const auto pair = take_until(message, kSeparator)) {
    if (pair->empty()) break;
    if (!pair->starts_with("auth=")) continue;
    constexpr std::string_view kScheme = "bearer ";
    std::string_view value = pair->substr(5);
    if (!equals_ignore_case(value.substr(0, kScheme.size()), kScheme))
      return bearer_rejected("Invalid scheme in OAUTHBEARER client first message");
    value.remove_prefix(kScheme.size());
    while (value.starts_with(' ')) value.remove_prefix(1);
    token_ = Secret(std::string(value));
  }
  if (token_.empty()) return bearer_rejected("Invalid OAUTHBEARER client first message: 'auth' not specified");
  return {};
}

Result<ExchangeStep> BearerExchange::step(ByteView from_client) {
  const std::string_view message = as_text(from_client);
  if (!error_.empty()) return bearer_rejected(message == kAcknowledged ? error_ : "Invalid OAUTHBEARER message after an error");
  WEIR_CHECK(read(message));
  const Result<Bearer> checked = tokens_.check(token_.reveal());
  if (!checked && checked.error().code() == ErrorCode::kNotFound) return ExchangeStep{.wait = ExchangeStep::Wait::kKeys};
  return respond(checked);
}

Result<ExchangeStep> BearerExchange::resume() { return respond(tokens_.check(token_.reveal())); }

Result<ExchangeStep> BearerExchange::respond(const Result<Bearer>& checked) {
  if (!checked) {
    error_ = kInvalidToken;
    return ExchangeStep{.reply = to_bytes(error_)};
  }
  if (!authorization_id_.empty() && authorization_id_ != checked->user) {
    return bearer_rejected(
        "Authentication failed: Client requested an authorization id that is different from the token's principal name");
  }
  return ExchangeStep{.principal = checked->principal(), .expires_at = checked->expires_at};
}

}  // namespace weir::auth
