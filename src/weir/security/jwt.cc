#include "weir/security/jwt.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>

#include "weir/base/parse_prefix.h"
#include "weir/base/text.h"
#include "weir/codec/json_members.h"

namespace weir::security {
namespace {

using codec::JsonValue;

std::unexpected<Error> invalid_token(std::string why) {
  return fail(ErrorCode::kSaslAuthenticationFailed, "the token " + std::move(why));
}

std::optional<Bytes> bytes_in(const JsonValue& object, std::string_view name) {
  return base64url_decode(string_member(object, name));
}

Result<auth::PublicKey> public_key_in(const JsonValue& object) {
  const std::string_view type = string_member(object, "kty");
  if (type == "RSA")
    return auth::PublicKey::rsa(bytes_in(object, "n").value_or(Bytes()), bytes_in(object, "e").value_or(Bytes()));
  if (type == "EC" && string_member(object, "crv") == "P-256")
    return auth::PublicKey::p256(bytes_in(object, "x").value_or(Bytes()), bytes_in(object, "y").value_or(Bytes()));
  return fail(ErrorCode::kInvalidArgument, "unsupported key type");
}

struct TokenParts {
  JsonValue header;
  JsonValue claims;
  std::string_view signed_text;
  Bytes signature;
};

Result<JsonValue> object_in(std::string_view part) {
  const std::optional<Bytes> text = base64url_decode(part);
  if (!text) return invalid_token("is malformed");
  Result<JsonValue> value = codec::parse_json(as_text(*text));
  if (!value || value->kind != JsonValue::Kind::kObject) return invalid_token("is malformed");
  return value;
}

Result<TokenParts> parts_of_token(std::string_view token) {
  const size_t first = token.find('.');
  const size_t second = first == std::string_view::npos ? first : token.find('.', first + 1);
  if (second == std::string_view::npos || token.find('.', second + 1) != std::string_view::npos)
    return invalid_token("is malformed");
  TokenParts parts;
  WEIR_TRY(parts.header, object_in(token.substr(0, first)));
  WEIR_TRY(parts.claims, object_in(token.substr(first + 1, second - first - 1)));
  parts.signed_text = token.substr(0, second);
  const std::optional<Bytes> signature = base64url_decode(token.substr(second + 1));
  if (!signature) return invalid_token("is malformed");
  parts.signature = *signature;
  return parts;
}

// Errors: those of check_jwt().
Result<void> check_signature(const TokenParts& parts, const std::vector<SigningKey>& keys, bool accepts_unsecured) {
  const std::string_view algorithm = string_member(parts.header, "alg");
  if (accepts_unsecured) {
    if (algorithm == "none" && parts.signature.empty()) return {};
    return invalid_token("is signed, but this listener has no keys to verify it");
  }
  if (algorithm != "RS256" && algorithm != "ES256") return invalid_token("is not signed with RS256 or ES256");
  if (parts.header.field("crit") != nullptr) return invalid_token("requires unsupported extensions (crit)");
  const std::string_view id = string_member(parts.header, "kid");
  bool is_known = false;
  for (const SigningKey& one : keys) {
    if ((!id.empty() && one.id != id) || one.key.algorithm() != algorithm) continue;
    is_known = true;
    if (one.key.verify(as_bytes(parts.signed_text), parts.signature)) return {};
  }
  if (is_known) return invalid_token("has an invalid signature");
  return fail(ErrorCode::kNotFound, "the token is signed with a key that is not in the identity provider's key set");
}

// Converts a claim in seconds since the Unix epoch, possibly fractional, to milliseconds.
std::optional<TimestampMs> time_in(const JsonValue& claims, std::string_view name) {
  constexpr double kLatest = 1e14;  // seconds; keeps the milliseconds within 64 bits
  const JsonValue* const found = claims.field(name);
  if (found == nullptr || found->kind != JsonValue::Kind::kNumber) return std::nullopt;
  const auto seconds = parse_prefix<double>(found->text);
  return static_cast<TimestampMs>(std::clamp(seconds, 0.0, kLatest) * 1000);
}

Result<TimestampMs> check_times(const JsonValue& claims, const auth::BearerRules& rules, TimestampMs now) {
  const int64_t skew_ms = rules.clock_skew / 1ms;
  const std::optional<TimestampMs> end = time_in(claims, "exp");
  if (!end) return invalid_token("has no expiration time (exp)");
  if (*end + (rules.is_for_endpoints ? 0 : skew_ms) <= now) return invalid_token("has expired");
  if (const auto begin = time_in(claims, "nbf"); begin && *begin - skew_ms > now) return invalid_token("is not valid yet (nbf)");
  const std::optional<TimestampMs> made = time_in(claims, "iat");
  if (!made && !rules.is_for_endpoints) return invalid_token("has no issue time (iat)");
  if (made > end) return invalid_token("expires before its issue time");
  return *end > now ? *end : *end + skew_ms;
}

bool names_one_of(const JsonValue* claim, const std::vector<std::string>& wanted) {
  if (claim == nullptr) return false;
  const auto is_wanted = [&](const JsonValue& one) {
    return one.kind == JsonValue::Kind::kText && std::ranges::find(wanted, one.text) != wanted.end();
  };
  return claim->kind == JsonValue::Kind::kArray ? std::ranges::any_of(claim->items, is_wanted) : is_wanted(*claim);
}

// Scopes are not used for authorization, but they must be strings if present.
bool is_scope(const JsonValue* claim) {
  const auto is_text = [](const JsonValue& one) { return one.kind == JsonValue::Kind::kText; };
  return claim == nullptr || is_text(*claim) ||
         (claim->kind == JsonValue::Kind::kArray && std::ranges::all_of(claim->items, is_text));
}

}  // namespace

Result<std::vector<SigningKey>> parse_signing_keys(std::string_view text) {
  constexpr size_t kKeysMax = 100;
  WEIR_TRY(const JsonValue set, codec::parse_json(text));
  const JsonValue* const listed = set.field("keys");
  if (listed == nullptr || listed->kind != JsonValue::Kind::kArray)
    return fail(ErrorCode::kInvalidArgument, "the key set has no \"keys\" array");
  std::vector<SigningKey> keys;
  for (const JsonValue& one : listed->items) {
    const std::string_view use = string_member(one, "use");
    Result<auth::PublicKey> key = public_key_in(one);
    if (key && (use.empty() || use == "sig") && keys.size() < kKeysMax)
      keys.push_back({std::string(string_member(one, "kid")), std::move(*key)});
  }
  if (keys.empty()) return fail(ErrorCode::kInvalidArgument, "the key set has no RS256 or ES256 signing key");
  return keys;
}

Result<std::vector<std::string>> groups_in_claims(const JsonValue& claims, std::string_view claim) {
  std::vector<std::string> groups;
  const JsonValue* const found = claim.empty() ? nullptr : claims.field(claim);
  if (found == nullptr || found->is_null()) return groups;
  const std::span<const JsonValue> items =
      found->kind == JsonValue::Kind::kArray ? std::span<const JsonValue>(found->items) : std::span<const JsonValue>(found, 1);
  if (items.size() > kGroupsMax) return invalid_token(fmt::format("has more than {} groups ({})", kGroupsMax, claim));
  for (const JsonValue& item : items) {
    if (item.kind != JsonValue::Kind::kText) return invalid_token(fmt::format("has a group that is not a string ({})", claim));
    if (item.text.size() > kGroupBytesMax || std::ranges::any_of(item.text, [](unsigned char c) { return c < ' '; }))
      return invalid_token(fmt::format("has a group with control characters or more than {} bytes ({})", kGroupBytesMax, claim));
    groups.push_back(item.text);
  }
  std::ranges::sort(groups);
  groups.erase(std::unique(groups.begin(), groups.end()), groups.end());
  return groups;
}

Result<auth::Bearer> check_jwt(std::string_view token, const std::vector<SigningKey>& keys, const auth::BearerRules& rules,
                               TimestampMs now) {
  WEIR_TRY(const TokenParts parts, parts_of_token(token));
  WEIR_CHECK(check_signature(parts, keys, rules.accepts_unsecured));
  WEIR_TRY(const TimestampMs end, check_times(parts.claims, rules, now));
  if (!rules.issuer.empty() && string_member(parts.claims, "iss") != rules.issuer)
    return invalid_token("has an unexpected issuer (iss)");
  if (!rules.audiences.empty() && !names_one_of(parts.claims.field("aud"), rules.audiences))
    return invalid_token("has an unexpected audience (aud)");
  if (!is_scope(parts.claims.field(rules.scope_claim)))
    return invalid_token("has a scope that is not a string or an array of strings");
  const std::string_view user = string_member(parts.claims, rules.user_claim);
  if (user.empty() || user == "*") return invalid_token(fmt::format("has no valid user name ({})", rules.user_claim));
  WEIR_TRY(std::vector<std::string> groups, groups_in_claims(parts.claims, rules.groups_claim));
  return auth::Bearer{.user = std::string(user),
                      .expires_at = end,
                      .groups = std::move(groups),
                      .claims = rules.is_for_endpoints ? codec::json_text_of(parts.claims) : ""};
}

}  // namespace weir::security
