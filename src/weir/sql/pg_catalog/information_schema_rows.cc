// Rows of information_schema, which presents the contents of pg_catalog in the terms of the SQL standard.
#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/sql/access_change.h"
#include "weir/sql/pg_catalog/system_rows.h"
#include "weir/sql/pg_catalog/view_text.h"

namespace weir::sql {
namespace {

constexpr int64_t kTextOctetLength = 1 << 30;

void fill_schemata(const OidMap& oids, SystemRows& rows) {
  for (const SystemSchema& schema : oids.schemas()) {
    rows.add().set("catalog_name", kDatabase).set("schema_name", schema.name).set("schema_owner", kOwner);
  }
}

// The three columns that name a relation.
SystemRows& add_named(const RelationEntry& relation, SystemRows& rows) {
  return rows.add().set("table_catalog", kDatabase).set("table_schema", relation.schema->name).set("table_name", relation.name);
}

void fill_standard_tables(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry& relation : oids.relations()) {
    if (relation.is_index()) continue;
    add_named(relation, rows).set("table_type", relation.is_view() ? "VIEW" : "BASE TABLE");
    rows.set("is_insertable_into", relation.object != nullptr && relation.kind == 'r' ? "YES" : "NO").set("is_typed", "NO");
  }
}

struct Digits {
  int64_t type;
  int64_t precision;
  int64_t scale;  // -1 if it has none
};
constexpr Digits kBinaryDigits[] = {{21, 16, 0}, {23, 32, 0}, {20, 64, 0}, {700, 24, -1}, {701, 53, -1}};
constexpr int64_t kNumericOid = 1700;

void set_size(const Attribute& attribute, const SystemType& type, SystemRows& rows) {
  for (const Digits& digits : kBinaryDigits) {
    if (digits.type != type.oid) continue;
    rows.set("numeric_precision", digits.precision).set("numeric_precision_radix", 2);
    if (digits.scale >= 0) rows.set("numeric_scale", digits.scale);
  }
  if (type.oid == kNumericOid) {
    rows.set("numeric_precision_radix", 10);
    const int32_t packed = attribute.modifier - 4;
    if (attribute.modifier >= 0) rows.set("numeric_precision", packed >> 16).set("numeric_scale", packed & 0x7ff);
  }
  const bool is_time = type.traits[1] == 'D' || type.traits[1] == 'T';
  if (is_time) rows.set("datetime_precision", type.name == "date" ? 0 : 6);
  if (type.name == "text" || type.name == "varchar") rows.set("character_octet_length", kTextOctetLength);
}

void fill_columns(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry& relation : oids.relations()) {
    if (relation.is_index()) continue;
    for (const Attribute& attribute : relation.attributes()) {
      if (attribute.number < 1) continue;
      const SystemType& type = *system_type(attribute.type);
      add_named(relation, rows).set("column_name", attribute.name).set("ordinal_position", attribute.number);
      if (!attribute.default_text.empty()) rows.set("column_default", attribute.default_text);
      rows.set("is_nullable", attribute.is_nullable ? "YES" : "NO");
      rows.set("data_type", type.is_array() ? "ARRAY" : type_text(type.oid, std::nullopt));
      set_size(attribute, type, rows);
      rows.set("udt_catalog", kDatabase).set("udt_schema", kCatalogSchema).set("udt_name", type.name);
      rows.set("dtd_identifier", fmt::format("{}", attribute.number)).set("is_self_referencing", "NO").set("is_identity", "NO");
      rows.set("identity_cycle", "NO").set("is_generated", "NEVER").set("is_updatable", "NO");
    }
  }
}

void fill_standard_views(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry& relation : oids.relations()) {
    if (!relation.is_view()) continue;
    add_named(relation, rows).set("check_option", "NONE");
    if (relation.object != nullptr) rows.set("view_definition", definition_text(*relation.object));
    for (const char* column :
         {"is_updatable", "is_insertable_into", "is_trigger_updatable", "is_trigger_deletable", "is_trigger_insertable_into"}) {
      rows.set(column, "NO");
    }
  }
}

void fill_view_usage(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry& relation : oids.relations()) {
    if (relation.rule == 0) continue;
    for (const std::string& read : relation.object->reads) {
      const RelationEntry* const on = oids.relation_of_object(read);
      if (on == nullptr) continue;
      add_named(*on, rows)
          .set("view_catalog", kDatabase)
          .set("view_schema", relation.schema->name)
          .set("view_name", relation.name);
    }
  }
}

void fill_privileges(const OidMap& oids, SystemRows& rows) {
  for (const RelationEntry& relation : oids.relations()) {
    if (relation.is_index()) continue;
    add_named(relation, rows).set("grantor", kOwner).set("grantee", kOwner).set("privilege_type", "SELECT");
    rows.set("is_grantable", "YES").set("with_hierarchy", "YES");
  }
  if (oids.role_facts() == nullptr) return;
  for (const RoleFacts::Grant& grant : oids.role_facts()->grants) {
    const RelationEntry* const relation = oids.relation_of_object(grant.object);
    if (relation == nullptr) continue;
    const bool reads = grant.privilege == Privilege::kSelect;
    add_named(*relation, rows).set("grantor", oids.user()).set("grantee", grant.grantee);
    rows.set("privilege_type", ascii_upper(name_of(grant.privilege)))
        .set("is_grantable", "NO")
        .set("with_hierarchy", reads ? "YES" : "NO");
  }
}

void fill_routines(const OidMap& oids, SystemRows& rows) {
  for (const SystemFunction& function : oids.user_functions()) {
    rows.add().set("specific_catalog", kDatabase).set("specific_schema", oids.schema_of(function).name);
    rows.set("specific_name", std::string(function.name) + "_" + std::to_string(function.oid));
    rows.set("routine_catalog", kDatabase)
        .set("routine_schema", oids.schema_of(function).name)
        .set("routine_name", function.name);
    rows.set("routine_type", "FUNCTION").set("routine_body", "SQL").set("external_language", "SQL");
    rows.set("data_type", function.result->is_array() ? "ARRAY" : type_text(function.result->oid, std::nullopt));
    rows.set("routine_definition", function_body_text(*function.object));
  }
}

void fill_catalog_name(const OidMap&, SystemRows& rows) { rows.add().set("catalog_name", kDatabase); }
void fill_enabled_roles(const OidMap& oids, SystemRows& rows) {
  rows.add().set("role_name", oids.user());
  if (oids.role_facts() == nullptr) return;
  for (const std::string& role : oids.role_facts()->own) rows.add().set("role_name", role);
}
void fill_character_sets(const OidMap&, SystemRows& rows) {
  rows.add().set("character_set_name", "UTF8").set("character_repertoire", "UCS").set("form_of_use", "UTF8");
  rows.set("default_collate_catalog", kDatabase);
}

constexpr SystemTableFiller kInformationSchemaFillers[] = {
    {"information_schema.schemata", fill_schemata},
    {"information_schema.tables", fill_standard_tables},
    {"information_schema.columns", fill_columns},
    {"information_schema.views", fill_standard_views},
    {"information_schema.routines", fill_routines},
    {"information_schema.view_table_usage", fill_view_usage},
    {"information_schema.table_privileges", fill_privileges},
    {"information_schema.role_table_grants", fill_privileges},
    {"information_schema.information_schema_catalog_name", fill_catalog_name},
    {"information_schema.enabled_roles", fill_enabled_roles},
    {"information_schema.character_sets", fill_character_sets},
};

}  // namespace

std::span<const SystemTableFiller> information_schema_tables() { return kInformationSchemaFillers; }

}  // namespace weir::sql
