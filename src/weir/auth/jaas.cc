#include "weir/auth/jaas.h"

#include <fmt/format.h>

#include "weir/base/text.h"

namespace weir::auth {
namespace {

constexpr std::string_view kPackage = "org.apache.kafka.common.security.";

std::unexpected<Error> bad_jaas(std::string why) { return fail(ErrorCode::kInvalidConfig, std::move(why)); }

// Splits the text into words, "=" and ";". A string in single or double quotes is one word, in which a backslash escapes.
class Tokens {
 public:
  explicit Tokens(std::string_view text) : rest_(text) {}

  Result<std::string> next() {
    const size_t begin = rest_.find_first_not_of(" \t\r\n");
    if (begin == std::string_view::npos) return bad_jaas("missing terminating semicolon");
    rest_.remove_prefix(begin);
    const char first = rest_.front();
    if (first == '"' || first == '\'') return quoted();
    const size_t size = first == '=' || first == ';' ? 1 : std::min(rest_.find_first_of(" \t\r\n=;\""), rest_.size());
    std::string word(rest_.substr(0, size));
    rest_.remove_prefix(size);
    return word;
  }

 private:
  Result<std::string> quoted() {
    std::string word;
    for (size_t i = 1; i < rest_.size(); ++i) {
      if (rest_[i] == rest_.front()) {
        rest_.remove_prefix(i + 1);
        return word;
      }
      if (rest_[i] == '\\' && i + 1 < rest_.size()) ++i;
      word += rest_[i];
    }
    return bad_jaas("unterminated quoted string");
  }

  std::string_view rest_;
};

bool is_flag(std::string_view word) {
  return word == "required" || word == "requisite" || word == "sufficient" || word == "optional";
}

}  // namespace

std::string_view JaasEntry::option(std::string_view name) const {
  const auto found = options.find(name);
  return found == options.end() ? std::string_view() : found->second.reveal();
}

Result<JaasEntry> parse_jaas(std::string_view text) {
  Tokens tokens(text);
  JaasEntry entry;
  WEIR_TRY(entry.module, tokens.next());
  WEIR_TRY(const std::string flag, tokens.next());
  if (!is_flag(flag)) return bad_jaas("expected \"required\" after the login module");
  for (;;) {
    WEIR_TRY(std::string name, tokens.next());
    if (name == ";") return entry;
    WEIR_TRY(const std::string sign, tokens.next());
    if (sign != "=") return bad_jaas("expected an option of the form NAME=\"VALUE\"");
    WEIR_TRY(std::string value, tokens.next());
    entry.options.insert_or_assign(std::move(name), Secret(std::move(value)));
  }
}

Result<PlainUsers> plain_users_in(std::string_view text) {
  constexpr std::string_view kUser = "user_";
  WEIR_TRY(const JaasEntry entry, parse_jaas(text));
  PlainUsers users;
  for (const auto& [option, password] : entry.options) {
    if (option.starts_with(kUser)) users.emplace(option.substr(kUser.size()), password);
  }
  return users;
}

std::string jaas_line(std::string_view mechanism, std::string_view user, std::string_view password) {
  const auto quoted = [](std::string_view text) {
    std::string result = "\"";
    for (const char c : text) {
      if (c == '"' || c == '\\') result += '\\';
      result += c;
    }
    return result + '"';
  };
  const std::string_view module = mechanism == "PLAIN" ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
  return fmt::format("{}{} required username={} password={};", kPackage, module, quoted(user), quoted(password));
}

void adopt_librdkafka_options(std::map<std::string, std::string, std::less<>>& options) {
  const auto take = [&](const char* name) {
    const auto option = options.extract(name);
    return option ? option.mapped() : std::string();
  };
  if (std::string mechanism = take("sasl.mechanisms"); !mechanism.empty()) options.try_emplace("sasl.mechanism", mechanism);
  if (std::string path = take("ssl.ca.location"); !path.empty() && options.try_emplace("ssl.truststore.location", path).second)
    options.try_emplace("ssl.truststore.type", "PEM");
  const std::string user = take("sasl.username");
  const std::string password = take("sasl.password");
  if (!user.empty()) options.try_emplace("sasl.jaas.config", jaas_line(options["sasl.mechanism"], user, password));
  if (const auto protocol = options.find("security.protocol"); protocol != options.end())
    protocol->second = ascii_upper(protocol->second);
}

}  // namespace weir::auth
