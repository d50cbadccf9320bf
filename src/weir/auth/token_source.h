// Provides the tokens for a client's OAUTHBEARER logins. oauth/login_tokens.h obtains them from an identity provider.
//
// Owner: auth::Identity.
//
// Shard: runs on the shard of the environment to which it is bound.
#pragma once

#include <memory>

#include "weir/auth/secret.h"
#include "weir/base/error.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task.h"

namespace weir::auth {

class TokenSource {
 public:
  virtual ~TokenSource() = default;
  // Returns a copy that is bound to `environment`. A source created from the configuration is not bound yet.
  virtual std::shared_ptr<TokenSource> bind(const runtime::Environment& environment) const = 0;
  // Returns an unexpired token. Errors: kSaslAuthenticationFailed if the client cannot get one; kUnavailable if a retry may
  // succeed; kCancelled.
  virtual runtime::Task<Result<Secret>> next(Deadline deadline, runtime::StopToken stop) = 0;
};

}  // namespace weir::auth
