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

struct Word {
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

struct Term;
using TermPtr = std::unique_ptr<Term>;
struct OrderItem;
struct WindowSpec;
struct Select;

// An expression.
struct Term {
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
  std::vector<Word> words;
  std::vector<TermPtr> operands;
  TermPtr filter;                    // of an aggregate
  std::vector<OrderItem> order;      // of an aggregate, within its parentheses or in WITHIN GROUP
  std::shared_ptr<WindowSpec> over;  // of a window function
  std::shared_ptr<Select> query;     // shared, since Select is known later only
  TypeName type;
};

struct OrderItem {
  TermPtr value;
  bool is_descending = false;
  std::optional<bool> has_nulls_first;
};

// OVER (PARTITION BY ... ORDER BY ... ROWS BETWEEN ... AND ...)
struct WindowSpec {
  std::vector<TermPtr> partition;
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
  Word name;
  std::unique_ptr<Select> query;
  TermPtr function;            // unnest(...), generate_series(...): a row for each element
  std::shared_ptr<Join> join;  // shared, since Join is known later only
  bool has_ordinal = false;    // WITH ORDINALITY
  TermPtr window;              // TUMBLE, HOP: its length
  TermPtr slide;               // HOP: how often one begins
  Word time_column;
  std::optional<Word> alias;
  std::vector<Word> column_names;  // alias (name, ...)
  Span at;
};

enum class JoinKind : uint8_t { kInner, kLeft, kRight, kFull };
struct Join {
  Relation left;
  Relation right;
  JoinKind kind = JoinKind::kInner;
  TermPtr condition;        // ON; null: every pair
  std::vector<Word> equal;  // USING
  bool is_natural = false;
  bool is_listed = false;  // a comma, not JOIN
  Span at;                 // of the word JOIN
};

struct SelectItem {
  TermPtr value;
  std::optional<Word> name;  // AS
};

// WITH name (column, ...) AS (query).
struct NamedQuery {
  Word name;
  std::vector<Word> column_names;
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
  std::vector<std::vector<TermPtr>> rows;  // VALUES; likewise
  bool is_distinct = false;
  std::vector<TermPtr> distinct_on;
  std::vector<SelectItem> items;
  Relation from;
  TermPtr where;
  std::vector<TermPtr> group_by;
  TermPtr having;

  std::vector<OrderItem> order;
  TermPtr limit;   // null: all rows
  TermPtr offset;  // null: from the first
  Span order_at;   // of the first word of these three
  Span at;
};

struct ColumnDeclaration {
  Word name;
  TypeName type;
  // Of a table.
  bool is_required = false;    // NOT NULL
  std::string otherwise = {};  // DEFAULT: the expression as typed
};
struct Option {
  Word name;
  Word value;
};

// What CREATE does when the name is taken.
enum class Creation : uint8_t { kOnce, kUnlessExists, kReplacing };

struct CreateSourceStatement {
  Word name;
  std::vector<ColumnDeclaration> columns;
  std::optional<Word> watermark;  // the column of event time
  TermPtr watermark_value;
  std::vector<Option> options;
  Span options_at;
  Creation creation = Creation::kOnce;
};
struct CreateTableStatement {
  Word name;
  std::vector<ColumnDeclaration> columns;
  std::vector<Word> key;
  std::vector<Option> options;
  Span options_at;
  Creation creation = Creation::kOnce;
};
// A query that is asked once.
struct SelectStatement {
  Select query;
};
struct InsertStatement {
  Word table;
  std::vector<Word> columns;               // none: all, in their order
  std::vector<std::vector<TermPtr>> rows;  // VALUES; null: DEFAULT
  std::optional<SelectStatement> query;    // instead of them
};
// UPDATE, and DELETE, which sets nothing.
struct UpdateStatement {
  Word table;
  std::vector<Word> columns;  // that are set
  SelectStatement query;      // their values, then the rows' columns, of the rows that WHERE chooses
  bool is_deletion = false;
};
struct CreateViewStatement {
  Word name;
  Select query;
  bool is_materialized = false;
  Creation creation = Creation::kOnce;
};
struct CreateSinkStatement {
  Word name;
  Select query;  // FROM relation is SELECT * FROM it
  std::vector<Option> options;
  Span options_at;
  Creation creation = Creation::kOnce;
};
struct NotificationCall {
  Word channel;  // email, webhook
  std::vector<Option> arguments;
};
struct CreateAlertStatement {
  Word name;
  Select query;
  std::optional<std::vector<Word>> key;
  std::optional<Word> delay;
  std::optional<Word> cooldown;
  std::vector<NotificationCall> notifications;
  Creation creation = Creation::kOnce;
};
struct DropStatement {
  std::string kind;  // "source", "table", "view", "materialized view", "alert", "sink"
  std::vector<Word> names;
  bool if_exists = false;
  bool is_cascade = false;
};
// ALTER ... OWNER TO, REASSIGN OWNED BY. An empty name of a user is whoever asks.
struct OwnerStatement {
  std::string kind;  // as in DropStatement; empty: what the users `from` own
  std::vector<Word> names;
  bool if_exists = false;
  std::vector<std::string> from;
  std::string to;
};
// ALTER ... PAUSE, ALTER ... RESUME
struct PauseStatement {
  std::string kind;  // as in DropStatement
  Word name;
  bool if_exists = false;
  bool is_resume = false;
};
struct ShowStatement {
  std::string kind;  // as in DropStatement; empty: of `name`
  Word name;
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
