// Authentication limits shared by all connections: the delay after a failure, and the number of concurrent password hashes.
//
// Owner: BrokerServer.
//
// Shard: runs on the connections' shard.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>

#include "weir/auth/credential_ref.h"
#include "weir/base/time.h"
#include "weir/metadata/image.h"
#include "weir/runtime/semaphore.h"

namespace weir::server {

// Exponential backoff for failed authentication. Failures are counted by address and by user name, and the higher count sets the
// delay. If a client disconnects instead of waiting, the delay applies to the next attempt with the same address and user name.
// An attacker can therefore delay a user's valid attempts only from the user's own address.
class FailedLogins {
 public:
  static constexpr Duration kDelayMax = 5s;
  static constexpr Duration kRetention = 1min;  // minimum retention of a failure; the maximum is twice this
  static constexpr size_t kNamesMax = 10'000;   // when exceeded, the older half is discarded

  // Records a failure and returns the delay to apply, which is `initial_delay` for a first failure.
  Duration count(std::string_view address, std::string_view user, Duration initial_delay, MonoTime now);
  // The end of the delay for this user at this address; a time in the past if none applies.
  MonoTime next_attempt(std::string_view address, std::string_view user) const;
  size_t size() const { return recent_.size() + previous_.size(); }

 private:
  struct Failure {
    int count = 0;
    MonoTime retry_at;
  };
  using Failures = std::unordered_map<uint64_t, Failure>;  // keyed by hash: names are untrusted and may be long
  Failure& failure(uint64_t key);

  Failures recent_;
  Failures previous_;
  MonoTime since_;
};

struct LoginLimits {
  static constexpr int64_t kHashingMax = 8;  // concurrent hashes; each occupies an offload thread for milliseconds

  FailedLogins failures;
  runtime::Semaphore hashing{kHashingMax};
  metadata::ImageRef latest_image;  // possibly not yet published; null until the first image arrives
  std::string token_key;

  // False if the credential was changed or deleted during the exchange.
  bool is_still_valid(const auth::CredentialRef& credential) const;
};

}  // namespace weir::server
