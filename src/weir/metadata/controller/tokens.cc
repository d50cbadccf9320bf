#include "weir/metadata/controller/tokens.h"

#include <algorithm>

#include "weir/auth/digest.h"
#include "weir/auth/roles.h"

namespace weir::metadata {
namespace {

TimestampMs later(TimestampMs now, int64_t ms) { return now > INT64_MAX - ms ? INT64_MAX : now + ms; }

// The requested lifetime, capped by the configured one.
int64_t lifetime_of(const ControllerContext& context, std::string_view option, int64_t wanted) {
  const int64_t most = effective_broker_number(context.configs(), option);
  return wanted > 0 ? std::min(wanted, most) : most;
}

MetadataRecord record_of(const std::string& id, const DelegationToken& token) {
  protocol::DelegationTokenRecord record;
  record.owner = token.owner;
  record.requester = token.requester;
  record.renewers = token.renewers;
  record.issue_timestamp = token.issue_ms;
  record.max_timestamp = token.max_ms;
  record.expiration_timestamp = token.expiry_ms;
  record.token_id = id;
  return MetadataRecord(std::move(record));
}

MetadataRecord removal_of(const std::string& id) { return protocol::RemoveDelegationTokenRecord{.token_id = id}; }

bool has_expired(const DelegationToken& token, TimestampMs now) { return token.max_ms < now || token.expiry_ms < now; }

struct KnownToken {
  std::string id;
  DelegationToken token;
};

// The token with this HMAC, if `caller` is its owner or a renewer.
Result<KnownToken> find_token(const ControllerContext& context, const auth::Principal& caller, ByteView hmac) {
  const std::string_view key = token_key(context.fixed);
  if (key.empty()) return fail(ErrorCode::kDelegationTokenAuthDisabled);
  for (const auto& [id, token] : context.image.delegation_tokens) {
    if (!auth::constant_time_equal(token_hmac(key, id), hmac)) continue;
    const std::string who = caller.text();
    const bool may = token.owner == who || std::ranges::find(token.renewers, who) != token.renewers.end();
    if (!may) return fail(ErrorCode::kDelegationTokenOwnerMismatch);
    return KnownToken{id, token};
  }
  return fail(ErrorCode::kDelegationTokenNotFound);
}

// A response with the error or the new expiry time.
template <typename Response>
Decision<Response> with_expiry(const Result<TimestampMs>& end, std::vector<MetadataRecord> records = {}) {
  Decision<Response> decision{.records = std::move(records), .response = {}};
  decision.response.error_code = end ? ErrorCode::kNone : end.error().code();
  decision.response.expiry_timestamp_ms = end.value_or(0);
  return decision;
}

template <typename Response>
Decision<Response> set_expiry(KnownToken known, TimestampMs end) {
  known.token.expiry_ms = std::min(known.token.max_ms, end);
  return with_expiry<Response>(known.token.expiry_ms, {record_of(known.id, known.token)});
}

}  // namespace

std::string_view token_key(const StaticConfig& config) {
  const auto found = config.find("delegation.token.secret.key");
  return found == config.end() ? std::string_view() : std::string_view(found->second);
}

Bytes token_hmac(std::string_view key, std::string_view id) {
  return auth::hmac(auth::Hash::kSha512, as_bytes(key), as_bytes(id));
}

Decision<protocol::CreateDelegationTokenResponse> create_delegation_token(const ControllerContext& context,
                                                                          const auth::Principal& caller,
                                                                          const protocol::CreateDelegationTokenRequest& request) {
  Decision<protocol::CreateDelegationTokenResponse> decision;
  protocol::CreateDelegationTokenResponse& response = decision.response;
  const bool is_for_another = request.owner_principal_name && !request.owner_principal_name->empty();
  response.principal_type = is_for_another ? request.owner_principal_type.value_or("") : caller.type;
  response.principal_name = is_for_another ? *request.owner_principal_name : caller.name;
  response.token_requester_principal_type = caller.type;
  response.token_requester_principal_name = caller.name;
  const std::string_view key = token_key(context.fixed);
  const auto is_user = [](const auto& renewer) { return renewer.principal_type == auth::kUser; };
  // An owner named * would be ambiguous with the ACL wildcard User:*. No client may authenticate as a role.
  const bool is_role = auth::Principal::parse(response.principal_type).type == auth::kRole;
  if (key.empty()) {
    response.error_code = ErrorCode::kDelegationTokenAuthDisabled;
  } else if (!std::ranges::all_of(request.renewers, is_user) || response.principal_name == "*" || is_role) {
    response.error_code = ErrorCode::kInvalidPrincipalType;
  }
  if (response.error_code != ErrorCode::kNone) return decision;

  DelegationToken token{.owner = response.principal_type + ':' + response.principal_name, .requester = caller.text()};
  for (const auto& renewer : request.renewers) token.renewers.push_back(renewer.principal_type + ':' + renewer.principal_name);
  token.issue_ms = context.wall_ms;
  token.max_ms = later(token.issue_ms, lifetime_of(context, "delegation.token.max.lifetime.ms", request.max_lifetime_ms));
  token.expiry_ms = std::min(token.max_ms, later(token.issue_ms, lifetime_of(context, "delegation.token.expiry.time.ms", 0)));
  response.issue_timestamp_ms = token.issue_ms;
  response.expiry_timestamp_ms = token.expiry_ms;
  response.max_timestamp_ms = token.max_ms;
  response.token_id = context.random.uuid().text();
  response.hmac = SharedBytes::copy_of(token_hmac(key, response.token_id));
  decision.records.push_back(record_of(response.token_id, token));
  return decision;
}

Decision<protocol::RenewDelegationTokenResponse> renew_delegation_token(const ControllerContext& context,
                                                                        const auth::Principal& caller,
                                                                        const protocol::RenewDelegationTokenRequest& request) {
  using Response = protocol::RenewDelegationTokenResponse;
  Result<KnownToken> known = find_token(context, caller, request.hmac.view());
  if (!known) return with_expiry<Response>(fail(known.error()));
  if (has_expired(known->token, context.wall_ms)) return with_expiry<Response>(fail(ErrorCode::kDelegationTokenExpired));
  const int64_t life = lifetime_of(context, "delegation.token.expiry.time.ms", request.renew_period_ms);
  return set_expiry<Response>(std::move(*known), later(context.wall_ms, life));
}

Decision<protocol::ExpireDelegationTokenResponse> expire_delegation_token(const ControllerContext& context,
                                                                          const auth::Principal& caller,
                                                                          const protocol::ExpireDelegationTokenRequest& request) {
  using Response = protocol::ExpireDelegationTokenResponse;
  Result<KnownToken> known = find_token(context, caller, request.hmac.view());
  if (!known) return with_expiry<Response>(fail(known.error()));
  if (request.expiry_time_period_ms < 0) return with_expiry<Response>(context.wall_ms, {removal_of(known->id)});
  if (has_expired(known->token, context.wall_ms)) return with_expiry<Response>(fail(ErrorCode::kDelegationTokenExpired));
  return set_expiry<Response>(std::move(*known), later(context.wall_ms, request.expiry_time_period_ms));
}

std::vector<MetadataRecord> remove_expired_tokens(const ControllerContext& context) {
  std::vector<MetadataRecord> records;
  for (const auto& [id, token] : context.image.delegation_tokens) {
    if (records.size() == kTokenRemovalsPerPass) break;
    if (has_expired(token, context.wall_ms)) records.push_back(removal_of(id));
  }
  return records;
}

std::vector<MetadataRecord> remove_tokens_of(const MetadataImage& image, std::string_view user) {
  const std::string owner = auth::Principal{.name = std::string(user)}.text();  // also matched as the requester
  std::vector<MetadataRecord> records;
  for (const auto& [id, token] : image.delegation_tokens) {
    if (token.owner == owner || token.requester == owner) records.push_back(removal_of(id));
  }
  return records;
}

}  // namespace weir::metadata
