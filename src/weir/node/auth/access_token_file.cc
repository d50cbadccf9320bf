#include "weir/node/auth/access_token_file.h"

#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/text.h"
#include "weir/runtime/private_file.h"

namespace weir::node {
namespace {

constexpr size_t kAccessTokenBytes = 24;
constexpr size_t kAccessTokenFileBytesMax = 4096;

}  // namespace

AccessTokenFile::AccessTokenFile(runtime::Environment environment, std::optional<AccessTokenOptions> options, std::string dir)
    : environment_(environment), options_(std::move(options)), dir_(std::move(dir)) {}

Task<auth::Secret> AccessTokenFile::read_or_generate() {
  const std::string path = dir_ + "/token";
  const Result<Bytes> stored = co_await runtime::read_file(environment_.disk, path, kAccessTokenFileBytesMax);
  const std::string_view text = stored ? trim(as_text(*stored), "\r\n") : std::string_view();
  if (auth::AccessToken::is_well_formed(text)) co_return auth::Secret(std::string(text));
  Bytes bytes(kAccessTokenBytes);
  environment_.random.fill(bytes);
  std::string token = fmt::format("{:02x}", fmt::join(ByteView(bytes), ""));
  Bytes line = to_bytes(token + "\n");
  Result<void> written = co_await environment_.disk.create_directories(dir_);
  if (written) written = co_await runtime::write_private_file(environment_.disk, path, std::move(line));
  if (!written)
    environment_.log.warning("cannot write {}, so the access token changes at the next start: {}", path,
                             written.error().describe());
  co_return auth::Secret(std::move(token));
}

Task<Result<void>> AccessTokenFile::open() {
  if (!options_) co_return Result<void>();
  const auth::AccessTokenRules rules = options_->rules;
  auth::Secret secret = options_->configured;
  if (secret.empty()) secret = co_await read_or_generate();
  Bytes salt(auth::kSaltBytes);
  environment_.random.fill(salt);
  token_ = co_await environment_.offload.run(environment_.executor, [&] { return auth::AccessToken(secret, salt, rules); });
  co_return Result<void>();
}

std::string AccessTokenFile::announcement(std::string_view url) const {
  WEIR_ASSERT(options_ && token_);
  const std::string_view clients = options_->rules.exempts_other_accounts ? "other machines" : "other machines and users";
  const std::string need = fmt::format("{} need the access token, which is also the password for SQL and HTTP", clients);
  if (!options_->configured.empty()) return need + "; it is the value of weir.access.token";
  const std::string_view token = token_->secret().reveal();
  return url.empty() ? fmt::format("{}: {}", need, token) : fmt::format("{}: {}/?token={}", need, url, token);
}

std::string console_link_of(const HttpOptions& http, uint16_t port, const std::string& host) {
  if (http.proxy.url) return http.proxy.url->origin + http.proxy.url->path;
  const std::string& bound = http.bind.host;
  const bool is_wildcard = bound.empty() || bound == "0.0.0.0" || bound == "::";
  return (http.is_encrypted ? "https://" : "http://") + runtime::Endpoint{is_wildcard ? host : bound, port}.text();
}

}  // namespace weir::node
