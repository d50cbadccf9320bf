// What the names in a query may mean: the columns of everything behind FROM.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/expression/expression.h"
#include "weir/sql/parser/source_text.h"
#include "weir/sql/parser/syntax.h"

namespace weir::sql {

struct ScopeColumn {
  std::string relation;  // before the dot; empty: it has no such name
  std::string name;
  size_t column = 0;            // of the schema
  bool is_visible = true;       // * stands for it, too
  bool needs_relation = false;  // the name alone means another one: that of USING
  bool is_outer = false;        // of a query around this one, whose own columns come first
};

struct Scope {
  columnar::SchemaPtr schema;
  std::vector<ScopeColumn> columns;                   // as * shows them
  std::vector<std::string_view> output_aliases = {};  // names that SELECT gives, which only GROUP BY may use: for errors
  bool is_topic_log = false;                          // rows are records of a topic

  // Where no column can be named.
  static Scope empty();
  // The columns of `schema`, the first `shown` of them for *.
  static Scope of(std::string relation, columnar::SchemaPtr schema, size_t visible);

  // None: there is no such column. Errors: there are several.
  Result<std::optional<size_t>> find(const SourceText& text, const Expr& name) const;
  // Why there is none, with what was meant.
  std::unexpected<Error> missing_column(const SourceText& text, const Expr& name) const;
  std::vector<std::string_view> relations() const;  // each once
};

// "nearest: b", "there are a, b, c".
std::string suggest_names(std::string_view wanted, std::vector<std::string_view> names);

}  // namespace weir::sql
