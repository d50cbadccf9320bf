// Verifies the user names and passwords of HTTP requests, and throttles failed attempts.
//
// Owner: AuthHandler.
//
// Shard: runs on the HTTP server's shard. Password hashing takes milliseconds and is offloaded.
//
// Invariants:
// - An unknown user gets the same response as a wrong password, after the same delay.
// - The delay grows with each failure of an address or a user. A correct password is never delayed.
// - A recently verified password is not hashed again, unless the user's password has changed.
#pragma once

#include <map>
#include <string>

#include "weir/auth/credentials.h"
#include "weir/auth/principal.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/fair_semaphore.h"
#include "weir/runtime/stop.h"

namespace weir::console {

class PasswordVerifier {
 public:
  static constexpr Duration kCacheTtl = 60s;
  static constexpr size_t kCacheEntriesMax = 4096;
  static constexpr int64_t kConcurrentMax = 2;  // the other offload threads stay free for the disk
  static constexpr Duration kDelayMin = 100ms;
  static constexpr Duration kDelayMax = 5s;
  static constexpr Duration kFailureExpiry = 10min;
  static constexpr size_t kFailuresMax = 10'000;  // tracked addresses and users
  static constexpr size_t kWaitingMax = 16;       // per address, so that other clients are not blocked

  PasswordVerifier(runtime::Environment& env, const auth::Credentials& credentials);

  // Also accepts a delegation token's id and HMAC as the user and password, which authenticates the token's owner.
  // Errors: kSaslAuthenticationFailed, after a delay; kUnavailable, immediately, if `host` has too many pending failures;
  // kCancelled if `gone` stops before hashing has begun.
  runtime::Task<Result<auth::Principal>> check(std::string user, auth::Secret password, std::string host,
                                               runtime::StopToken gone = {});
  // Ends all delays, for shutdown.
  void request_stop() { stop_.request_stop(); }

 private:
  struct Failures {
    int count = 0;
    MonoTime last;
  };
  Bytes fingerprint(std::string_view user, const auth::Secret& password) const;
  bool is_cached(const Bytes& fingerprint);
  void cache(Bytes fingerprint);
  Duration record_failure(const std::string& key);
  runtime::Task<Result<auth::Principal>> verify(const std::string* user, const auth::Secret* password, const std::string* host,
                                                runtime::StopToken gone);

  runtime::Environment& env_;
  const auth::Credentials& credentials_;
  Bytes secret_;                     // random for each run
  std::map<Bytes, MonoTime> cache_;  // the expiry time of each verified fingerprint
  std::map<std::string, Failures, std::less<>> failures_;
  runtime::FairSemaphore hash_permits_{kConcurrentMax, 1};  // by address and user
  std::map<std::string, size_t, std::less<>> waiting_;      // delayed failures, by address
  runtime::StopSource stop_;
};

}  // namespace weir::console
