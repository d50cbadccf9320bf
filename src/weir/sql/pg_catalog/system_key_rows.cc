// Rows for the primary keys of tables, each of which is both a constraint and an index, and for the indexes of views.
#include <algorithm>

#include "weir/sql/pg_catalog/system_rows.h"
#include "weir/sql/pg_catalog/view_text.h"

namespace weir::sql {
namespace {

// A row of pg_opclass: the ordering of a type in an index.
struct OperatorClass {
  int64_t oid;
  std::string_view name;
  int64_t family;
  int64_t type;
};
constexpr OperatorClass kOperatorClasses[] = {
    {10003, "bool_ops", 424, 16},        {3124, "int8_ops", 1976, 20},       {1979, "int2_ops", 1976, 21},
    {1978, "int4_ops", 1976, 23},        {3126, "text_ops", 1994, 25},       {3123, "float8_ops", 1970, 701},
    {3122, "date_ops", 434, 1082},       {3128, "timestamp_ops", 434, 1114}, {3127, "timestamptz_ops", 434, 1184},
    {10022, "interval_ops", 1982, 1186}, {3125, "numeric_ops", 1988, 1700},  {10088, "jsonb_ops", 4033, 3802},
    {10006, "bytea_ops", 428, 17},       {10012, "float4_ops", 1970, 700},   {10038, "time_ops", 1996, 1083},
    {10065, "uuid_ops", 2968, 2950},
};

void fill_opclass(const OidMap&, SystemRows& rows) {
  constexpr int64_t kBtree = 403;
  for (const OperatorClass& one : kOperatorClasses) {
    rows.add().set("oid", one.oid).set("opcmethod", kBtree).set("opcname", one.name).set("opcfamily", one.family);
    rows.set("opcnamespace", system_schema(kCatalogSchema)->oid).set("opcowner", kOwnerOid).set("opcintype", one.type);
    rows.set("opcdefault", true);
  }
}

std::vector<const RelationEntry*> indexes_of(const OidMap& oids) {
  std::vector<const RelationEntry*> indexes;
  for (const RelationEntry& relation : oids.relations()) {
    if (relation.is_index()) indexes.push_back(&relation);
  }
  return indexes;
}

std::vector<const RelationEntry*> primary_keys_of(const OidMap& oids) {
  std::vector<const RelationEntry*> indexes = indexes_of(oids);
  std::erase_if(indexes, [](const RelationEntry* index) { return index->constraint == 0; });
  return indexes;
}

// The attribute numbers of the key columns in the table.
std::vector<int64_t> key_columns(const RelationEntry& index) {
  std::vector<int64_t> columns;
  for (const size_t column : index.key) columns.push_back(static_cast<int64_t>(column) + 1);
  return columns;
}

void fill_index(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry* index : indexes_of(oids)) {
    std::vector<int64_t> collations, classes;
    for (const Attribute& attribute : index->attributes()) {
      collations.push_back(system_type(attribute.type)->collation);
      const auto found = std::ranges::find(kOperatorClasses, attribute.type, &OperatorClass::type);
      classes.push_back(found == std::end(kOperatorClasses) ? 0 : found->oid);
    }
    const std::vector<int64_t> columns = key_columns(*index);
    rows.add().set("indexrelid", index->oid).set("indrelid", index->table);
    rows.set("indnatts", columns.size()).set("indnkeyatts", columns.size());
    rows.set("indisunique", index->constraint != 0).set("indisprimary", index->constraint != 0);
    for (const char* is : {"indimmediate", "indisvalid", "indisready", "indislive"}) rows.set(is, true);
    rows.set_list("indkey", columns).set_list("indcollation", collations).set_list("indclass", classes);
    rows.set_list("indoption", std::vector<int64_t>(columns.size()));
  }
}

void fill_constraint(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry* index : primary_keys_of(oids)) {
    rows.add().set("oid", index->constraint).set("conname", index->name).set("connamespace", index->schema->oid);
    rows.set("contype", 'p').set("convalidated", true).set("conrelid", index->table).set("conindid", index->oid);
    rows.set("confupdtype", ' ').set("confdeltype", ' ').set("confmatchtype", ' ').set("conislocal", true);
    rows.set("connoinherit", true).set_list("conkey", key_columns(*index));
  }
}

void fill_indexes(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry* index : indexes_of(oids)) {
    rows.add()
        .set("schemaname", index->schema->name)
        .set("tablename", oids.relation(index->table)->name)
        .set("indexname", index->name);
    rows.set("indexdef", index_text(*index));
  }
}

// Scans and blocks are not counted, but drizzle-kit finds the indexes of constraints here.
void fill_index_statistics(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry* index : indexes_of(oids)) {
    rows.add().set("relid", index->table).set("indexrelid", index->oid).set("schemaname", index->schema->name);
    rows.set("relname", oids.relation(index->table)->name).set("indexrelname", index->name);
  }
}

SystemRows& add_constraint(const OidMap& oids, const RelationEntry& index, SystemRows& rows) {
  rows.add().set("constraint_catalog", kDatabase).set("constraint_schema", index.schema->name).set("constraint_name", index.name);
  return rows.set("table_catalog", kDatabase)
      .set("table_schema", index.schema->name)
      .set("table_name", oids.relation(index.table)->name);
}

void fill_table_constraints(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry* index : primary_keys_of(oids)) {
    add_constraint(oids, *index, rows).set("constraint_type", "PRIMARY KEY").set("is_deferrable", "NO");
    rows.set("initially_deferred", "NO").set("enforced", "YES");
  }
}

void fill_key_usage(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry* index : primary_keys_of(oids)) {
    for (const Attribute& attribute : index->attributes()) {
      add_constraint(oids, *index, rows).set("column_name", attribute.name).set("ordinal_position", attribute.number);
    }
  }
}

void fill_constraint_usage(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry* index : primary_keys_of(oids)) {
    for (const Attribute& attribute : index->attributes()) add_constraint(oids, *index, rows).set("column_name", attribute.name);
  }
}

constexpr SystemTableFiller kKeyTables[] = {
    {"pg_catalog.pg_index", fill_index},
    {"pg_catalog.pg_constraint", fill_constraint},
    {"pg_catalog.pg_indexes", fill_indexes},
    {"pg_catalog.pg_stat_all_indexes", fill_index_statistics},
    {"pg_catalog.pg_stat_user_indexes", fill_index_statistics},
    {"pg_catalog.pg_opclass", fill_opclass},
    {"information_schema.table_constraints", fill_table_constraints},
    {"information_schema.key_column_usage", fill_key_usage},
    {"information_schema.constraint_column_usage", fill_constraint_usage},
};

}  // namespace

std::span<const SystemTableFiller> key_tables() { return kKeyTables; }

}  // namespace weir::sql
