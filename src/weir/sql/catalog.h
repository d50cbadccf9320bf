// The objects that SQL statements can name. Catalog is a value type: copy it to apply statements tentatively.
//
// Shard: a copy takes constant time, shares only immutable data, and may be used on another thread.
//
// Invariants: names are unique across all kinds of objects, and lowercase unless they were quoted.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/persistent_map.h"
#include "weir/sql/object_kind.h"
#include "weir/sql/planner_rules.h"
#include "weir/sql/state_options.h"
#include "weir/streams/plan.h"

namespace weir::streams {
struct ConnectorOptions;
}

namespace weir::sql {

// The constraints that INSERT applies, by column index.
struct TableConstraints {
  std::vector<bool> required;          // NOT NULL
  std::vector<std::string> defaults;   // the DEFAULT expression as written; empty for NULL
  bool has_row_id = false;             // the table's key is kRowIdColumn, which follows these columns
  bool rejects_existing_keys = false;  // on_conflict = 'error'
  size_t partition_by = 0;             // so many leading columns of the key select the partition; 0 for the record's key
  int32_t partitions = 0;              // the option of that name; 0 without it
};
// The hidden key of a table with append_only = false and no PRIMARY KEY.
inline constexpr std::string_view kRowIdColumn = "_row_id";

struct Dashboard;      // dashboard.h
struct DataflowTimes;  // optimizer/dataflow_times.h
struct Endpoint;       // endpoint.h
struct FunctionCalls;  // user_function.h
struct UserFunction;   // user_function.h
struct ReaderView;     // binder/statement/reader_view.cc
struct RoleFacts;      // access_change.h
struct Resolution;     // resolution.h
struct Resolutions;    // resolution.h

struct ResultOrder {
  size_t column;
  columnar::SortOrder order;
  friend bool operator==(const ResultOrder&, const ResultOrder&) = default;
};

struct Object {
  ObjectKind kind = ObjectKind::kSource;
  std::string name;
  std::string text;                // the statement as written, without the semicolon
  std::vector<std::string> reads;  // the objects that it refers to
  // The plan that replaces its name in FROM: a kSource node, the plan of a view, or a kView node. Null for alerts, sinks,
  // indexes, dashboards, endpoints and functions.
  streams::PlanPtr plan;
  size_t hidden = 0;                // system tables: the number of trailing columns that * omits
  std::vector<size_t> key;          // materialized views, and tables with a PRIMARY KEY; the columns of an index
  std::vector<size_t> event_times;  // the columns derived from event time, on which windows can be defined
  std::shared_ptr<const TableConstraints> table = {};
  std::string topic = {};               // sources, tables and sinks
  std::string dead_letter_topic = {};   // where the object writes what it cannot read or store; empty if it does not
  std::string late_topic = {};          // sources and tables: the option of that name
  bool skips_by_default = false;        // sources and tables: it skips bad records although on_error does not say so
  bool has_key = false;                 // `key` identifies a row; an empty key then means a single row
  bool is_append_only = false;          // no row is ever updated or deleted
  bool has_ambiguous_null_key = false;  // see Query::has_ambiguous_null_key
  // Materialized views, sinks and alerts.
  streams::PlanPtr logical_plan = {};   // the query, before physical_plan()
  streams::PlanPtr physical_plan = {};  // the plan that runs
  StateOptions state_options = {};
  OnChange on_change = OnChange::kUnstated;
  AlertKind alert_kind = AlertKind::kIncident;
  std::shared_ptr<const DataflowTimes> times = {};
  std::map<std::string, std::string> comments = {};   // COMMENT ON, by column; "" for the object itself
  std::shared_ptr<const Resolution> resolution = {};  // what its statement needed from outside the catalog; usually null
  // The sources of the topics that its query names as topics.NAME (binder/statement/direct_topics.cc).
  std::vector<std::shared_ptr<const streams::SourceDefinition>> topics = {};
  // A source with a connector. If it has tables, it has no plan and no topic, and each table is a source that reads it.
  std::shared_ptr<const streams::ConnectorOptions> source_connector = {};
  std::string parent = {};  // of such a table: the name of the source
  std::shared_ptr<const Dashboard> dashboard = {};
  std::shared_ptr<const Endpoint> endpoint = {};
  std::shared_ptr<const UserFunction> function = {};
  std::shared_ptr<const FunctionCalls> calls = {};  // of the functions among `reads`; null if there are none
  std::vector<ResultOrder> order = {};              // of a view: the order of the queries that have none of their own
  streams::PlanPtr ordered_plan = {};               // `plan` with the further columns that `order` needs; null if it needs none
  // Its statement cannot be planned, so `reads` is unknown. Of all objects, only an index may read it.
  bool is_invalid = false;
  // Of a function or a plain view in the catalog of a user: why the user may not use it. Planning would evaluate its constants.
  std::shared_ptr<const Error> denial = {};
  std::shared_ptr<const ReaderView> reader_view = {};  // of a plain view whose rows depend on its reader; otherwise null
  // Which column its stored statement, or that of an input, reads from the wrong relation, and the remedy. Usually empty.
  std::string misread_column = {};
};
using ObjectPtr = std::shared_ptr<const Object>;

// What remains of `object` without the objects that it reads. A materialized view can still be queried.
std::shared_ptr<Object> invalidated(const Object& object);
// Returns `object` itself if `denial` is null.
ObjectPtr with_denial(const ObjectPtr& object, std::shared_ptr<const Error> denial);

struct SessionContext;

class Catalog {
 public:
  int planner_version() const { return planner_version_; }
  PlannerRules rules() const { return {.version = planner_version_}; }
  void set_planner_version(int version) { planner_version_ = version; }

  // The user on whose behalf statements are prepared; the value of current_user.
  const std::string& user() const { return user_; }
  void set_user(std::string name) { user_ = std::move(name); }
  // Null if the node has no authorizer, and for stored objects.
  const std::shared_ptr<const RoleFacts>& roles() const { return roles_; }
  void set_roles(std::shared_ptr<const RoleFacts> roles) { roles_ = std::move(roles); }
  // The session of the ad hoc statement that is being prepared. Null for stored objects.
  const std::shared_ptr<SessionContext>& session() const { return session_; }
  void set_session(std::shared_ptr<SessionContext> session) { session_ = std::move(session); }
  // The resolutions of the statements that are being prepared. If it is null, statements that need one fail.
  const std::shared_ptr<Resolutions>& resolutions() const { return resolutions_; }
  void set_resolutions(std::shared_ptr<Resolutions> resolutions) { resolutions_ = std::move(resolutions); }
  // Errors: Object::denial, except while the dependents of a changed object are bound again.
  Result<void> check_usable(const Object& object) const {
    return object.denial == nullptr || is_rebinding_ ? Result<void>() : fail(*object.denial);
  }
  void set_rebinding(bool is_rebinding) { is_rebinding_ = is_rebinding; }
  // Whether the statement is that of an existing object. It keeps the plan that it had, even if that misreads a column.
  bool plans_stored_text() const { return plans_stored_text_ || is_rebinding_; }
  void set_plans_stored_text(bool is_stored) { plans_stored_text_ = is_stored; }

  // Finds an object by name. Unlike the other member functions, it includes system tables (system_tables.h), and accepts the
  // name of a replayed source (replayed_source.h).
  ObjectPtr find(std::string_view name) const;
  // These three concern only the schemas of CREATE SCHEMA (schema_names.h).
  bool has_schema(std::string_view schema) const;
  std::string_view schema_of(std::string_view name) const;  // a part of `name`; empty for public
  std::vector<ObjectPtr> objects_in(std::string_view schema) const;
  void add(ObjectPtr object);
  void remove(std::string_view name);
  // The objects that read `name`, directly or indirectly, in breadth-first order.
  std::vector<std::string> dependents(std::string_view name) const;
  // The indexes of a materialized view, by name.
  std::vector<ObjectPtr> indexes_of(std::string_view view) const;
  // All names in dependency order: each comes after the objects that it reads.
  std::vector<std::string> dependency_order() const;
  // The same for `names` only. Unknown names are omitted.
  std::vector<std::string> dependency_order(const std::vector<std::string>& names) const;
  // The name with the most similar spelling, or an empty string.
  std::string nearest(std::string_view name) const;
  const PersistentMap<std::string, ObjectPtr>& all() const { return objects_; }

 private:
  int planner_version_ = kPlannerVersion;
  bool is_rebinding_ = false;
  bool plans_stored_text_ = false;
  std::string user_ = "weir";
  std::shared_ptr<const RoleFacts> roles_;
  std::shared_ptr<SessionContext> session_;
  std::shared_ptr<Resolutions> resolutions_;
  PersistentMap<std::string, ObjectPtr> objects_;
  // The keys are the name that is read, a zero byte, and the name of the reader.
  PersistentMap<std::string, ObjectPtr> readers_;
  PersistentMap<std::string, ObjectPtr> indexes_;
};

}  // namespace weir::sql
