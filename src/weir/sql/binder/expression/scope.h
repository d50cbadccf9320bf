// The columns that the names in a query can refer to: those of all relations in FROM.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/expression/collection.h"
#include "weir/columnar/expression/expression.h"
#include "weir/sql/parser/source_text.h"
#include "weir/sql/parser/syntax.h"

namespace weir::sql {

// A hidden column that is NULL if an outer join has found no row of its relation.
inline constexpr std::string_view kRowMarkerColumn = "?present?";

// The primary key of a table determines its other columns.
enum class PrimaryKeyRole : uint8_t { kNone, kKey, kDependent };

// PostgreSQL's types oid, name and name[], which are computed as bigint, text and text[].
enum class CatalogType : uint8_t { kNone, kOid, kName, kNames };

struct ScopeColumn {
  std::string relation;  // the qualifier; empty if it has none
  std::string name;
  size_t column = 0;                // the index in the schema
  bool is_visible = true;           // included in *
  bool requires_qualifier = false;  // the unqualified name refers to the merged column of USING
  bool is_outer = false;            // belongs to an enclosing query; the query's own columns take precedence
  bool may_lack_row = false;        // its relation is on the nullable side of an outer join
  bool is_whole_row = false;        // the result of a function that returns a single column
  bool is_synonym = false;          // PostgreSQL's name for the previous column; the query's other columns take precedence
  PrimaryKeyRole key_role = PrimaryKeyRole::kNone;
  std::optional<columnar::TypeKind> merged_kind = {};  // of a column of USING, if it is wider than the type in the schema
  CatalogType catalog_type = CatalogType::kNone;
};

struct Scope {
  columnar::SchemaPtr schema;
  std::vector<ScopeColumn> columns;                   // in the order of *
  std::vector<std::string_view> output_aliases = {};  // the names that the select list defines; only for hints
  bool is_topic_log = false;                          // the rows are the records of a topic
  // The order of the only relation, or of a lateral one at the end, which begins at `first_ordered_column`.
  std::vector<columnar::SortKey> order = {};
  size_t first_ordered_column = 0;
  bool is_direct_topic = false;  // the relation is topics.NAME; only for hints

  // A scope without columns.
  static Scope empty();
  // The columns of `schema`, of which * includes the first `visible`.
  static Scope of(std::string relation, columnar::SchemaPtr schema, size_t visible);

  // Returns nullopt if no column matches. Fails if the name is ambiguous.
  Result<std::optional<size_t>> find(const SourceText& text, const Expr& name) const;
  // ScopeColumn::merged_kind of a name that `find` has resolved.
  std::optional<columnar::TypeKind> merged_kind(const Expr& name) const;
  // The error for a name that `find` did not resolve, with a hint.
  std::unexpected<Error> missing_column(const SourceText& text, const Expr& name) const;
  std::vector<std::string_view> relations() const;  // without duplicates
};

// Recognizes a column, array_agg() of one, and a cast.
CatalogType catalog_type_of(const SourceText& text, const Scope& scope, const Expr& expr);

// The error for a name with Expr::has_unknown_schema(), if the scope has a relation named `relation`.
std::unexpected<Error> wrong_schema_error(const SourceText& text, Span at, std::string_view relation);

// Returns a hint for the unknown name `target`: the most similar of `names`, or a list of `names` if none is similar.
std::string suggest_names(std::string_view target, std::vector<std::string_view> names);

}  // namespace weir::sql
