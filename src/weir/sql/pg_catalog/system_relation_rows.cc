// Rows of pg_catalog for relations and their columns.
#include <algorithm>

#include "weir/sql/pg_catalog/system_rows.h"
#include "weir/sql/pg_catalog/view_text.h"

namespace weir::sql {
namespace {

constexpr int64_t kHeapOid = 2, kBtreeOid = 403;  // in pg_am
constexpr int64_t kClassOid = 1259, kRewriteOid = 2618;

// Many clients list only tables and views, so a materialized view is listed as a view. dbt needs the exact kind, because it
// refreshes a materialized view but replaces a view.
bool needs_exact_kinds(const OidMap& oids) { return oids.setting("application_name") == "dbt"; }

void fill_class(const OidMap& oids, SystemRows& rows) {
  const char materialized_kind = needs_exact_kinds(oids) ? 'm' : 'v';
  for (const RelationEntry& relation : oids.relations()) {
    int64_t columns = 0;
    for (const Attribute& attribute : relation.attributes()) columns += attribute.number > 0 ? 1 : 0;
    rows.add().set("oid", relation.oid).set("relname", relation.name).set("relnamespace", relation.schema->oid);
    rows.set("relowner", kOwnerOid).set("relam", relation.is_view() ? 0 : relation.is_index() ? kBtreeOid : kHeapOid);
    rows.set("reltuples", -1.0).set("relnatts", columns);
    rows.set("relhasindex", relation.has_primary_key());
    rows.set("relpersistence", 'p').set("relhasrules", relation.is_view());
    rows.set("relkind", relation.is_materialized_view() ? materialized_kind : relation.kind);
    rows.set("relispopulated", true).set("relreplident", 'n');
  }
}

void fill_attribute(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry& relation : oids.relations()) {
    for (const Attribute& attribute : relation.attributes()) {
      const SystemType& type = *system_type(attribute.type);
      rows.add().set("attrelid", relation.oid).set("attname", attribute.name).set("atttypid", attribute.type);
      rows.set("attnum", attribute.number).set("atttypmod", attribute.modifier).set("attnotnull", !attribute.is_nullable);
      rows.set("attlen", type.length).set("attbyval", type.is_by_value()).set("attalign", type.traits[2]);
      rows.set("attstorage", type.traits[3]).set("attcollation", type.collation).set("attndims", type.traits[1] == 'A' ? 1 : 0);
      rows.set("atthasdef", !attribute.default_text.empty());
      rows.set("attstattarget", -1).set("attcacheoff", -1).set("attislocal", true);
    }
  }
}

void fill_attrdef(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry& relation : oids.relations()) {
    for (const Attribute& attribute : relation.attributes()) {
      if (attribute.default_text.empty()) continue;
      rows.add().set("oid", relation.oid).set("adrelid", relation.oid).set("adnum", attribute.number);
      rows.set("adbin", attribute.default_text);
    }
  }
}

// As in PostgreSQL, a view has a rewrite rule, and its dependencies are recorded as those of the rule.
void fill_rewrite(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry& relation : oids.relations()) {
    if (relation.rule == 0) continue;
    rows.add().set("oid", relation.rule).set("rulename", "_RETURN").set("ev_class", relation.oid).set("ev_type", '1');
    rows.set("ev_enabled", 'O').set("is_instead", true).set("ev_qual", "<>");
  }
}

void fill_depend(const OidMap& oids, SystemRows& rows) {
  const auto add = [&](const RelationEntry& relation, const RelationEntry& on, char kind) {
    rows.add().set("classid", kRewriteOid).set("objid", relation.rule).set("refclassid", kClassOid).set("refobjid", on.oid);
    rows.set("deptype", kind);
  };
  for (const RelationEntry& relation : oids.relations()) {
    if (relation.rule == 0) continue;
    add(relation, relation, 'i');
    for (const std::string& read : relation.object->reads) {
      if (const RelationEntry* const on = oids.relation_of_object(read)) add(relation, *on, 'n');
    }
  }
}

void fill_views(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry& relation : oids.relations()) {
    if (!relation.is_view() || (relation.is_materialized_view() && needs_exact_kinds(oids))) continue;
    rows.add().set("schemaname", relation.schema->name).set("viewname", relation.name).set("viewowner", kOwner);
    if (relation.object != nullptr) rows.set("definition", definition_text(*relation.object));
  }
}

void fill_matviews(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry& relation : oids.relations()) {
    if (!relation.is_materialized_view()) continue;
    const bool has_indexes = std::ranges::find(oids.relations(), relation.oid, &RelationEntry::table) != oids.relations().end();
    rows.add().set("schemaname", relation.schema->name).set("matviewname", relation.name).set("matviewowner", kOwner);
    rows.set("hasindexes", has_indexes).set("ispopulated", true).set("definition", definition_text(*relation.object));
  }
}

void fill_description(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry& relation : oids.relations()) {
    if (relation.object == nullptr || relation.object->comments.empty()) continue;
    for (int64_t column = 0; column <= std::ssize(relation.object->plan->schema->fields); ++column) {
      if (const std::string* const text = relation.comment(column))
        rows.add().set("objoid", relation.oid).set("classoid", kClassOid).set("objsubid", column).set("description", *text);
    }
  }
}

void fill_tables(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry& relation : oids.relations()) {
    if (relation.kind != 'r') continue;
    rows.add().set("schemaname", relation.schema->name).set("tablename", relation.name).set("tableowner", kOwner);
    rows.set("hasindexes", relation.has_primary_key()).set("hasrules", false).set("hastriggers", false).set("rowsecurity", false);
  }
}

// Weir counts no blocks, but Sequelize finds a table's OID here.
void fill_table_io(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry& relation : oids.relations()) {
    if (relation.kind == 'r' && relation.object != nullptr)
      rows.add().set("relid", relation.oid).set("schemaname", relation.schema->name).set("relname", relation.name);
  }
}

constexpr SystemTableFiller kRelationTables[] = {
    {"pg_catalog.pg_statio_all_tables", fill_table_io},
    {"pg_catalog.pg_statio_user_tables", fill_table_io},
    {"pg_catalog.pg_class", fill_class},
    {"pg_catalog.pg_attribute", fill_attribute},
    {"pg_catalog.pg_rewrite", fill_rewrite},
    {"pg_catalog.pg_attrdef", fill_attrdef},
    {"pg_catalog.pg_depend", fill_depend},
    {"pg_catalog.pg_views", fill_views},
    {"pg_catalog.pg_tables", fill_tables},
    {"pg_catalog.pg_matviews", fill_matviews},
    {"pg_catalog.pg_description", fill_description},
};

}  // namespace

std::span<const SystemTableFiller> relation_tables() { return kRelationTables; }

}  // namespace weir::sql
