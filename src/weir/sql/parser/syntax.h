// What the person wrote, as a tree: the parser makes it, the binder gives it meaning. Values; nothing is checked against a
// catalog.
//
// Holds    - depth of a term <= kDepthMax, so that it can be walked by recursion
//          - operators of one precedence that follow one another (a + b - c) are one term with many operands, however many
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "weir/sql/parser/source_text.h"

namespace weir::sql {

inline constexpr uint32_t kDepthMax = 200;
// What stands before the name of a topic where a relation is expected.
inline constexpr std::string_view kTopicsSchema = "topics.";

struct Identifier {
  std::string text;
  Span at;
  bool is_quoted = false;
};

// "numeric(10,2)": `name` is in lower case and of one spelling ("double precision"), `parameters` as written.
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

// An expression.
struct Expr {
  enum class Kind : uint8_t {
    kName,  // words: a column, perhaps with its relation
    kStar,  // *, or words.*
    kNull,
    kBoolean,    // words[0]: true, false
    kNumber,     // words[0]
    kString,     // words[0]
    kParameter,  // words[0]: its number
    kCast,       // operands[0] as `type`
    kInfix,      // operands joined by `words`, from the left
    kPrefix,     // words[0] before operands[0]
    kAnd,
    kOr,
    kNot,
    kIs,          // words[0]: null, true, false, unknown
    kDistinct,    // IS DISTINCT FROM
    kLike,        // words[0]: like, ilike; operands: value, pattern and perhaps the escape character
    kBetween,     // value, low, high
    kIn,          // value, then the list
    kCase,        // operands: with has_first the value, then condition and result in turn, with has_last what ELSE says
    kCall,        // words: the function's name; has_first: *
    kQuantified,  // words[0]: the comparison; value, array; has_first: ALL, not ANY
    kField,       // words[0]: of the value
    kRow,         // (a, b): in comparisons only
    // With a query of its own:
    kQuery,       // its one value
    kExists,      // whether it has a row
    kInQuery,     // whether the value is in it
    kArrayQuery,  // ARRAY(SELECT ...)
  };
  Kind kind = Kind::kNull;
  bool is_negated = false;  // NOT IN, IS NOT NULL
  bool is_distinct = false;
  bool has_first = false;
  bool has_last = false;
  uint32_t depth = 1;
  Span at;  // the whole
  std::vector<Identifier> words;
  std::vector<ExprPtr> operands;
  ExprPtr filter;                    // of an aggregate
  std::vector<OrderItem> order;      // of an aggregate, within its parentheses or in WITHIN GROUP
  std::shared_ptr<WindowSpec> over;  // of a window function
  std::shared_ptr<Select> query;     // shared, since Select is known later only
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
  // As streams::RankFunction::Frame.
  bool has_frame = false;
  bool counts_rows = false;
  std::optional<int64_t> begin;
  std::optional<int64_t> end;
  Span at;
};

struct Join;

// Something behind FROM. Neither of the first four: there is no FROM, which is one row without columns.
struct Relation {
  Identifier name;
  std::unique_ptr<Select> query;
  ExprPtr function;            // unnest(...), generate_series(...): a row for each element
  std::shared_ptr<Join> join;  // shared, since Join is known later only
  bool has_ordinal = false;    // WITH ORDINALITY
  ExprPtr window;              // TUMBLE, HOP: its length
  ExprPtr slide;               // HOP: how often one begins
  Identifier time_column;
  std::optional<Identifier> alias;
  std::vector<Identifier> column_names;  // alias (name, ...)
  Span at;
};

enum class JoinKind : uint8_t { kInner, kLeft, kRight, kFull };
struct Join {
  Relation left;
  Relation right;
  JoinKind kind = JoinKind::kInner;
  ExprPtr condition;                      // ON; null: every pair
  std::vector<Identifier> using_columns;  // USING
  bool is_natural = false;
  bool is_comma_join = false;  // a comma, not JOIN
  Span at;                     // of the word JOIN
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
};

enum class SetOperation : uint8_t { kUnion, kIntersect, kExcept };
// One query of several: SELECT ... UNION SELECT ...
struct SetPart {
  SetOperation operation = SetOperation::kUnion;  // with those before it; of no matter for the first
  bool is_all = false;
  std::unique_ptr<Select> query;
  Span at;  // of the word
};

// A query: SELECT, VALUES, or several put together, with what stands around it.
struct Select {
  std::vector<NamedQuery> with;
  std::vector<SetPart> parts;              // then it has none of what follows up to `order`
  std::vector<std::vector<ExprPtr>> rows;  // VALUES; likewise
  bool is_distinct = false;
  std::vector<ExprPtr> distinct_on;
  std::vector<SelectItem> items;
  Relation from;
  ExprPtr where;
  std::vector<ExprPtr> group_by;
  ExprPtr having;

  std::vector<OrderItem> order;
  ExprPtr limit;   // null: all rows
  ExprPtr offset;  // null: from the first
  Span order_at;   // of the first word of these three
  Span at;
};

struct ColumnDeclaration {
  Identifier name;
  TypeName type;
  // Of a table.
  bool is_required = false;       // NOT NULL
  std::string default_text = {};  // DEFAULT: the expression as typed
};
struct Option {
  Identifier name;
  Identifier value;
};

// What CREATE does when the name is taken.
enum class CreateMode : uint8_t { kPlain, kIfNotExists, kOrReplace };

struct CreateSourceStatement {
  Identifier name;
  std::vector<ColumnDeclaration> columns;
  std::optional<Identifier> watermark;  // the column of event time
  ExprPtr watermark_value;
  std::vector<Option> options;
  Span options_at;
  CreateMode creation = CreateMode::kPlain;
};
struct CreateTableStatement {
  Identifier name;
  std::vector<ColumnDeclaration> columns;
  std::vector<Identifier> key;
  std::vector<Option> options;
  Span options_at;
  CreateMode creation = CreateMode::kPlain;
};
// A query that is asked once.
struct SelectStatement {
  Select query;
};
struct InsertStatement {
  Identifier table;
  std::vector<Identifier> columns;         // none: all, in their order
  std::vector<std::vector<ExprPtr>> rows;  // VALUES; null: DEFAULT
  std::optional<SelectStatement> query;    // instead of them
};
// UPDATE, and DELETE, which sets nothing.
struct UpdateStatement {
  Identifier table;
  std::vector<Identifier> columns;  // that are set
  SelectStatement query;            // their values, then the rows' columns, of the rows that WHERE chooses
  bool is_deletion = false;
};
struct CreateViewStatement {
  Identifier name;
  Select query;
  bool is_materialized = false;
  CreateMode creation = CreateMode::kPlain;
};
struct CreateSinkStatement {
  Identifier name;
  Select query;  // FROM relation is SELECT * FROM it
  std::vector<Option> options;
  Span options_at;
  CreateMode creation = CreateMode::kPlain;
};
struct NotificationCall {
  Identifier channel;  // email, webhook
  std::vector<Option> arguments;
};
struct CreateAlertStatement {
  Identifier name;
  Select query;
  std::optional<std::vector<Identifier>> key;
  std::optional<Identifier> delay;
  std::optional<Identifier> cooldown;
  std::vector<NotificationCall> notifications;
  CreateMode creation = CreateMode::kPlain;
};
struct DropStatement {
  std::string kind;  // "source", "table", "view", "materialized view", "alert", "sink"
  std::vector<Identifier> names;
  bool if_exists = false;
  bool is_cascade = false;
};
// ALTER ... OWNER TO, REASSIGN OWNED BY. An empty name of a user is whoever asks.
struct OwnerStatement {
  std::string kind;  // as in DropStatement; empty: what the users `from` own
  std::vector<Identifier> names;
  bool if_exists = false;
  std::vector<std::string> from;
  std::string to;
};
// ALTER ... PAUSE, ALTER ... RESUME
struct PauseStatement {
  std::string kind;  // as in DropStatement
  Identifier name;
  bool if_exists = false;
  bool is_resume = false;
};
struct ShowStatement {
  std::string kind;  // as in DropStatement; empty: of `name`
  Identifier name;
  bool is_description = false;  // DESCRIBE, not SHOW CREATE
};
struct ExplainOptions {
  bool is_verbose = false;
  bool has_costs = false;  // COSTS was asked for
  bool is_json = false;
};
struct Statement {
  Span at;                    // without the semicolon
  bool is_explained = false;  // EXPLAIN before it; a query alone is then a view without a name
  std::variant<SelectStatement, CreateSourceStatement, CreateViewStatement, CreateAlertStatement, DropStatement, ShowStatement,
               CreateTableStatement, InsertStatement, UpdateStatement, CreateSinkStatement, OwnerStatement, PauseStatement>
      what;
  ExplainOptions explain;
};

}  // namespace weir::sql
