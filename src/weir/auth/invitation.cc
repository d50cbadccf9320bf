#include "weir/auth/invitation.h"

#include "weir/base/endian.h"
#include "weir/base/text.h"

namespace weir::auth {
namespace {

constexpr size_t kUntilBytes = 4;
constexpr size_t kHashBytes = 16;  // for both fingerprint and proof; enough to prevent forgery
constexpr size_t kInvitationBytes = kUntilBytes + 2 * kHashBytes;
constexpr int64_t kSecondMs = 1000;
constexpr std::string_view kSharedSecretPrefix = "shared:";  // an invitation contains no colon

std::unexpected<Error> invitation_rejected(std::string why) { return fail(ErrorCode::kSaslAuthenticationFailed, std::move(why)); }

Bytes signed_part(TimestampMs expires_at, std::string_view ca_fingerprint) {
  Bytes bytes(kUntilBytes);
  store_be(bytes.data(), static_cast<uint32_t>(expires_at / kSecondMs));
  const Bytes name = to_bytes(ca_fingerprint);
  bytes.insert(bytes.end(), name.begin(), name.end());
  return bytes;
}

class JoinExchange final : public Exchange {
 public:
  explicit JoinExchange(const Invitations& invitations) : invitations_(invitations) {}

  Result<ExchangeStep> step(ByteView from_client) override {
    ExchangeStep result;
    WEIR_TRY(result.reply, invitations_.accept(as_text(from_client)));
    return result;
  }

 private:
  const Invitations& invitations_;
};

}  // namespace

Secret Invitation::text() const {
  Bytes bytes = signed_part(expires_at, ca_fingerprint);
  bytes.insert(bytes.end(), proof.begin(), proof.end());
  return Secret(base64url_encode(bytes));
}

Result<Invitation> Invitation::parse(std::string_view text) {
  std::string plain(text);
  for (char& c : plain) c = c == '-' ? '+' : c == '_' ? '/' : c;
  const std::optional<Bytes> bytes = base64_decode(plain);
  if (!bytes || bytes->size() != kInvitationBytes) {
    return fail(ErrorCode::kInvalidArgument, "it is truncated or was not printed by weir cluster invite");
  }
  const ByteView all = *bytes;
  const ByteView proof = all.subspan(kUntilBytes + kHashBytes);
  return Invitation{.expires_at = TimestampMs{load_be<uint32_t>(all.data())} * kSecondMs,
                    .ca_fingerprint = std::string(as_text(all.subspan(kUntilBytes, kHashBytes))),
                    .proof = Bytes(proof.begin(), proof.end())};
}

Invitation invite(ByteView key, ByteView fingerprint, TimestampMs expires_at) {
  Invitation made{.expires_at = expires_at / kSecondMs * kSecondMs,
                  .ca_fingerprint = std::string(as_text(fingerprint.first(kHashBytes)))};
  made.proof = hmac(Hash::kSha256, key, signed_part(made.expires_at, made.ca_fingerprint));
  made.proof.resize(kHashBytes);
  return made;
}

std::optional<SharedSecret> SharedSecret::parse(const Secret& text) {
  const std::string_view plain = text.reveal();
  // A hexadecimal secret can have the length of an invitation.
  const bool is_hexadecimal = plain.find_first_not_of("0123456789abcdefABCDEF") == std::string_view::npos;
  if (plain.size() < kCharactersMin || (!is_hexadecimal && Invitation::parse(plain))) return std::nullopt;
  return SharedSecret(text);
}

Bytes SharedSecret::sign(std::string_view purpose, ByteView message) const {
  return hmac(Hash::kSha256, hmac(Hash::kSha256, as_bytes(text_.reveal()), as_bytes(purpose)), message);
}

std::string SharedSecret::ca_request() const { return std::string(kSharedSecretPrefix) + base64url_encode(sign("request", {})); }

Bytes SharedSecret::ca_response(ByteView fingerprint) const {
  Bytes response(fingerprint.begin(), fingerprint.end());
  const Bytes proof = sign("ca", fingerprint);
  response.insert(response.end(), proof.begin(), proof.end());
  return response;
}

std::optional<std::string> SharedSecret::verify_ca(ByteView response) const {
  const size_t size = digest_bytes(Hash::kSha256);
  if (response.size() != 2 * size || !constant_time_equal(ca_response(response.first(size)), response)) return std::nullopt;
  return std::string(as_text(response.first(size)));
}

std::string SharedSecret::join_request(ByteView fingerprint) const {
  return std::string(kSharedSecretPrefix) + base64url_encode(sign("join", fingerprint));
}

Result<Bytes> Invitations::accept(std::string_view text) const {
  if (text.starts_with(kSharedSecretPrefix)) {
    if (secret_ && constant_time_equal(as_bytes(secret_->ca_request()), as_bytes(text)))
      return secret_->ca_response(fingerprint_);
    if (secret_ && constant_time_equal(as_bytes(secret_->join_request(fingerprint_)), as_bytes(text))) return shared_;
    return invitation_rejected(
        "invalid join secret: it is neither a complete invitation nor the secret that the contacted node was started with; use "
        "that secret, or run weir cluster invite");
  }
  const Result<Invitation> shown = Invitation::parse(text);
  if (!shown) return invitation_rejected("invalid join secret: " + std::string(shown.error().message()));
  if (!constant_time_equal(as_bytes(invite(key_, fingerprint_, shown->expires_at).text().reveal()), as_bytes(text))) {
    return invitation_rejected("invalid join secret; run weir cluster invite on a node of this cluster");
  }
  if (clock_.wall_ms() >= shown->expires_at) {
    return invitation_rejected(
        "the join secret has expired according to the contacted node's clock; run weir cluster invite on that node for a new "
        "one");
  }
  return shared_;
}

std::unique_ptr<Exchange> Invitations::begin() const { return std::make_unique<JoinExchange>(*this); }

}  // namespace weir::auth
