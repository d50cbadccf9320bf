#include "weir/node/auth/node_identity.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/auth/bearer.h"
#include "weir/auth/exchange.h"
#include "weir/auth/jaas.h"
#include "weir/base/text.h"
#include "weir/http/outbound_proxy.h"
#include "weir/node/settings.h"
#include "weir/oauth/options.h"

namespace weir::node {
namespace {

constexpr std::string_view kLogin = "sasl.jaas.config";

// The options that oauth::identity_of reads. Each can be overridden per listener.
constexpr std::string_view kBearerOptions[] = {
    "sasl.jaas.config",
    "sasl.login.connect.timeout.ms",
    "sasl.login.read.timeout.ms",
    "sasl.login.retry.backoff.ms",
    "sasl.login.retry.backoff.max.ms",
    "sasl.oauthbearer.assertion.claim.iss",
    "sasl.oauthbearer.assertion.file",
    "sasl.oauthbearer.client.credentials.client.id",
    "sasl.oauthbearer.client.credentials.client.secret",
    "sasl.oauthbearer.jwt.retriever.class",
    "sasl.oauthbearer.scope",
    "sasl.oauthbearer.token.endpoint.url",
};

Result<std::shared_ptr<const auth::Identity>> bearer_identity(const Settings& settings, const std::string& listener) {
  oauth::Options options;
  for (const std::string_view option : kBearerOptions) {
    const std::string name = name_for(settings, listener, auth::kOauthBearer, option);
    std::string value = text_of(settings, name.empty() ? option : std::string_view(name));
    if (!value.empty()) options.emplace(option, std::move(value));
  }
  for (const std::string_view option : {http::kProxyUrlOption, http::kProxyExcludeOption})
    options.emplace(option, text_of(settings, option));
  return oauth::identity_of(options);
}

}  // namespace

Result<std::shared_ptr<const auth::Identity>> node_identity(const Settings& settings, const std::string& listener,
                                                            std::string_view mechanism) {
  const auto wrong = [](std::string sentence) { return fail(ErrorCode::kInvalidConfig, std::move(sentence)); };
  auto identity = std::make_shared<auth::Identity>();
  identity->mechanism = text_of(settings, mechanism);
  if (identity->mechanism == auth::kOauthBearer) return bearer_identity(settings, listener);
  const auto known = auth::mechanisms();
  if (std::ranges::find(known, identity->mechanism) == known.end()) {
    return wrong(fmt::format("{} = \"{}\" is not supported for authentication to other nodes; supported mechanisms: {}, {}",
                             mechanism, identity->mechanism, fmt::join(known, ", "), auth::kOauthBearer));
  }
  const std::string own = fmt::format("listener.name.{}.{}.{}", ascii_lower(listener), ascii_lower(identity->mechanism), kLogin);
  std::vector<std::string> names = names_for(settings, listener, kLogin);
  if (settings.contains(own)) names = {own};
  if (names.empty())
    return wrong(
        fmt::format("connections to other nodes require SASL credentials; set {} with this node's username and password", own));
  const Result<auth::JaasEntry> entry = auth::parse_jaas(text_of(settings, names.front()));
  if (!entry) return wrong(fmt::format("{}: {}", names.front(), entry.error().message()));
  identity->user = entry->option("username");
  identity->password = auth::Secret(std::string(entry->option("password")));
  if (identity->user.empty() || identity->password.empty()) {
    return wrong(fmt::format("{} must contain a username and a password for authentication to other nodes", names.front()));
  }
  return identity;
}

}  // namespace weir::node
