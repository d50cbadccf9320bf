// Refers to the credential with which a session authenticated, so that the session can end when the credential is revoked.
#pragma once

#include <string>

#include "weir/auth/credentials.h"

namespace weir::auth {

struct CredentialRef {
  enum class Kind : uint8_t { kPermanent, kPassword, kToken };
  Kind kind = Kind::kPermanent;  // kPermanent: from the configuration or an identity provider; not revocable here
  Hash hash = Hash::kSha256;
  std::string name = {};  // the user name or token ID
  Bytes stored_key = {};

  // Returns false once the user is deleted, the password is changed or the token is deleted.
  bool is_still_valid(const Credentials& credentials) const;
};

}  // namespace weir::auth
