#include "weir/engine/ddl/change_text.h"

#include <algorithm>
#include <utility>

#include "weir/engine/planning.h"
#include "weir/sql/statement_effects.h"

namespace weir::engine {
namespace {

// The role that owns an object which the text replaces. Empty if there is none.
std::string role_of_replaced_objects(const Objects& objects, const ChangeText& text, const std::vector<std::string>& defined,
                                     const std::string& origin) {
  for (const ObjectEntry& entry : objects.file.objects) {
    const auth::Principal owner = auth::Principal::parse(entry.owner);
    if (owner.type != auth::kRole) continue;
    const bool is_of_file = !origin.empty() && entry.origin == origin && entry.unit == text.unit.name;
    if (is_of_file || std::ranges::find(defined, entry.name) != defined.end()) return owner.name;
  }
  return "";
}

// `known` is the catalog that the caller may see.
Task<Result<ChangeText>> read_text_as(EngineContext* context, const ObjectStore* store, ChangeText text, sql::Catalog known,
                                      const ExecuteOptions* options) {
  sql::NameRules rules = sql::name_rules_of(options->uses_session_names ? &options->request->session : nullptr, known.user());
  rules.is_unit = !options->unit.empty();
  text.load = rules.load;
  const std::string schema = rules.load ? rules.load->schema : "";
  text.unit =
      choose_unit(store->objects().file.objects, {text.author.name, options->unit, options->origin, text.original, schema});
  if (rules.is_unit) {
    WEIR_CO_TRY(sql::Outline outline, co_await outline_on_pool(&context->query_pool, kDdlLockHolder, text.original, {}));
    text.creates = std::move(outline.creates);
    add_names_in_schema(schema, text.creates);
  }
  text.rest = without_unit(store->objects(), text.unit.name, text.author.name, text.creates);
  for (const ObjectEntry& entry : text.rest.removed) known.remove(entry.name);
  Result<sql::ResolvedText> resolved = fail(ErrorCode::kCancelled);
  const auto resolve = [&] { resolved = sql::resolve_names(text.original, known, rules, true); };
  WEIR_CO_CHECK(co_await context->query_pool.parse(kDdlLockHolder, text.original, resolve, options->request->stop.token()));
  WEIR_CO_TRY(text.resolved, std::move(resolved));
  co_return text;
}

}  // namespace

Task<Result<ChangeText>> read_change_text(EngineContext* context, const ObjectStore* store, Privileges* privileges,
                                          std::string sql, const ExecuteOptions* options, const auth::Caller* caller) {
  const auto& settings = options->request->session.settings;
  const std::string role = settings.contains("role") ? settings.at("role") : "none";
  WEIR_CO_TRY(Owner author, co_await privileges->author_of(caller, role));
  const sql::Catalog known = co_await privileges->catalog_for(caller);
  ChangeText first{.original = std::move(sql), .author = std::move(author)};
  WEIR_CO_TRY(ChangeText text, co_await read_text_as(context, store, std::move(first), known, options));
  if (role != "none" || known.roles() == nullptr || known.roles()->all.empty()) co_return text;
  std::vector<std::string> defined;
  const auto list = [&] { defined = sql::defined_names(text.resolved.text); };
  WEIR_CO_CHECK(co_await context->query_pool.parse(kDdlLockHolder, text.resolved.text, list, options->request->stop.token()));
  const std::string former = role_of_replaced_objects(store->objects(), text, defined, options->origin);
  if (former.empty()) co_return text;
  // Anybody else who may replace the objects becomes their owner.
  Result<Owner> kept = co_await privileges->author_of(caller, former);
  if (!kept) co_return text;
  ChangeText again{.original = std::move(text.original), .author = std::move(*kept)};
  co_return co_await read_text_as(context, store, std::move(again), known, options);
}

}  // namespace weir::engine
