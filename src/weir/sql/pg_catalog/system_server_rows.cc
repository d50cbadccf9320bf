// Rows for schemas, roles, the database and other server-wide objects.
#include <optional>
#include <string>
#include <vector>

#include "weir/columnar/keywords.h"
#include "weir/columnar/time/time_zone.h"
#include "weir/sql/pg_catalog/system_rows.h"

namespace weir::sql {
namespace {

constexpr int64_t kUtf8 = 6;  // PostgreSQL's number for the encoding
constexpr int64_t kDefaultSpace = 1663;

void fill_namespace(const OidMap& oids, SystemRows& rows) {
  for (const SystemSchema& schema : oids.schemas()) {
    rows.add().set("oid", schema.oid).set("nspname", schema.name).set("nspowner", kOwnerOid);
  }
}

void fill_database(const OidMap&, SystemRows& rows) {
  rows.add().set("oid", kDatabaseOid).set("datname", kDatabase).set("datdba", kOwnerOid).set("encoding", kUtf8);
  rows.set("datlocprovider", 'c').set("datallowconn", true).set("datconnlimit", -1).set("dattablespace", kDefaultSpace);
  rows.set("datcollate", "C").set("datctype", "C");
}

void fill_roles(const OidMap& oids, SystemRows& rows) {
  const auto add = [&](int64_t oid, std::string_view name) {
    rows.add().set("oid", oid).set("rolname", name).set("rolconnlimit", -1).set("rolinherit", true);
    for (const char* right : {"rolsuper", "rolcreaterole", "rolcreatedb", "rolcanlogin", "rolreplication", "rolbypassrls"}) {
      rows.set(right, oid == kOwnerOid);
    }
  };
  for (const SystemRole& role : oids.roles()) {
    add(role.oid, role.name);
    if (role.oid == kUserOid) rows.set("rolcanlogin", true);
  }
}

void fill_user(const OidMap&, SystemRows& rows) {
  rows.add().set("usename", kOwner).set("usesysid", kOwnerOid);
  for (const char* right : {"usecreatedb", "usesuper", "userepl", "usebypassrls"}) rows.set(right, true);
}

void fill_am(const OidMap&, SystemRows& rows) {
  rows.add().set("oid", 2).set("amname", "heap").set("amtype", 't');
  rows.add().set("oid", 403).set("amname", "btree").set("amtype", 'i');
}

void fill_tablespace(const OidMap&, SystemRows& rows) {
  rows.add().set("oid", kDefaultSpace).set("spcname", "pg_default").set("spcowner", kOwnerOid);
}

void fill_collation(const OidMap&, SystemRows& rows) {
  const auto add = [&](int64_t oid, std::string_view name, char provider) {
    rows.add().set("oid", oid).set("collname", name).set("collnamespace", system_schema(kCatalogSchema)->oid);
    rows.set("collowner", kOwnerOid).set("collprovider", provider).set("collisdeterministic", true).set("collencoding", -1);
  };
  add(100, "default", 'd');
  for (const auto& [oid, name] : {std::pair(950, "C"), std::pair(951, "POSIX")}) {
    add(oid, name, 'c');
    rows.set("collcollate", name).set("collctype", name);
  }
}

void fill_language(const OidMap&, SystemRows& rows) {
  rows.add().set("oid", 12).set("lanname", "internal").set("lanowner", kOwnerOid);
  rows.add().set("oid", 14).set("lanname", "sql").set("lanowner", kOwnerOid).set("lanpltrusted", true);
}

void fill_timezone_names(const OidMap&, SystemRows& rows) {
  std::vector<std::string> names = columnar::TimeZone::names();
  if (names.empty()) names.emplace_back("UTC");  // it needs no tz database
  for (const std::string& name : names) {
    const std::optional<columnar::TimeZone> zone = columnar::TimeZone::find_setting(name);
    if (!zone) continue;
    const columnar::ZonePeriod period = zone->period_at(rows.now());
    rows.add().set("name", name).set("abbrev", zone->abbreviation_at(rows.now()));
    rows.set("utc_offset", columnar::Interval{.microseconds = period.offset_us}).set("is_dst", period.is_daylight_saving);
  }
}

// Lists the restricted keywords only. PostgreSQL also lists the unreserved ones.
void fill_keywords(const OidMap&, SystemRows& rows) {
  const auto add = [&](columnar::KeywordCategory kind, char letter, std::string_view description) {
    for (const std::string_view word : columnar::keywords_in(kind)) {
      const bool is_bare = !columnar::requires_as_keyword(word);
      rows.add().set("word", word).set("catcode", letter).set("barelabel", is_bare).set("catdesc", description);
      rows.set("baredesc", is_bare ? "can be bare label" : "requires AS");
    }
  };
  add(columnar::KeywordCategory::kColumnName, 'C', "unreserved (cannot be function or type name)");
  add(columnar::KeywordCategory::kFunctionName, 'T', "reserved (can be function or type name)");
  add(columnar::KeywordCategory::kReserved, 'R', "reserved");
}

constexpr SystemTableFiller kServerTables[] = {
    {"pg_catalog.pg_namespace", fill_namespace},
    {"pg_catalog.pg_database", fill_database},
    {"pg_catalog.pg_roles", fill_roles},
    {"pg_catalog.pg_authid", fill_roles},
    {"pg_catalog.pg_user", fill_user},
    {"pg_catalog.pg_am", fill_am},
    {"pg_catalog.pg_tablespace", fill_tablespace},
    {"pg_catalog.pg_collation", fill_collation},
    {"pg_catalog.pg_language", fill_language},
    {"pg_catalog.pg_timezone_names", fill_timezone_names},
    {"pg_catalog.pg_timezone_names()", fill_timezone_names},
    {"pg_catalog.pg_get_keywords()", fill_keywords},
};

}  // namespace

std::span<const SystemTableFiller> server_tables() { return kServerTables; }

}  // namespace weir::sql
