#include "weir/engine/ddl/change_text.h"

#include <optional>
#include <utility>

#include <fmt/core.h>

#include "weir/engine/planning.h"
#include "weir/engine/query_error.h"

namespace weir::engine {
namespace {

// Otherwise a forgotten --live would replace the real sinks, and a stray one would start them.
Result<void> check_load_mode(const ChangeText& text, const std::optional<sql::SchemaLoad>& load) {
  for (const ObjectEntry& entry : text.rest.removed) {
    if (entry.load == load) continue;
    const std::string flags =
        entry.load ? fmt::format("with --schema {} and {} --live", entry.load->schema, entry.load->is_live ? "with" : "without")
                   : "without --schema";
    return fail(query_error(SqlState::kObjectNotInPrerequisiteState,
                            fmt::format("unit \"{}\" was loaded {}", text.unit.name, flags),
                            "Load it in the same way, or drop its objects first."));
  }
  return {};
}

}  // namespace

Task<Result<ChangeText>> read_change_text(EngineContext* context, const ObjectStore* store, Privileges* privileges,
                                          std::string sql, const ExecuteOptions* options, const auth::Caller* caller) {
  WEIR_CO_TRY(Owner author, co_await privileges->author_of(caller, options->request.get()));
  ChangeText text{.original = std::move(sql), .author = std::move(author)};
  sql::Catalog known = co_await privileges->catalog_for(caller);
  sql::NameRules rules = sql::name_rules_of(options->uses_session_names ? &options->request->session : nullptr, known.user());
  rules.is_unit = !options->unit.empty();
  const std::string schema = rules.load ? rules.load->schema : "";
  text.unit =
      choose_unit(store->objects().file.objects, {text.author.name, options->unit, options->origin, text.original, schema});
  if (rules.is_unit) {
    WEIR_CO_TRY(sql::Outline outline, co_await outline_on_pool(&context->query_pool, kDdlLockHolder, text.original, {}));
    text.creates = std::move(outline.creates);
    add_names_in_schema(schema, text.creates);
  }
  text.rest = without_unit(store->objects(), text.unit.name, text.author.name, text.creates);
  WEIR_CO_CHECK(check_load_mode(text, rules.load));
  for (const ObjectEntry& entry : text.rest.removed) known.remove(entry.name);
  Result<sql::ResolvedText> resolved = fail(ErrorCode::kCancelled);
  const auto resolve = [&] { resolved = sql::resolve_names(text.original, known, rules, true); };
  WEIR_CO_CHECK(co_await context->query_pool.parse(kDdlLockHolder, text.original, resolve, options->request->stop.token()));
  WEIR_CO_TRY(text.resolved, std::move(resolved));
  co_return text;
}

}  // namespace weir::engine
