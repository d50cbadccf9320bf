// What the MQTT server needs from the node: its users, and access to the brokers as one of them.
//
// Shard: runs on the broker shard.
#pragma once

#include <memory>
#include <string>

#include "weir/auth/access_control.h"
#include "weir/auth/credential_ref.h"
#include "weir/auth/secret.h"
#include "weir/client/cluster.h"

namespace weir::mqtt {

struct Login {
  auth::Caller caller;
  auth::CredentialRef credential = {};
  TimestampMs expires_at = INT64_MAX;  // of an OAuth token
};

// Reaches the brokers with the ACLs and quotas of one caller.
class BrokerAccess {
 public:
  virtual ~BrokerAccess() = default;
  virtual client::ClientOptions client() = 0;
  // Counts produced bytes against the caller's quota. Returns the throttle time.
  virtual Duration charge(size_t bytes) = 0;
  // Call after the client has shut down.
  virtual Task<void> close() = 0;
};

class Backend {
 public:
  virtual ~Backend() = default;
  // Errors: kSaslAuthenticationFailed for wrong credentials; kPermissionDenied if they are missing, or `stream` must not carry
  // them; kUnavailable if the client should retry.
  virtual Task<Result<Login>> log_in(const runtime::Stream* stream, std::string user, auth::Secret password) = 0;
  // False once the user is deleted, the password has changed or the token has expired.
  virtual bool is_valid(const Login& login) const = 0;
  virtual std::unique_ptr<BrokerAccess> access_for(const auth::Caller& caller) = 0;
  // Called for every message that has been stored in the Kafka topic `topic`.
  virtual void on_stored(std::string_view topic) = 0;
};

}  // namespace weir::mqtt
