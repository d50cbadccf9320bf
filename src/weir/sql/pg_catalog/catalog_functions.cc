#include "weir/sql/pg_catalog/catalog_functions.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/columnar/array.h"
#include "weir/columnar/expression/lookup.h"
#include "weir/sql/access_change.h"
#include "weir/sql/function_tables.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/pg_catalog/object_names.h"
#include "weir/sql/pg_catalog/system_functions.h"
#include "weir/sql/pg_catalog/system_settings.h"
#include "weir/sql/pg_catalog/view_text.h"

namespace weir::sql {
namespace {

using columnar::ExpressionPtr;
using columnar::OidAlias;
using columnar::Type;
using columnar::TypeKind;
using columnar::Value;

using Found = decltype(Value::datum);

// The arguments of a call for one row.
struct CatalogCall {
  const OidMap& oids;
  std::span<const Value> arguments;

  bool has(size_t argument) const { return argument < arguments.size() && !arguments[argument].is_null(); }
  int64_t number(size_t argument) const { return std::get<int64_t>(arguments[argument].datum); }
  const std::string& text(size_t argument) const { return std::get<std::string>(arguments[argument].datum); }
  bool boolean(size_t argument) const { return std::get<bool>(arguments[argument].datum); }
  const RelationEntry* relation(size_t argument) const { return oids.relation(number(argument)); }
};
using CatalogEvaluator = Result<Found> (*)(const CatalogCall& call);

std::string list_of_texts(const std::vector<std::string>& texts) {
  columnar::ColumnBuilder elements({TypeKind::kText});
  for (const std::string_view text : texts) elements.add_text(text);
  return columnar::array_from(*elements.finish());
}

// --- Constant results: Weir has no triggers or partitioned tables
Result<Found> always_null(const CatalogCall&) { return Found(); }
Result<Found> always_false(const CatalogCall&) { return Found(false); }
Result<Found> always_true(const CatalogCall&) { return Found(true); }
Result<Found> always_zero(const CatalogCall&) { return Found(int64_t{0}); }
Result<Found> empty_text(const CatalogCall&) { return Found(std::string()); }
Result<Found> first_text(const CatalogCall& call) { return Found(call.text(0)); }

// --- Relations
Result<Found> comment_of(const CatalogCall& call, int64_t column) {
  const std::string* const text = call.relation(0) == nullptr ? nullptr : call.relation(0)->comment(column);
  return text == nullptr ? Found() : Found(*text);
}
Result<Found> object_comment(const CatalogCall& call) {
  const SystemFunction* const function = !call.has(1) || call.text(1) == "pg_proc" ? call.oids.function(call.number(0)) : nullptr;
  if (function != nullptr && function->object != nullptr && function->object->comments.contains(""))
    return Found(function->object->comments.at(""));
  return call.has(1) && call.text(1) != "pg_class" ? Result<Found>(Found()) : comment_of(call, 0);
}
Result<Found> column_comment(const CatalogCall& call) { return comment_of(call, call.number(1)); }

Result<Found> view_definition(const CatalogCall& call) {
  const RelationEntry* const relation = call.relation(0);
  if (relation == nullptr || relation->object == nullptr || !relation->is_view()) return Found();
  return Found(definition_text(*relation->object));
}
Result<Found> relation_is_visible(const CatalogCall& call) {
  const RelationEntry* const relation = call.relation(0);
  if (relation == nullptr) return Found();
  return Found(call.oids.find_in_search_path(relation->name) == relation);
}
// Views have no size, and the size of a table is not known here.
Result<Found> relation_size(const CatalogCall& call) { return call.relation(0) == nullptr ? Found() : Found(int64_t{0}); }
Result<Found> column_sequence(const CatalogCall& call) {
  const RelationEntry* const relation = call.relation(0);
  if (relation == nullptr) return Found();
  const std::vector<Attribute> attributes = relation->attributes();
  if (std::ranges::find(attributes, call.text(1), &Attribute::name) != attributes.end()) return Found();
  return fail(SqlState::kUndefinedColumn,
              fmt::format("column \"{}\" of relation \"{}\" does not exist", call.text(1), relation->name));
}

Result<Found> index_definition(const CatalogCall& call) {
  const RelationEntry* const index = call.relation(0);
  if (index == nullptr || !index->is_index()) return Found();
  const int64_t column = call.has(1) ? call.number(1) : 0;  // 0: the whole definition
  if (column == 0) return Found(index_text(*index));
  const std::vector<Attribute> attributes = index->attributes();
  if (column < 0 || static_cast<size_t>(column) > attributes.size()) return Found(std::string());
  return Found(print_name(attributes[static_cast<size_t>(column) - 1].name));
}
Result<Found> constraint_definition(const CatalogCall& call) {
  const RelationEntry* const key = call.oids.primary_key(call.number(0));
  return key == nullptr ? Found() : Found(fmt::format("PRIMARY KEY ({})", key_text(*key)));
}

// --- Types and functions
Result<Found> type_name(const CatalogCall& call) {
  if (!call.has(0)) return Found();
  return Found(type_text(call.number(0), call.has(1) ? std::optional(static_cast<int32_t>(call.number(1))) : std::nullopt));
}
Result<Found> type_is_visible(const CatalogCall& call) { return system_type(call.number(0)) == nullptr ? Found() : Found(true); }
Result<Found> function_is_visible(const CatalogCall& call) {
  const SystemFunction* const function = call.oids.function(call.number(0));
  if (function == nullptr) return Found();
  return Found(function->object == nullptr ||
               std::ranges::contains(call.oids.search_path(), call.oids.schema_of(*function).name));
}
Result<Found> function_arguments(const CatalogCall& call) {
  const SystemFunction* const function = call.oids.function(call.number(0));
  if (function == nullptr) return Found();
  return Found(function->object == nullptr ? function->arguments_text() : function_parameters_text(*function->object));
}
Result<Found> function_definition(const CatalogCall& call) {
  const SystemFunction* const function = call.oids.function(call.number(0));
  return function == nullptr || function->object == nullptr ? Found() : Found(function_definition_text(*function->object));
}
Result<Found> function_result(const CatalogCall& call) {
  const SystemFunction* const function = call.oids.function(call.number(0));
  if (function == nullptr) return Found();
  return Found((function->returns_set ? "SETOF " : "") + type_text(function->result->oid, std::nullopt));
}

// to_regclass and similar functions return NULL for an unknown name, whereas the casts fail.
template <OidAlias kWhat>
Result<Found> oid_or_null(const CatalogCall& call) {
  const Result<int64_t> number = resolve_oid(kWhat, call.text(0), call.oids);
  if (number) return Found(*number);
  if (number.error().code() == ErrorCode::kNotFound) return Found();
  return fail(number.error());
}

// --- The server
constexpr std::string_view kEncodings[] = {
    "SQL_ASCII",  "EUC_JP",     "EUC_CN",  "EUC_KR",  "EUC_TW",  "EUC_JIS_2004",   "UTF8",    "MULE_INTERNAL", "LATIN1",
    "LATIN2",     "LATIN3",     "LATIN4",  "LATIN5",  "LATIN6",  "LATIN7",         "LATIN8",  "LATIN9",        "LATIN10",
    "WIN1256",    "WIN1258",    "WIN866",  "WIN874",  "KOI8R",   "WIN1251",        "WIN1252", "ISO_8859_5",    "ISO_8859_6",
    "ISO_8859_7", "ISO_8859_8", "WIN1250", "WIN1253", "WIN1254", "WIN1255",        "WIN1257", "KOI8U",         "SJIS",
    "BIG5",       "GBK",        "UHC",     "GB18030", "JOHAB",   "SHIFT_JIS_2004",
};
Result<Found> encoding_name(const CatalogCall& call) {
  const auto number = static_cast<uint64_t>(call.number(0));
  return Found(number < std::size(kEncodings) ? std::string(kEncodings[number]) : "");
}
// "utf-8" is UTF8: only letters and digits count.
std::string bare_encoding(std::string_view name) {
  std::string bare = ascii_lower(name);
  std::erase_if(bare, [](char c) { return !((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9')); });
  return bare == "unicode" ? "utf8" : bare;
}
Result<Found> encoding_number(const CatalogCall& call) {
  const std::string wanted = bare_encoding(call.text(0));
  const auto found = std::ranges::find_if(kEncodings, [&](std::string_view name) { return bare_encoding(name) == wanted; });
  return Found(found == std::end(kEncodings) ? int64_t{-1} : int64_t{found - std::begin(kEncodings)});
}
Result<Found> owner_name(const CatalogCall& call) {
  const auto role = std::ranges::find(call.oids.roles(), call.number(0), &SystemRole::oid);
  if (role != call.oids.roles().end()) return Found(std::string(role->name));
  return Found(fmt::format("unknown (OID={})", call.number(0)));
}
// The privileges of everybody and of the owner on a new object, by the letter of its kind.
Result<Found> default_privileges(const CatalogCall& call) {
  struct Defaults {
    std::string_view kinds, everybody, owner;
  };
  constexpr Defaults kDefaults[] = {{"c", "", ""},   {"r", "", "arwdDxt"}, {"s", "", "rwU"}, {"d", "Tc", "CTc"},
                                    {"f", "X", "X"}, {"lT", "U", "U"},     {"L", "", "rw"},  {"n", "", "UC"},
                                    {"p", "", "sA"}, {"t", "", "C"},       {"FS", "", "U"}};
  const auto* const found =
      std::ranges::find_if(kDefaults, [&](const Defaults& one) { return one.kinds.contains(call.text(0)[0]); });
  if (found == std::end(kDefaults))
    return fail(SqlState::kInvalidParameterValue, fmt::format("unrecognized objtype abbreviation: {}", call.text(0)));
  const std::string owner = name_of(OidAlias::kRole, call.number(1), call.oids);
  std::vector<std::string> items;
  if (!found->everybody.empty()) items.push_back(fmt::format("={}/{}", found->everybody, owner));
  if (!found->owner.empty()) items.push_back(fmt::format("{0}={1}/{0}", owner, found->owner));
  return Found(list_of_texts(items));
}
Result<Found> searched_schemas(const CatalogCall& call) {
  std::vector<std::string> schemas = call.oids.search_path();
  if (call.boolean(0)) schemas.emplace(schemas.begin(), kCatalogSchema);
  return Found(list_of_texts(schemas));
}
std::unexpected<Error> no_such_setting(std::string_view name) {
  return fail(SqlState::kUndefinedObject, fmt::format("unrecognized configuration parameter \"{}\"", name));
}
Result<Found> setting_value(const CatalogCall& call) {
  if (std::optional<std::string> value = call.oids.setting(call.text(0))) return Found(std::move(*value));
  if (call.has(1) && call.boolean(1)) return Found();
  return no_such_setting(call.text(0));
}
// set_config() in a stored object, which has no session to change. A name with a dot is a custom setting.
Result<Found> new_setting_value(const CatalogCall& call) {
  const SystemSetting* const setting = system_setting(call.text(0));
  if (setting == nullptr && !call.text(0).contains('.')) return no_such_setting(call.text(0));
  if (setting == nullptr || setting->context != "internal") return Found(call.text(1));
  return fail(SqlState::kCantChangeRuntimeParam, fmt::format("parameter \"{}\" cannot be changed", call.text(0)));
}

// --- Privileges: everything is readable, and only tables are writable
constexpr std::string_view kReading[] = {"select", "usage", "connect", "execute", "member", "set"};
constexpr std::string_view kWriting[] = {"insert",  "update", "delete",    "truncate", "references",
                                         "trigger", "create", "temporary", "temp",     "alter system"};

// `privileges` is a list such as "SELECT, INSERT WITH GRANT OPTION". Holding any one of them is enough.
Result<Found> is_allowed(std::string_view privileges, bool can_write) {
  bool is_one = false;
  for (size_t at = 0; at <= privileges.size();) {
    const size_t end = std::min(privileges.find(',', at), privileges.size());
    std::string wanted = ascii_lower(privileges.substr(at, end - at));
    at = end + 1;
    const size_t option = wanted.find(" with ");
    if (option != std::string::npos) wanted.resize(option);
    wanted = std::string(trim(wanted, " "));
    const bool reads = std::ranges::find(kReading, wanted) != std::end(kReading);
    const bool writes = std::ranges::find(kWriting, wanted) != std::end(kWriting);
    if (!reads && !writes)
      return fail(SqlState::kInvalidParameterValue, fmt::format("unrecognized privilege type: \"{}\"", wanted));
    is_one = is_one || reads || can_write;
  }
  return Found(is_one);
}
// The relation is argument `kRelation`, since a user may precede it. The privilege is the last argument.
template <size_t kRelation>
Result<Found> has_relation_privilege(const CatalogCall& call) {
  const RelationEntry* const relation = call.relation(kRelation);
  if (relation == nullptr) return Found();
  return is_allowed(call.text(call.arguments.size() - 1), relation->object != nullptr && relation->kind == 'r');
}
Result<Found> has_privilege(const CatalogCall& call) { return is_allowed(call.text(call.arguments.size() - 1), false); }

// Only the memberships of the current user are known. Everybody has the system roles.
Result<Found> has_role(const CatalogCall& call) {
  const int64_t role = call.number(call.arguments.size() - 2);
  const auto name_of_role = [&](int64_t oid) {
    const auto found = std::ranges::find(call.oids.roles(), oid, &SystemRole::oid);
    return found == call.oids.roles().end() ? std::string_view() : found->name;
  };
  WEIR_TRY(Found allowed, has_privilege(call));
  if (role <= kUserOid || (call.arguments.size() == 3 && call.number(0) == role)) return allowed;
  const bool is_own = call.arguments.size() == 2 || name_of_role(call.number(0)) == call.oids.user();
  return Found(is_own && call.oids.role_facts() != nullptr &&
               std::ranges::contains(call.oids.role_facts()->own, name_of_role(role)));
}

constexpr Type kTextResult{TypeKind::kText}, kBigintResult{TypeKind::kBigint}, kIntegerResult{TypeKind::kInteger},
    kBooleanResult{TypeKind::kBoolean};
constexpr Type kTextArrayResult{.kind = TypeKind::kArray, .element = TypeKind::kText};
constexpr Type oid_alias(OidAlias what) { return {.kind = TypeKind::kBigint, .oid_alias = what}; }

struct CatalogFunction {
  std::string_view name;
  // One letter per parameter: the OID or name of a 'r'elation, 't'ype, 'f'unction, 'n'amespace or 'u'ser; any 'o'id; 'i'nteger;
  // 's'tring; 'b'oolean; 'a'ny type. Parameters after | are optional.
  std::string_view parameters;
  Type result;
  CatalogEvaluator evaluate;
  bool accepts_nulls = false;
};
constexpr CatalogFunction kCatalogFunctions[] = {
    {"pg_get_viewdef", "r|a", kTextResult, view_definition},
    {"pg_get_expr", "so|b", kTextResult, first_text},
    {"pg_table_is_visible", "o", kBooleanResult, relation_is_visible},
    {"pg_table_size", "r", kBigintResult, relation_size},
    {"pg_relation_size", "r|s", kBigintResult, relation_size},
    {"pg_total_relation_size", "r", kBigintResult, relation_size},
    {"pg_indexes_size", "r", kBigintResult, relation_size},
    {"pg_database_size", "a", kBigintResult, always_zero},
    {"pg_tablespace_size", "a", kBigintResult, always_zero},
    {"pg_get_serial_sequence", "rs", kTextResult, column_sequence},
    {"pg_relation_is_publishable", "r", kBooleanResult, always_false},
    {"pg_relation_is_updatable", "rb", kIntegerResult, always_zero},
    {"pg_column_is_updatable", "rib", kBooleanResult, always_false},
    {"pg_relation_filenode", "r", kBigintResult, always_null},
    {"pg_stat_get_numscans", "o", kBigintResult, always_null},  // scans are not counted
    {"row_security_active", "r", kBooleanResult, always_false},

    {"pg_get_indexdef", "o|ib", kTextResult, index_definition},
    {"pg_get_constraintdef", "o|b", kTextResult, constraint_definition},
    {"pg_get_ruledef", "o|b", kTextResult, always_null},
    {"pg_get_triggerdef", "o|b", kTextResult, always_null},
    {"pg_get_partkeydef", "o", kTextResult, always_null},
    {"pg_get_partition_constraintdef", "o", kTextResult, always_null},
    {"pg_get_statisticsobjdef", "o", kTextResult, always_null},
    {"pg_get_statisticsobjdef_columns", "o", kTextResult, always_null},
    {"obj_description", "o|s", kTextResult, object_comment},
    {"col_description", "oi", kTextResult, column_comment},
    {"shobj_description", "os", kTextResult, always_null},

    {"format_type", "oi", kTextResult, type_name, true},
    {"pg_type_is_visible", "o", kBooleanResult, type_is_visible},
    {"pg_function_is_visible", "o", kBooleanResult, function_is_visible},
    {"pg_collation_is_visible", "o", kBooleanResult, always_true},
    {"pg_operator_is_visible", "o", kBooleanResult, always_null},
    {"pg_opclass_is_visible", "o", kBooleanResult, always_true},
    {"pg_opfamily_is_visible", "o", kBooleanResult, always_null},
    {"pg_conversion_is_visible", "o", kBooleanResult, always_null},
    {"pg_statistics_obj_is_visible", "o", kBooleanResult, always_null},
    {"pg_ts_config_is_visible", "o", kBooleanResult, always_null},
    {"pg_ts_dict_is_visible", "o", kBooleanResult, always_null},
    {"pg_ts_parser_is_visible", "o", kBooleanResult, always_null},
    {"pg_ts_template_is_visible", "o", kBooleanResult, always_null},
    {"pg_get_function_arguments", "f", kTextResult, function_arguments},
    {"pg_get_function_identity_arguments", "f", kTextResult, function_arguments},
    {"pg_get_function_result", "f", kTextResult, function_result},
    {"pg_get_function_sqlbody", "f", kTextResult, always_null},
    {"pg_get_function_arg_default", "fi", kTextResult, always_null},
    {"pg_get_functiondef", "f", kTextResult, function_definition},

    {"to_regclass", "s", oid_alias(OidAlias::kRelation), oid_or_null<OidAlias::kRelation>},
    {"to_regtype", "s", oid_alias(OidAlias::kType), oid_or_null<OidAlias::kType>},
    {"to_regproc", "s", oid_alias(OidAlias::kFunction), oid_or_null<OidAlias::kFunction>},
    {"to_regprocedure", "s", oid_alias(OidAlias::kSignature), oid_or_null<OidAlias::kSignature>},
    {"to_regnamespace", "s", oid_alias(OidAlias::kSchema), oid_or_null<OidAlias::kSchema>},
    {"to_regrole", "s", oid_alias(OidAlias::kRole), oid_or_null<OidAlias::kRole>},

    {"acldefault", "so", kTextArrayResult, default_privileges},
    {"pg_get_userbyid", "o", kTextResult, owner_name},
    {"pg_encoding_to_char", "i", kTextResult, encoding_name},
    {"pg_char_to_encoding", "s", kIntegerResult, encoding_number},
    {"current_schemas", "b", kTextArrayResult, searched_schemas},
    {"current_setting", "s|b", kTextResult, setting_value},
    {"set_config", "ssb", kTextResult, new_setting_value},
    {"pg_tablespace_location", "o", kTextResult, empty_text},
    {"pg_is_other_temp_schema", "o", kBooleanResult, always_false},
    {"pg_my_temp_schema", "", kBigintResult, always_zero},
    {"pg_is_in_recovery", "", kBooleanResult, always_false},
    {"pg_jit_available", "", kBooleanResult, always_false},
    {"pg_advisory_unlock_all", "", kTextResult, empty_text},
    {"pg_backend_pid", "", kIntegerResult, always_zero},
    {"txid_current_if_assigned", "", kBigintResult, always_null},
    {"pg_current_xact_id_if_assigned", "", kBigintResult, always_null},
    {"inet_client_addr", "", kTextResult, always_null},
    {"inet_client_port", "", kIntegerResult, always_null},
    {"inet_server_addr", "", kTextResult, always_null},
    {"inet_server_port", "", kIntegerResult, always_null},

    {"has_table_privilege", "rs", kBooleanResult, has_relation_privilege<0>},
    {"has_table_privilege", "urs", kBooleanResult, has_relation_privilege<1>},
    {"has_any_column_privilege", "rs", kBooleanResult, has_relation_privilege<0>},
    {"has_any_column_privilege", "urs", kBooleanResult, has_relation_privilege<1>},
    {"has_column_privilege", "ras", kBooleanResult, has_relation_privilege<0>},
    {"has_column_privilege", "uras", kBooleanResult, has_relation_privilege<1>},
    {"has_sequence_privilege", "rs", kBooleanResult, has_relation_privilege<0>},
    {"has_schema_privilege", "ns", kBooleanResult, has_privilege},
    {"has_schema_privilege", "uns", kBooleanResult, has_privilege},
    {"has_type_privilege", "ts", kBooleanResult, has_privilege},
    {"has_function_privilege", "fs", kBooleanResult, has_privilege},
    {"has_database_privilege", "as", kBooleanResult, has_privilege},
    {"has_database_privilege", "uas", kBooleanResult, has_privilege},
    {"has_language_privilege", "as", kBooleanResult, has_privilege},
    {"has_tablespace_privilege", "as", kBooleanResult, has_privilege},
    {"pg_has_role", "us", kBooleanResult, has_role},
    {"pg_has_role", "uus", kBooleanResult, has_role},
};

class CatalogLookup final : public columnar::Lookup {
 public:
  CatalogLookup(const Catalog& catalog, const CatalogFunction& function) : oids_(catalog), function_(function) {}
  bool accepts_nulls() const override { return function_.accepts_nulls; }
  Result<Value> find(std::span<const Value> arguments) const override {
    WEIR_TRY(Found found, function_.evaluate({oids_, arguments}));
    return Value{function_.result, std::move(found)};
  }

 private:
  OidMap oids_;
  const CatalogFunction& function_;
};

bool takes(const CatalogFunction& function, size_t count) {
  const size_t bar = std::min(function.parameters.find('|'), function.parameters.size());
  const size_t most = function.parameters.size() - (bar < function.parameters.size() ? 1 : 0);
  return count >= bar && count <= most;
}

std::string_view cast_for(char parameter) {
  switch (parameter) {
    case 'r': return "regclass";
    case 't': return "regtype";
    case 'f': return "regprocedure";
    case 'n': return "regnamespace";
    case 'u': return "regrole";
    default: return "oid";
  }
}

Result<ExpressionPtr> converted(const Catalog& catalog, const ExpressionPtr& argument, char parameter) {
  switch (parameter) {
    case 'a':
    case 's': return columnar::make_cast(argument, {TypeKind::kText});
    case 'b': return columnar::make_cast(argument, {TypeKind::kBoolean});
    case 'i': return columnar::make_cast(argument, {TypeKind::kInteger});
    default: return bind_catalog_cast(catalog, argument, cast_for(parameter));
  }
}

}  // namespace

Result<ExpressionPtr> bind_catalog_function(const Catalog& catalog, std::string_view name,
                                            std::vector<ExpressionPtr>& arguments) {
  if (name == "pg_typeof" && arguments.size() == 1) {
    const Type type = arguments[0]->type();
    constexpr int64_t kUnknownOid = 705;
    return columnar::make_literal({oid_alias(OidAlias::kType), type.kind == TypeKind::kUnknown ? kUnknownOid : oid_of(type)});
  }
  WEIR_TRY(ExpressionPtr of_session, bind_session_function(catalog, name, arguments));
  if (of_session != nullptr) return of_session;
  const auto matches = [&](const CatalogFunction& function) {
    return function.name == name && takes(function, arguments.size());
  };
  const auto function = std::ranges::find_if(kCatalogFunctions, matches);
  if (function == std::end(kCatalogFunctions)) return nullptr;
  if ((name == "pg_stat_get_numscans" || name == "acldefault") && !catalog.rules().has_tool_queries) return nullptr;
  std::string letters(function->parameters);
  std::erase(letters, '|');
  std::vector<ExpressionPtr> taken;
  for (size_t i = 0; i < arguments.size(); ++i) {
    WEIR_TRY(ExpressionPtr argument, converted(catalog, arguments[i], letters[i]));
    taken.push_back(std::move(argument));
  }
  return columnar::make_lookup(std::string(name), std::move(taken), function->result,
                               std::make_shared<CatalogLookup>(catalog, *function));
}

void list_catalog_functions(columnar::Signatures& list) {
  list.push_back({"pg_typeof", {TypeKind::kUnknown}});
  for (const CatalogFunction& function : kCatalogFunctions) {
    for (size_t count = 0; count <= function.parameters.size(); ++count) {
      if (takes(function, count))
        list.push_back({function.name, std::vector<TypeKind>(count), function.result.kind, 'f', 's', !function.accepts_nulls});
    }
  }
}

}  // namespace weir::sql
