// The relations that SQL text may name. A value: copy it to try something out.
//
// Holds    names are unique over all kinds; lower case unless they were quoted
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "weir/streams/plan.h"

namespace weir::sql {

enum class ObjectKind : uint8_t { kSource, kTable, kView, kMaterializedView, kAlert, kSink, kSystemTable };
std::string_view name_of(ObjectKind kind);       // "materialized view"
std::string kind_with_article(ObjectKind kind);  // "an alert"

// What INSERT must know of a table's columns, by their numbers.
struct TableConstraints {
  std::vector<bool> required;         // NOT NULL
  std::vector<std::string> defaults;  // DEFAULT: the expression as typed; empty: NULL
};

struct Object {
  ObjectKind kind = ObjectKind::kSource;
  std::string name;
  std::string text;                // the statement as typed, without the semicolon
  std::vector<std::string> reads;  // objects that it names
  // What a FROM that names it reads: a kSource node, the plan of a view, a kView node. Null for alerts and sinks.
  streams::PlanPtr plan;
  size_t hidden = 0;                // of a system table: columns at the end that * leaves out
  std::vector<size_t> key;          // of a materialized view, and of a table with a PRIMARY KEY
  std::vector<size_t> event_times;  // columns that go with event time, so that windows can be made of them
  std::shared_ptr<const TableConstraints> table = {};
  std::string topic = {};               // of a source, a table, a sink
  bool has_key = false;                 // `key` tells its rows apart, though it may be empty: there is one row then
  bool is_append_only = false;          // no row of it ever changes or goes
  bool has_ambiguous_null_key = false;  // see Query
};
using ObjectPtr = std::shared_ptr<const Object>;

// Stored objects are planned by the version of the planner that created them, so that their state stays valid. A change to the
// plan of a statement that an earlier version accepted applies only from a new version on.
inline constexpr int kPlannerVersion = 2;

struct SessionContext;

class Catalog {
 public:
  int planner_version() const { return planner_version_; }
  void set_planner_version(int version) { planner_version_ = version; }

  // Whose view of the server it is: current_user.
  const std::string& user() const { return user_; }
  void set_user(std::string name) { user_ = std::move(name); }
  // Of the ad hoc statement that is being prepared. Null for stored objects.
  const std::shared_ptr<SessionContext>& session() const { return session_; }
  void set_session(std::shared_ptr<SessionContext> session) { session_ = std::move(session); }

  // Also a system table (system_tables.h), which no other function here knows.
  ObjectPtr find(std::string_view name) const;
  void add(ObjectPtr object);
  void remove(std::string_view name);
  // Objects that read `name`, directly or through others, nearest first.
  std::vector<std::string> dependents(std::string_view name) const;
  // All names, each behind those that it reads.
  std::vector<std::string> in_order() const;
  // "" when nothing is near.
  std::string nearest(std::string_view name) const;
  const std::map<std::string, ObjectPtr, std::less<>>& all() const { return objects_; }

 private:
  int planner_version_ = kPlannerVersion;
  std::string user_ = "weir";
  std::shared_ptr<SessionContext> session_;
  std::map<std::string, ObjectPtr, std::less<>> objects_;
};

}  // namespace weir::sql
