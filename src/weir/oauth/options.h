// Builds an OAUTHBEARER client identity from Kafka's client options: sasl.oauthbearer.* and sasl.login.*, with sasl.jaas.config
// as the fallback.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "weir/auth/client_login.h"

namespace weir::oauth {

using Options = std::map<std::string, std::string, std::less<>>;

// The identity can obtain tokens after auth::bind_identity. Errors: kInvalidConfig, naming the option but never a secret.
Result<std::shared_ptr<const auth::Identity>> identity_of(const Options& options);

}  // namespace weir::oauth
