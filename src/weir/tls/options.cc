#include "weir/tls/options.h"

#include <string_view>

#include <fmt/core.h>

#include "weir/base/text.h"

namespace weir::tls {
namespace {

using Options = std::map<std::string, std::string, std::less<>>;

std::string option(const Options& options, std::string_view name) {
  const auto it = options.find(name);
  return it == options.end() ? "" : it->second;
}

std::unexpected<Error> bad_option(std::string_view name, const std::string& value, std::string_view allowed) {
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("invalid value \"{}\" for {}; supported values: {}", value, name, allowed));
}

Result<void> read_client_auth(const Options& options, Settings& settings) {
  const std::string value = ascii_lower(option(options, "ssl.client.auth"));
  if (value == "required")
    settings.client_certificate = ClientCertificate::kRequired;
  else if (value == "requested")
    settings.client_certificate = ClientCertificate::kRequested;
  else if (!value.empty() && value != "none")
    return bad_option("ssl.client.auth", value, "none, requested, required");
  return {};
}

// As in Kafka, an empty value disables host name verification.
Result<void> read_name_check(const Options& options, Settings& settings) {
  constexpr std::string_view kName = "ssl.endpoint.identification.algorithm";
  if (options.find(kName) == options.end()) return {};
  const std::string value = ascii_lower(option(options, kName));
  if (!value.empty() && value != "https") return bad_option(kName, value, "https, or an empty string");
  settings.verifies_name = !value.empty();
  return {};
}

// Versions before 1.2 may be listed but are never enabled.
Result<void> read_versions(const Options& options, Settings& settings) {
  constexpr std::string_view kName = "ssl.enabled.protocols";
  const std::string value = option(options, kName);
  const bool has_12 = value.find("TLSv1.2") != std::string::npos;
  const bool has_13 = value.find("TLSv1.3") != std::string::npos;
  if (value.empty()) return {};
  if (!has_12 && !has_13) return bad_option(kName, value, "TLSv1.2, TLSv1.3");
  settings.min_version = has_12 ? Version::k12 : Version::k13;
  settings.max_version = has_13 ? Version::k13 : Version::k12;
  return {};
}

Result<void> check_type(const Options& options, std::string_view name) {
  const std::string value = option(options, name);
  const std::string type = ascii_lower(value);
  if (type.empty() || type == "jks" || type == "pkcs12" || type == "pem") return {};
  return bad_option(name, value, "PEM, PKCS12, JKS");
}

}  // namespace

Result<Settings> settings_of(const Options& options) {
  // The format is detected from the content: Java's JKS reader also accepts PKCS12, and common configurations rely on that.
  WEIR_CHECK(check_type(options, "ssl.keystore.type"));
  WEIR_CHECK(check_type(options, "ssl.truststore.type"));
  Settings settings;
  settings.certificate = {option(options, "ssl.keystore.location"), option(options, "ssl.keystore.certificate.chain"),
                          option(options, "ssl.keystore.password")};
  settings.key = {"", option(options, "ssl.keystore.key"), option(options, "ssl.key.password")};
  settings.trusted = {option(options, "ssl.truststore.location"), option(options, "ssl.truststore.certificates"),
                      option(options, "ssl.truststore.password")};
  settings.ciphers = option(options, "ssl.cipher.suites");
  WEIR_CHECK(read_client_auth(options, settings));
  WEIR_CHECK(read_name_check(options, settings));
  WEIR_CHECK(read_versions(options, settings));
  return settings;
}

Result<Settings> with_options(Settings settings, const Options& options) {
  WEIR_TRY(const Settings given, settings_of(options));
  const auto take = [&](std::string_view name, auto& field, const auto& value) {
    if (options.contains(name)) field = value;
  };
  take("ssl.keystore.location", settings.certificate.file, given.certificate.file);
  take("ssl.keystore.certificate.chain", settings.certificate.text, given.certificate.text);
  take("ssl.keystore.password", settings.certificate.password, given.certificate.password);
  take("ssl.keystore.key", settings.key.text, given.key.text);
  take("ssl.key.password", settings.key.password, given.key.password);
  take("ssl.truststore.location", settings.trusted.file, given.trusted.file);
  take("ssl.truststore.certificates", settings.trusted.text, given.trusted.text);
  take("ssl.truststore.password", settings.trusted.password, given.trusted.password);
  take("ssl.cipher.suites", settings.ciphers, given.ciphers);
  take("ssl.enabled.protocols", settings.min_version, given.min_version);
  take("ssl.enabled.protocols", settings.max_version, given.max_version);
  const auto check_one_source = [&](const Store& store, std::string_view file, std::string_view text) -> Result<void> {
    const bool is_changed = options.contains(file) || options.contains(text);
    if (!is_changed || store.file.empty() || store.text.empty()) return {};
    return fail(ErrorCode::kInvalidArgument, fmt::format("both {} and {} are set; set one to an empty value", file, text));
  };
  WEIR_CHECK(check_one_source(settings.certificate, "ssl.keystore.location", "ssl.keystore.certificate.chain"));
  WEIR_CHECK(check_one_source(settings.trusted, "ssl.truststore.location", "ssl.truststore.certificates"));
  return settings;
}

}  // namespace weir::tls
