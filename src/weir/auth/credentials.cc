#include "weir/auth/credentials.h"

#include <fmt/format.h>

namespace weir::auth {

std::optional<Uuid> Credentials::user_id(std::string_view user) const {
  const bool exists = scram_keys(Hash::kSha256, user) || scram_keys(Hash::kSha512, user) || plain_password(user);
  return exists ? std::optional(kZeroUuid) : std::nullopt;
}

ScramKeys keys_or_mock(const Credentials& credentials, Hash hash, std::string_view user) {
  if (std::optional<ScramKeys> known = credentials.scram_keys(hash, user)) return std::move(*known);
  // Copy the parameters of a stored credential, always the same one for this name. The HMAC input must not change.
  const Bytes secret = credentials.server_secret();
  const Bytes choice = hmac(hash, secret, as_bytes(fmt::format("look of {}", user)));
  std::string start_name;
  for (size_t i = 0; i < 4; ++i) start_name += static_cast<char>('a' + std::to_integer<int>(choice[i]) % 26);
  return make_mock_keys(hash, secret, user, credentials.mock_parameters(hash, start_name));
}

}  // namespace weir::auth
