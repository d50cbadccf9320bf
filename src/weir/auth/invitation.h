// The secret by which a new node joins a cluster whose nodes know each other by certificates.
//
// Whoever has the cluster's key makes one, and whoever has the key knows it again: nothing is stored, and any node takes what
// another one made. It holds
//
//   until | beginning of the authority's fingerprint | proof          base64url of 4 + 16 + 16 bytes
//
// so that its owner can tell the right server from a wrong one before it says anything.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "weir/auth/exchange.h"
#include "weir/auth/secret.h"
#include "weir/base/ids.h"
#include "weir/runtime/clock.h"

namespace weir::auth {

// Of SASL, between our own nodes: the client sends the invitation, and is told what the nodes of the cluster share.
inline constexpr std::string_view kJoinMechanism = "WEIR-JOIN";

struct Invitation {
  TimestampMs until = 0;       // whole seconds
  std::string ca_fingerprint;  // the first bytes of its SHA-256
  Bytes proof;

  Secret text() const;
  // Errors: kInvalidArgument: it was not made by us, or not copied whole.
  static Result<Invitation> parse(std::string_view text);
};

// `key` is known to the nodes alone; `fingerprint` is the authority's.
Invitation invite(ByteView key, ByteView fingerprint, TimestampMs until);

// What a node needs to take in others. Shard: any, one at a time.
class Invitations {
 public:
  // `shared` is what who is taken in is told.
  Invitations(runtime::Clock& clock, Bytes key, Bytes fingerprint, Bytes shared)
      : clock_(clock), key_(std::move(key)), fingerprint_(std::move(fingerprint)), shared_(std::move(shared)) {}

  // Errors: kSaslAuthenticationFailed, with a sentence for whoever starts the new node.
  Result<Bytes> accept(std::string_view text) const;
  // The server's side of kJoinMechanism. It never says who somebody is: with the answer all is said.
  std::unique_ptr<Exchange> begin() const;

 private:
  runtime::Clock& clock_;
  const Bytes key_;
  const Bytes fingerprint_;
  const Bytes shared_;
};

}  // namespace weir::auth
