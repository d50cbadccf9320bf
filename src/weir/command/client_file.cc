#include "weir/command/client_file.h"

#include <fmt/format.h>

#include "weir/auth/jaas.h"
#include "weir/base/utf8.h"
#include "weir/command/whole_file.h"

namespace weir::command {
namespace {

constexpr size_t kPasswordFileMax = 64 << 10;

// Escapes a value for a properties file. Java reads such files as Latin-1, so non-ASCII characters become \u escapes.
std::string property_value(std::string_view text) {
  std::string escaped;
  while (!text.empty()) {
    const auto [code, bytes, is_valid] = first_character(text);
    text.remove_prefix(bytes);
    if (code == '\\') {
      escaped += "\\\\";
    } else if (code == '\n') {
      escaped += "\\n";
    } else if (code == '\r') {
      escaped += "\\r";
    } else if (code < 0x80) {
      escaped += static_cast<char>(code);
    } else if (code < 0x10000) {
      escaped += fmt::format("\\u{:04X}", code);
    } else {  // a UTF-16 surrogate pair
      escaped += fmt::format("\\u{:04X}\\u{:04X}", 0xD7C0 + (code >> 10), 0xDC00 + (code & 0x3FF));
    }
  }
  return escaped;
}

}  // namespace

std::string text_of(const ClientFile& file) {
  std::string text;
  if (!file.bootstrap.empty()) text += fmt::format("bootstrap.servers={}\n", file.bootstrap);
  text += fmt::format("security.protocol={}\n", file.protocol);
  if (file.identity != nullptr) {
    const std::string line = auth::jaas_line(file.identity->mechanism, file.identity->user, file.identity->password.reveal());
    text += fmt::format("sasl.mechanism={}\nsasl.jaas.config={}\n", file.identity->mechanism, property_value(line));
  }
  if (!file.ca_pem.empty()) {
    text += fmt::format("ssl.truststore.type=PEM\nssl.truststore.certificates={}\n", property_value(file.ca_pem));
  }
  return text;
}

Result<auth::Secret> read_password(const std::string& path) {
  WEIR_TRY(const std::string text, path == "-" ? read_text_input(kPasswordFileMax) : read_text_file(path, kPasswordFileMax));
  const std::string line = text.substr(0, text.find_first_of("\r\n"));
  if (line.empty()) return fail(ErrorCode::kInvalidArgument, "--password-file: the first line is empty");
  return auth::Secret(line);
}

}  // namespace weir::command
