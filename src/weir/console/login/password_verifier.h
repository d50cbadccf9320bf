// Checks users and passwords that come with HTTP requests.
//
// Owner    Entrance. Shard    the HTTP server's; the work itself is done elsewhere, since it takes milliseconds.
// Holds    - a user that does not exist is answered as one with another password, and as late
//          - each failure of an address, or of a user, is answered later than the one before; who has the right password never
//          waits
//          - a password that was right a moment ago is not worked on again, unless the user has another one
#pragma once

#include <map>
#include <string>

#include "weir/auth/credentials.h"
#include "weir/auth/principal.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/semaphore.h"
#include "weir/runtime/stop.h"

namespace weir::console {

class PasswordVerifier {
 public:
  static constexpr Duration kCacheTtl = 60s;
  static constexpr size_t kCacheEntriesMax = 4096;
  static constexpr int64_t kConcurrentMax = 8;
  static constexpr Duration kDelayMin = 100ms;
  static constexpr Duration kDelayMax = 5s;
  static constexpr Duration kFailureExpiry = 10min;
  static constexpr size_t kFailuresMax = 10'000;  // addresses and users that are remembered
  static constexpr size_t kWaitingMax = 16;       // of one address: others must come through

  PasswordVerifier(runtime::Environment& env, const auth::Credentials& credentials);

  // The id and the HMAC of a delegation token are taken as user and password: its owner is in, by token. Errors:
  // kSaslAuthenticationFailed, after a while; kUnavailable, at once, when too many from there failed just now.
  runtime::Task<Result<auth::Principal>> check(std::string user, auth::Secret password, std::string host);
  // Nobody is kept waiting any more: the server stops.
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
  runtime::Task<Result<auth::Principal>> verify(const std::string* user, const auth::Secret* password);

  runtime::Environment& env_;
  const auth::Credentials& credentials_;
  Bytes secret_;                     // of this run
  std::map<Bytes, MonoTime> cache_;  // until when
  std::map<std::string, Failures, std::less<>> failures_;
  runtime::Semaphore working_{kConcurrentMax};
  std::map<std::string, size_t, std::less<>> waiting_;  // for the answer to a failure, by address
  runtime::StopSource stop_;
};

}  // namespace weir::console
