#include "weir/sql/resolution.h"

#include <fmt/core.h>

#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/parser/grammar.h"

namespace weir::sql {

std::shared_ptr<Resolutions> stored_resolutions(const std::string& statement, ResolutionPtr resolution) {
  if (resolution == nullptr) return nullptr;
  auto resolutions = std::make_shared<Resolutions>();
  resolutions->is_stored = true;
  resolutions->known[{statement, false}] = std::move(resolution);
  return resolutions;
}

Result<ResolutionPtr> resolved(const StatementContext& context, ResolveRequest request) {
  Resolutions* const resolutions = context.catalog.resolutions().get();
  const Span at = request.at;
  const std::string summary = fmt::format("the columns that \"{}\" reads are not known without a server", request.object);
  if (resolutions != nullptr) {
    request.statement = context.text.at(context.at);
    request.is_refresh = context.is_refresh;
    const auto found = resolutions->known.find({request.statement, request.is_refresh});
    if (found != resolutions->known.end()) return found->second;
    resolutions->pending = std::make_unique<ResolveRequest>(std::move(request));
  }
  return context.text.error_at(at, SqlState::kObjectNotInPrerequisiteState, summary, "declare a source with a column list");
}

Result<std::vector<ColumnDeclaration>> declarations_of(const ResolvedRelation& relation, Span at) {
  std::vector<ColumnDeclaration> columns;
  for (const ResolvedColumn& column : relation.columns) {
    const SourceText text(column.type);
    TokenStream in(text);
    Result<TypeName> type = parse_type_name(in);
    if (!type) return fail(without_position(type.error()).within(fmt::format("column \"{}\"", column.name)));
    type->at = at;
    columns.push_back({.name = {column.name, at, true}, .type = std::move(*type)});
  }
  return columns;
}

}  // namespace weir::sql
