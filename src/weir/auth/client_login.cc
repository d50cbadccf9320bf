#include "weir/auth/client_login.h"

#include "weir/auth/bearer.h"

namespace weir::auth {

std::shared_ptr<const Identity> bind_identity(const runtime::Environment& environment, std::shared_ptr<const Identity> identity) {
  if (identity == nullptr || identity->tokens == nullptr) return identity;
  auto bound = std::make_shared<Identity>(*identity);
  bound->tokens = identity->tokens->bind(environment);
  return bound;
}

ClientLogin::ClientLogin(const Identity& identity, std::string nonce) : identity_(identity) {
  const std::optional<Hash> hash = scram_hash(identity.mechanism);
  if (hash) scram_.emplace(*hash, identity.user, identity.password, std::move(nonce), identity.by_token);
}

// Single-message mechanisms. A rejected token first causes an error challenge, and fails once that is acknowledged.
Result<std::optional<Bytes>> ClientLogin::respond_single_step(int step, ByteView from_server) const {
  constexpr char kSeparator = '\x01';
  const bool is_bearer = identity_.mechanism == kOauthBearer;
  if (step > 0) return is_bearer && !from_server.empty() ? std::optional(Bytes(1, std::byte{kSeparator})) : std::nullopt;
  std::string message;
  if (is_bearer) {
    message = "n,,";
    message += kSeparator;
    message += "auth=Bearer ";
    message += identity_.password.reveal();
    message += kSeparator;
    message += identity_.extensions;
    message += kSeparator;
  } else {
    message += '\0';
    message += identity_.user;
    message += '\0';
    message += identity_.password.reveal();
  }
  return to_bytes(message);
}

Result<std::optional<Bytes>> ClientLogin::respond(ByteView from_server) {
  const int step = step_++;
  if (!scram_) return respond_single_step(step, from_server);
  if (step == 0) return to_bytes(scram_->begin());
  if (step == 1) {
    WEIR_TRY(const std::string proof, scram_->respond(as_text(from_server)));
    return to_bytes(proof);
  }
  WEIR_CHECK(scram_->check(as_text(from_server)));
  return std::nullopt;
}

}  // namespace weir::auth
