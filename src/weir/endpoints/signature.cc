#include "weir/endpoints/signature.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include "weir/auth/digest.h"
#include "weir/base/split.h"
#include "weir/base/text.h"

namespace weir::endpoints {
namespace {

using Scheme = sql::WebhookSignature::Scheme;

constexpr int64_t kSignedSecondsMax = int64_t{1} << 40;

struct SignedRequest {
  std::vector<std::string_view> signatures = {};  // hexadecimal or base64
  std::string prefix = {};                        // is signed before the body
  std::optional<std::string_view> time = {};      // in seconds; nullopt if the scheme has none
};

// The rest of each item of `list` that begins with `prefix`.
std::vector<std::string_view> items_after(std::string_view list, char separator, std::string_view prefix) {
  std::vector<std::string_view> found;
  while (!list.empty()) {
    if (const std::string_view item = trim(take_part(list, separator)); item.starts_with(prefix))
      found.push_back(item.substr(prefix.size()));
  }
  return found;
}

SignedRequest signed_request_of(const sql::WebhookSignature& rules, const http::Request& request) {
  const auto header = [&](std::string_view name) {
    const std::string* const value = request.field(name);
    return value == nullptr ? std::string_view() : std::string_view(*value);
  };
  switch (rules.scheme) {
    case Scheme::kGitHub: return {items_after(header("X-Hub-Signature-256"), ',', "sha256=")};
    case Scheme::kStripe: {
      const std::vector<std::string_view> times = items_after(header("Stripe-Signature"), ',', "t=");
      const std::string_view time = times.empty() ? "" : times.front();
      return {items_after(header("Stripe-Signature"), ',', "v1="), fmt::format("{}.", time), time};
    }
    case Scheme::kStandardWebhooks: {
      const std::string family = header("webhook-signature").empty() ? "svix-" : "webhook-";
      const std::string_view time = header(family + "timestamp");
      return {items_after(header(family + "signature"), ' ', "v1,"), fmt::format("{}.{}.", header(family + "id"), time), time};
    }
    case Scheme::kSlack: {
      const std::string_view time = header("X-Slack-Request-Timestamp");
      return {items_after(header("X-Slack-Signature"), ',', "v0="), fmt::format("v0:{}:", time), time};
    }
    case Scheme::kHmacSha256: break;
  }
  const std::string_view value = header(rules.header);
  return {items_after(value, ',', value.starts_with("sha256=") ? "sha256=" : "")};
}

// Empty if the secret is invalid.
Bytes signing_key_of(Scheme scheme, std::string_view secret) {
  if (scheme != Scheme::kStandardWebhooks) return {as_bytes(secret).begin(), as_bytes(secret).end()};
  constexpr std::string_view kPrefix = "whsec_";
  std::string padded(secret.substr(secret.starts_with(kPrefix) ? kPrefix.size() : 0));
  padded.append((4 - padded.size() % 4) % 4, '=');
  return base64_decode(padded).value_or(Bytes());
}

}  // namespace

Result<void> verify_signature(const sql::WebhookSignature& rules, std::string_view secret, const http::Request& request,
                              TimestampMs now) {
  const Bytes key = signing_key_of(rules.scheme, secret);
  if (key.empty()) return fail(ErrorCode::kInvalidConfig, "its secret is empty, or does not have the format of its scheme");
  const SignedRequest sent = signed_request_of(rules, request);
  if (sent.signatures.empty()) return fail(ErrorCode::kSaslAuthenticationFailed, "the request has no signature");
  const Bytes expected = auth::hmac(auth::Hash::kSha256, key, as_bytes(sent.prefix + request.body));
  const std::string hexadecimal = fmt::format("{:02x}", fmt::join(expected, ""));
  const std::string base64 = base64_encode(expected);
  const auto is_valid = [&](std::string_view signature) {
    return auth::constant_time_equal(as_bytes(ascii_lower(signature)), as_bytes(hexadecimal)) ||
           auth::constant_time_equal(as_bytes(signature), as_bytes(base64));
  };
  if (std::ranges::none_of(sent.signatures, is_valid)) return fail(ErrorCode::kSaslAuthenticationFailed, "invalid signature");
  if (!sent.time) return {};
  const std::optional<int64_t> seconds = parse_integer<int64_t>(*sent.time, {.min = 0, .max = kSignedSecondsMax});
  if (seconds && std::abs(now - *seconds * 1000) <= rules.tolerance_us / 1000) return {};
  return fail(ErrorCode::kSaslAuthenticationFailed, "the time of the signature is outside the tolerance");
}

}  // namespace weir::endpoints
