#include "weir/sql/pg_catalog/system_types.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

namespace weir::sql {
namespace {

using columnar::OidAlias;
using columnar::TypeKind;

// Array types are derived from these.
constexpr SystemType kBaseTypes[] = {
    {16, "bool", 1, "bBcp*", 1000, 0, 0, "bool"},
    {17, "bytea", -1, "bUix", 1001, 0, 0, "bytea"},
    {18, "char", 1, "bZcp", 1002, 0, 0, "char"},
    {19, "name", 64, "bScp", 1003, 18, 950, "name"},
    {20, "int8", 8, "bNdp", 1016, 0, 0, "int8"},
    {21, "int2", 2, "bNsp", 1005, 0, 0, "int2"},
    {22, "int2vector", -1, "bAip", 1006, 21, 0, "int2vector"},
    {23, "int4", 4, "bNip", 1007, 0, 0, "int4"},
    {24, "regproc", 4, "bNip", 1008, 0, 0, "regproc"},
    {25, "text", -1, "bSix*", 1009, 0, 100, "text"},
    {26, "oid", 4, "bNip*", 1028, 0, 0, "oid"},
    {27, "tid", 6, "bUsp", 1010, 0, 0, "tid"},
    {28, "xid", 4, "bUip", 1011, 0, 0, "xid"},
    {29, "cid", 4, "bUip", 1012, 0, 0, "cid"},
    {30, "oidvector", -1, "bAip", 1013, 26, 0, "oidvector"},
    {32, "pg_ddl_command", 8, "pPdp", 0, 0, 0, "pg_ddl_command_"},
    {114, "json", -1, "bUix", 199, 0, 0, "json_"},
    {142, "xml", -1, "bUix", 143, 0, 0, "xml_"},
    {194, "pg_node_tree", -1, "bZix", 0, 0, 100, "pg_node_tree_"},
    {269, "table_am_handler", 4, "pPip", 0, 0, 0, "table_am_handler_!"},
    {325, "index_am_handler", 4, "pPip", 0, 0, 0, "index_am_handler_!"},
    {600, "point", 16, "bGdp", 1017, 701, 0, "point_"},
    {601, "lseg", 32, "bGdp", 1018, 600, 0, "lseg_"},
    {602, "path", -1, "bGdx", 1019, 0, 0, "path_"},
    {603, "box", 32, "bGdp;", 1020, 600, 0, "box_"},
    {604, "polygon", -1, "bGdx", 1027, 0, 0, "poly_"},
    {628, "line", 24, "bGdp", 629, 701, 0, "line_"},
    {650, "cidr", -1, "bIim", 651, 0, 0, "cidr_"},
    {700, "float4", 4, "bNip", 1021, 0, 0, "float4"},
    {701, "float8", 8, "bNdp*", 1022, 0, 0, "float8"},
    {705, "unknown", -2, "pXcp", 0, 0, 0, "unknown"},
    {718, "circle", 24, "bGdp", 719, 0, 0, "circle_"},
    {774, "macaddr8", 8, "bUip&", 775, 0, 0, "macaddr8_"},
    {790, "money", 8, "bNdp", 791, 0, 0, "cash_"},
    {829, "macaddr", 6, "bUip", 1040, 0, 0, "macaddr_"},
    {869, "inet", -1, "bIim*", 1041, 0, 0, "inet_"},
    {1033, "aclitem", 12, "bUip", 1034, 0, 0, "aclitem!"},
    {1042, "bpchar", -1, "bSix", 1014, 0, 100, "bpchar"},
    {1043, "varchar", -1, "bSix", 1015, 0, 100, "varchar"},
    {1082, "date", 4, "bDip", 1182, 0, 0, "date_"},
    {1083, "time", 8, "bDdp", 1183, 0, 0, "time_"},
    {1114, "timestamp", 8, "bDdp", 1115, 0, 0, "timestamp_"},
    {1184, "timestamptz", 8, "bDdp*", 1185, 0, 0, "timestamptz_"},
    {1186, "interval", 16, "bTdp*", 1187, 0, 0, "interval_"},
    {1266, "timetz", 12, "bDdp", 1270, 0, 0, "timetz_"},
    {1560, "bit", -1, "bVix", 1561, 0, 0, "bit_"},
    {1562, "varbit", -1, "bVix*", 1563, 0, 0, "varbit_"},
    {1700, "numeric", -1, "bNim", 1231, 0, 0, "numeric_"},
    {1790, "refcursor", -1, "bUix", 2201, 0, 0, "text"},
    {2202, "regprocedure", 4, "bNip", 2207, 0, 0, "regprocedure"},
    {2203, "regoper", 4, "bNip", 2208, 0, 0, "regoper"},
    {2204, "regoperator", 4, "bNip", 2209, 0, 0, "regoperator"},
    {2205, "regclass", 4, "bNip", 2210, 0, 0, "regclass"},
    {2206, "regtype", 4, "bNip", 2211, 0, 0, "regtype"},
    {2249, "record", -1, "pPdx", 2287, 0, 0, "record_"},
    {2275, "cstring", -2, "pPcp", 1263, 0, 0, "cstring_"},
    {2276, "any", 4, "pPip", 0, 0, 0, "any_!"},
    {2277, "anyarray", -1, "pPdx", 0, 0, 0, "anyarray_"},
    {2278, "void", 4, "pPip", 0, 0, 0, "void_"},
    {2279, "trigger", 4, "pPip", 0, 0, 0, "trigger_!"},
    {2280, "language_handler", 4, "pPip", 0, 0, 0, "language_handler_!"},
    {2281, "internal", 8, "pPdp", 0, 0, 0, "internal_!"},
    {2283, "anyelement", 4, "pPip", 0, 0, 0, "anyelement_!"},
    {2776, "anynonarray", 4, "pPip", 0, 0, 0, "anynonarray_!"},
    {2950, "uuid", 16, "bUcp", 2951, 0, 0, "uuid_"},
    {2970, "txid_snapshot", -1, "bUdx", 2949, 0, 0, "txid_snapshot_"},
    {3115, "fdw_handler", 4, "pPip", 0, 0, 0, "fdw_handler_!"},
    {3220, "pg_lsn", 8, "bUdp", 3221, 0, 0, "pg_lsn_"},
    {3310, "tsm_handler", 4, "pPip", 0, 0, 0, "tsm_handler_!"},
    {3361, "pg_ndistinct", -1, "bZix", 0, 0, 100, "pg_ndistinct_"},
    {3402, "pg_dependencies", -1, "bZix", 0, 0, 100, "pg_dependencies_"},
    {3500, "anyenum", 4, "pPip", 0, 0, 0, "anyenum_!"},
    {3614, "tsvector", -1, "bUix", 3643, 0, 0, "tsvector"},
    {3615, "tsquery", -1, "bUip", 3645, 0, 0, "tsquery"},
    {3642, "gtsvector", -1, "bUip", 3644, 0, 0, "gtsvector!"},
    {3734, "regconfig", 4, "bNip", 3735, 0, 0, "regconfig"},
    {3769, "regdictionary", 4, "bNip", 3770, 0, 0, "regdictionary"},
    {3802, "jsonb", -1, "bUix", 3807, 0, 0, "jsonb_"},
    {3831, "anyrange", -1, "pPdx", 0, 0, 0, "anyrange_!"},
    {3838, "event_trigger", 4, "pPip", 0, 0, 0, "event_trigger_!"},
    {3904, "int4range", -1, "rRix", 3905, 0, 0, "range_"},
    {3906, "numrange", -1, "rRix", 3907, 0, 0, "range_"},
    {3908, "tsrange", -1, "rRdx", 3909, 0, 0, "range_"},
    {3910, "tstzrange", -1, "rRdx", 3911, 0, 0, "range_"},
    {3912, "daterange", -1, "rRix", 3913, 0, 0, "range_"},
    {3926, "int8range", -1, "rRdx", 3927, 0, 0, "range_"},
    {4072, "jsonpath", -1, "bUix", 4073, 0, 0, "jsonpath_"},
    {4089, "regnamespace", 4, "bNip", 4090, 0, 0, "regnamespace"},
    {4096, "regrole", 4, "bNip", 4097, 0, 0, "regrole"},
    {4191, "regcollation", 4, "bNip", 4192, 0, 0, "regcollation"},
    {4451, "int4multirange", -1, "mRix", 6150, 0, 0, "multirange_"},
    {4532, "nummultirange", -1, "mRix", 6151, 0, 0, "multirange_"},
    {4533, "tsmultirange", -1, "mRdx", 6152, 0, 0, "multirange_"},
    {4534, "tstzmultirange", -1, "mRdx", 6153, 0, 0, "multirange_"},
    {4535, "datemultirange", -1, "mRix", 6155, 0, 0, "multirange_"},
    {4536, "int8multirange", -1, "mRdx", 6157, 0, 0, "multirange_"},
    {4537, "anymultirange", -1, "pPdx", 0, 0, 0, "anymultirange_!"},
    {4538, "anycompatiblemultirange", -1, "pPdx", 0, 0, 0, "anycompatiblemultirange_!"},
    {4600, "pg_brin_bloom_summary", -1, "bZix", 0, 0, 100, "brin_bloom_summary_"},
    {4601, "pg_brin_minmax_multi_summary", -1, "bZix", 0, 0, 100, "brin_minmax_multi_summary_"},
    {5017, "pg_mcv_list", -1, "bZix", 0, 0, 100, "pg_mcv_list_"},
    {5038, "pg_snapshot", -1, "bUdx", 5039, 0, 0, "pg_snapshot_"},
    {5069, "xid8", 8, "bUdp", 271, 0, 0, "xid8"},
    {5077, "anycompatible", 4, "pPip", 0, 0, 0, "anycompatible_!"},
    {5078, "anycompatiblearray", -1, "pPdx", 0, 0, 0, "anycompatiblearray_"},
    {5079, "anycompatiblenonarray", 4, "pPip", 0, 0, 0, "anycompatiblenonarray_!"},
    {5080, "anycompatiblerange", -1, "pPdx", 0, 0, 0, "anycompatiblerange_!"},
};

struct TypeSpelling {
  int64_t oid;
  std::string_view text;
};
// The types whose SQL name differs from their name in pg_type.
constexpr TypeSpelling kSpellings[] = {
    {16, "boolean"},
    {18, "\"char\""},
    {20, "bigint"},
    {21, "smallint"},
    {23, "integer"},
    {700, "real"},
    {701, "double precision"},
    {1042, "character"},
    {1043, "character varying"},
    {1083, "time without time zone"},
    {1114, "timestamp without time zone"},
    {1184, "timestamp with time zone"},
    {1266, "time with time zone"},
    {1560, "bit"},
    {1562, "bit varying"},
    {2276, "\"any\""},
};
// Other names that SQL accepts.
constexpr TypeSpelling kOtherSpellings[] = {
    {23, "int"}, {701, "float"}, {1700, "decimal"}, {1700, "dec"}, {1083, "time"}, {1114, "timestamp"}, {1042, "char"},
};

struct TypeMapping {
  int64_t oid;
  columnar::Type type;
};
constexpr columnar::Type oid_alias_type(OidAlias what) { return {.kind = TypeKind::kBigint, .oid_alias = what}; }
// The first entry of each kind is its PostgreSQL type. Types that are not listed are represented as text.
constexpr TypeMapping kTypeMappings[] = {
    {16, {TypeKind::kBoolean}},
    {20, {TypeKind::kBigint}},
    {21, {TypeKind::kSmallint}},
    {23, {TypeKind::kInteger}},
    {kTextOid, {TypeKind::kText}},
    {26, {TypeKind::kBigint}},
    {28, {TypeKind::kBigint}},
    {29, {TypeKind::kBigint}},
    {701, {TypeKind::kFloat8}},
    {700, {TypeKind::kFloat4}},
    {17, {TypeKind::kBytea}},
    {2950, {TypeKind::kUuid}},
    {1083, {TypeKind::kTime}},
    {1082, {TypeKind::kDate}},
    {1114, {TypeKind::kTimestamp}},
    {1184, {TypeKind::kTimestamptz}},
    {1186, {TypeKind::kInterval}},
    {1700, {TypeKind::kNumeric}},
    {3802, {TypeKind::kJsonb}},
    {5069, {TypeKind::kBigint}},
    {24, oid_alias_type(OidAlias::kFunction)},
    {2202, oid_alias_type(OidAlias::kSignature)},
    {2205, oid_alias_type(OidAlias::kRelation)},
    {2206, oid_alias_type(OidAlias::kType)},
    {4089, oid_alias_type(OidAlias::kSchema)},
    {4096, oid_alias_type(OidAlias::kRole)},
};

// kBaseTypes and their array types, whose attributes follow from the element type.
std::vector<SystemType> with_arrays() {
  static const std::vector<std::string> names = [] {
    std::vector<std::string> result;
    for (const SystemType& type : kBaseTypes) result.push_back(fmt::format("_{}", type.name));
    return result;
  }();
  std::vector<SystemType> types(std::begin(kBaseTypes), std::end(kBaseTypes));
  for (size_t i = 0; i < names.size(); ++i) {
    const SystemType& element = kBaseTypes[i];
    if (element.array == 0) continue;
    const bool is_wide = element.traits[2] == 'd';
    const bool is_pseudo = element.traits[0] == 'p' && element.name == "record";
    const std::string_view traits = is_pseudo ? "pPdx" : element.traits.ends_with(';') ? "bAdx;" : is_wide ? "bAdx" : "bAix";
    types.push_back({element.array, names[i], -1, traits, 0, element.oid, element.collation, "array_"});
  }
  std::ranges::sort(types, {}, &SystemType::oid);
  return types;
}

// A type modifier as it is written after the type name, or inside it for time types.
std::string modifier_text(int64_t oid, int32_t modifier) {
  constexpr int32_t kHeader = 4;  // included in the modifier of character and numeric types
  switch (oid) {
    case 1042:
    case 1043: return modifier > kHeader ? fmt::format("({})", modifier - kHeader) : "";
    case 1186: return (modifier & 0xffff) == 0xffff ? "" : fmt::format("({})", modifier & 0xffff);
    case 1560:
    case 1562:
    case 1083:
    case 1114:
    case 1184:
    case 1266: return fmt::format("({})", modifier);
    case 1700: return fmt::format("({},{})", (modifier - kHeader) >> 16, (modifier - kHeader) & 0x7ff);
    default: return "";
  }
}

std::string_view spelling_of(const SystemType& type) {
  const auto found = std::ranges::find(kSpellings, type.oid, &TypeSpelling::oid);
  return found == std::end(kSpellings) ? type.name : found->text;
}

}  // namespace

bool SystemType::is_by_value() const {
  return (length == 1 || length == 2 || length == 4 || length == 8) && !traits.contains('&');
}

std::span<const SystemType> system_types() {
  static const std::vector<SystemType> types = with_arrays();
  return types;
}

const SystemType* system_type(int64_t oid) {
  const std::span<const SystemType> types = system_types();
  const auto found = std::ranges::lower_bound(types, oid, {}, &SystemType::oid);
  return found == types.end() || found->oid != oid ? nullptr : &*found;
}

const SystemType* system_type(std::string_view name) {
  const bool is_array = name.ends_with("[]");
  if (is_array) name.remove_suffix(2);
  const std::span<const SystemType> types = system_types();
  const auto found = std::ranges::find(types, name, &SystemType::name);
  if (found == types.end()) return nullptr;
  return is_array ? system_type(found->array) : &*found;
}

const SystemType* find_type_by_sql_name(std::string_view name) {
  if (name.ends_with("[]")) {
    const SystemType* const element = find_type_by_sql_name(name.substr(0, name.size() - 2));
    return element == nullptr ? nullptr : system_type(element->array);
  }
  for (const TypeSpelling& spelling : kSpellings) {
    if (spelling.text == name) return system_type(spelling.oid);
  }
  for (const TypeSpelling& spelling : kOtherSpellings) {
    if (spelling.text == name) return system_type(spelling.oid);
  }
  return system_type(name);
}

int64_t oid_of(const columnar::Type& type) {
  if (type.kind == TypeKind::kArray) {
    const SystemType* const element = system_type(oid_of(columnar::element_of(type)));
    return element->array;
  }
  for (const TypeMapping& row : kTypeMappings) {
    if (row.type.kind == type.kind && row.type.oid_alias == type.oid_alias) return row.oid;
  }
  return kTextOid;
}

int32_t modifier_of(const columnar::Type& type) {
  if (type.kind != TypeKind::kNumeric || type.precision == 0) return -1;
  return ((type.precision << 16) | type.scale) + 4;
}

columnar::Type type_of(const SystemType& type) {
  if (type.element != 0 && type.traits[1] == 'A') {
    columnar::Type array = columnar::array_of(type_of(*system_type(type.element)).kind);
    if (array.element == TypeKind::kArray) return {TypeKind::kText};
    if (!type.is_array()) array.oid_alias = OidAlias::kVector;
    return array;
  }
  const auto found = std::ranges::find(kTypeMappings, type.oid, &TypeMapping::oid);
  return found == std::end(kTypeMappings) ? columnar::Type{TypeKind::kText} : found->type;
}

std::string type_text(int64_t oid, std::optional<int32_t> modifier) {
  if (oid == 0) return "-";
  const SystemType* const type = system_type(oid);
  if (type == nullptr) return "???";
  if (type->is_array()) return type_text(type->element, modifier) + "[]";
  std::string text(spelling_of(*type));
  // A plain CHARACTER would mean character(1).
  if (oid == 1042 && modifier && *modifier < 0) return "bpchar";
  if (oid == 1560 && modifier && *modifier < 0) return "\"bit\"";
  if (!modifier || *modifier < 0) return text;
  const std::string_view zone = "time zone";
  size_t at = text.size();
  if (text.ends_with(zone)) at = text.find(' ');
  return text.insert(at, modifier_text(oid, *modifier));
}

}  // namespace weir::sql
