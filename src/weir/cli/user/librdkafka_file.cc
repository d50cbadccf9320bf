#include "weir/cli/user/librdkafka_file.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"

namespace weir::cli {
namespace {

constexpr size_t kKcatValueBytesMax = 480;  // kcat reads lines of up to 512 bytes

bool is_local_address(std::string_view address) {
  return address.starts_with("localhost:") || address.starts_with("127.0.0.1:") || address.starts_with("[::1]:");
}

}  // namespace

std::string librdkafka_mechanism(std::string_view protocol, std::string_view address, std::string_view enabled) {
  const bool is_encrypted = protocol == "SASL_SSL";
  const bool has_plain = enabled.contains("PLAIN");
  const bool has_scram = enabled.contains("SCRAM-SHA-");
  // The broker reports Kafka's default, GSSAPI, if the option is not set. It then offers SCRAM, and PLAIN over TLS.
  if (!has_plain && !has_scram) return is_encrypted ? "PLAIN" : "SCRAM-SHA-512";
  if (has_plain && (is_encrypted || is_local_address(address) || !has_scram)) return "PLAIN";
  return enabled.contains("SCRAM-SHA-512") ? "SCRAM-SHA-512" : "SCRAM-SHA-256";
}

Result<void> check_librdkafka_value(std::string_view what, std::string_view value) {
  const bool has_control_character = std::ranges::any_of(value, [](char c) { return c >= '\0' && c < ' '; });
  const bool has_escape = value.contains("\\:") || value.contains("\\=");  // kcat removes these backslashes
  if (!has_control_character && !has_escape && trim(value) == value && value.size() <= kKcatValueBytesMax) return {};
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("the {} cannot be written in the librdkafka format; use at most {} bytes, without control characters, "
                          "surrounding spaces, \"\\:\" or \"\\=\"",
                          what, kKcatValueBytesMax));
}

std::string librdkafka_text(const command::ClientFile& file, std::string_view ca_file) {
  std::string text;
  if (!file.bootstrap.empty()) text += fmt::format("bootstrap.servers={}\n", file.bootstrap);
  text += fmt::format("security.protocol={}\n", file.protocol);
  if (file.identity != nullptr) {
    text += fmt::format("sasl.mechanism={}\nsasl.username={}\nsasl.password={}\n", file.identity->mechanism, file.identity->user,
                        file.identity->password.reveal());
  }
  if (!ca_file.empty()) {
    text += fmt::format("# For another machine or user, copy this file and change the path.\nssl.ca.location={}\n", ca_file);
  }
  return text;
}

}  // namespace weir::cli
