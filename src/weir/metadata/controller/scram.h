// AlterUserScramCredentials: sets and deletes SCRAM credentials. Deleting a user's last credential also deletes the user's
// delegation tokens. KIP-554, 900.
#pragma once

#include "weir/metadata/controller/decision.h"
#include "weir/protocol/alter_user_scram_credentials.h"

namespace weir::metadata {

inline constexpr int32_t kScramIterationsMin = 4096;
inline constexpr int32_t kScramIterationsMax = 16384;

// The request carries the salted password; the stored keys can verify a client but not impersonate it. Errors per user:
// kDuplicateResource, kResourceNotFound, kUnacceptableCredential, kUnsupportedSaslMechanism.
Decision<protocol::AlterUserScramCredentialsResponse> alter_user_scram_credentials(
    const ControllerContext& context, const protocol::AlterUserScramCredentialsRequest& request);

}  // namespace weir::metadata
