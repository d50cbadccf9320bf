// The keys, certificates and settings of one side of TLS, shared by any number of connections. It is immutable: a reload creates
// a new Context, and open connections keep the old one.
//
// Shard: may be used from any shard. OpenSSL's reference counting is thread-safe.
#pragma once

#include <memory>
#include <string>

#include "weir/base/error.h"
#include "weir/base/ids.h"

struct ssl_ctx_st;

namespace weir::tls {

struct Identity;
struct Material;
struct Settings;

enum class Side : uint8_t { kServer, kClient };

class Context {
 public:
  // Takes about a millisecond: on a serving shard, call it through Offload. Errors: kInvalidArgument, with a message for the
  // operator.
  static Result<std::shared_ptr<const Context>> make(Side side, const Settings& settings, const Material& material,
                                                     TimestampMs now);

  ~Context();
  Context(const Context&) = delete;
  Context& operator=(const Context&) = delete;

  Side side() const { return side_; }
  bool verifies_name() const { return verifies_name_; }
  // Returns true if an untrusted peer certificate is ignored instead of failing the handshake.
  bool allows_untrusted_peer() const { return allows_untrusted_peer_; }
  const std::string& pinned() const { return pinned_; }
  // The expiry of this side's certificate, or kNoTimestamp if it has none.
  TimestampMs expires_ms() const { return expires_ms_; }
  ssl_ctx_st* handle() const { return handle_; }

 private:
  Context(Side side, ssl_ctx_st* handle) : side_(side), handle_(handle) {}

  Side side_;
  ssl_ctx_st* handle_;
  bool verifies_name_ = true;
  bool allows_untrusted_peer_ = false;
  std::string pinned_;
  TimestampMs expires_ms_ = kNoTimestamp;
  std::shared_ptr<const Identity> node_identity_;  // set if clients are presented a different certificate
};

using ContextRef = std::shared_ptr<const Context>;

}  // namespace weir::tls
