// What somebody logged in with, kept as long as he is in: it may be taken away from him meanwhile.
#pragma once

#include <string>

#include "weir/auth/credentials.h"

namespace weir::auth {

struct CredentialRef {
  enum class Kind : uint8_t { kPermanent, kPassword, kToken };
  Kind kind = Kind::kPermanent;  // of the configuration, or of somebody who gives out tokens: nothing here takes it away
  Hash hash = Hash::kSha256;
  std::string name = {};  // the user's, or the id of the token
  Bytes stored_key = {};

  // False once the user is gone, or has another password; once the token is gone.
  bool is_still_valid(const Credentials& credentials) const;
};

}  // namespace weir::auth
