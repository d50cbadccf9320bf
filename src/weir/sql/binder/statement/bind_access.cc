// Binds the statements for roles and privileges. The engine checks the roles and users, which are not in the catalog.
#include <algorithm>

#include <fmt/core.h>

#include "weir/base/topic_name.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/function_name.h"
#include "weir/sql/schema_names.h"

namespace weir::sql {
namespace {

// By AccessChange::Action.
constexpr const char* kAccessTags[] = {"CREATE ROLE", "DROP ROLE", "GRANT", "REVOKE", "SHOW", "SHOW"};

Result<void> check_new_role(const SourceText& text, const Identifier& name) {
  constexpr size_t kNameBytesMax = 63;  // as in PostgreSQL
  constexpr std::string_view kReserved[] = {"public", "none", "weir"};
  if (!is_topic_name(name.text) || name.text.size() > kNameBytesMax) {
    return text.error_at(name.at, SqlState::kInvalidName, fmt::format("invalid role name \"{}\"", name.text),
                         fmt::format("use at most {} ASCII letters, digits, \".\", \"_\" and \"-\"", kNameBytesMax));
  }
  if (!std::ranges::contains(kReserved, name.text) && !name.text.starts_with("pg_")) return {};
  return text.error_at(name.at, SqlState::kReservedName, fmt::format("role name \"{}\" is reserved", name.text));
}

Result<std::string> bind_granted_object(const StatementContext& context, const Identifier& name) {
  if (name.text.starts_with(kTopicsSchema)) {
    if (is_topic_name(name.text.substr(kTopicsSchema.size()))) return name.text;
    return context.text.error_at(name.at, SqlState::kInvalidName, fmt::format("invalid topic name \"{}\"", name.bare()));
  }
  const bool is_function = without_parameter_types(name.text) != name.text;
  WEIR_TRY(const ObjectPtr object, object_named(context, name, is_function ? "function" : "", false, "GRANT"));
  if (object->kind != ObjectKind::kSystemTable && object->name != "*") return object->name;
  return context.text.error_at(name.at, SqlState::kWrongObjectType, fmt::format("\"{}\" cannot have privileges", name.text));
}

// PostgreSQL has separate privileges for a schema and for its contents.
Result<void> check_privileges(const StatementContext& context, const AccessChange& change) {
  const bool is_on_schema = change.target == AccessChange::Target::kSchemas;
  const auto is_valid = [&](Privilege one) {
    return one == Privilege::kAll || is_on_schema == (one == Privilege::kUsage || one == Privilege::kCreate);
  };
  if (std::ranges::all_of(change.privileges, is_valid)) return {};
  return context.text.error_at(
      context.at, SqlState::kWrongObjectType, "invalid privilege type for this object",
      is_on_schema ? "use USAGE, CREATE or ALL; or ON ALL TABLES IN SCHEMA" : "USAGE and CREATE apply to schemas");
}

}  // namespace

Result<Prepared> bind_statement(const StatementContext& context, const AccessStatement& statement) {
  using Target = AccessChange::Target;
  AccessChange change = statement.change;
  WEIR_CHECK(check_privileges(context, change));
  for (const Identifier& name : statement.names) {
    if (change.action == AccessChange::Action::kCreateRole) WEIR_CHECK(check_new_role(context.text, name));
    if (change.target == Target::kSchemas || change.target == Target::kTablesInSchemas) {
      // The user who has dropped a schema keeps the privileges on it.
      if (change.action != AccessChange::Action::kRevoke || change.target != Target::kSchemas)
        WEIR_CHECK(check_schema_exists(context, name));
      if (name.text == kPublicSchema) {
        return context.text.error_at(name.at, SqlState::kFeatureNotSupported, "the schema public cannot have privileges",
                                     "its names have no prefix; grant privileges on its objects, or create a schema");
      }
    }
    WEIR_TRY(change.names.emplace_back(), change.target == Target::kObjects ? bind_granted_object(context, name) : name.text);
  }
  const char* const tag = kAccessTags[static_cast<size_t>(change.action)];
  return Prepared{tag, std::move(change)};
}

}  // namespace weir::sql
