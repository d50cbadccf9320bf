#include "weir/auth/scram.h"

#include <fmt/format.h>

#include "weir/auth/scram_proof.h"
#include "weir/base/assert.h"
#include "weir/base/parse_prefix.h"
#include "weir/base/split.h"
#include "weir/base/text.h"

namespace weir::auth {
namespace {

constexpr std::string_view kNoBinding = "n,,";
constexpr std::string_view kEndPoint = "tls-server-end-point";
constexpr std::string_view kSaltLetters = "0123456789abcdefghijklmnopqrstuvwxyz";
constexpr int32_t kClientIterationsMax = 10'000'000;  // keeps a malicious server from tying up the client

std::unexpected<Error> scram_failed(std::string why) { return fail(ErrorCode::kSaslAuthenticationFailed, std::move(why)); }

std::string joined(std::string_view a, char between, std::string_view b) { return fmt::format("{}{}{}", a, between, b); }

// Whether `sent` is the client's nonce followed by `combined`, which already starts with it.
bool repeats_client_nonce(std::string_view sent, std::string_view combined) {
  return sent.size() > combined.size() && sent.ends_with(combined) &&
         combined.starts_with(sent.substr(0, sent.size() - combined.size()));
}

Bytes exclusive_or(ByteView a, ByteView b) {
  WEIR_ASSERT(a.size() == b.size(), a.size(), b.size());
  Bytes result(a.begin(), a.end());
  for (size_t i = 0; i < result.size(); ++i) result[i] ^= b[i];
  return result;
}

Bytes client_key_of(Hash hash, ByteView salted) { return hmac(hash, salted, as_bytes("Client Key")); }
Bytes server_key_of(Hash hash, ByteView salted) { return hmac(hash, salted, as_bytes("Server Key")); }

// Iterates over the comma-separated attributes of a message.
class Parts {
 public:
  explicit Parts(std::string_view text) : rest_(text) {}
  std::string_view next() { return take_part(rest_, ','); }
  // The value of the next attribute, if its name is `name`.
  std::optional<std::string_view> value(char name) {
    const std::string_view part = next();
    if (part.size() < 2 || part[0] != name || part[1] != '=') return std::nullopt;
    return part.substr(2);
  }
  std::string_view rest() const { return rest_; }

 private:
  std::string_view rest_;
};

// Decodes "=2C" as a comma and "=3D" as an equals sign. Returns nullopt for any other "=".
std::optional<std::string> unescaped(std::string_view text) {
  std::string result;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '=') {
      result += text[i];
      continue;
    }
    const std::string_view code = text.substr(i, 3);
    if (code != "=2C" && code != "=3D") return std::nullopt;
    result += code == "=2C" ? ',' : '=';
    i += 2;
  }
  return result;
}

std::string escaped(std::string_view text) {
  std::string result;
  for (const char c : text) {
    if (c == ',')
      result += "=2C";
    else if (c == '=')
      result += "=3D";
    else
      result += c;
  }
  return result;
}

}  // namespace

std::string_view scram_name(Hash hash) { return hash == Hash::kSha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512"; }

std::optional<Hash> scram_hash(std::string_view mechanism) {
  for (const Hash hash : {Hash::kSha256, Hash::kSha512}) {
    if (mechanism == scram_name(hash)) return hash;
  }
  return std::nullopt;
}

ScramKeys keys_from_salted_password(Hash hash, ByteView salted, Bytes salt, int32_t iterations) {
  ScramKeys keys;
  keys.stored_key = digest(hash, client_key_of(hash, salted));
  keys.server_key = server_key_of(hash, salted);
  keys.salt = std::move(salt);
  keys.iterations = iterations;
  return keys;
}

ScramKeys make_scram_keys(Hash hash, const Secret& password, Bytes salt, int32_t iterations) {
  const Bytes salted = salted_password(hash, password.reveal(), salt, iterations);
  return keys_from_salted_password(hash, salted, std::move(salt), iterations);
}

bool verify_password(Hash hash, const ScramKeys& keys, const Secret& password) {
  const Bytes salted = salted_password(hash, password.reveal(), keys.salt, keys.iterations);
  return constant_time_equal(digest(hash, client_key_of(hash, salted)), keys.stored_key);
}

ScramParameters parameters_of(const ScramKeys& keys) {
  const std::string_view salt = as_text(keys.salt);
  return {salt.size(), salt.find_first_not_of(kSaltLetters) == std::string_view::npos, keys.iterations};
}

ScramKeys make_mock_keys(Hash hash, ByteView server_secret, std::string_view user, const ScramParameters& parameters) {
  ScramKeys keys;
  for (int part = 0; keys.salt.size() < parameters.salt_bytes; ++part) {
    const Bytes more = hmac(hash, server_secret, as_bytes(fmt::format("salt {} of {}", part, user)));
    keys.salt.insert(keys.salt.end(), more.begin(), more.end());
  }
  keys.salt.resize(parameters.salt_bytes);
  if (parameters.has_text_salt) {
    for (std::byte& b : keys.salt) b = static_cast<std::byte>(kSaltLetters[std::to_integer<size_t>(b) % kSaltLetters.size()]);
  }
  keys.iterations = parameters.iterations;
  keys.stored_key = hmac(hash, server_secret, as_bytes(fmt::format("no key of {}", user)));
  keys.server_key = keys.stored_key;
  return keys;
}

// Flags: "n", the client does not support channel binding; "y", it does but assumes that the server does not; "p=...", it uses
// it.
Result<void> ScramServer::check_flag(std::string_view flag) const {
  if (flag == "n") {
    if (binding_.is_required)
      return scram_failed("the client selected a channel binding mechanism but sent no channel binding data");
    return {};
  }
  if (flag == "y") {
    // A downgrade attack may have removed the PLUS mechanism from the server's list.
    if (binding_.end_point || binding_.is_required)
      return scram_failed("channel binding negotiation failed: the client assumes that the server does not support it");
    return {};
  }
  if (!binding_.is_required || flag != joined("p", '=', kEndPoint)) return scram_failed("unsupported channel binding type");
  return {};
}

Result<ScramServer::ClientFirst> ScramServer::begin(std::string_view client_first) {
  Parts parts(client_first);
  const std::string_view flag = parts.next();
  WEIR_CHECK(check_flag(flag));
  const std::string_view identity = parts.next();
  const std::string_view bare = parts.rest();
  header_ = client_first.substr(0, client_first.size() - bare.size());
  const std::optional<std::string_view> name = parts.value('n');
  const std::optional<std::string_view> nonce = parts.value('r');
  const std::optional<std::string> user = name ? unescaped(*name) : std::nullopt;
  const std::optional<std::string> authorization_id = identity.starts_with("a=") ? unescaped(identity.substr(2)) : std::string();
  if (!user || !nonce || nonce->empty() || !authorization_id || (!identity.empty() && !identity.starts_with("a="))) {
    return scram_failed("malformed SCRAM client-first-message");
  }
  ClientFirst first{.user = *user, .authorization_id = *authorization_id};
  while (!parts.rest().empty()) first.by_token |= parts.next() == "tokenauth=true";
  nonce_ = std::string(*nonce) + nonce_;
  auth_message_prefix_ = bare;
  return first;
}

std::string ScramServer::challenge(const ScramKeys& keys) {
  keys_ = keys;
  std::string message = fmt::format("r={},s={},i={}", nonce_, base64_encode(keys.salt), keys.iterations);
  auth_message_prefix_ = joined(auth_message_prefix_, ',', message);
  return message;
}

bool ScramServer::is_channel_binding_valid(std::string_view channel) const {
  const std::optional<Bytes> sent = base64_decode(channel);
  if (!sent) return false;
  if (!binding_.is_required) return as_text(*sent) == header_ || as_text(*sent) == kNoBinding;
  std::string expected = header_;
  if (binding_.end_point) expected += as_text(*binding_.end_point);
  return as_text(*sent) == expected;
}

Result<std::string> ScramServer::finish(std::string_view client_final) const {
  const size_t at = client_final.rfind(",p=");
  if (at == std::string_view::npos) return scram_failed("the SCRAM client-final-message has no proof");
  const std::string_view without_proof = client_final.substr(0, at);
  const std::optional<Bytes> proof = base64_decode(client_final.substr(at + 3));
  Parts parts(without_proof);
  const std::optional<std::string_view> channel = parts.value('c');
  const std::optional<std::string_view> nonce = parts.value('r');
  if (!channel || !is_channel_binding_valid(*channel)) return scram_failed("SCRAM channel binding check failed");
  if (nonce && repeats_client_nonce(*nonce, nonce_)) {
    return fail(ErrorCode::kUnsupportedVersion,
                "the SCRAM client-final-message repeats the client nonce, a bug of librdkafka before 2.6.1; upgrade librdkafka, "
                "or use sasl.mechanism=PLAIN with SASL_SSL");
  }
  if (!nonce || *nonce != nonce_) return scram_failed("SCRAM nonce does not match");
  if (!proof || proof->size() != digest_bytes(hash_)) return scram_failed("malformed SCRAM proof");
  const std::string message = joined(auth_message_prefix_, ',', without_proof);
  const Bytes client_key = exclusive_or(*proof, hmac(hash_, keys_.stored_key, as_bytes(message)));
  if (!constant_time_equal(digest(hash_, client_key), keys_.stored_key)) return scram_failed("invalid username or password");
  return "v=" + base64_encode(hmac(hash_, keys_.server_key, as_bytes(message)));
}

std::string ScramClient::begin() {
  first_bare_ = fmt::format("n={},r={}{}", escaped(user_), nonce_, by_token_ ? ",tokenauth=true" : "");
  return std::string(kNoBinding) + first_bare_;
}

Result<std::string> ScramClient::respond(std::string_view server_first) {
  WEIR_TRY(ScramProof proof, make_scram_proof(hash_, password_, {nonce_, first_bare_, server_first, kNoBinding}));
  signature_ = std::move(proof.server_signature);
  return std::move(proof.client_final);
}

Result<void> ScramClient::check(std::string_view server_final) const { return check_server_signature(server_final, signature_); }

Result<ScramProof> make_scram_proof(Hash hash, const Secret& password, const ScramTranscript& exchange) {
  Parts parts(exchange.server_first);
  const std::optional<std::string_view> nonce = parts.value('r');
  const std::optional<std::string_view> salt_text = parts.value('s');
  const std::optional<std::string_view> count = parts.value('i');
  const std::optional<Bytes> salt = salt_text ? base64_decode(*salt_text) : std::nullopt;
  const auto iterations = parse_prefix<int32_t>(count.value_or(""));
  if (!nonce || !nonce->starts_with(exchange.client_nonce) || nonce->size() == exchange.client_nonce.size() || !salt ||
      iterations < 1 || iterations > kClientIterationsMax) {
    return scram_failed("malformed SCRAM server-first-message");
  }
  const Bytes salted = salted_password(hash, password.reveal(), *salt, iterations);
  const Bytes client_key = client_key_of(hash, salted);
  const std::string without_proof = fmt::format("c={},r={}", base64_encode(as_bytes(exchange.binding)), *nonce);
  const std::string message = fmt::format("{},{},{}", exchange.client_first_bare, exchange.server_first, without_proof);
  const Bytes proof = exclusive_or(client_key, hmac(hash, digest(hash, client_key), as_bytes(message)));
  return ScramProof{.client_final = fmt::format("{},p={}", without_proof, base64_encode(proof)),
                    .server_signature = hmac(hash, server_key_of(hash, salted), as_bytes(message))};
}

Result<void> check_server_signature(std::string_view server_final, ByteView expected) {
  Parts parts(server_final);
  const std::optional<std::string_view> verifier = parts.value('v');
  const std::optional<Bytes> signature = verifier ? base64_decode(*verifier) : std::nullopt;
  if (!signature || expected.empty() || !constant_time_equal(*signature, expected)) {
    return scram_failed("incorrect server signature: the server does not know the password and may be an impostor");
  }
  return {};
}

}  // namespace weir::auth
