// Everything in the catalog that the system tables number: relations, schemas, the role that owns them. A number stays the same
// as long as the name does.
//
// Owner    whoever asks: it is made for one query and keeps the objects that it shows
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
#include "weir/sql/pg_catalog/system_relations.h"

namespace weir::sql {

inline constexpr std::string_view kDatabase = "weir";
inline constexpr int64_t kDatabaseOid = 5;
inline constexpr std::string_view kOwner = "weir";
inline constexpr int64_t kOwnerOid = 10;

struct SystemRole {
  int64_t oid;
  std::string_view name;
};
// The owner of everything, then the roles that PostgreSQL has from the beginning and clients ask about.
std::span<const SystemRole> system_roles();

struct SystemSchema {
  int64_t oid;
  std::string_view name;
  bool is_in_search_path;  // its relations may be named without it
};
std::span<const SystemSchema> system_schemas();
const SystemSchema* system_schema(std::string_view name);  // null: there is none

struct Attribute {
  int16_t number;  // from 1; hidden columns from -1 down
  std::string_view name;
  int64_t type;  // its oid
  int32_t modifier;
  bool is_nullable;
  std::string_view default_text = {};  // DEFAULT; empty: NULL
};

struct RelationEntry {
  int64_t oid;
  const SystemSchema* schema;
  std::string name;
  char kind;                               // as in pg_class: 'r' a table, 'v' a view, 'i' the index of a PRIMARY KEY
  ObjectPtr object = nullptr;              // null for system tables
  const SystemRelation* system = nullptr;  // null for all others
  int64_t rule = 0;                        // the number of a view's query, in pg_rewrite
  int64_t table = 0;                       // of an index: the table
  int64_t constraint = 0;                  // of an index: the number of the PRIMARY KEY, in pg_constraint

  std::vector<Attribute> attributes() const;
  bool is_index() const { return kind == 'i'; }
  bool is_view() const { return kind == 'v'; }
};

class OidMap {
 public:
  explicit OidMap(const Catalog& catalog);
  OidMap(const OidMap&) = delete;  // names point into it

  // Who asks.
  const std::string& user() const { return user_; }
  const SessionContext* session() const { return session_.get(); }  // null for stored objects
  // The session's value, else the server's. None: there is no such setting.
  std::optional<std::string> setting(std::string_view name) const;
  std::span<const RelationEntry> relations() const { return relations_; }  // by oid
  const RelationEntry* relation(int64_t oid) const;                        // null: there is none
  const RelationEntry* relation(std::string_view schema, std::string_view name) const;
  // The index of the PRIMARY KEY with this number.
  const RelationEntry* primary_key(int64_t constraint) const;
  // Where its name alone finds it.
  const RelationEntry* find_in_search_path(std::string_view name) const;

 private:
  using Name = std::pair<std::string_view, std::string_view>;  // the schema, the relation; as relations_ holds them

  void add(const ObjectPtr& object, std::set<int64_t>& taken);

  std::string user_;
  std::shared_ptr<const SessionContext> session_;
  std::vector<RelationEntry> relations_;
  std::map<Name, size_t> by_name_;
};

}  // namespace weir::sql
