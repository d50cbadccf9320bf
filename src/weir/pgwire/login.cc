#include "weir/pgwire/login.h"

#include "weir/base/reader.h"
#include "weir/pgwire/messages.h"

namespace weir::pgwire {
namespace {

constexpr auth::Hash kHash = auth::Hash::kSha256;  // the only hash that PostgreSQL clients support
constexpr std::string_view kPlain = "SCRAM-SHA-256";
constexpr std::string_view kBound = "SCRAM-SHA-256-PLUS";

}  // namespace

Login::Login(const auth::Credentials& credentials, std::string user, ByteView channel, std::string nonce)
    : credentials_(credentials), user_(std::move(user)), channel_(channel.begin(), channel.end()), nonce_(std::move(nonce)) {}

std::vector<std::string_view> Login::mechanisms() const {
  if (channel_.empty()) return {kPlain};
  return {kBound, kPlain};
}

Result<Login::Step> Login::handle_message(ByteView message) {
  if (!scram_) return begin(message);
  const Result<std::string> signature = scram_->finish(as_text(message));
  if (!signature) return fail(ErrorCode::kSaslAuthenticationFailed, signature.error().message());
  if (!credential_.is_still_valid(credentials_))
    return fail(ErrorCode::kSaslAuthenticationFailed, "the password changed during authentication");
  return Step{*signature, true};
}

Result<Login::Step> Login::begin(ByteView message) {
  Reader reader(message);
  const std::string_view mechanism = read_cstring(reader);
  const int32_t length = reader.i32();
  const bool is_whole = !reader.failed() && length >= 0 && static_cast<size_t>(length) == reader.remaining();
  if (!is_whole) return fail(ErrorCode::kInvalidRequest, "malformed SASL message");
  const bool is_bound = mechanism == kBound && !channel_.empty();
  if (!is_bound && mechanism != kPlain)
    return fail(ErrorCode::kInvalidRequest, "client selected an invalid SASL authentication mechanism");
  auth::ChannelBinding binding{.is_required = is_bound, .end_point = std::nullopt};
  if (!channel_.empty()) binding.end_point = channel_;
  auth::ScramServer scram(kHash, std::move(binding), std::move(nonce_));
  const Result<auth::ScramServer::ClientFirst> first = scram.begin(as_text(message.last(static_cast<size_t>(length))));
  if (!first) return fail(ErrorCode::kInvalidRequest, first.error().message());
  const std::optional<auth::ScramKeys> keys = credentials_.scram_keys(kHash, user_);
  credential_ = {.kind = auth::CredentialRef::Kind::kPassword,
                 .hash = kHash,
                 .name = user_,
                 .stored_key = keys ? keys->stored_key : Bytes()};
  Step step{scram.challenge(auth::keys_or_mock(credentials_, kHash, user_)), false};
  scram_ = std::move(scram);
  return step;
}

}  // namespace weir::pgwire
