// Why a handshake failed, as a sentence for the operator of this side.
#pragma once

#include <string>

#include "weir/tls/openssl.h"

namespace weir::tls {

// What is known of the other side, gathered while its certificate is verified.
struct Verification {
  std::string host;                    // the name or address that a client dialled
  std::string pinned;                  // by which a client knows the authority (Settings); may be empty
  bool allows_untrusted_peer = false;  // a refused certificate counts as none, and the handshake goes on
  std::string rejection = {};          // why its certificate is not taken; empty when it is
  bool has_ca_mismatch = false;        // than the pinned one
};

// OpenSSL's callback: writes into the Verification that is the SSL's app data. Refuses a client's certificate without a subject:
// it would be nobody's.
int verify_callback(int is_good, X509_STORE_CTX* store);

// After a step that failed on this thread; empties OpenSSL's queue of errors. Begins with "it", the other side.
std::string handshake_error(const Verification& verification);

// What a peer speaks that begins with `first` instead of TLS; a sentence as above.
std::string plaintext_peer_error(ByteView first, bool is_server);

// What to tell such a peer before hanging up; empty when it would not understand.
std::string_view plaintext_response(ByteView first);

}  // namespace weir::tls
