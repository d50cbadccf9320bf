#include "weir/sql/binder/options/bind_options.h"

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/sql/statement_options.h"
#include "weir/streams/secret_reference.h"

namespace weir::sql {
namespace {

// Also true for a password that contains unescaped characters, such as "/", and for libpq's form "host=db password=...".
bool has_inline_password(std::string_view name, std::string_view value) {
  if (!name.ends_with("url") && !name.ends_with("endpoint") && !value.contains("://")) return false;
  if (ascii_lower(value).contains("password=")) return true;
  if (value.starts_with("file:")) return false;
  if (const size_t scheme = value.find("://"); scheme != std::string_view::npos) value.remove_prefix(scheme + 3);
  const size_t at = value.rfind('@');
  return at != std::string_view::npos && value.find(':') < at;
}

}  // namespace

Result<void> reject_literal_secret(const Option& option) {
  const std::string name = ascii_lower(option.name.text);
  const bool is_login_header =
      name.contains("header_") && (name.contains("authorization") || name.ends_with("key") || name.ends_with("cookie"));
  const bool is_secret = is_login_header || name.contains("password") || name.contains("secret") || name.contains("token") ||
                         name.ends_with("credential");
  if (is_secret ? streams::parse_secret_reference(option.value.text).has_value() : !has_inline_password(name, option.value.text))
    return {};
  const std::string summary =
      fmt::format("parameter \"{}\" {}", name,
                  is_secret ? "must be a reference to a secret, because statements are stored" : "contains a password");
  const std::string hint = fmt::format("{0}write {1} = '${{file:/path/to/file.properties:KEY}}' or {1} = '${{env:NAME}}'",
                                       is_secret ? "" : "remove it, and ",
                                       is_secret                      ? name
                                       : name.starts_with("registry") ? "registry_password"
                                                                      : "password");
  return fail(Error(SqlState::kInvalidParameterValue, fmt::format("{}; {}", summary, hint))
                  .with(SqlDetail{.summary = summary, .hint = hint}));
}

Result<streams::ConnectorOptions> bind_connector_options(const SourceText& text, const std::vector<Option>& options) {
  for (const Option& option : options) WEIR_CHECK(reject_literal_secret(option));
  streams::ConnectorOptions bound;
  for (const Option& option : options) {
    WEIR_CHECK(reject_repeated_option(text, options, option));
    (option.name.text == "connector" ? bound.connector : bound.others.emplace_back()) = {
        .name = option.name.text, .value = option.value.text, .name_at = option.name.at.begin, .value_at = option.value.at.begin};
  }
  return bound;
}

}  // namespace weir::sql
