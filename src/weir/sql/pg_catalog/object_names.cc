#include "weir/sql/pg_catalog/object_names.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/sql/parser/lexer.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/pg_catalog/system_functions.h"

namespace weir::sql {
namespace {

using columnar::OidAlias;

std::unexpected<Error> undefined_object(SqlState state, std::string_view kind, std::string_view name) {
  return fail(Error(ErrorCode::kNotFound, fmt::format("{} \"{}\" does not exist", kind, name)).with(state));
}

Result<int64_t> relation_oid(std::string_view text, const OidMap& oids) {
  WEIR_TRY(const QualifiedName name, parse_qualified_name(text));
  const RelationEntry* const found =
      name.schema.empty() ? oids.find_in_search_path(name.name) : oids.relation(name.schema, name.name);
  if (found != nullptr) return found->oid;
  return name.schema.empty() || oids.schema(name.schema) != nullptr
             ? undefined_object(SqlState::kUndefinedTable, "relation", text)
             : undefined_object(SqlState::kInvalidSchemaName, "schema", name.schema);
}

// Normalizes "Timestamp  (3) with time zone" to "timestamp with time zone".
std::string plain_type_name(std::string_view text) {
  std::string plain;
  bool is_quoted = false;
  int depth = 0;
  for (const char c : text) {
    if (c == '"') is_quoted = !is_quoted;
    if (!is_quoted && c == '(') ++depth;
    if (depth == 0 && (is_quoted || c != ' ')) {
      plain += is_quoted ? c : ascii_lower(c);
    } else if (depth == 0 && !plain.empty() && plain.back() != ' ') {
      plain += c;
    }
    if (!is_quoted && c == ')') --depth;
  }
  while (plain.ends_with(' ')) plain.pop_back();
  for (const std::string_view schema : {"pg_catalog.", "\"pg_catalog\"."}) {
    if (plain.starts_with(schema)) return plain.substr(schema.size());
  }
  return plain;
}

const SystemType* type_from(std::string_view text) {
  const std::string name = plain_type_name(text);
  if (const SystemType* const type = find_type_by_sql_name(name)) return type;
  const bool is_quoted = name.size() > 2 && name.front() == '"' && name.back() == '"';
  return is_quoted ? system_type(std::string_view(name).substr(1, name.size() - 2)) : nullptr;
}

Result<int64_t> type_oid(std::string_view text) {
  const SystemType* const type = type_from(text);
  if (type == nullptr) return undefined_object(SqlState::kUndefinedObject, "type", text);
  return type->oid;
}

std::span<const SystemFunction> functions_named(const QualifiedName& name, const OidMap& oids) {
  for (const std::string& schema : name.schema.empty() ? oids.search_path() : std::vector{name.schema}) {
    const auto is_named = [&](const SystemFunction& one) { return one.name == name.name && oids.schema_of(one).name == schema; };
    // The overloads of a name are adjacent.
    const auto count = static_cast<size_t>(std::ranges::count_if(oids.user_functions(), is_named));
    if (count > 0) return {std::ranges::find_if(oids.user_functions(), is_named), count};
  }
  if (!name.schema.empty() && name.schema != kCatalogSchema) return {};
  return system_functions(name.name);
}

Result<int64_t> function_oid(std::string_view text, const OidMap& oids) {
  WEIR_TRY(const QualifiedName name, parse_qualified_name(text));
  const std::span<const SystemFunction> found = functions_named(name, oids);
  if (found.empty()) return undefined_object(SqlState::kUndefinedFunction, "function", text);
  if (found.size() == 1) return found[0].oid;
  return fail(SqlState::kAmbiguousFunction, fmt::format("more than one function named \"{}\"", text));
}

// "lower(text)"
Result<int64_t> signature_oid(std::string_view text, const OidMap& oids) {
  const size_t open = text.find('(');
  if (open == std::string_view::npos || !text.ends_with(')')) {
    return fail(SqlState::kInvalidTextRepresentation,
                open == std::string_view::npos ? "expected a left parenthesis" : "expected a right parenthesis");
  }
  WEIR_TRY(const QualifiedName name, parse_qualified_name(text.substr(0, open)));
  std::vector<const SystemType*> arguments;
  for (std::string_view rest = text.substr(open + 1, text.size() - open - 2); !rest.empty();) {
    const std::string_view written = take_part(rest, ',');
    const SystemType* const type = type_from(written);
    if (type == nullptr) return undefined_object(SqlState::kUndefinedObject, "type", written);
    arguments.push_back(type);
  }
  const std::span<const SystemFunction> functions = functions_named(name, oids);
  const auto found = std::ranges::find(functions, arguments, &SystemFunction::arguments);
  if (found == functions.end()) return undefined_object(SqlState::kUndefinedFunction, "function", text);
  return found->oid;
}

Result<int64_t> schema_oid(std::string_view text, const OidMap& oids) {
  WEIR_TRY(const QualifiedName name, parse_qualified_name(text));
  const SystemSchema* const schema = name.schema.empty() ? oids.schema(name.name) : nullptr;
  if (schema == nullptr) return undefined_object(SqlState::kInvalidSchemaName, "schema", text);
  return schema->oid;
}

Result<int64_t> role_oid(std::string_view text, const OidMap& oids) {
  WEIR_TRY(const QualifiedName name, parse_qualified_name(text));
  const auto role = std::ranges::find(oids.roles(), name.name, &SystemRole::name);
  if (!name.schema.empty() || role == oids.roles().end()) return undefined_object(SqlState::kUndefinedObject, "role", text);
  return role->oid;
}

std::string relation_name(int64_t number, const OidMap& oids) {
  const RelationEntry* const relation = oids.relation(number);
  if (relation == nullptr) return {};
  const bool is_found = oids.find_in_search_path(relation->name) == relation;
  return (is_found ? "" : print_name(relation->schema->name) + ".") + print_name(relation->name);
}

std::string function_name(int64_t number, bool has_arguments, const OidMap& oids) {
  const SystemFunction* const function = oids.function(number);
  if (function == nullptr) return {};
  if (has_arguments) return fmt::format("{}({})", function->name, function->arguments_text());
  return (function->object != nullptr || system_functions(function->name).size() == 1 ? "" : "pg_catalog.") +
         std::string(function->name);
}

std::string role_name(int64_t number, const OidMap& oids) {
  const auto found = std::ranges::find(oids.roles(), number, &SystemRole::oid);
  return found == oids.roles().end() ? "" : std::string(found->name);
}

std::string schema_name(int64_t number, const OidMap& oids) {
  const auto found = std::ranges::find(oids.schemas(), number, &SystemSchema::oid);
  return found == oids.schemas().end() ? "" : std::string(found->name);
}

}  // namespace

Result<QualifiedName> parse_qualified_name(std::string_view text) {
  const std::unexpected<Error> wrong = fail(SqlState::kInvalidName, "invalid name syntax");
  std::vector<std::string> parts;
  bool is_part = true;
  for (const Token& token : tokens_of(text)) {
    if (token.kind == TokenKind::kEnd && !is_part) break;
    const bool is_name = token.kind == TokenKind::kName || token.kind == TokenKind::kQuotedName;
    if (is_part ? !is_name : !token.is_symbol(".")) return wrong;
    if (is_part) parts.push_back(token.text);
    is_part = !is_part;
  }
  if (parts.size() == 3 && parts[0] == kDatabase) parts.erase(parts.begin());
  if (parts.size() == 1) return QualifiedName{"", parts[0]};
  if (parts.size() == 2) return QualifiedName{parts[0], parts[1]};
  return fail(SqlState::kSyntaxError, fmt::format("improper qualified name (too many dotted names): {}", text));
}

Result<int64_t> resolve_oid(OidAlias alias, std::string_view text, const OidMap& oids) {
  if (text == "-") return 0;
  if (const auto number = parse_integer<int64_t>(text, {.min = 0, .max = UINT32_MAX})) return *number;
  switch (alias) {
    case OidAlias::kRelation: return relation_oid(text, oids);
    case OidAlias::kType: return type_oid(text);
    case OidAlias::kFunction: return function_oid(text, oids);
    case OidAlias::kSignature: return signature_oid(text, oids);
    case OidAlias::kSchema: return schema_oid(text, oids);
    case OidAlias::kRole: return role_oid(text, oids);
    case OidAlias::kVector:
    case OidAlias::kPlainOid:
    case OidAlias::kNameArray:
    case OidAlias::kNone: break;
  }
  return fail(SqlState::kInvalidTextRepresentation, fmt::format("invalid input syntax for type oid: \"{}\"", text));
}

std::string name_of(OidAlias alias, int64_t number, const OidMap& oids) {
  if (number == 0 && alias != OidAlias::kNone) return "-";
  std::string name;
  switch (alias) {
    case OidAlias::kRelation: name = relation_name(number, oids); break;
    case OidAlias::kType: name = system_type(number) == nullptr ? "" : type_text(number, std::nullopt); break;
    case OidAlias::kFunction: name = function_name(number, false, oids); break;
    case OidAlias::kSignature: name = function_name(number, true, oids); break;
    case OidAlias::kSchema: name = schema_name(number, oids); break;
    case OidAlias::kRole: name = role_name(number, oids); break;
    case OidAlias::kVector:
    case OidAlias::kPlainOid:
    case OidAlias::kNameArray:
    case OidAlias::kNone: break;
  }
  return name.empty() ? fmt::format("{}", number) : name;
}

}  // namespace weir::sql
