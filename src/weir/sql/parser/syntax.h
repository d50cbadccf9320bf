// The syntax tree, which the parser builds and the binder resolves. These are plain values; nothing has been checked against a
// catalog.
//
// Invariants:
// - The depth of an expression is at most kDepthMax, so it can be walked recursively.
// - A chain of operators of one precedence (a + b - c) is a single expression with any number of operands.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "weir/sql/access_change.h"
#include "weir/sql/parser/query_syntax.h"
#include "weir/sql/version_action.h"

namespace weir::sql {

struct ColumnDeclaration {
  Identifier name;
  TypeName type;
  // For tables only.
  bool is_not_null = false;                // NOT NULL
  std::string default_text = {};           // the DEFAULT expression as written
  bool is_added = false;                   // WHEN MISSING
  std::optional<Identifier> missing = {};  // its value, unless that is NULL
  std::optional<Identifier> field = {};    // FROM FIELD
  Span at = {};
  Span missing_at = {};
  Span field_at = {};
  // For sources only.
  std::vector<ColumnDeclaration> fields = {};  // the fields of a ROW type
  std::shared_ptr<Expr> computed = {};         // AS expression; the type name is empty if it was omitted
};
struct Option {
  Identifier name;
  Identifier value;
};

// The behavior of CREATE if the name is in use.
enum class CreateMode : uint8_t { kPlain, kIfNotExists, kOrReplace };

// WATERMARK FOR column AS value
struct WatermarkClause {
  Identifier column;
  ExprPtr value;
};

struct CreateSourceStatement {
  Identifier name;
  std::vector<ColumnDeclaration> columns;
  std::optional<WatermarkClause> watermark;
  std::vector<Identifier> key;  // PRIMARY KEY
  std::vector<Option> options;
  Span options_at;
  CreateMode creation = CreateMode::kPlain;
};
// A source with a connector, or one of its tables.
struct CreateConnectorStatement {
  Identifier name;
  CreateSourceStatement source;  // without the options of the connector
  std::vector<Option> options;   // of the connector; empty for a table
  std::string parent;            // of a table: the source with the connector
  CreateMode creation = CreateMode::kPlain;
};
struct CreateTableStatement {
  Identifier name;
  std::vector<ColumnDeclaration> columns;
  std::optional<WatermarkClause> watermark;
  std::vector<Identifier> key;
  std::vector<Option> options;
  Span options_at;
  CreateMode creation = CreateMode::kPlain;
  Span key_at = {};           // the column constraint or the table constraint
  std::string key_name = {};  // CONSTRAINT name
};
// ALTER TABLE, for columns and the primary key.
struct AlterTableStatement {
  struct Action {
    enum class Kind : uint8_t { kAddColumn, kDropColumn, kRenameColumn, kSetType, kAddKey, kDropKey };
    Kind kind = Kind::kAddColumn;
    ColumnDeclaration declaration;  // the parts of the column that the action states
    Identifier name;                // the new name of the column, or the name of the constraint
    std::vector<Identifier> key;
    ExprPtr conversion;  // USING
    Span at;
    bool is_optional = false;  // IF [NOT] EXISTS
    bool cascades = false;
  };
  Identifier table;
  bool if_exists = false;
  std::vector<Action> actions;
};
// An ad hoc query.
struct SelectStatement {
  Select query;
};
struct CreateTableAsStatement {
  Identifier name;
  std::vector<Identifier> column_names;
  std::vector<Option> options;
  SelectStatement query;
  bool has_data = true;  // false for WITH NO DATA
  bool if_not_exists = false;
};
// ON CONFLICT [(key) | ON CONSTRAINT constraint] DO NOTHING, or DO UPDATE SET columns = assignments [WHERE ...].
struct ConflictClause {
  std::vector<Identifier> key;
  std::optional<Identifier> constraint;
  std::vector<Identifier> columns;
  std::vector<SelectItem> assignments;
  ExprPtr where;
  Span at;
};
// INSERT, or COPY ... FROM STDIN without its options, which the session reads.
struct InsertStatement {
  Identifier table;
  std::vector<Identifier> columns;         // empty for all columns, in their declared order
  std::vector<std::vector<ExprPtr>> rows;  // VALUES; a null expression is DEFAULT
  std::optional<SelectStatement> query;    // instead of `rows`
  bool is_copy = false;
  std::optional<Identifier> alias = {};
  std::optional<ConflictClause> on_conflict = {};
  std::vector<SelectItem> returning = {};
};
// UPDATE, DELETE or TRUNCATE.
struct UpdateStatement {
  Identifier table;
  std::vector<Identifier> columns;  // the assigned columns; empty for DELETE
  SelectStatement query;            // selects the assigned values, then all columns, of the rows that match WHERE
  bool is_delete = false;
  bool is_truncate = false;  // is_delete is set too
  std::vector<SelectItem> returning = {};
};
struct CreateViewStatement {
  Identifier name;
  Select query;
  std::vector<Option> options;
  std::optional<Span> emit_on_window_close;
  bool is_materialized = false;
  CreateMode creation = CreateMode::kPlain;
  std::vector<Identifier> column_names = {};
  std::optional<Error> clock_error = {};  // a plain view uses the current time where only a query can
};
struct CreateSinkStatement {
  Identifier name;
  Select query;  // FROM relation is stored as SELECT * FROM relation
  std::optional<Span> emit_on_window_close;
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
  std::vector<Option> options;
  std::optional<Span> emit_on_window_close;
  std::optional<std::vector<Identifier>> key;
  std::optional<Identifier> delay;
  std::optional<Identifier> cooldown;
  std::vector<NotificationCall> notifications;
  std::optional<Span> send_resolved;
  std::vector<Identifier> group_by;
  std::optional<Identifier> group_wait;
  std::optional<Identifier> hourly_limit;  // a number as written
  CreateMode creation = CreateMode::kPlain;
  std::vector<Span> delivery_clauses = {};  // NOTIFY, and the clauses that require it
};
struct ColumnValues {
  Identifier column;
  std::vector<Identifier> values;  // constants as text; empty for NULL
};
// ALTER ALERT ... SILENCE; or UNSILENCE, which has neither `duration` nor `until`.
struct SilenceStatement {
  Identifier name;
  bool if_exists = false;
  std::optional<Identifier> duration;
  std::optional<Identifier> until;
  bool withdraws = false;
  std::optional<Identifier> firing;
  bool has_condition = false;
  std::vector<ColumnValues> matches;
  Identifier comment;
};
struct TestAlertStatement {
  Identifier name;
  bool is_resolved = false;
  std::vector<ColumnValues> row;
  std::optional<CreateAlertStatement> unsaved;
};
// BACKTEST ALERT
struct BacktestStatement {
  CreateAlertStatement alert;  // only the name is set for a stored alert; otherwise the name may be empty
  bool is_stored = false;
  ExprPtr since;  // null if omitted, like the next two
  ExprPtr until;
  ExprPtr limit;
  Identifier order_by = {};  // empty if omitted
};
// A variable of a dashboard with its value. The parser replaces :name with a literal.
struct VariableBinding {
  std::string name;
  std::optional<TypeName> type = {};      // nullopt: inferred from each use, as for a quoted literal
  std::optional<std::string> value = {};  // nullopt for NULL
  size_t parameter = 0;                   // of an endpoint: :name becomes the parameter with this number instead
};
struct VariableDeclaration {
  Identifier name;
  std::optional<TypeName> type;
  std::optional<Identifier> default_value;
  std::optional<SelectStatement> query;  // lists the choices
};
struct PanelDeclaration {
  Identifier kind;
  Identifier title;
  std::vector<Option> options;
  std::optional<SelectStatement> query;
};
struct CreateDashboardStatement {
  Identifier name;
  std::vector<Option> options;
  std::vector<VariableDeclaration> variables;
  std::vector<PanelDeclaration> panels;
  CreateMode creation = CreateMode::kPlain;
};
// Where the value of an endpoint's parameter comes from. kRequest is the URL, or a field of the body.
enum class ParameterSource : uint8_t { kRequest, kClaim, kHeader, kField, kBody };
struct ParameterDeclaration {
  Identifier name;
  TypeName type;
  ParameterSource source = ParameterSource::kRequest;
  Identifier source_name;  // of the claim, the header or the field
  bool has_default = false;
  std::optional<Identifier> default_value;  // nullopt for NULL
};
struct CreateEndpointStatement {
  Identifier name;
  std::vector<ParameterDeclaration> parameters;
  std::vector<Option> options;
  std::variant<SelectStatement, InsertStatement> body;
  Span body_at;
  std::vector<Identifier> references;  // each :name in the body, in any order, and possibly repeated
  CreateMode creation = CreateMode::kPlain;
};
struct CreateFunctionStatement {
  Identifier name;                            // with the types of the parameters: net(numeric, integer)
  std::vector<ColumnDeclaration> parameters;  // a name may be empty
  TypeName result;
  Identifier body;  // the text after RETURN, or the string after AS
  bool is_quoted_body = false;
  bool is_strict = false;
  char volatility = 'v';  // as in pg_proc
  CreateMode creation = CreateMode::kPlain;
};
struct CreateIndexStatement {
  Identifier name;  // empty if it was omitted
  Identifier view;
  std::vector<Identifier> columns;
  CreateMode creation = CreateMode::kPlain;
};
struct SubscribeStatement {
  Identifier view;  // empty for a query
  Select query;     // a relation is stored as SELECT * FROM relation
  std::vector<Option> options;
};
struct DropStatement {
  std::string kind;  // "source", "table", "view", "materialized view", "alert", "sink", "schema"
  std::vector<Identifier> names;
  bool if_exists = false;
  bool is_cascade = false;
  bool is_forced = false;
};
// ALTER ... OWNER TO or REASSIGN OWNED BY. An empty user name means the current user.
struct OwnerStatement {
  std::string kind;  // as in DropStatement; empty for all objects of the users in `from`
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
  std::optional<Span> keep_rows = {};   // RESUME KEEP ROWS
  std::optional<Identifier> from = {};  // RESUME FROM: "earliest", "latest" or a timestamp
  struct PartitionOffset {
    int32_t partition = 0;
    int64_t offset = 0;
    Span at;
  };
  std::vector<PartitionOffset> offsets = {};  // RESUME FROM OFFSETS
};
// ALTER ... RESEND
struct ResendStatement {
  std::string kind;  // as in DropStatement
  Identifier name;
  bool if_exists = false;
};
// ALTER ... ACCEPT, REVERT, REBUILD or DISCARD
struct VersionStatement {
  std::string kind;  // as in DropStatement
  Identifier name;
  bool if_exists = false;
  VersionAction action = VersionAction::kAccept;
};
// ALTER SOURCE ... REFRESH
struct RefreshStatement {
  Identifier name;
  bool if_exists = false;
};
// ALTER SOURCE ... SNAPSHOT table
struct SnapshotStatement {
  Identifier source;
  Identifier table;
};
// ALTER ... RENAME TO or SET SCHEMA
struct RenameStatement {
  std::string kind;  // as in DropStatement
  Identifier name;
  Identifier new_name;
  bool if_exists = false;
  bool sets_schema = false;  // `new_name` is the schema
};
struct CommentStatement {
  std::string kind;  // as in DropStatement; empty for a column
  Identifier name;
  Identifier column;
  std::string text;  // empty for NULL
};
struct CreateSchemaStatement {
  Identifier name;
  bool if_not_exists = false;
};
struct AccessStatement {
  AccessChange change;  // without its names
  std::vector<Identifier> names;
};
struct RefreshViewStatement {
  Identifier view;
};
// ALTER JOB ... MOVE TO
struct MoveJobStatement {
  Identifier job;  // its number, or the name of one of its objects
  bool is_number = false;
  std::optional<Identifier> member;  // nullopt for DEFAULT
};
struct RestoreCatalogStatement {};
struct ShowStatement {
  std::string kind;  // as in DropStatement; empty to show the object `name`
  Identifier name;
  bool is_describe = false;    // DESCRIBE, not SHOW CREATE
  bool is_statistics = false;  // SHOW STATISTICS
};
struct ExplainOptions {
  bool is_verbose = false;
  bool is_analyze = false;
  bool has_costs = false;  // COSTS was requested
  bool is_json = false;
};
// ALTER WARNING ... ACKNOWLEDGE or REOPEN
struct WarningStatement {
  std::vector<std::string> ids;
  bool is_reopen = false;
};
struct Statement {
  Span at;                  // without the semicolon
  bool is_explain = false;  // preceded by EXPLAIN; a bare query is then an unnamed view
  std::variant<SelectStatement, CreateSourceStatement, CreateViewStatement, CreateAlertStatement, BacktestStatement,
               DropStatement, ShowStatement, CreateTableStatement, InsertStatement, UpdateStatement, CreateSinkStatement,
               OwnerStatement, PauseStatement, WarningStatement, VersionStatement, CreateConnectorStatement, SnapshotStatement,
               CreateIndexStatement, RefreshStatement, SubscribeStatement, CreateTableAsStatement, RenameStatement,
               CommentStatement, CreateSchemaStatement, RefreshViewStatement, SilenceStatement, TestAlertStatement,
               CreateDashboardStatement, CreateFunctionStatement, MoveJobStatement, RestoreCatalogStatement, AlterTableStatement,
               AccessStatement, CreateEndpointStatement, ResendStatement>
      what;
  ExplainOptions explain;
  std::vector<std::string> topics;  // the relations that it names as topics.NAME

  template <typename... Kinds>
  bool is_one_of() const {
    return (std::holds_alternative<Kinds>(what) || ...);
  }
};

}  // namespace weir::sql
