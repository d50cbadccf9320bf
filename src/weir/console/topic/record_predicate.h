// An operand of AND, OR or NOT in the condition of a record search. Records have no common schema, so it is bound once for each
// combination of JSON types that its fields have. Pure.
//
// Owner: RecordFilter. The constructor arguments must outlive it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/columnar/expression/expression.h"
#include "weir/console/topic/record_fields.h"
#include "weir/sql/parser/syntax.h"
#include "weir/sql/planner/key_condition.h"

namespace weir::console {

struct FieldReference {
  std::vector<std::string> path;
  sql::Span at;
  std::optional<std::string> header = {};  // NAME in _headers->>'NAME', where `path` is _headers
};

class RecordPredicate {
 public:
  // Replaces each name in `expr` with its index in fields().
  RecordPredicate(const sql::SourceText& text, sql::Expr& expr) : text_(text), expr_(expr) { number_fields(expr); }

  const std::vector<FieldReference>& fields() const { return fields_; }
  // Fails if the predicate is invalid for fields of any type.
  Result<void> check();
  // Its comparisons of the partition, the offset and the timestamp, as columns of `source`.
  sql::KeyCondition key_condition(const columnar::Schema& source) const;
  // Nullopt is NULL. With repeated headers, it is true if it is true for any of their values.
  Result<std::optional<bool>> evaluate(RecordFields& record);

 private:
  using Kinds = std::vector<FieldValue::Kind>;
  struct Bound {
    columnar::ExpressionPtr expression;
    columnar::SchemaPtr input;
  };

  void number_fields(sql::Expr& expr, const std::optional<std::string>& header = {});
  Result<std::optional<bool>> evaluate_with(const std::vector<const FieldValue*>& values);
  Result<Bound> bind(const Kinds& kinds, bool has_typed_input = false) const;
  const Result<Bound>& bound_for(const Kinds& kinds);

  const sql::SourceText& text_;
  const sql::Expr& expr_;
  std::vector<FieldReference> fields_;
  std::map<Kinds, Result<Bound>> bound_;
};

}  // namespace weir::console
