// CREATE OR REPLACE: the objects that depend on the old definition must be valid with the new one.
#include <algorithm>

#include <fmt/format.h>

#include "weir/columnar/value_limit.h"
#include "weir/sql/binder/statements.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/planner/planning_budget.h"

namespace weir::sql {

ObjectPtr object_of(const Prepared& prepared) {
  if (const auto* source = std::get_if<CreateSource>(&prepared.what)) return source->object;
  if (const auto* view = std::get_if<CreateView>(&prepared.what)) return view->object;
  if (const auto* view = std::get_if<CreateMaterializedView>(&prepared.what)) return view->object;
  if (const auto* alert = std::get_if<CreateAlert>(&prepared.what)) return alert->object;
  if (const auto* sink = std::get_if<CreateSink>(&prepared.what)) return sink->object;
  if (const auto* index = std::get_if<CreateIndex>(&prepared.what)) return index->object;
  return nullptr;
}

Result<void> replace(const StatementContext& context, const ObjectPtr& object, Catalog& catalog) {
  const std::vector<std::string> readers = catalog.dependents(object->name);
  for (const std::string& read : object->reads) {
    if (read != object->name && std::ranges::find(readers, read) == readers.end()) continue;
    return context.text.error_at(
        context.at, SqlState::kInvalidObjectDefinition,
        fmt::format("\"{}\" would depend on itself{}", object->name, read == object->name ? "" : " through " + read),
        "drop it first, or choose another name");
  }
  std::vector<std::string> order = catalog.dependency_order();
  std::erase_if(order, [&](const std::string& name) { return std::ranges::find(readers, name) == readers.end(); });
  std::vector<std::string> texts;
  for (const std::string& reader : order) {
    texts.push_back(catalog.find(reader)->text);
    catalog.remove(reader);
  }
  catalog.add(object);
  for (size_t i = 0; i < order.size(); ++i) {
    SourceText text(texts[i]);
    text.set_budget(context.text.budget());
    if (text.budget() != nullptr) text.budget()->begin_statement(texts[i].size());
    const columnar::FoldingScope folding(text.budget() != nullptr ? std::optional(kFoldedBytesMax) : std::nullopt);
    WEIR_TRY(const std::optional<Statement> statement, parse_first_statement(text));
    const StatementContext again{text, catalog, statement->at};
    const Result<Prepared> bound = std::visit([&](const auto& what) { return bind_statement(again, what); }, statement->what);
    if (!bound) {
      const std::string reader = fmt::format("\"{}\" depends on \"{}\" and would become invalid", order[i], object->name);
      return fail(without_position(bound.error()).within(reader).with(SqlState::kDependentObjectsStillExist));
    }
    catalog.add(object_of(*bound));
  }
  return {};
}

}  // namespace weir::sql
