// One side's keys, certificates and rules, ready for any number of connections. Never changed: what is new is a new Context, and
// connections under way keep theirs.
//
// Shard    any; OpenSSL counts references to it by itself.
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
  // Errors: kInvalidArgument, with a sentence for the operator. Takes a millisecond: for Offload where connections are served.
  static Result<std::shared_ptr<const Context>> make(Side side, const Settings& settings, const Material& material,
                                                     TimestampMs now);

  ~Context();
  Context(const Context&) = delete;
  Context& operator=(const Context&) = delete;

  Side side() const { return side_; }
  bool verifies_name() const { return verifies_name_; }
  // Whether the other side may show a certificate that is not trusted; it then counts as none.
  bool allows_untrusted_peer() const { return allows_untrusted_peer_; }
  const std::string& pinned() const { return pinned_; }
  // When the certificate that this side shows ends; kNoTimestamp where it shows none.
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
  std::shared_ptr<const Identity> for_nodes_;  // where others are shown another one
};

using ContextRef = std::shared_ptr<const Context>;

}  // namespace weir::tls
