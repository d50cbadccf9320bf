#include "weir/engine/query/read_select.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/sql/optimizer/steps.h"
#include "weir/sql/planner/columns.h"

namespace weir::engine {

Result<sql::SelectRows> select_rows_of(const streams::View& view, const Engine::ReadQuery& query) {
  const streams::ViewLayout layout = view.layout();
  const columnar::Schema& schema = *layout.schema;
  sql::SelectRows select{.plan = sql::leaf(streams::PlanNode::Kind::kView, query.view, layout.schema),
                         .names = sql::names_of_fields(schema),
                         .is_ordered = !query.order.empty() || view.row_table().spilled_bytes() == 0,
                         .limit = query.limit};
  const auto column_named = [&](const std::string& name) -> Result<size_t> {
    if (const std::optional<size_t> column = schema.find(name)) return *column;
    return fail(ErrorCode::kInvalidArgument, fmt::format("view \"{}\" has no column \"{}\"; available columns: {}", query.view,
                                                         name, fmt::join(select.names, ", ")));
  };
  if (query.equals.size() > sql::kConditionsMax) return fail(ErrorCode::kInvalidArgument, "too many filters");
  std::vector<columnar::ExpressionPtr> conditions;
  for (const auto& [name, text] : query.equals) {
    WEIR_TRY(const size_t column, column_named(name));
    const Result<columnar::ExpressionPtr> value =
        columnar::make_cast(columnar::make_literal({columnar::Type{}, text}), schema.fields[column].type);
    if (!value) return fail(value.error().within(name));
    WEIR_TRY(conditions.emplace_back(), columnar::make_call("=", {sql::column_of(schema, column), *value}));
  }
  if (!conditions.empty()) select.plan = sql::filtered(select.plan, conditions);

  const auto sort_by = [&](size_t column, bool is_descending) {
    if (std::ranges::find(select.order, column, &sql::SelectRows::Order::column) == select.order.end())
      select.order.push_back({column, {is_descending, is_descending}});
  };
  for (const auto& [name, is_descending] : query.order) {
    WEIR_TRY(const size_t column, column_named(name));
    sort_by(column, is_descending);
  }
  for (const size_t column : layout.key) sort_by(column, false);
  for (size_t column = 0; layout.key.empty() && column < schema.fields.size(); ++column) sort_by(column, false);
  return select;
}

}  // namespace weir::engine
