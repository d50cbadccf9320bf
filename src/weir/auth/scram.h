// SCRAM (RFC 5802, 7677), both sides, without I/O: one message in, the next one out.
//
//   client                           server
//   gs2-header n=user,r=nonce   ->
//                               <-   r=nonces,s=salt,i=iterations
//   c=binding,r=nonces,p=proof  ->
//                               <-   v=signature
//
// Where clients differ: psql sends no user name (the session has it), franz-go sends c=biws whatever its flag says.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "weir/auth/digest.h"
#include "weir/auth/secret.h"
#include "weir/base/error.h"

namespace weir::auth {

inline constexpr int32_t kIterationsMin = 4096;
inline constexpr int32_t kIterationsMax = 16384;
inline constexpr size_t kSaltBytes = 20;
inline constexpr size_t kNonceBytes = 18;

// "SCRAM-SHA-256", "SCRAM-SHA-512".
std::string_view scram_name(Hash hash);
std::optional<Hash> scram_hash(std::string_view mechanism);

// What the server keeps of a password: enough to check a login, not to make one.
struct ScramKeys {
  Bytes salt;
  Bytes stored_key;
  Bytes server_key;
  int32_t iterations = kIterationsMin;
};
// Milliseconds: for Offload.
ScramKeys make_scram_keys(Hash hash, const Secret& password, Bytes salt, int32_t iterations);
// Of what SCRAM clients make of the password first: it is all that AlterUserScramCredentials carries.
ScramKeys keys_of_salted(Hash hash, ByteView salted, Bytes salt, int32_t iterations);
bool is_password_of(Hash hash, const ScramKeys& keys, const Secret& password);
// What a client sees of stored keys before it has proved anything.
struct ScramParameters {
  size_t salt_bytes = kSaltBytes;
  bool has_text_salt = false;  // of digits and small letters, as Kafka's tools make them
  int32_t iterations = kIterationsMin;
};
ScramParameters parameters_of(const ScramKeys& keys);
// For a user that does not exist: as steady as those of one that does, and no password opens them.
ScramKeys make_mock_keys(Hash hash, ByteView server_secret, std::string_view user, const ScramParameters& parameters = {});

// Which channel the client may be bound to.
struct ChannelBinding {
  bool is_required = false;        // the client chose the PLUS form
  std::optional<Bytes> end_point;  // tls-server-end-point of our certificate, where the PLUS form is offered
};

class ScramServer {
 public:
  // `nonce` is random base64.
  ScramServer(Hash hash, ChannelBinding binding, std::string nonce)
      : hash_(hash), binding_(std::move(binding)), nonce_(std::move(nonce)) {}

  struct ClientFirst {
    std::string user;  // as it is in the message; psql leaves it empty
    std::string authorization_id;
    bool by_token = false;  // tokenauth=true: `user` is the id of a delegation token
  };
  // Errors: kSaslAuthenticationFailed with a sentence, for this and finish.
  Result<ClientFirst> begin(std::string_view client_first);
  std::string challenge(const ScramKeys& keys);
  // The last message, which proves that we know the user too.
  Result<std::string> finish(std::string_view client_final) const;

 private:
  Result<void> check_flag(std::string_view flag) const;
  bool is_bound(std::string_view channel) const;

  Hash hash_;
  ChannelBinding binding_;
  std::string nonce_;  // the client's and ours, once it has begun
  std::string header_;
  std::string exchanged_;  // client-first-bare "," server-first
  ScramKeys keys_;
};

class ScramClient {
 public:
  // `by_token`: `user` is the id of a delegation token.
  ScramClient(Hash hash, std::string user, Secret password, std::string nonce, bool by_token = false)
      : hash_(hash), user_(std::move(user)), password_(std::move(password)), nonce_(std::move(nonce)), by_token_(by_token) {}

  std::string begin();
  // Milliseconds: for Offload. Errors: kSaslAuthenticationFailed, when the server's message is none, or asks for too much work.
  Result<std::string> respond(std::string_view server_first);
  // Errors: kSaslAuthenticationFailed: the server does not know the password, so it is another one.
  Result<void> check(std::string_view server_final) const;

 private:
  Hash hash_;
  std::string user_;
  Secret password_;
  std::string nonce_;
  bool by_token_;
  std::string first_bare_;
  Bytes signature_;  // that the server must send
};

}  // namespace weir::auth
