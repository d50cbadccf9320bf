#include "weir/security/stored_credentials.h"

#include "weir/auth/roles.h"
#include "weir/base/text.h"
#include "weir/metadata/controller/tokens.h"

namespace weir::security {
namespace {

int8_t number_of_hash(auth::Hash hash) { return hash == auth::Hash::kSha256 ? 1 : 2; }

}  // namespace

std::optional<auth::ScramKeys> ImageCredentials::scram_keys(auth::Hash hash, std::string_view user) const {
  const metadata::ScramCredential* const found = image_.scram.find(metadata::ScramKey{number_of_hash(hash), std::string(user)});
  if (found == nullptr) return std::nullopt;
  return auth::ScramKeys{found->salt, found->stored_key, found->server_key, found->iterations};
}

auth::ScramParameters ImageCredentials::mock_parameters(auth::Hash hash, std::string_view start_name) const {
  const int8_t number = number_of_hash(hash);
  for (const std::string_view from : {start_name, std::string_view()}) {
    const auto found = image_.scram.lower_bound(metadata::ScramKey{number, std::string(from)});
    if (found == image_.scram.end() || found->key.mechanism != number) continue;
    return auth::parameters_of({found->value.salt, {}, {}, found->value.iterations});
  }
  return {};
}

std::optional<Uuid> ImageCredentials::user_id(std::string_view user) const {
  for (const auth::Hash hash : {auth::Hash::kSha256, auth::Hash::kSha512}) {
    const metadata::ScramCredential* const found = image_.scram.find(metadata::ScramKey{number_of_hash(hash), std::string(user)});
    if (found != nullptr) return found->user;
  }
  return std::nullopt;
}

std::optional<auth::TokenLogin> ImageCredentials::token(std::string_view id) const {
  if (token_key_.empty()) return std::nullopt;
  const metadata::DelegationToken* const found = image_.delegation_tokens.find(id);
  if (found == nullptr) return std::nullopt;
  auth::Principal owner = auth::Principal::parse(found->owner);
  if (owner.type == auth::kRole) return std::nullopt;  // Apache Kafka and earlier releases issue such tokens
  return auth::TokenLogin{.owner = std::move(owner),
                          .password = auth::Secret(base64_encode(metadata::token_hmac(token_key_, id))),
                          .expires_at = std::min(found->expiry_ms, found->max_ms)};
}

}  // namespace weir::security
