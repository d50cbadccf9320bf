#include "weir/auth/credential_ref.h"

namespace weir::auth {

bool CredentialRef::is_still_valid(const Credentials& credentials) const {
  if (kind == Kind::kPermanent) return true;
  if (kind == Kind::kToken) return credentials.token(name).has_value();
  const std::optional<ScramKeys> keys = credentials.scram_keys(hash, name);
  return keys && constant_time_equal(keys->stored_key, stored_key);
}

}  // namespace weir::auth
