#include "weir/engine/ddl/local_resources.h"

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <fmt/core.h>

#include "weir/base/split.h"
#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/connect/owner_access.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/statement_options.h"
#include "weir/streams/secret_reference.h"

namespace weir::engine {
namespace {

// For each list, the part of a statement that needs it; empty if there is none.
struct LocalResources {
  std::string data_path;
  std::string secret_path;
  std::string variable;
};

std::vector<sql::Option> all_options_of(const sql::Statement& statement) {
  std::vector<sql::Option> options;
  const auto add = [&](const auto& one) {
    if constexpr (requires { one.options.front().value.text; }) options.append_range(one.options);
  };
  std::visit(add, statement.what);
  if (const auto* const connector = std::get_if<sql::CreateConnectorStatement>(&statement.what)) add(connector->source);
  return options;
}

bool url_names_tls_file(std::string_view url) {
  for (std::string_view value : nonempty_parts(url, "?&")) {
    const std::string_view name = take_part(value, '=');
    if (name == "sslcert" || name == "sslkey" || (name == "sslrootcert" && value != "system")) return true;
  }
  return false;
}

// It goes by the form of names and values, so that it also covers the options of a new connector.
void add_named_resources(const sql::Option& option, LocalResources& found) {
  const std::string& name = option.name.text;
  const std::string& value = option.value.text;
  const std::string subject = fmt::format("parameter \"{}\"", name);
  if (const auto secret = streams::parse_secret_reference(value))
    (secret->path.empty() ? found.variable : found.secret_path) = subject;
  if (name.contains("header_")) return;
  const bool is_path = value.starts_with('/');
  const bool is_url = name.ends_with("url");
  if ((is_path && name.ends_with("path")) || (is_url && value.starts_with("file:"))) found.data_path = subject;
  if ((is_path && name.ends_with("file")) || (is_url && url_names_tls_file(value))) found.secret_path = subject;
}

void add_implied_lake_resources(const std::vector<sql::Option>& options, LocalResources& found) {
  const auto value_of = [&](std::string_view name) {
    const sql::Option* const option = sql::find_option(options, name);
    return option == nullptr ? std::string() : ascii_lower(option->value.text);
  };
  if (value_of("connector") != "lake" || (value_of("catalog").empty() && value_of("url").starts_with("file:"))) return;
  if (!value_of("catalog").empty()) found.data_path = "a catalog, which can name any location,";
  const std::string provider = value_of("credentials");
  if (value_of("access_key_id").empty() && (provider.empty() || provider == "static"))
    found.variable = "a lake sink without access_key_id";
}

Result<void> reject_owners_choice(const std::string& subject, const std::vector<std::string>& list, std::string_view what,
                                  std::string_view option) {
  if (subject.empty() || !connect::is_owners_choice(list)) return {};
  const std::string message = fmt::format(
      "permission denied: {} uses the node's {}, which only the node's owner may do; to allow it for other users, list them in "
      "{}",
      subject, what, option);
  return fail(Error(ErrorCode::kPermissionDenied, message).with(SqlState::kInsufficientPrivilege));
}

}  // namespace

Result<void> reject_owners_resources(std::string_view statement, const connect::AccessOptions& access) {
  if (!connect::has_owners_choice(access)) return {};
  const sql::SourceText text(statement);
  WEIR_TRY(const std::optional<sql::Statement> parsed, sql::parse_first_statement(text));
  if (!parsed) return {};
  const std::vector<sql::Option> options = all_options_of(*parsed);
  LocalResources found;
  add_implied_lake_resources(options, found);
  for (const sql::Option& option : options) add_named_resources(option, found);
  WEIR_CHECK(reject_owners_choice(found.data_path, access.data_paths, "files", "weir.connectors.paths"));
  WEIR_CHECK(reject_owners_choice(found.secret_path, access.secret_paths, "files", "weir.connectors.secret.paths"));
  return reject_owners_choice(found.variable, access.secret_variables, "environment variables",
                              "weir.connectors.secret.variables");
}

}  // namespace weir::engine
