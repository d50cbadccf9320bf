// The OIDs of the relations, schemas and roles that the system tables list. An object keeps its OID as long as it keeps its name.
//
// Owner: one query. An OidMap keeps the objects that it lists alive.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/sql/catalog.h"
#include "weir/sql/pg_catalog/system_functions.h"
#include "weir/sql/pg_catalog/system_relations.h"

namespace weir::sql {

inline constexpr std::string_view kDatabase = "weir";
inline constexpr int64_t kDatabaseOid = 5;
inline constexpr std::string_view kOwner = "weir";
inline constexpr int64_t kOwnerOid = 10;
inline constexpr int64_t kUserOid = 16383;  // of the current user; those of CREATE ROLE are higher

struct SystemRole {
  int64_t oid;
  std::string_view name;
};

struct SystemSchema {
  int64_t oid;
  std::string_view name;
};
// One of the schemas that always exist; null for any other name.
const SystemSchema* system_schema(std::string_view name);

struct Attribute {
  int16_t number;  // from 1; hidden columns count down from -1
  std::string_view name;
  int64_t type;  // the type's OID
  int32_t modifier;
  bool is_nullable;
  std::string_view default_text = {};  // the DEFAULT expression; empty for NULL
};

struct RelationEntry {
  int64_t oid;
  const SystemSchema* schema;
  std::string name;
  char kind;                               // as in pg_class: 'r' a table, 'v' a view, 'i' an index
  ObjectPtr object = nullptr;              // null for system tables
  const SystemRelation* system = nullptr;  // null unless this is a system table
  int64_t rule = 0;                        // views: the OID of the rule in pg_rewrite
  int64_t table = 0;                       // indexes: the OID of the table
  int64_t constraint = 0;                  // indexes: the OID of the PRIMARY KEY in pg_constraint; 0 for the index of a view
  std::vector<size_t> key = {};            // indexes: the columns of `object`, which is the indexed relation

  std::vector<Attribute> attributes() const;
  bool is_index() const { return kind == 'i'; }
  bool is_view() const { return kind == 'v'; }
  bool is_materialized_view() const;
  bool has_primary_key() const;
  // The comment on a column, counted from 1, or on the relation for 0. Null if there is none.
  const std::string* comment(int64_t column) const;
};

class OidMap {
 public:
  explicit OidMap(const Catalog& catalog);
  OidMap(const OidMap&) = delete;  // by_name_ points into relations_

  // The current user.
  const std::string& user() const { return user_; }
  const SessionContext* session() const { return session_.get(); }  // null for stored objects
  // Returns the session's value of the setting, or else the server default. Returns nullopt for an unknown setting.
  std::optional<std::string> setting(std::string_view name) const;
  // The system roles, the current user, and the roles of CREATE ROLE.
  std::span<const SystemRole> roles() const { return roles_; }
  const RoleFacts* role_facts() const { return role_facts_.get(); }  // may be null
  // The names of the schemas that are searched after pg_catalog.
  const std::vector<std::string>& search_path() const { return search_path_; }
  // The built-in schemas, those of CREATE SCHEMA, and one for the tables of each connector source.
  std::span<const SystemSchema> schemas() const { return schemas_; }
  const SystemSchema* schema(std::string_view name) const;                 // null if unknown
  std::span<const RelationEntry> relations() const { return relations_; }  // sorted by OID
  const RelationEntry* relation(int64_t oid) const;                        // null if unknown
  const RelationEntry* relation(std::string_view schema, std::string_view name) const;
  // The relation of a catalog object, such as "totals" or "shop.orders". Null if it is not listed.
  const RelationEntry* relation_of_object(std::string_view name) const;
  // The index of the PRIMARY KEY constraint with this OID.
  const RelationEntry* primary_key(int64_t constraint) const;
  // Resolves an unqualified name.
  const RelationEntry* find_in_search_path(std::string_view name) const;
  std::span<const SystemFunction> user_functions() const { return user_functions_; }
  const SystemSchema& schema_of(const SystemFunction& user_function) const;
  const SystemFunction* function(int64_t oid) const;  // built-in or user-defined; null if unknown

 private:
  using Name = std::pair<std::string_view, std::string_view>;  // schema and relation; points into relations_

  void add(const ObjectPtr& object, const Catalog& catalog, std::set<int64_t>& taken);

  std::string user_;
  std::shared_ptr<const SessionContext> session_;
  std::shared_ptr<const RoleFacts> role_facts_;
  std::vector<SystemRole> roles_;  // their names point into role_facts_ and user_
  std::vector<std::string> search_path_;
  std::vector<ObjectPtr> schema_objects_;
  std::vector<SystemSchema> schemas_;  // their names point into schema_objects_ and the objects of relations_
  std::vector<RelationEntry> relations_;
  std::vector<SystemFunction> user_functions_;
  std::map<Name, size_t> by_name_;
};

}  // namespace weir::sql
