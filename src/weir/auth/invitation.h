// The secret with which a new node joins a cluster whose nodes authenticate each other with certificates.
//
// Invitations are stateless: any node that has the cluster's key can issue one, and any such node can verify it. An invitation
// includes the CA's fingerprint, so that the new node can authenticate the server before it sends anything.
//
// Format: base64url of the expiry (4 bytes), a prefix of the CA's fingerprint (16 bytes) and an HMAC of both (16 bytes).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "weir/auth/exchange.h"
#include "weir/auth/secret.h"
#include "weir/base/ids.h"
#include "weir/runtime/clock.h"

namespace weir::auth {

// A SASL mechanism between Weir nodes. The client sends its invitation and receives the cluster's shared files.
inline constexpr std::string_view kJoinMechanism = "WEIR-JOIN";

struct Invitation {
  TimestampMs expires_at = 0;  // expiry, rounded down to seconds
  std::string ca_fingerprint;  // a prefix of the SHA-256 fingerprint
  Bytes proof;

  Secret text() const;
  // Errors: kInvalidArgument if the text is truncated or is not an invitation.
  static Result<Invitation> parse(std::string_view text);
};

// `key` is known only to the nodes. `fingerprint` is the CA's.
Invitation invite(ByteView key, ByteView fingerprint, TimestampMs expires_at);

// A join secret that the operator chose and gave to all nodes, so that they can start without an invitation. It does not expire.
//
// A new node first sends ca_request() to a server that it cannot authenticate yet. The response is the CA's fingerprint with an
// HMAC, which verify_ca() checks. The node then connects to a server with that CA and sends join_request().
class SharedSecret {
 public:
  static constexpr size_t kCharactersMin = 32;

  // Returns nullopt if `text` is too short or is an invitation.
  static std::optional<SharedSecret> parse(const Secret& text);

  std::string ca_request() const;
  Bytes ca_response(ByteView fingerprint) const;
  // Returns the fingerprint, or nullopt if the sender of `response` does not know the secret.
  std::optional<std::string> verify_ca(ByteView response) const;
  std::string join_request(ByteView fingerprint) const;

 private:
  explicit SharedSecret(Secret text) : text_(std::move(text)) {}
  Bytes sign(std::string_view purpose, ByteView message) const;

  Secret text_;
};

// Verifies the invitations of joining nodes. Not thread-safe.
class Invitations {
 public:
  // `shared` is sent to a node whose invitation is accepted.
  Invitations(runtime::Clock& clock, Bytes key, Bytes fingerprint, Bytes shared, std::optional<SharedSecret> secret = {})
      : clock_(clock),
        key_(std::move(key)),
        fingerprint_(std::move(fingerprint)),
        shared_(std::move(shared)),
        secret_(std::move(secret)) {}

  // Errors: kSaslAuthenticationFailed, with a message for the operator of the new node.
  Result<Bytes> accept(std::string_view text) const;
  // The server side of kJoinMechanism. It never authenticates a principal: the exchange ends with the response.
  std::unique_ptr<Exchange> begin() const;

 private:
  runtime::Clock& clock_;
  const Bytes key_;
  const Bytes fingerprint_;
  const Bytes shared_;
  const std::optional<SharedSecret> secret_;
};

}  // namespace weir::auth
