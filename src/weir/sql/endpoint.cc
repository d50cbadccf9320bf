#include "weir/sql/endpoint.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/sql/statement_rewrite.h"

namespace weir::sql {
namespace {

// Empty if there is none. A whole row, as in to_jsonb(t), can gain a column without a change of the result's own columns.
std::string newly_returned_column(const Catalog& before, const Catalog& after, const Object& old, const Object& next) {
  for (const columnar::Field& column : next.endpoint->columns.fields) {
    if (!old.endpoint->columns.find(column.name)) return column.name;
  }
  for (const std::string& name : next.reads) {
    const ObjectPtr from = before.find(name);
    const ObjectPtr to = after.find(name);
    if (next.endpoint->columns.fields.empty() || from == nullptr || to == nullptr || from->plan == nullptr || to->plan == nullptr)
      continue;
    for (const columnar::Field& column : to->plan->schema->fields) {
      if (!from->plan->schema->find(column.name) && with_excluded_columns(next.text, name, {column.name}) != next.text)
        return column.name;
    }
  }
  return "";
}

}  // namespace

std::string Endpoint::text_for(std::span<const columnar::Value> values) const {
  std::string text;
  for (const Piece& piece : pieces) {
    std::string value = fmt::format("${}", piece.parameter + 1);
    if (piece.is_inlined) {
      const auto* const number = std::get_if<int64_t>(&values[piece.parameter].datum);
      value = number == nullptr ? "NULL" : std::to_string(*number);
    }
    text += fmt::format("{} (CAST({} AS {}))", piece.text, value, name_of(parameters[piece.parameter].type));
  }
  return text + last_piece;
}

std::vector<columnar::Type> Endpoint::parameter_types() const {
  std::vector<columnar::Type> types(parameters.size());
  std::ranges::transform(parameters, types.begin(), &Parameter::type);
  return types;
}

Result<void> check_endpoint_columns(const Catalog& before, const Catalog& after,
                                    const std::set<std::string, std::less<>>& defined) {
  for (const auto& [name, object] : after.all()) {
    const ObjectPtr old = object->endpoint == nullptr ? nullptr : before.find(name);
    if (old == nullptr || old->endpoint == nullptr || old->text != object->text) continue;
    const std::vector<std::string>& from = old->endpoint->positional_columns;
    const std::vector<std::string>& to = object->endpoint->positional_columns;
    for (size_t i = 0; i < std::min(from.size(), to.size()); ++i) {
      // Two names that the other version lacks are those of a renamed column.
      if (from[i] == to[i] || (!std::ranges::contains(to, from[i]) && !std::ranges::contains(from, to[i]))) continue;
      return fail(SqlState::kDependentObjectsStillExist,
                  fmt::format("endpoint \"{}\" would insert into column \"{}\" instead of \"{}\"; list the columns in its INSERT",
                              name, to[i], from[i]));
    }
    const std::string added = defined.contains(name) ? "" : newly_returned_column(before, after, *old, *object);
    if (!added.empty())
      return fail(SqlState::kDependentObjectsStillExist,
                  fmt::format("endpoint \"{}\" would also return column \"{}\"; list its columns instead of *", name, added));
  }
  return {};
}

}  // namespace weir::sql
