#include "weir/alert/delivery/webhook.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/alert/delivery/messages.h"
#include "weir/base/text.h"
#include "weir/streams/sink/delivery_rule.h"

namespace weir::alert {
namespace {

constexpr int64_t kRetryAfterMax_s = 3600;

// RFC 9110, 5.6.2.
bool is_header_name(std::string_view name) {
  return !name.empty() && std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("!#$%&'*+-.^_`|~").find(c) != std::string_view::npos;
  });
}

bool is_http(const UrlParts& url) { return (url.scheme == "http" || url.scheme == "https") && !url.host.empty(); }

bool may_forward_credentials(const UrlParts& from, const UrlParts& to) {
  if (!equals_ignore_case(from.host, to.host)) return false;
  const bool is_upgrade = from.scheme == "http" && from.port == "80" && to.scheme == "https" && to.port == "443";
  return is_upgrade || (from.scheme == to.scheme && from.port == to.port);
}

std::vector<std::string> own_headers(const Message& message) { return {"User-Agent: weir", "Weir-Id: " + message.id}; }

SendOutcome retry_later(const TransferResult& result, std::string reason, FailureScope scope) {
  SendOutcome outcome{.kind = SendOutcome::Kind::kRetry, .reason = std::move(reason), .scope = scope};
  if (result.retry_after_s > 0) {
    outcome.retry_after = std::chrono::seconds(std::min(result.retry_after_s, kRetryAfterMax_s));
    outcome.scope = FailureScope::kServer;  // Retry-After applies to all messages for this server
  }
  return outcome;
}

}  // namespace

Result<TransferRequest> webhook_request(const Message& message, const SenderOptions& options) {
  const UrlParts url = parts_of(message.to);
  if (!is_http(url)) {
    return fail(ErrorCode::kInvalidArgument,
                "invalid webhook URL: it must start with http:// or https://, include a host and contain no spaces");
  }
  TransferRequest request{.kind = TransferRequest::Kind::kPost, .url = url.url, .body = message.body};
  request.user = url.user;
  request.password = url.password;
  request.timeout = options.timeout;
  request.headers = own_headers(message);
  bool has_type = false;
  for (const auto& [name, value] : message.headers) {
    if (!is_header_name(name)) return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" is not a valid header name", name));
    has_type = has_type || is_content_type(name);
    if (!value.empty()) request.headers.push_back(fmt::format("{}: {}", name, value));
  }
  if (!has_type) request.headers.emplace_back("Content-Type: application/json");
  return request;
}

bool is_redirect(const TransferResult& result) { return result.status >= 300 && result.status < 400 && !result.location.empty(); }

Result<TransferRequest> make_redirect_request(const Message& message, const TransferRequest& sent, const TransferResult& result) {
  constexpr int kSeeOther = 303;
  const UrlParts from = parts_of(sent.url);
  const UrlParts to = parts_of(result.location);
  if (!is_http(to)) return fail(ErrorCode::kInvalidArgument, "the receiver redirects to a URL that is neither http nor https");
  if (from.scheme == "https" && to.scheme == "http")
    return fail(ErrorCode::kInvalidArgument, "the receiver redirects from https to http");
  TransferRequest next = sent;
  next.url = to.url;
  next.is_get = sent.is_get || result.status == kSeeOther;
  if (may_forward_credentials(from, to)) return next;
  if (!next.is_get && !message.has_default_body) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("the receiver redirects to another origin, {}, and the body is not forwarded because it may contain "
                            "a secret; use the new URL in the alert",
                            to.origin()));
  }
  next.user = to.user;
  next.password = to.password;
  next.headers = own_headers(message);
  next.headers.emplace_back("Content-Type: application/json");
  return next;
}

SendOutcome webhook_outcome(const TransferResult& result) {
  const int status = result.status;
  if (status >= 200 && status < 300) return {.reason = result.reply};  // even if the rest of the response was lost
  if (result.is_rejected) return {.kind = SendOutcome::Kind::kRejected, .reason = result.failure};
  if (status < 400 && !result.failure.empty()) return retry_later(result, result.failure, FailureScope::kServer);
  const streams::Refusal refusal = streams::refusal_of_http_status(status);
  if (refusal == streams::Refusal::kGone) return {.kind = SendOutcome::Kind::kRejected, .reason = result.reply};
  SendOutcome outcome = retry_later(result, result.reply, FailureScope::kMessage);
  outcome.is_suspect = refusal == streams::Refusal::kRowOrReceiver && !outcome.retry_after;
  return outcome;
}

}  // namespace weir::alert
