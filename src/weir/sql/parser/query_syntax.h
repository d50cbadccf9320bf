// The syntax tree of expressions and queries. Statements are in syntax.h.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "weir/sql/parser/source_text.h"

namespace weir::sql {

inline constexpr uint32_t kDepthMax = 200;
// The prefix that makes a relation name refer to a topic.
inline constexpr std::string_view kTopicsSchema = "topics.";

struct Identifier {
  std::string text;
  Span at;
  bool is_quoted = false;
  // For the names of objects. `text` then begins with the schema and a dot, unless the schema is public.
  bool is_qualified = false;
  uint32_t schema_bytes = 0;

  std::string_view schema() const { return std::string_view(text).substr(0, schema_bytes); }
  std::string_view bare() const { return std::string_view(text).substr(schema_bytes == 0 ? 0 : schema_bytes + 1); }
};

// A place where a statement names an object. See SourceText::names().
struct NameUse {
  enum class Role : uint8_t { kRead, kChanged, kCalled };
  Identifier name;
  Role role = Role::kRead;
};

// A type such as numeric(10,2). `name` is lowercase with single spaces ("double precision"); `parameters` are as written.
struct TypeName {
  std::string name;
  std::vector<std::string> parameters;
  Span at;
  bool is_array = false;
};

struct Expr;
using ExprPtr = std::unique_ptr<Expr>;
struct OrderItem;
struct WindowSpec;
struct Select;

// An expression. `words` holds its names, operators or literal text, depending on `kind`.
struct Expr {
  enum class Kind : uint8_t {
    kName,  // words: a column, optionally qualified
    kStar,  // *, or words.*; with has_last it includes the row ID of a table
    kNull,
    kBoolean,    // words[0]: true, false
    kNumber,     // words[0]
    kString,     // words[0]
    kParameter,  // words[0]: its number
    kCast,       // operands[0] as `type`; has_last for a form of its modifiers that is new in planner version 7
    kInfix,      // operands joined by the operators in `words`, left-associative
    kPrefix,     // words[0] before operands[0]; for an argument, "variadic", or "=>" and a name
    kAnd,
    kOr,
    kNot,
    kIs,            // words[0]: null, true, false, unknown
    kDistinct,      // IS DISTINCT FROM
    kLike,          // words[0]: like, ilike, similar; operands: value, pattern, optional escape character
    kBetween,       // value, low, high; has_last for SYMMETRIC
    kIn,            // value, then the list
    kCase,          // operands: the test value if has_test_value(), then WHEN/THEN pairs, then the ELSE result if has_last
    kCall,          // words: the function name
    kQuantified,    // words[0]: the operator; operands: value, array
    kField,         // words[0]: a field of operands[0]
    kRow,           // (a, b): in comparisons and grouping sets only
    kGroupingSets,  // in GROUP BY only; words[0]: sets, rollup, cube
    // Subqueries:
    kQuery,       // a scalar subquery
    kExists,      // EXISTS (query)
    kInQuery,     // value IN (query), = ANY (query), <> ALL (query)
    kArrayQuery,  // ARRAY(SELECT ...)
  };

  bool is_try_cast() const { return kind == Kind::kCast && has_first; }
  bool has_test_value() const { return kind == Kind::kCase && has_first; }           // CASE x WHEN ...
  bool is_star_call() const { return kind == Kind::kCall && has_first; }             // f(*)
  bool compares_with_all() const { return kind == Kind::kQuantified && has_first; }  // ALL (array), not ANY (array)
  bool is_default() const { return kind == Kind::kNull && has_first; }               // SET column = DEFAULT
  // No relation in FROM has the schema and the name that precede the column or the star (names/column_schemas.h).
  bool has_unknown_schema() const { return (kind == Kind::kName || kind == Kind::kStar) && has_first; }

  Kind kind = Kind::kNull;
  bool is_negated = false;  // NOT IN, IS NOT NULL
  bool is_distinct = false;
  bool has_first = false;  // read only through the functions above
  bool has_last = false;   // the meaning depends on `kind`; see above
  uint32_t depth = 1;
  Span at;  // the whole expression
  std::vector<Identifier> words;
  std::vector<ExprPtr> operands;
  ExprPtr filter;                    // the FILTER clause of an aggregate
  std::vector<OrderItem> order;      // the ORDER BY of an aggregate, inside its parentheses or in WITHIN GROUP
  std::shared_ptr<WindowSpec> over;  // the OVER clause of a window function
  std::shared_ptr<Select> query;     // shared_ptr, because Select is incomplete here
  TypeName type;
};

struct OrderItem {
  ExprPtr value;
  bool is_descending = false;
  std::optional<bool> has_nulls_first;
};

// OVER (PARTITION BY ... ORDER BY ... ROWS BETWEEN ... AND ...)
struct WindowSpec {
  std::vector<ExprPtr> partition;
  std::vector<OrderItem> order;
  // The frame clause. The members have the same meaning as in streams::RankFunction::Frame.
  bool has_frame = false;
  bool counts_rows = false;
  std::optional<int64_t> begin;
  std::optional<int64_t> end;
  // RANGE with an offset: the expression before PRECEDING or FOLLOWING. `begin` or `end` is then -1 or 1, respectively.
  ExprPtr begin_offset;
  ExprPtr end_offset;
  Span at;
};

struct Join;
struct MatchRecognizeClause;  // match_syntax.h
enum class WindowFunction : uint8_t { kTumble, kHop, kCumulate, kSession };

// An item of FROM. If none of the first four members is set, the query has no FROM and reads one row without columns.
struct Relation {
  Identifier name;
  std::unique_ptr<Select> query;
  ExprPtr function;            // unnest(...), generate_series(...): one row per element
  std::shared_ptr<Join> join;  // shared_ptr, because Join is incomplete here
  bool has_ordinal = false;    // WITH ORDINALITY
  bool is_lateral = false;
  WindowFunction window_function = WindowFunction::kTumble;
  ExprPtr window;                  // the window size; SESSION: the gap
  ExprPtr slide;                   // HOP: the interval between window starts; CUMULATE: the step
  std::vector<ExprPtr> alignment;  // of the windows: a time zone, an offset, or both
  ExprPtr as_of;                   // AS OF, or FOR SYSTEM_TIME AS OF
  bool is_system_time = false;     // FOR SYSTEM_TIME was written
  Identifier time_column;
  std::shared_ptr<MatchRecognizeClause> match;  // applies before the alias
  std::optional<Identifier> alias;
  std::vector<Identifier> column_names;                    // alias (name, ...)
  std::vector<Identifier> excluded;                        // name EXCLUDING COLUMNS (name, ...)
  std::vector<std::pair<Identifier, Identifier>> renamed;  // then RENAMING COLUMNS (name AS alias, ...)
  uint32_t column_clauses_end = 0;                         // of these two clauses, or else of the name
  Span at;
};

enum class JoinKind : uint8_t { kInner, kLeft, kRight, kFull };
struct Join {
  Relation left;
  Relation right;
  JoinKind kind = JoinKind::kInner;
  ExprPtr condition;                      // ON; null if absent
  std::vector<Identifier> using_columns;  // USING
  bool is_natural = false;
  bool is_as_of = false;       // ASOF JOIN
  bool is_comma_join = false;  // a comma, not JOIN
  Span at;                     // the JOIN keyword
};

struct SelectItem {
  ExprPtr value;
  std::optional<Identifier> name;  // AS
};

// WITH name (column, ...) AS (query).
struct NamedQuery {
  Identifier name;
  std::vector<Identifier> column_names;
  std::unique_ptr<Select> query;
  std::optional<Span> recursive_at = {};  // the keyword RECURSIVE; `query` is then the non-recursive term
};

enum class SetOperation : uint8_t { kUnion, kIntersect, kExcept };
// One branch of a set operation: SELECT ... UNION SELECT ...
struct SetPart {
  SetOperation operation = SetOperation::kUnion;  // combines it with the preceding branches; unused in the first
  bool is_all = false;
  std::unique_ptr<Select> query;
  Span at;  // the operator keyword
};

// A query: SELECT, VALUES or a set operation, with its WITH, ORDER BY and LIMIT clauses.
struct Select {
  std::vector<NamedQuery> with;
  std::vector<SetPart> parts;              // the branches of a set operation; if set, `rows` through `having` are unused
  std::vector<std::vector<ExprPtr>> rows;  // VALUES; if set, `is_distinct` through `having` are unused
  bool is_distinct = false;
  std::vector<ExprPtr> distinct_on;
  std::vector<SelectItem> items;
  Relation from;
  ExprPtr where;
  std::vector<ExprPtr> group_by;
  ExprPtr having;

  std::vector<OrderItem> order;
  ExprPtr limit;   // null for all rows
  ExprPtr offset;  // null for no offset
  Span order_at;   // the first ORDER BY, LIMIT or OFFSET keyword
  Span at;
};

}  // namespace weir::sql
