// What one side of TLS is told: whom it trusts, and with what it shows who it is. The names are those of Kafka's options
// (options.h reads them).
#pragma once

#include <cstdint>
#include <string>

namespace weir::tls {

// The largest file of keys and certificates. A truststore with every public authority has 300 KiB.
inline constexpr uint64_t kStoreBytesMax = 4 << 20;

// Certificates, a key, or both: a file (PEM, PKCS12 or one certificate as DER, found out by looking), or PEM text in its place.
struct Store {
  std::string file;
  std::string text;
  std::string password;  // of PKCS12, or of an encrypted key

  bool empty() const { return file.empty() && text.empty(); }
};

// kIfTrusted: asked for, and one that is not trusted counts as none.
enum class ClientCertificate : uint8_t { kNone, kIfTrusted, kRequested, kRequired };
// Of a fingerprint, so that nobody makes another authority with the same ones.
inline constexpr size_t kPinBytes = 16;

enum class Version : uint8_t { k12, k13 };

struct Settings {
  Store certificate;  // ours, with those that signed it, in any order; a server must have one
  Store key;          // empty: the key lies in `certificate`. Its password may be given without file and text
  Store trusted;      // who may have signed the other side's; empty: those of this system, for clients only
  // A file with key and chain that a server shows in the place of `certificate` while it is there and good, but not to nodes of
  // its cluster, which know each other by `certificate`.
  std::string override_certificate;
  bool is_node = false;  // what a client says that it is, so that it is shown that one

  ClientCertificate client_certificate = ClientCertificate::kNone;  // what a server asks for
  bool verifies_name = true;                                        // that the server's certificate is for the name we dialled
  // The beginning of an authority's SHA-256: a client that does not know it yet trusts it by this alone. At least kPinBytes.
  // Servers of others are kPermissionDenied.
  std::string pinned;
  Version min_version = Version::k12;
  Version max_version = Version::k13;
  // Names as Java or OpenSSL write them, separated by commas or colons; empty: ECDHE with AEAD, and what TLS 1.3 has.
  std::string ciphers;
};

}  // namespace weir::tls
