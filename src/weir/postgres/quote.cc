#include "weir/postgres/quote.h"

#include <optional>

#include "weir/base/text.h"

namespace weir::postgres {
namespace {

// Encloses `text` in `quote` and doubles each of `special`.
std::string enclose(std::string_view text, char quote, std::string_view special) {
  std::string out(1, quote);
  for (const char c : text) out.append(special.contains(c) ? 2 : 1, c);
  return out + quote;
}

// Removes one identifier and the whitespace around it from the front of `rest`.
std::optional<std::string> take_identifier(std::string_view& rest) {
  rest = trim(rest);
  std::string name;
  if (rest.starts_with('"')) {
    do {
      const size_t end = rest.find('"', 1);
      if (end == std::string_view::npos) return std::nullopt;
      name += rest.substr(1, end - 1);
      rest.remove_prefix(end + 1);
      if (rest.starts_with('"')) name += '"';
    } while (rest.starts_with('"'));
  } else {
    name = ascii_lower(rest.substr(0, rest.find_first_of(".,\" \t\r\n")));
    rest.remove_prefix(name.size());
  }
  rest = trim(rest);
  if (name.empty() || name.contains('\0')) return std::nullopt;
  return name;
}

}  // namespace

std::string quote_identifier(std::string_view name) { return enclose(name, '"', "\""); }

std::string quote_literal(std::string_view text) { return (text.contains('\\') ? "E" : "") + enclose(text, '\'', "'\\"); }

std::string TableName::quoted() const { return (schema.empty() ? "" : quote_identifier(schema) + ".") + quote_identifier(name); }

std::string TableName::text() const { return schema.empty() ? name : schema + "." + name; }

Result<std::vector<TableName>> parse_table_names(std::string_view text) {
  std::vector<TableName> tables;
  for (std::string_view rest = text;; rest.remove_prefix(1)) {
    std::optional<std::string> schema = "";
    std::optional<std::string> name = take_identifier(rest);
    if (name && rest.starts_with('.')) {
      rest.remove_prefix(1);
      schema = std::exchange(name, take_identifier(rest));
    }
    if (!name || !(rest.empty() || rest.starts_with(','))) {
      return fail(ErrorCode::kInvalidArgument,
                  "invalid table name in \"" + std::string(text) + "\"; write TABLE or SCHEMA.TABLE, quoted as in SQL");
    }
    tables.push_back({std::move(*schema), std::move(*name)});
    if (rest.empty()) return tables;
  }
}

}  // namespace weir::postgres
