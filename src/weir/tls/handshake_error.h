// Explains TLS handshake failures to the operator of this side.
#pragma once

#include <string>

#include "weir/tls/openssl.h"

namespace weir::tls {

// The state of the verification of the peer's certificate.
struct Verification {
  std::string host;                    // the host name or address that the client connected to
  std::string pinned;                  // Settings::pinned; may be empty
  bool allows_untrusted_peer = false;  // a rejected certificate is ignored and the handshake continues
  std::string rejection = {};          // why the certificate was rejected; empty if it was accepted
  bool is_peer_node = false;           // the client identified itself as a node
  bool has_ca_mismatch = false;        // the CA is not the pinned one
};

// OpenSSL's verification callback. It records the outcome in the Verification that is the SSL's app data, and rejects a client
// certificate with an empty subject, which identifies no user.
int verify_callback(int preverify_ok, X509_STORE_CTX* store);

// Call on the thread of the failed step. Clears OpenSSL's error queue.
std::string handshake_error(const Verification& verification);

// Describes a peer whose first bytes, `first`, are not TLS.
std::string plaintext_peer_error(ByteView first, bool is_server);

// The response to send to such a peer before closing, or empty if its protocol has none.
std::string_view plaintext_response(ByteView first);

}  // namespace weir::tls
