// The TLS settings of one side: its certificate and the CAs that it trusts. They follow Kafka's options, which options.h reads.
#pragma once

#include <cstdint>
#include <string>

namespace weir::tls {

// Size limit for a key or certificate file. A truststore with all public CAs has 300 KiB.
inline constexpr uint64_t kStoreBytesMax = 4 << 20;

// Certificates, a key, or both, from a file or from inline PEM. The file format (PEM, PKCS12 or a single DER certificate) is
// detected from the content.
struct Store {
  std::string file;
  std::string text;
  std::string password;  // decrypts a PKCS12 file or an encrypted key

  bool empty() const { return file.empty() && text.empty(); }
};

// kIfTrusted requests a certificate and ignores an untrusted one.
enum class ClientCertificate : uint8_t { kNone, kIfTrusted, kRequested, kRequired };
// The minimum length of a pinned fingerprint: enough to prevent forging a CA with the same prefix.
inline constexpr size_t kPinBytes = 16;

// As Settings::pinned, accepts every CA. The server is then not authenticated, so the caller must verify what it receives.
inline constexpr char kAnyCa[] = "any certificate authority";

enum class Version : uint8_t { k12, k13 };

struct Settings {
  Store certificate;  // this side's certificate and chain, in any order; required for a server
  Store key;          // empty: the key is in `certificate`. A password may be set without file or text
  Store trusted;      // CAs for the peer's certificate; empty: the system's, for clients only
  // A file with a key and chain that a server presents instead of `certificate` while the file exists and is valid. Nodes of the
  // cluster are still presented `certificate`.
  std::string override_certificate;
  bool is_node = false;  // the client identifies itself as a node, so that it is presented `certificate`

  ClientCertificate client_certificate = ClientCertificate::kNone;  // applies only to servers
  bool verifies_name = true;    // checks that the server's certificate is valid for the host name
  bool verifies_server = true;  // false: a client encrypts, but accepts any certificate
  // A prefix of a CA's SHA-256 fingerprint, at least kPinBytes long. A client that does not have the CA yet trusts it by this
  // alone. A server with another CA causes kPermissionDenied.
  std::string pinned;
  Version min_version = Version::k12;
  Version max_version = Version::k13;
  // Java or OpenSSL cipher suite names, separated by commas or colons. Empty: ECDHE with AEAD, and the TLS 1.3 suites.
  std::string ciphers;
};

}  // namespace weir::tls
