#include "weir/command/client_properties.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/auth/bearer.h"
#include "weir/auth/exchange.h"
#include "weir/auth/jaas.h"
#include "weir/base/properties.h"
#include "weir/command/whole_file.h"
#include "weir/oauth/options.h"
#include "weir/tls/options.h"

namespace weir::command {
namespace {

constexpr size_t kPropertiesMax = 1 << 20;

std::unexpected<Error> bad_properties(std::string why) { return fail(ErrorCode::kInvalidArgument, std::move(why)); }

using Values = std::map<std::string, std::string, std::less<>>;

Result<Values> values_in(std::string_view text) {
  WEIR_TRY(const std::vector<Property> properties, parse_property_lines(text));
  Values values;
  for (const Property& property : properties) values.insert_or_assign(property.key, property.value);
  auth::adopt_librdkafka_options(values);
  return values;
}

std::string protocol_in(const Values& values) {
  const auto found = values.find("security.protocol");
  return found == values.end() ? "PLAINTEXT" : found->second;
}

Result<std::shared_ptr<const auth::Identity>> identity_of(const Values& values) {
  const auto value = [&](std::string_view name, std::string_view without) {
    const auto found = values.find(name);
    return std::string(found == values.end() ? without : std::string_view(found->second));
  };
  const std::string protocol = protocol_in(values);
  if (!protocol.starts_with("SASL_")) return nullptr;
  const auto identity = std::make_shared<auth::Identity>();
  identity->mechanism = value("sasl.mechanism", "GSSAPI");
  if (identity->mechanism == auth::kOauthBearer) return oauth::identity_of(values);
  const auto known = auth::mechanisms();
  if (std::ranges::find(known, identity->mechanism) == known.end()) {
    return bad_properties(fmt::format(
        "unsupported sasl.mechanism={}: expected PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER", identity->mechanism));
  }
  const Result<auth::JaasEntry> entry = auth::parse_jaas(value("sasl.jaas.config", ""));
  if (!entry) return fail(entry.error().within("sasl.jaas.config"));
  identity->user = entry->option("username");
  identity->password = auth::Secret(std::string(entry->option("password")));
  identity->by_token = entry->option("tokenauth") == "true";
  if (identity->user.empty() || identity->password.empty())
    return bad_properties("sasl.jaas.config must contain a username and a password");
  return identity;
}

Result<ClientSecurity> security_of(const Values& values) {
  constexpr std::string_view kProtocols[] = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};
  const std::string protocol = protocol_in(values);
  if (std::ranges::find(kProtocols, protocol) == std::end(kProtocols)) {
    return bad_properties(fmt::format("invalid security.protocol={}: expected one of {}", protocol, fmt::join(kProtocols, ", ")));
  }
  ClientSecurity security;
  if (const auto servers = values.find("bootstrap.servers"); servers != values.end()) security.bootstrap = servers->second;
  WEIR_TRY(security.identity, identity_of(values));
  if (protocol.ends_with("SSL")) {
    WEIR_TRY(security.tls, tls::settings_of(values));
  }
  return security;
}

}  // namespace

Result<ClientSecurity> read_client_security(const std::string& path) {
  WEIR_TRY(const std::string text, read_text_file(path, kPropertiesMax));
  const Result<Values> values = values_in(text);
  if (!values) return bad_properties(fmt::format("{}:{}", path, values.error().message()));
  auto security = security_of(*values);
  if (!security) return bad_properties(fmt::format("{}: {}", path, security.error().message()));
  return security;
}

}  // namespace weir::command
