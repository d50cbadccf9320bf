#include "weir/sql/pg_catalog/oid_map.h"

#include <algorithm>

#include "weir/base/text.h"
#include "weir/columnar/expression/generic_planning.h"
#include "weir/sql/names/search_path.h"
#include "weir/sql/pg_catalog/session_context.h"
#include "weir/sql/pg_catalog/system_settings.h"
#include "weir/sql/schema_names.h"
#include "weir/sql/system_views.h"
#include "weir/sql/user_function.h"

namespace weir::sql {
namespace {

constexpr SystemSchema kSchemas[] = {
    {11, kCatalogSchema}, {2200, kPublicSchema}, {13207, kInformationSchema}, {16300, kSystemViewSchema}, {16383, "topics"},
};

// The owner of all objects, followed by the predefined roles of PostgreSQL that clients look up.
constexpr SystemRole kRoles[] = {
    {kOwnerOid, kOwner},
    {3373, "pg_monitor"},
    {3374, "pg_read_all_settings"},
    {3375, "pg_read_all_stats"},
    {3377, "pg_stat_scan_tables"},
    {4200, "pg_signal_backend"},
    {4544, "pg_checkpoint"},
    {4569, "pg_read_server_files"},
    {4570, "pg_write_server_files"},
    {4571, "pg_execute_server_program"},
    {6171, "pg_database_owner"},
    {6181, "pg_read_all_data"},
    {6182, "pg_write_all_data"},
};

// User objects start at this OID, as in PostgreSQL. OIDs stay positive for clients that read them as int4.
constexpr uint64_t kFirstOid = 16384;
constexpr uint64_t kLastOid = INT32_MAX;

// FNV-1a, so that the result is the same in every build.
uint64_t hash_of_name(std::string_view name) {
  uint64_t hash = 0xcbf29ce484222325;
  for (const char c : name) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  return hash;
}

// On a collision, the later name gets the next free OID.
int64_t new_oid(std::string_view name, std::set<int64_t>& taken) {
  uint64_t oid = kFirstOid + hash_of_name(name) % (kLastOid - kFirstOid);
  while (!taken.insert(static_cast<int64_t>(oid)).second) oid = oid == kLastOid ? kFirstOid : oid + 1;
  return static_cast<int64_t>(oid);
}

SystemFunction user_function_row(const ObjectPtr& object, const Catalog& catalog, std::set<int64_t>& taken) {
  const UserFunction& function = *object->function;
  SystemFunction row{.oid = new_oid(object->name, taken),
                     .name = name_without_schema(catalog.schema_of(function.name), function.name),
                     .arguments = {},
                     .result = system_type(oid_of(function.result)),
                     .volatility = function.volatility,
                     .is_strict = function.is_strict,
                     .is_callable = true,
                     .object = object};
  for (const columnar::Type& type : function.parameters) row.arguments.push_back(system_type(oid_of(type)));
  return row;
}

}  // namespace

const SystemSchema* system_schema(std::string_view name) {
  const auto found = std::ranges::find(kSchemas, name, &SystemSchema::name);
  return found == std::end(kSchemas) ? nullptr : found;
}

std::vector<Attribute> RelationEntry::attributes() const {
  std::vector<Attribute> all;
  if (system != nullptr) {
    for (const SystemColumn& column : system->columns) {
      all.push_back({static_cast<int16_t>(all.size() + 1), column.name, column.type->oid, -1, column.is_nullable});
    }
    return all;
  }
  const std::vector<columnar::Field>& fields = object->plan->schema->fields;
  const auto add = [&](size_t number, const columnar::Field& field) {
    all.push_back({static_cast<int16_t>(number), field.name, oid_of(field.type), modifier_of(field.type), true});
  };
  if (is_index()) {
    for (const size_t column : key) add(all.size() + 1, fields[column]);
    return all;
  }
  const bool is_topic = object->kind == ObjectKind::kSource || object->kind == ObjectKind::kTable;
  const size_t visible = fields.size() - (is_topic ? streams::kHiddenColumns + object->hidden : 0);
  for (size_t i = 0; i < fields.size(); ++i) add(i < visible ? i + 1 : visible - i - 1, fields[i]);
  if (object->table == nullptr) return all;
  for (size_t i = 0; i < visible; ++i) {
    all[i].is_nullable = !object->table->required[i];
    all[i].default_text = object->table->defaults[i];
  }
  return all;
}

bool RelationEntry::has_primary_key() const {
  return kind == 'r' && object != nullptr && !object->key.empty() && !object->table->has_row_id;
}

bool RelationEntry::is_materialized_view() const {
  return is_view() && object != nullptr && object->kind == ObjectKind::kMaterializedView;
}

const std::string* RelationEntry::comment(int64_t column) const {
  if (object == nullptr || is_index() || column < 0 || column > std::ssize(object->plan->schema->fields)) return nullptr;
  const auto found = object->comments.find(column == 0 ? "" : object->plan->schema->fields[static_cast<size_t>(column) - 1].name);
  return found == object->comments.end() ? nullptr : &found->second;
}

void OidMap::add(const ObjectPtr& object, const Catalog& catalog, std::set<int64_t>& taken) {
  const std::string& name = object->name;
  const std::string_view qualifier = name.starts_with(kTopicsSchema) ? "topics"
                                     : object->parent.empty()        ? catalog.schema_of(name)
                                                                     : std::string_view(object->parent);
  const bool is_table = object->kind == ObjectKind::kTable;
  RelationEntry relation{.oid = new_oid(name, taken),
                         .schema = schema(qualifier.empty() ? "public" : qualifier),
                         .name = name.substr(qualifier.empty() ? 0 : qualifier.size() + 1),
                         .kind = is_table ? 'r' : 'v',
                         .object = object};
  const bool has_query = object->kind == ObjectKind::kView || object->kind == ObjectKind::kMaterializedView;
  if (has_query) relation.rule = new_oid(name + " AS", taken);
  relations_.push_back(relation);
  for (const ObjectPtr& index : catalog.indexes_of(name)) {
    relations_.push_back({.oid = new_oid(index->name, taken),
                          .schema = relation.schema,
                          .name = std::string(name_without_schema(catalog.schema_of(index->name), index->name)),
                          .kind = 'i',
                          .object = object,
                          .table = relation.oid,
                          .key = index->key});
  }
  if (!relation.has_primary_key()) return;
  RelationEntry index = relation;
  index.table = relation.oid;
  index.name += "_pkey";
  index.oid = new_oid(name + " KEY", taken);
  index.constraint = new_oid(name + " PRIMARY KEY", taken);
  index.kind = 'i';
  index.key = object->key;
  relations_.push_back(std::move(index));
}

std::optional<std::string> OidMap::setting(std::string_view name) const {
  if (session_ != nullptr) {
    const auto own = session_->settings.find(ascii_lower(name));
    if (own != session_->settings.end()) return own->second;
  }
  const SystemSetting* const known = system_setting(name);
  return known == nullptr ? std::nullopt : std::optional(std::string(known->value));
}

OidMap::OidMap(const Catalog& catalog)
    : user_(catalog.user()),
      session_(catalog.session()),
      role_facts_(catalog.roles()),
      roles_(std::begin(kRoles), std::end(kRoles)),
      search_path_(searched_schemas_of(catalog)),
      schemas_(std::begin(kSchemas), std::end(kSchemas)) {
  columnar::GenericPlanning::reject();  // settings and permissions change without the catalog
  std::set<int64_t> taken;
  // Relations point to their schemas, so these come first.
  for (const auto& [name, object] : catalog.all()) {
    if (object->plan != nullptr && !object->parent.empty() && schema(object->parent) == nullptr)
      schemas_.push_back({new_oid(object->parent + " SCHEMA", taken), object->parent});
    if (object->kind != ObjectKind::kSchema) continue;
    schema_objects_.push_back(object);
    schemas_.push_back({new_oid(name, taken), std::string_view(object->name).substr(0, name.size() - 1)});
  }
  if (std::ranges::count(roles_, user_, &SystemRole::name) == 0) roles_.push_back({kUserOid, user_});
  for (size_t i = 0; role_facts_ != nullptr && i < role_facts_->all.size(); ++i)
    roles_.push_back({new_oid(role_facts_->all[i] + " ROLE", taken), role_facts_->all[i]});
  for (const SystemRelation& system : system_relations()) {
    if (system.oid == 0) continue;
    relations_.push_back({.oid = system.oid,
                          .schema = system_schema(system.schema),
                          .name = std::string(system.name),
                          .kind = system.is_view ? 'v' : 'r',
                          .system = &system});
  }
  for (const auto& [name, object] : catalog.all()) {
    if (object->plan != nullptr) add(object, catalog, taken);  // alerts and sinks cannot be read
    if (object->function != nullptr) user_functions_.push_back(user_function_row(object, catalog, taken));
  }
  std::ranges::sort(relations_, {}, &RelationEntry::oid);
  for (size_t i = 0; i < relations_.size(); ++i) by_name_.emplace(Name(relations_[i].schema->name, relations_[i].name), i);
}

const SystemSchema* OidMap::schema(std::string_view name) const {
  const auto found = std::ranges::find(schemas_, name, &SystemSchema::name);
  return found == schemas_.end() ? nullptr : &*found;
}

const RelationEntry* OidMap::relation_of_object(std::string_view name) const {
  if (const RelationEntry* const found = relation("public", name)) return found;
  const size_t dot = name.find('.');
  return dot == std::string_view::npos ? nullptr : relation(name.substr(0, dot), name.substr(dot + 1));
}

const RelationEntry* OidMap::primary_key(int64_t constraint) const {
  const auto found = std::ranges::find(relations_, constraint, &RelationEntry::constraint);
  return constraint == 0 || found == relations_.end() ? nullptr : &*found;
}

const RelationEntry* OidMap::relation(int64_t oid) const {
  const auto found = std::ranges::lower_bound(relations_, oid, {}, &RelationEntry::oid);
  return found == relations_.end() || found->oid != oid ? nullptr : &*found;
}

const RelationEntry* OidMap::relation(std::string_view schema, std::string_view name) const {
  const auto found = by_name_.find(Name(schema, name));
  return found == by_name_.end() ? nullptr : &relations_[found->second];
}

const RelationEntry* OidMap::find_in_search_path(std::string_view name) const {
  const RelationEntry* found = relation(kCatalogSchema, name);
  for (size_t i = 0; found == nullptr && i < search_path_.size(); ++i) found = relation(search_path_[i], name);
  return found;
}

const SystemSchema& OidMap::schema_of(const SystemFunction& user_function) const {
  const std::string_view name = user_function.object->function->name;
  return *schema(name == user_function.name ? kPublicSchema : name.substr(0, name.find('.')));
}

const SystemFunction* OidMap::function(int64_t oid) const {
  const auto found = std::ranges::find(user_functions_, oid, &SystemFunction::oid);
  return found == user_functions_.end() ? system_function(oid) : &*found;
}

}  // namespace weir::sql
