#include "weir/database/address.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/alternatives.h"
#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/codec/percent.h"

namespace weir::database {
namespace {

constexpr int kConnectTimeoutSecondsMax = 3600;
constexpr ptrdiff_t kUrlHostsMax = 16;
constexpr std::string_view kPasswordInUrl =
    "it must not contain a password; use the password option with a reference such as '${file:PATH:KEY}'";

std::unexpected<Error> invalid_url(const UrlDialect& dialect, std::string_view reason) {
  return fail(ErrorCode::kInvalidArgument, fmt::format("invalid {} URL: {}", dialect.product, reason));
}

Result<std::string> decoded_url_part(const UrlDialect& dialect, std::string_view text) {
  std::optional<std::string> decoded = codec::percent_decoded(text);
  if (!decoded || decoded->contains('\0')) return invalid_url(dialect, "it contains an invalid percent escape");
  return std::move(*decoded);
}

Result<runtime::Endpoint> parse_url_host(const UrlDialect& dialect, std::string_view text) {
  std::string host(text);
  if (host.ends_with(']') || !host.contains(':')) host.append(":").append(dialect.default_port);
  const std::optional<runtime::Endpoint> endpoint = runtime::Endpoint::parse(host);
  if (!endpoint || endpoint->host.empty() || endpoint->port == 0 || host.contains('%'))
    return invalid_url(dialect, "expected a host name or an IP address, and optionally a port");
  return *endpoint;
}

Result<void> apply_url_hosts(const UrlDialect& dialect, Address& address, std::string_view hosts) {
  const ptrdiff_t further = std::ranges::count(hosts, ',');
  if (further >= kUrlHostsMax) return invalid_url(dialect, fmt::format("it has more than {} hosts", kUrlHostsMax));
  WEIR_TRY(address.at, parse_url_host(dialect, take_part(hosts, ',')));
  address.further_hosts.resize(static_cast<size_t>(further));
  for (runtime::Endpoint& host : address.further_hosts) {
    WEIR_TRY(host, parse_url_host(dialect, take_part(hosts, ',')));
  }
  return {};
}

Result<void> apply_url_parameter(const UrlDialect& dialect, Address& address, std::string_view name, const std::string& value) {
  const std::pair<std::string_view, std::string*> strings[] = {{"sslrootcert", &address.ca_file},
                                                               {"sslcert", &address.certificate_file},
                                                               {"sslkey", &address.key_file},
                                                               {"user", &address.user},
                                                               {"dbname", &address.database}};
  for (const auto& [known, field] : strings) {
    if (name != known) continue;
    *field = value;
    return {};
  }
  if (name == "sslmode") {
    WEIR_TRY(const uint8_t mode, url_choice(dialect, name, value, {"disable", "prefer", "require", "verify-ca", "verify-full"}));
    address.ssl_mode = static_cast<SslMode>(mode);
    return {};
  }
  if (name == "connect_timeout") {
    const auto seconds = parse_integer<int>(value, {.min = 1, .max = kConnectTimeoutSecondsMax});
    if (!seconds) return invalid_url(dialect, "connect_timeout must be a number of seconds from 1 to 3600");
    address.connect_timeout = std::chrono::seconds(*seconds);
    return {};
  }
  if (name == "password" || name == "sslpassword") return invalid_url(dialect, kPasswordInUrl);
  std::string known = "sslmode, sslrootcert, sslcert, sslkey, ";
  for (const std::string_view further : dialect.further_parameters) known.append(further).append(", ");
  return invalid_url(
      dialect,
      fmt::format("parameter \"{}\" is not supported; supported parameters: {}connect_timeout, user, dbname", name, known));
}

}  // namespace

Result<uint8_t> url_choice(const UrlDialect& dialect, std::string_view name, std::string_view value,
                           std::initializer_list<std::string_view> words) {
  const auto* const found = std::ranges::find(words, value);
  if (found != words.end()) return static_cast<uint8_t>(found - words.begin());
  return invalid_url(dialect, fmt::format("{} must be {}", name, alternatives_text(words)));
}

Result<UrlParameters> parse_url(const UrlDialect& dialect, std::string_view url, Address& into) {
  const std::string expected = fmt::format("expected {}://USER@HOST[:PORT]/DATABASE", *dialect.schemes.begin());
  if (!url.contains("://") || !std::ranges::contains(dialect.schemes, url.substr(0, url.find("://"))))
    return invalid_url(dialect, expected);
  std::string_view query = url.substr(url.find("//") + 2);
  into = {.at = {}, .user = "", .ssl_mode = SslMode::kPrefer};
  // The user comes first, so that no part of a password with an unescaped / or ? is taken for something else.
  if (query.contains('@')) {
    const std::string_view user = take_part(query, '@');
    if (user.contains(':')) return invalid_url(dialect, kPasswordInUrl);
    if (user.contains('/') || query.contains('@')) return invalid_url(dialect, "write @ in a name or a parameter as %40");
    WEIR_TRY(into.user, decoded_url_part(dialect, user));
  }
  std::string_view path = take_part(query, '?');
  WEIR_CHECK(apply_url_hosts(dialect, into, take_part(path, '/')));
  WEIR_TRY(into.database, decoded_url_part(dialect, path));
  UrlParameters further;
  while (!query.empty()) {
    std::string_view encoded = take_part(query, '&');
    const std::string_view name = take_part(encoded, '=');
    WEIR_TRY(const std::string value, decoded_url_part(dialect, encoded));
    if (std::ranges::contains(dialect.further_parameters, name))
      further.emplace_back(name, value);
    else
      WEIR_CHECK(apply_url_parameter(dialect, into, name, value));
  }
  if (into.user.empty()) return invalid_url(dialect, "the user is missing; " + expected);
  if (into.ca_file == "system") {
    into.ca_file.clear();
    into.ssl_mode = SslMode::kVerifyFull;
  }
  return further;
}

}  // namespace weir::database
