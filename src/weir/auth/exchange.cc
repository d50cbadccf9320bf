#include "weir/auth/exchange.h"

#include <fmt/format.h>

#include "weir/auth/bearer.h"
#include "weir/base/assert.h"
#include "weir/base/text.h"

namespace weir::auth {
namespace {

constexpr std::string_view kMechanisms[] = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"};

std::unexpected<Error> authentication_failed(std::string why) {
  return fail(ErrorCode::kSaslAuthenticationFailed, std::move(why));
}
std::unexpected<Error> wrong_password() { return authentication_failed("Authentication failed: Invalid username or password"); }

Result<void> check_authorization_id(std::string_view wanted, std::string_view user) {
  if (wanted.empty() || wanted == user) return {};
  return authentication_failed("Authentication failed: Client requested an authorization id that is different from username");
}

class ScramServerExchange final : public Exchange {
 public:
  ScramServerExchange(Hash hash, const Credentials& credentials, std::string nonce)
      : credentials_(credentials), server_(hash, {}, std::move(nonce)), proof_{.hash = hash} {}

  Result<ExchangeStep> step(ByteView from_client) override {
    if (proof_.kind == CredentialRef::Kind::kPermanent) return begin(as_text(from_client));
    const Result<std::string> signature = server_.finish(as_text(from_client));
    // This failure does not depend on the user or the password, so its reason reveals nothing.
    if (!signature && signature.error().code() == ErrorCode::kUnsupportedVersion)
      return authentication_failed(fmt::format("Authentication failed: {}", signature.error().message()));
    if (!signature) return wrong_password();
    return ExchangeStep{
        .reply = to_bytes(*signature), .principal = principal_, .expires_at = expires_at_, .credential = std::move(proof_)};
  }

  // Derives the keys of a delegation token, which are not stored.
  void work() override { keys_ = make_scram_keys(proof_.hash, password_, std::move(keys_.salt), kIterationsMin); }

  Result<ExchangeStep> resume() override { return challenge(); }
  std::string_view claimed_user() const override { return proof_.name; }

 private:
  Result<ExchangeStep> begin(std::string_view message) {
    WEIR_TRY(ScramServer::ClientFirst first, server_.begin(message));
    proof_.kind = first.by_token ? CredentialRef::Kind::kToken : CredentialRef::Kind::kPassword;
    proof_.name = first.user;
    // The name is a token ID, so the credentials of a user with that name must not be used.
    keys_ = first.by_token ? make_mock_keys(proof_.hash, credentials_.server_secret(), first.user)
                           : keys_or_mock(credentials_, proof_.hash, first.user);
    WEIR_CHECK(check_authorization_id(first.authorization_id, first.user));
    if (first.by_token) return begin_by_token(first.user);
    principal_.name = std::move(first.user);
    return challenge();
  }

  ExchangeStep begin_by_token(std::string_view id) {
    std::optional<TokenLogin> token = credentials_.token(id);
    if (!token) return challenge();
    principal_ = std::move(token->owner);
    principal_.by_token = true;
    expires_at_ = token->expires_at;
    password_ = std::move(token->password);
    return ExchangeStep{.wait = ExchangeStep::Wait::kWork};
  }

  ExchangeStep challenge() {
    proof_.stored_key = keys_.stored_key;
    return {.reply = to_bytes(server_.challenge(keys_))};
  }

  const Credentials& credentials_;
  ScramServer server_;
  CredentialRef proof_;  // kPermanent until the first message
  Principal principal_;
  std::optional<TimestampMs> expires_at_;
  ScramKeys keys_;
  Secret password_;  // of a delegation token
};

// The message is: authorization ID, NUL, user, NUL, password.
class PlainExchange final : public Exchange {
 public:
  explicit PlainExchange(const Credentials& credentials) : credentials_(credentials) {}

  Result<ExchangeStep> step(ByteView from_client) override {
    const std::string_view message = as_text(from_client);
    const size_t first = message.find('\0');
    const size_t second = first == std::string_view::npos ? first : message.find('\0', first + 1);
    if (second == std::string_view::npos) return authentication_failed("Invalid SASL/PLAIN response: expected 3 tokens");
    password_ = Secret(std::string(message.substr(second + 1)));
    user_ = message.substr(first + 1, second - first - 1);
    if (user_.empty() || password_.empty())
      return authentication_failed("Authentication failed: username or password not specified");
    WEIR_CHECK(check_authorization_id(message.substr(0, first), user_));
    configured_ = credentials_.plain_password(user_);
    find_keys();
    return ExchangeStep{.wait = ExchangeStep::Wait::kWork};
  }

  // Does the same work whether the user is stored, configured or nonexistent, so that timing reveals nothing.
  void work() override {
    is_password_valid_ = verify_password(hash_, keys_, password_);
    if (configured_) is_password_valid_ = constant_time_equal(as_bytes(configured_->reveal()), as_bytes(password_.reveal()));
  }

  Result<ExchangeStep> resume() override {
    if (!is_password_valid_) return wrong_password();
    if (configured_) return ExchangeStep{.principal = Principal{.name = user_}};
    return ExchangeStep{.principal = Principal{.name = user_},
                        .credential = {CredentialRef::Kind::kPassword, hash_, user_, std::move(keys_.stored_key)}};
  }
  std::string_view claimed_user() const override { return user_; }

 private:
  void find_keys() {
    const bool has_one_hash = !credentials_.scram_keys(Hash::kSha512, user_) && credentials_.scram_keys(Hash::kSha256, user_);
    hash_ = has_one_hash && !configured_ ? Hash::kSha256 : Hash::kSha512;
    keys_ = keys_or_mock(credentials_, hash_, user_);
  }

  const Credentials& credentials_;
  std::string user_;
  Secret password_;
  Hash hash_ = Hash::kSha512;
  ScramKeys keys_;
  std::optional<Secret> configured_;  // the user's password in the configuration, if any
  bool is_password_valid_ = false;
};

// Removes the text up to and including `end`, and returns it without `end`. Returns nullopt if `end` does not occur.
std::optional<std::string_view> take_until(std::string_view& text, char end) {
  const size_t at = text.find(end);
  if (at == std::string_view::npos) return std::nullopt;
  const std::string_view taken = text.substr(0, at);
  text.remove_prefix(at + 1);
  return taken;
}

// The server side of OAUTHBEARER (RFC 7628). The client sends one message with a token. An invalid token causes an error
// challenge, which the client acknowledges.
//
//   n,a=USER,^Aauth=Bearer TOKEN^A^A  ->
//                                     <-  empty on success, otherwise {"status":"invalid_token"}
//   ^A                                ->
//                                     <-  authentication failure
class BearerExchange final : public Exchange {
 public:
  explicit BearerExchange(const BearerTokenValidator& tokens) : tokens_(tokens) {}

  Result<ExchangeStep> step(ByteView from_client) override {
    const std::string_view message = as_text(from_client);
    if (!error_.empty())
      return authentication_failed(message == kAcknowledged ? error_ : "Invalid OAUTHBEARER message after an error");
    WEIR_CHECK(read(message));
    const Result<Bearer> checked = tokens_.check(token_.reveal());
    if (!checked && checked.error().code() == ErrorCode::kNotFound) return ExchangeStep{.wait = ExchangeStep::Wait::kKeys};
    return respond(checked);
  }

  Result<ExchangeStep> resume() override { return respond(tokens_.check(token_.reveal())); }

 private:
  static constexpr char kSeparator = '\x01';
  static constexpr std::string_view kAcknowledged = "\x01";
  static constexpr std::string_view kInvalidToken = R"({"status":"invalid_token"})";

  Result<void> read(std::string_view message) {
    const std::unexpected<Error> malformed = authentication_failed("Invalid OAUTHBEARER client first message");
    const auto flag = take_until(message, ',');
    const auto identity = take_until(message, ',');
    if (flag != "n" || !identity || (!identity->empty() && !identity->starts_with("a="))) return malformed;
    if (!identity->empty()) authorization_id_ = identity->substr(2);
    if (!message.starts_with(kSeparator) || !message.ends_with(kSeparator)) return malformed;
    message.remove_prefix(1);
    while (const auto pair = take_until(message, kSeparator)) {
      if (pair->empty()) break;
      if (!pair->starts_with("auth=")) continue;
      constexpr std::string_view kScheme = "bearer ";
      std::string_view value = pair->substr(5);
      if (!equals_ignore_case(value.substr(0, kScheme.size()), kScheme))
        return authentication_failed("Invalid scheme in OAUTHBEARER client first message");
      value.remove_prefix(kScheme.size());
      while (value.starts_with(' ')) value.remove_prefix(1);
      token_ = Secret(std::string(value));
    }
    if (token_.empty()) return authentication_failed("Invalid OAUTHBEARER client first message: 'auth' not specified");
    return {};
  }

  Result<ExchangeStep> respond(const Result<Bearer>& checked) {
    if (!checked) {
      error_ = kInvalidToken;
      return ExchangeStep{.reply = to_bytes(error_)};
    }
    if (!authorization_id_.empty() && authorization_id_ != checked->user) {
      return authentication_failed(
          "Authentication failed: Client requested an authorization id that is different from the token's principal name");
    }
    return ExchangeStep{.principal = checked->principal(), .expires_at = checked->expires_at};
  }

  const BearerTokenValidator& tokens_;
  Secret token_;
  std::string authorization_id_;
  std::string error_;  // the error message sent to the client
};

}  // namespace

std::span<const std::string_view> mechanisms() { return kMechanisms; }

Result<ExchangeStep> Exchange::resume() { WEIR_ASSERT(false); }

std::unique_ptr<Exchange> begin_exchange(std::string_view mechanism, const Credentials& credentials,
                                         const BearerTokenValidator* bearer, std::string nonce) {
  if (mechanism == "PLAIN") return std::make_unique<PlainExchange>(credentials);
  if (mechanism == kOauthBearer) return bearer == nullptr ? nullptr : std::make_unique<BearerExchange>(*bearer);
  const std::optional<Hash> hash = scram_hash(mechanism);
  return hash ? std::make_unique<ScramServerExchange>(*hash, credentials, std::move(nonce)) : nullptr;
}

}  // namespace weir::auth
