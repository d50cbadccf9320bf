// Rows of pg_catalog for types and functions.
#include <fmt/format.h>

#include "weir/columnar/array.h"
#include "weir/sql/pg_catalog/system_functions.h"
#include "weir/sql/pg_catalog/system_rows.h"
#include "weir/sql/pg_catalog/view_text.h"
#include "weir/sql/user_function.h"

namespace weir::sql {
namespace {

constexpr int64_t kCatalogOid = 11;  // the OID of pg_catalog
constexpr int64_t kInternalLanguage = 12;
constexpr int64_t kSqlLanguage = 14;

// The OID of the only function with this name, or 0.
int64_t function_named(std::string_view name) {
  const std::span<const SystemFunction> found = system_functions(name);
  return found.empty() ? 0 : found.front().oid;
}

std::string_view subscript_function(const SystemType& type) {
  if (type.is_array() || (type.traits[1] == 'A' && type.element != 0)) return "array_subscript_handler";
  if (type.element != 0) return "raw_array_subscript_handler";
  return type.name == "jsonb" ? "jsonb_subscript_handler" : "";
}

std::string_view analyze_function(const SystemType& type) {
  if (type.is_array()) return "array_typanalyze";
  if (type.name == "tsvector") return "ts_typanalyze";
  return type.traits[0] == 'r' ? "range_typanalyze" : type.traits[0] == 'm' ? "multirange_typanalyze" : "";
}

void fill_type(const OidMap&, SystemRows& rows) {
  for (const SystemType& type : system_types()) {
    std::string_view stem = type.functions;
    if (stem.ends_with('!')) stem.remove_suffix(1);
    const auto function = [&](std::string_view end) { return function_named(fmt::format("{}{}", stem, end)); };
    const std::string_view modifier_stem = stem.ends_with('_') ? stem.substr(0, stem.size() - 1) : stem;
    const auto modifier = [&](std::string_view end) {
      return type.is_array() ? function_named(fmt::format("{}typmod{}", system_type(type.element)->name, end))
                             : function_named(fmt::format("{}typmod{}", modifier_stem, end));
    };
    rows.add().set("oid", type.oid).set("typname", type.name).set("typnamespace", kCatalogOid).set("typowner", kOwnerOid);
    rows.set("typlen", type.length).set("typbyval", type.is_by_value()).set("typtype", type.traits[0]);
    rows.set("typcategory", type.traits[1]).set("typispreferred", type.traits.contains('*')).set("typisdefined", true);
    rows.set("typdelim", type.traits.contains(';') ? ';' : ',').set("typelem", type.element).set("typarray", type.array);
    rows.set("typsubscript", function_named(subscript_function(type))).set("typanalyze", function_named(analyze_function(type)));
    rows.set("typinput", function("in")).set("typoutput", function("out"));
    rows.set("typreceive", function("recv")).set("typsend", function("send"));
    rows.set("typmodin", modifier("in")).set("typmodout", modifier("out"));
    rows.set("typalign", type.traits[2])
        .set("typstorage", type.traits[3])
        .set("typtypmod", -1)
        .set("typcollation", type.collation);
  }
}

struct Range {
  int64_t type;
  int64_t of;
  int64_t many;
};
constexpr Range kRanges[] = {
    {3904, 23, 4451}, {3906, 1700, 4532}, {3908, 1114, 4533}, {3910, 1184, 4534}, {3912, 1082, 4535}, {3926, 20, 4536},
};

void fill_range(const OidMap&, SystemRows& rows) {
  for (const Range& range : kRanges)
    rows.add().set("rngtypid", range.type).set("rngsubtype", range.of).set("rngmultitypid", range.many);
}

void add_proc(const SystemFunction& function, SystemRows& rows) {
  std::vector<int64_t> arguments;
  for (const SystemType* argument : function.arguments) arguments.push_back(argument->oid);
  rows.add().set("oid", function.oid).set("proname", function.name).set("pronamespace", kCatalogOid).set("proowner", kOwnerOid);
  rows.set("prolang", kInternalLanguage).set("procost", 1.0).set("prorows", function.returns_set ? 1000.0 : 0.0);
  if (function.is_variadic) {  // the element type of an array, or else the type itself
    const SystemType& last = *function.arguments.back();
    rows.set("provariadic", last.element == 0 ? last.oid : last.element);
  }
  rows.set("prokind", function.kind).set("proisstrict", function.is_strict).set("proretset", function.returns_set);
  rows.set("provolatile", function.volatility).set("proparallel", 's').set("pronargs", arguments.size());
  rows.set("prorettype", function.result->oid).set_list("proargtypes", arguments);
  rows.set("prosrc", function.is_callable ? function.name : std::string_view(""));  // completion relies on this
}

void fill_proc(const OidMap& oids, SystemRows& rows) {
  for (const SystemFunction& function : system_functions()) add_proc(function, rows);
  for (const SystemFunction& function : oids.user_functions()) {
    add_proc(function, rows);
    rows.set("pronamespace", oids.schema_of(function).oid).set("prolang", kSqlLanguage);
    rows.set("prosrc", function_body_text(*function.object));
    const std::vector<std::string>& names = function.object->function->parameter_names;
    columnar::ColumnBuilder list({columnar::TypeKind::kText});
    for (const std::string& name : names) list.add_text(name);
    if (list.heap_bytes() > 0) rows.set("proargnames", columnar::array_from(*list.finish()));
  }
}

constexpr SystemTableFiller kTypeTables[] = {
    {"pg_catalog.pg_type", fill_type},
    {"pg_catalog.pg_range", fill_range},
    {"pg_catalog.pg_proc", fill_proc},
};

}  // namespace

std::span<const SystemTableFiller> type_tables() { return kTypeTables; }

}  // namespace weir::sql
