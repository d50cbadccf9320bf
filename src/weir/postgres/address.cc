#include "weir/postgres/address.h"

#include <algorithm>

#include "weir/base/text.h"
#include "weir/codec/percent.h"

namespace weir::postgres {
namespace {

constexpr std::string_view kDefaultPort = ":5432";
constexpr int kConnectTimeoutSecondsMax = 3600;
constexpr ptrdiff_t kUrlHostsMax = 16;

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

Result<runtime::Endpoint> parse_url_host(std::string_view text) {
  std::string host(text);
  if (host.ends_with(']') || !host.contains(':')) host += kDefaultPort;
  const std::optional<runtime::Endpoint> endpoint = runtime::Endpoint::parse(host);
  if (!endpoint || endpoint->host.empty() || endpoint->port == 0 || host.contains('%'))
    return invalid_url("expected a host name or an IP address, and optionally a port");
  return *endpoint;
}

Result<void> apply_url_hosts(ServerAddress& address, std::string_view hosts) {
  const ptrdiff_t further = std::ranges::count(hosts, ',');
  if (further >= kUrlHostsMax) return invalid_url("it has more than " + std::to_string(kUrlHostsMax) + " hosts");
  if (further > 0) address.session_target = SessionTarget::kPrimary;
  WEIR_TRY(address.at, parse_url_host(take_until(hosts, ',')));
  address.further_hosts.resize(static_cast<size_t>(further));
  for (runtime::Endpoint& host : address.further_hosts) {
    WEIR_TRY(host, parse_url_host(take_until(hosts, ',')));
  }
  return {};
}

// `words` are in the order of the enumerators.
template <typename Enum>
Result<Enum> url_choice(std::string_view name, std::string_view value, std::initializer_list<std::string_view> words) {
  std::string expected;
  for (const std::string_view& word : words) {
    if (word == value) return static_cast<Enum>(&word - words.begin());
    if (!expected.empty()) expected += &word + 1 == words.end() ? " or " : ", ";
    expected += word;
  }
  return invalid_url(std::string(name) + " must be " + expected);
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
    WEIR_TRY(address.ssl_mode, url_choice<SslMode>(name, value, {"disable", "prefer", "require", "verify-ca", "verify-full"}));
  } else if (name == "channel_binding") {
    WEIR_TRY(address.channel_binding, url_choice<ChannelBinding>(name, value, {"disable", "prefer", "require"}));
  } else if (name == "target_session_attrs") {
    WEIR_TRY(address.session_target,
             url_choice<SessionTarget>(name, value, {"any", "read-write", "read-only", "primary", "standby", "prefer-standby"}));
  } else if (name == "connect_timeout") {
    const auto seconds = parse_integer<int>(value, {.min = 1, .max = kConnectTimeoutSecondsMax});
    if (!seconds) return invalid_url("connect_timeout must be a number of seconds from 1 to 3600");
    address.connect_timeout = std::chrono::seconds(*seconds);
  } else if (name == "options") {
    address.settings.emplace_back(name, value);
  } else if (name == "password" || name == "sslpassword") {
    return password_in_url();
  } else {
    return invalid_url("parameter \"" + std::string(name) +
                       "\" is not supported; supported parameters: sslmode, sslrootcert, sslcert, sslkey, application_name, "
                       "channel_binding, target_session_attrs, connect_timeout, options, user, dbname");
  }
  return {};
}

}  // namespace

Result<ServerAddress> parse_url(std::string_view url) {
  if (!url.starts_with("postgres://") && !url.starts_with("postgresql://"))
    return invalid_url("expected postgres://USER@HOST[:PORT]/DATABASE");
  std::string_view query = url.substr(url.find("//") + 2);
  ServerAddress address{.at = {},
                        .user = "",
                        .allows_legacy_passwords = true,
                        .applies_saslprep = true,
                        .channel_binding = ChannelBinding::kPrefer,
                        .ssl_mode = SslMode::kPrefer};
  // The user comes first, so that no part of a password with an unescaped / or ? is taken for something else.
  if (query.contains('@')) {
    const std::string_view user = take_until(query, '@');
    if (user.contains(':')) return password_in_url();
    if (user.contains('/') || query.contains('@')) return invalid_url("write @ in a name or a parameter as %40");
    WEIR_TRY(address.user, decoded_url_part(user));
  }
  std::string_view path = take_until(query, '?');
  WEIR_CHECK(apply_url_hosts(address, take_until(path, '/')));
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
