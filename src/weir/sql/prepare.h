// The entry point of the SQL front end: parses, binds and plans statements without executing them. No I/O.
//
// Errors: kInvalidArgument with a SQLSTATE and a SqlDetail. The message has a summary, the source line, a caret under the token
// and a hint. Only the first error is reported, and then no statement of the text is prepared.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "weir/base/error.h"
#include "weir/sql/access_change.h"
#include "weir/sql/catalog.h"
#include "weir/sql/version_action.h"
#include "weir/streams/resume_request.h"
#include "weir/streams/sink/sink_definition.h"
#include "weir/streams/view/view.h"

namespace weir::sql {

struct ConflictAction;   // conflict_action.h
struct TableAlteration;  // table_alteration.h

struct CreateSource {  // also CREATE TABLE: a table is a writable source
  ObjectPtr object;
  streams::SourceDefinition source;
  int32_t partitions = -1;                                 // used if a table's topic must be created; -1 for the broker's default
  std::shared_ptr<const TableAlteration> alteration = {};  // null unless it is ALTER TABLE
};
struct CreateView {  // a plain view: a named query
  ObjectPtr object;
};
struct CreateMaterializedView {
  ObjectPtr object;
  streams::ViewDefinition view;
};
struct CreateAlert {
  struct Notification {
    bool is_email = true;
    std::vector<std::pair<std::string, std::string>> arguments;  // name and {{column}} template; both are validated
  };
  ObjectPtr object;
  streams::PlanPtr plan;
  std::vector<size_t> key;                          // columns of the plan
  std::optional<std::vector<size_t>> row_key = {};  // see alert::Definition
  bool withdraws_on_resolve = false;
  int64_t reminder_us = 0;
  int64_t delay_us = 0;
  int64_t cooldown_us = 0;
  AlertKind kind = AlertKind::kIncident;
  std::vector<Notification> notifications;
  bool sends_resolved = false;
  std::vector<size_t> group_by = {};  // columns of the plan
  int64_t group_wait_us = 0;          // 0 without grouping
  int64_t hourly_limit = 0;           // 0 for no limit
  bool skips_history = false;
  bool fires_history = false;
  bool notifies_existing = true;
  bool backdates_table_loads = false;
  std::string time_zone = {};  // of its messages; empty for UTC
};
// ALTER ALERT ... SILENCE; or UNSILENCE or WITHDRAW, which have neither `duration_us` nor `until_us`.
struct SetSilence {
  std::string name;
  std::string comment;
  std::optional<int64_t> duration_us = {};
  std::optional<int64_t> until_us = {};
  bool ends_all = false;
  bool withdraws = false;
  std::string firing = {};  // the ID of the firing to withdraw; empty for any
  // Columns, each with its values as text, or with none for NULL. Both are sorted.
  std::vector<std::pair<std::string, std::vector<std::string>>> matches = {};
};
struct TestAlert {
  std::string name;
  bool is_resolved = false;
  std::optional<CreateAlert> unsaved = {};                        // nullopt for a stored alert
  std::vector<std::pair<std::string, columnar::Value>> row = {};  // the values that the statement gives
};
struct CreateSink {
  ObjectPtr object;
  streams::SinkDefinition sink;
  int32_t partitions = -1;  // used if the topic must be created; -1 for the broker's default
};
struct CreateIndex {
  ObjectPtr object;
};
struct CreateDashboard {
  ObjectPtr object;
};
struct CreateEndpoint {
  ObjectPtr object;
};
struct CreateFunction {
  ObjectPtr object;
};
struct CreateSchema {
  ObjectPtr object;
};
struct DropObjects {
  std::vector<std::string> names;         // includes dependents with CASCADE; each object precedes its dependencies
  std::vector<std::string> absent;        // with IF EXISTS: the names that do not exist
  std::vector<std::string> stopped = {};  // with FORCE: the dependents, which stay as invalid objects
  bool is_forced = false;
};
// ALTER ... OWNER TO and REASSIGN OWNED. An empty user name means the current user.
struct ChangeOwner {
  std::vector<std::string> names;   // the objects
  std::vector<std::string> absent;  // with IF EXISTS: the names that do not exist
  std::vector<std::string> from;    // the users whose objects are reassigned
  std::string to;
};
// ALTER ... PAUSE | RESUME
struct SetPaused {
  std::string name;
  bool is_paused = true;
  std::optional<streams::ResumePosition> from = {};
  bool keeps_rows = false;  // as in streams::ResumeRequest
};
// ALTER ... RESEND, of an alert or of a sink with a connector
struct Resend {
  std::string name;
};
struct ChangeVersion {
  std::string name;  // with kRevert and kDiscard, it may be a view that has only saved versions
  VersionAction action = VersionAction::kAccept;
  bool if_exists = false;
};
// ALTER SOURCE ... SNAPSHOT
struct SnapshotTable {
  std::string source;
  std::string table;  // "shop.orders"
};
enum class ShowStatus : uint8_t { kConnectors, kWatermarks, kWaitingFirings, kWarnings };
// ALTER WARNING
struct ChangeWarnings {
  std::vector<std::string> ids;
  bool is_reopen = false;
};
struct ShowJobs {};
// ALTER JOB ... MOVE TO
struct MoveJob {
  uint64_t job = 0;         // if `object` is empty
  std::string object = {};  // one of its objects, or a source with a connector
  std::string member = {};  // empty for DEFAULT
};
struct RestoreCatalog {};
struct RenameObject {
  std::string from;
  std::string to;
  std::vector<std::pair<std::string, std::string>> indexes = {};  // the old and new names of those that move with it
};
struct SetComment {
  std::string name;
  std::string column;  // empty for the object itself
  std::string text;    // empty to remove the comment
};
// REFRESH MATERIALIZED VIEW: waits until the view has read what its topics contain now.
struct RefreshView {
  std::string name;
};
struct Backtest;  // backtest.h
// An ad hoc query. The result has the first `names.size()` columns of the plan; the others are only for sorting.
struct SelectRows {
  using Order = ResultOrder;
  streams::PlanPtr plan;
  std::vector<std::string> names;  // may contain duplicates
  std::vector<Order> order;
  bool is_ordered = false;        // has ORDER BY; otherwise LIMIT may return any rows
  std::optional<uint64_t> limit;  // nullopt for all rows
  uint64_t offset = 0;
  columnar::TimestampUs now = 0;  // the time of the request
  // BACKTEST ALERT: the only input of the plan is the report of this backtest.
  std::shared_ptr<const Backtest> backtest = {};
};
// The options of EXPLAIN that apply to a plan that runs.
struct ExplainStyle {
  bool is_verbose = false;
  bool is_json = false;
  bool has_statistics = false;  // ANALYZE
};
// EXPLAIN ANALYZE of an ad hoc query.
struct AnalyzeQuery {
  SelectRows query;
  ExplainStyle style;
};
// The steps of a materialized view, a sink or an alert that exists.
struct ShowSteps {
  std::string name;
  std::optional<ExplainStyle> style;  // nullopt for SHOW STATISTICS, which returns a row for each step
};
struct Subscribe {
  std::string view;            // empty unless `plan` only filters and projects this materialized view
  columnar::SchemaPtr schema;  // of the result
  bool has_snapshot = true;
  streams::PlanPtr plan = {};
  streams::IdleDefault idle_default = {};
};
// Rows to write to a table: either `rows`, or `columns` evaluated over the result of `query`. Both cover all declared columns.
// For UPDATE and DELETE, the last of `columns` is the key of the row's record.
struct InsertRows {
  enum class Kind : uint8_t {
    kInsert,
    kUpdate,
    kDelete,    // the rows to delete
    kCopy,      // `columns` are evaluated over the client's rows, which have one text column for each of `copied`
    kCreate,    // CREATE TABLE AS: `table` does not exist yet
    kTruncate,  // of an append-only table; there are no rows
  };
  Kind kind = Kind::kInsert;
  bool is_truncate = false;  // kTruncate, or the kDelete that empties a table with a key
  ObjectPtr table;
  std::vector<std::vector<columnar::Value>> rows;
  std::optional<SelectRows> query = {};
  std::vector<columnar::ExpressionPtr> columns = {};  // followed by the row ID, if existing rows have one
  std::vector<size_t> copied = {};                    // columns of the table
  // kUpdate: the columns of SET. The last two columns of `query` are _partition and _offset.
  std::vector<size_t> assigned = {};
  std::shared_ptr<const ConflictAction> on_conflict = {};  // kInsert and kCopy; null if a row replaces the one with its key
  std::vector<std::vector<columnar::ExpressionPtr>> generic_rows = {};  // instead of `rows` in a generic plan
  // RETURNING. The expressions read the declared columns and the row ID.
  std::vector<columnar::ExpressionPtr> returning = {};
  columnar::Schema returned_columns = {};
};
struct TextResult {  // EXPLAIN, SHOW
  std::string text;
  std::string object_name = {};          // SHOW CREATE: the object
  std::vector<std::string> listed = {};  // SHOW VIEWS and similar: the objects
  std::string described = {};            // DESCRIBE: the object
};

struct Prepared {
  std::string tag;  // PostgreSQL's command tag: "CREATE SOURCE", "DROP VIEW", "EXPLAIN"
  std::variant<SelectRows, CreateSource, CreateView, CreateMaterializedView, CreateAlert, DropObjects, TextResult, InsertRows,
               CreateSink, ChangeOwner, SetPaused, SnapshotTable, ShowStatus, CreateIndex, AnalyzeQuery, ShowSteps, Subscribe,
               RenameObject, SetComment, RefreshView, SetSilence, TestAlert, CreateDashboard, CreateFunction, ShowJobs, MoveJob,
               RestoreCatalog, ChangeVersion, ChangeWarnings, CreateSchema, AccessChange, CreateEndpoint, Resend>
      what;
  bool is_skipped = false;              // IF [NOT] EXISTS made the statement a no-op
  std::vector<std::string> reads = {};  // the objects that the statement's query refers to, even with EXPLAIN
  bool depends_on_time_zone = false;    // it creates an object whose rows depend on a time zone that it does not name
  bool depends_on_date_order = false;   // or on the order of day and month in text
  bool is_implicit =
      false;  // an effect of another statement, such as a table of a connector source; the client gets no result for it
  std::string warning = {};  // about the object that it creates
  std::string notice = {};
};

// A summary of a SQL text, derived from its syntax alone and only up to the first syntax error.
struct Outline {
  bool has_query = false;                 // reads or writes rows, inspects a running object, or describes or explains a topic
  std::vector<std::string> topics;        // the topics that it names, such as "topics.shop"
  std::vector<std::string> creates = {};  // the names in its CREATE statements
};
Outline outline_of(std::string_view text);

// Each statement sees the objects of `catalog` and of the statements before it. On success `catalog` reflects all statements; on
// an error it is unchanged.
// `parameters` is as in SourceText. A query with parameters reports its columns and the parameters' types, but cannot be run.
// `now` is the value of now() in ad hoc queries. The search path of the catalog's session applies (names/resolved_text.h).
Result<std::vector<Prepared>> prepare(std::string_view text, Catalog& catalog, std::vector<columnar::Type>* parameters = nullptr,
                                      columnar::TimestampUs now = 0);

}  // namespace weir::sql
