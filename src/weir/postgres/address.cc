#include "weir/postgres/address.h"

#include <algorithm>
#include <charconv>

#include "weir/codec/percent.h"

namespace weir::postgres {
namespace {

constexpr std::string_view kDefaultPort = ":5432";
constexpr int kConnectTimeoutSecondsMax = 3600;

std::unexpected<Error> invalid_url(const std::string& reason) {
  return fail(ErrorCode::kInvalidArgument, "invalid PostgreSQL URL: " + reason);
}

std::unexpected<Error> password_in_url() {
  return invalid_url("it must not contain a password; use the password option with a reference such as '${file:PATH:KEY}'");
}

Result<std::string> decoded_url_part(std::string_view text) {
  std::optional<std::string> decoded = codec::percent_decoded(text);
  if (!decoded || decoded->contains('\0')) return invalid_url("it contains an invalid percent escape");
  return std::move(*decoded);
}

// Removes the text up to the first `separator`, and the separator, from `rest`.
std::string_view take_until(std::string_view& rest, char separator) {
  const std::string_view part = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(rest.size(), part.size() + 1));
  return part;
}

Result<void> apply_url_parameter(ServerAddress& address, std::string_view name, const std::string& value) {
  const std::pair<std::string_view, std::string*> strings[] = {
      {"sslrootcert", &address.ca_file}, {"sslcert", &address.certificate_file},
      {"sslkey", &address.key_file},     {"application_name", &address.application_name},
      {"user", &address.user},           {"dbname", &address.database}};
  for (const auto& [known, field] : strings) {
    if (name != known) continue;
    *field = value;
    return {};
  }
  if (name == "sslmode") {
    constexpr std::string_view kModes[] = {"disable", "prefer", "require", "verify-ca", "verify-full"};
    const auto* found = std::find(std::begin(kModes), std::end(kModes), value);
    if (found == std::end(kModes)) return invalid_url("sslmode must be disable, prefer, require, verify-ca or verify-full");
    address.ssl_mode = static_cast<SslMode>(found - std::begin(kModes));
  } else if (name == "connect_timeout") {
    int seconds = 0;
    const char* end = value.data() + value.size();
    if (std::from_chars(value.data(), end, seconds).ptr != end || seconds < 1 || seconds > kConnectTimeoutSecondsMax)
      return invalid_url("connect_timeout must be a number of seconds from 1 to 3600");
    address.connect_timeout = std::chrono::seconds(seconds);
  } else if (name == "options") {
    address.settings.emplace_back(name, value);
  } else if (name == "password" || name == "sslpassword") {
    return password_in_url();
  } else {
    return invalid_url("parameter \"" + std::string(name) +
                       "\" is not supported; supported parameters: sslmode, sslrootcert, sslcert, sslkey, application_name, "
                       "connect_timeout, options, user, dbname");
  }
  return {};
}

}  // namespace

Result<ServerAddress> parse_url(std::string_view url) {
  if (!url.starts_with("postgres://") && !url.starts_with("postgresql://"))
    return invalid_url("expected postgres://USER@HOST[:PORT]/DATABASE");
  std::string_view query = url.substr(url.find("//") + 2);
  ServerAddress address{.at = {}, .user = "", .allows_legacy_passwords = true, .ssl_mode = SslMode::kPrefer};
  // The user comes first, so that no part of a password with an unescaped / or ? is taken for something else.
  if (query.contains('@')) {
    const std::string_view user = take_until(query, '@');
    if (user.contains(':')) return password_in_url();
    if (user.contains('/') || query.contains('@')) return invalid_url("write @ in a name or a parameter as %40");
    WEIR_TRY(address.user, decoded_url_part(user));
  }
  std::string_view path = take_until(query, '?');
  std::string host(take_until(path, '/'));
  if (host.contains(',')) return invalid_url("multiple hosts are not supported");
  if (host.ends_with(']') || !host.contains(':')) host += kDefaultPort;
  const std::optional<runtime::Endpoint> endpoint = runtime::Endpoint::parse(host);
  if (!endpoint || endpoint->host.empty() || endpoint->port == 0 || host.contains('%'))
    return invalid_url("expected a host name or an IP address, and optionally a port");
  address.at = *endpoint;
  WEIR_TRY(address.database, decoded_url_part(path));
  while (!query.empty()) {
    std::string_view encoded = take_until(query, '&');
    const std::string_view name = take_until(encoded, '=');
    WEIR_TRY(const std::string value, decoded_url_part(encoded));
    WEIR_CHECK(apply_url_parameter(address, name, value));
  }
  if (address.user.empty()) return invalid_url("the user is missing; expected postgres://USER@HOST[:PORT]/DATABASE");
  if (address.database.empty()) address.database = address.user;
  if (address.ca_file == "system") {
    address.ca_file.clear();
    address.ssl_mode = SslMode::kVerifyFull;
  }
  return address;
}

void use_canonical_text(ServerAddress& address) {
  address.settings.insert(address.settings.end(), {{"DateStyle", "ISO, YMD"},
                                                   {"TimeZone", "UTC"},
                                                   {"IntervalStyle", "postgres"},
                                                   {"extra_float_digits", "3"},
                                                   {"bytea_output", "hex"}});
}

}  // namespace weir::postgres
