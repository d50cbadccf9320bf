// What the logins of all connections share: how long whoever fails is kept waiting, and how many passwords are computed at a
// time.
//
// Owner    BrokerServer. Shard    the connections'.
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

// Who fails again and again waits twice as long each time, by his address and by the name he tries, whichever is longer. Who
// hangs up instead waits before his next attempt with that name. So nobody can lock out another one, but who shares his address
// and his name.
class FailedLogins {
 public:
  static constexpr Duration kWaitMax = 5s;
  static constexpr Duration kRetention = 1min;  // failures count for so long, at most twice that
  static constexpr size_t kNamesMax = 10'000;   // above it the older half is forgotten

  // Counts a failure. Returns how long it is to wait: `first` for the first one.
  Duration count(std::string_view address, std::string_view user, Duration first, MonoTime now);
  // When the wait of the last failure of that user at that address is over; in the past for everybody else.
  MonoTime next_attempt(std::string_view address, std::string_view user) const;
  size_t size() const { return recent_.size() + before_.size(); }

 private:
  struct Failure {
    int times = 0;
    MonoTime waits_until;
  };
  using Failures = std::unordered_map<uint64_t, Failure>;  // by a hash: names may be long, and are a stranger's
  Failure& failure(uint64_t key);

  Failures recent_;
  Failures before_;
  MonoTime since_;
};

// The newest metadata, which may not be published yet (MetadataSubscriber).
struct LoginLimits {
  static constexpr int64_t kHashingMax = 8;  // each takes a thread of the pool for milliseconds

  FailedLogins failures;
  runtime::Semaphore hashing{kHashingMax};
  metadata::ImageRef newest;  // none: that of the MetadataService
  std::string token_key;

  // Whether what somebody logs in with was taken away while he did.
  bool is_still_valid(const auth::CredentialRef& proof) const;
};

}  // namespace weir::server
