#include "weir/sql/pg_catalog/catalog_functions.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/columnar/array.h"
#include "weir/columnar/field_name.h"
#include "weir/columnar/lookup.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/pg_catalog/object_names.h"
#include "weir/sql/pg_catalog/session_functions.h"
#include "weir/sql/pg_catalog/system_functions.h"
#include "weir/sql/pg_catalog/system_settings.h"
#include "weir/sql/pg_catalog/view_text.h"

namespace weir::sql {
namespace {

using columnar::ExpressionPtr;
using columnar::Numbered;
using columnar::Type;
using columnar::TypeKind;
using columnar::Value;

using Found = decltype(Value::is);

// One row of a call.
struct CatalogCall {
  const Directory& directory;
  std::span<const Value> arguments;

  bool has(size_t argument) const { return argument < arguments.size() && !arguments[argument].is_null(); }
  int64_t number(size_t argument) const { return std::get<int64_t>(arguments[argument].is); }
  const std::string& text(size_t argument) const { return std::get<std::string>(arguments[argument].is); }
  bool truth(size_t argument) const { return std::get<bool>(arguments[argument].is); }
  const ListedRelation* relation(size_t argument) const { return directory.relation(number(argument)); }
};
using CatalogAnswer = Result<Found> (*)(const CatalogCall& call);

std::string list_of_texts(std::initializer_list<std::string_view> texts) {
  columnar::ColumnBuilder elements({TypeKind::kText});
  for (const std::string_view text : texts) elements.add_text(text);
  return columnar::array_from(*elements.finish());
}

// --- What cannot be found here: there are no comments, triggers, partitions.
Result<Found> nothing(const CatalogCall&) { return Found(); }
Result<Found> no(const CatalogCall&) { return Found(false); }
Result<Found> yes(const CatalogCall&) { return Found(true); }
Result<Found> zero(const CatalogCall&) { return Found(int64_t{0}); }
Result<Found> empty_text(const CatalogCall&) { return Found(std::string()); }
Result<Found> first_text(const CatalogCall& call) { return Found(call.text(0)); }

// --- Relations
Result<Found> view_definition(const CatalogCall& call) {
  const ListedRelation* const relation = call.relation(0);
  if (relation == nullptr || relation->object == nullptr || !relation->is_view()) return Found();
  return Found(definition_text(*relation->object));
}
Result<Found> relation_is_visible(const CatalogCall& call) {
  const ListedRelation* const relation = call.relation(0);
  if (relation == nullptr) return Found();
  return Found(call.directory.searched(relation->name) == relation);
}
// Views have no size of their own, and what tables take is not known here.
Result<Found> relation_size(const CatalogCall& call) { return call.relation(0) == nullptr ? Found() : Found(int64_t{0}); }
Result<Found> column_sequence(const CatalogCall& call) {
  const ListedRelation* const relation = call.relation(0);
  if (relation == nullptr) return Found();
  const std::vector<Attribute> attributes = relation->attributes();
  if (std::ranges::find(attributes, call.text(1), &Attribute::name) != attributes.end()) return Found();
  return fail(SqlState::kUndefinedColumn,
              fmt::format("column \"{}\" of relation \"{}\" does not exist", call.text(1), relation->name));
}

Result<Found> index_definition(const CatalogCall& call) {
  const ListedRelation* const index = call.relation(0);
  if (index == nullptr || !index->is_index()) return Found();
  const int64_t column = call.has(1) ? call.number(1) : 0;  // 0: the whole
  if (column == 0) return Found(index_text(*index));
  const std::vector<Attribute> attributes = index->attributes();
  if (column < 0 || static_cast<size_t>(column) > attributes.size()) return Found(std::string());
  return Found(print_name(attributes[static_cast<size_t>(column) - 1].name));
}
Result<Found> constraint_definition(const CatalogCall& call) {
  const ListedRelation* const key = call.directory.primary_key(call.number(0));
  return key == nullptr ? Found() : Found(fmt::format("PRIMARY KEY ({})", key_text(*key)));
}

// --- Types and functions
Result<Found> type_name(const CatalogCall& call) {
  if (!call.has(0)) return Found();
  return Found(type_text(call.number(0), call.has(1) ? std::optional(static_cast<int32_t>(call.number(1))) : std::nullopt));
}
Result<Found> type_is_visible(const CatalogCall& call) { return system_type(call.number(0)) == nullptr ? Found() : Found(true); }
Result<Found> function_is_visible(const CatalogCall& call) {
  return system_function(call.number(0)) == nullptr ? Found() : Found(true);
}
Result<Found> function_arguments(const CatalogCall& call) {
  const SystemFunction* const function = system_function(call.number(0));
  return function == nullptr ? Found() : Found(function->arguments_text());
}
Result<Found> function_result(const CatalogCall& call) {
  const SystemFunction* const function = system_function(call.number(0));
  if (function == nullptr) return Found();
  return Found((function->gives_rows ? "SETOF " : "") + type_text(function->result->oid, std::nullopt));
}

// Null where a name means nothing: what to_regclass and its like differ in from casts.
template <Numbered kWhat>
Result<Found> number_if_known(const CatalogCall& call) {
  const Result<int64_t> number = number_of(kWhat, call.text(0), call.directory);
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
  std::string bare = columnar::in_small_letters(name);
  std::erase_if(bare, [](char c) { return !((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9')); });
  return bare == "unicode" ? "utf8" : bare;
}
Result<Found> encoding_number(const CatalogCall& call) {
  const std::string wanted = bare_encoding(call.text(0));
  const auto found = std::ranges::find_if(kEncodings, [&](std::string_view name) { return bare_encoding(name) == wanted; });
  return Found(found == std::end(kEncodings) ? int64_t{-1} : int64_t{found - std::begin(kEncodings)});
}
Result<Found> owner_name(const CatalogCall& call) {
  const auto role = std::ranges::find(system_roles(), call.number(0), &SystemRole::oid);
  if (role != system_roles().end()) return Found(std::string(role->name));
  return Found(fmt::format("unknown (OID={})", call.number(0)));
}
Result<Found> searched_schemas(const CatalogCall& call) {
  return Found(call.truth(0) ? list_of_texts({kCatalogSchema, "public"}) : list_of_texts({"public"}));
}
std::unexpected<Error> no_such_setting(std::string_view name) {
  return fail(SqlState::kUndefinedObject, fmt::format("unrecognized configuration parameter \"{}\"", name));
}
Result<Found> setting_value(const CatalogCall& call) {
  if (std::optional<std::string> value = call.directory.setting(call.text(0))) return Found(std::move(*value));
  if (call.has(1) && call.truth(1)) return Found();
  return no_such_setting(call.text(0));
}
// In a stored object, which has no session to change. A name with a dot belongs to the application.
Result<Found> new_setting_value(const CatalogCall& call) {
  const SystemSetting* const setting = system_setting(call.text(0));
  if (setting == nullptr && !call.text(0).contains('.')) return no_such_setting(call.text(0));
  if (setting == nullptr || setting->context != "internal") return Found(call.text(1));
  return fail(SqlState::kCantChangeRuntimeParam, fmt::format("parameter \"{}\" cannot be changed", call.text(0)));
}

// --- What may be done: everything can be read, and only tables written.
constexpr std::string_view kReading[] = {"select", "usage", "connect", "execute", "member", "set"};
constexpr std::string_view kWriting[] = {"insert",  "update", "delete",    "truncate", "references",
                                         "trigger", "create", "temporary", "temp",     "alter system"};

// `privileges`: "SELECT, INSERT WITH GRANT OPTION"; one of them is enough.
Result<Found> is_allowed(std::string_view privileges, bool can_write) {
  bool is_one = false;
  for (size_t at = 0; at <= privileges.size();) {
    const size_t end = std::min(privileges.find(',', at), privileges.size());
    std::string wanted = columnar::in_small_letters(privileges.substr(at, end - at));
    at = end + 1;
    const size_t option = wanted.find(" with ");
    if (option != std::string::npos) wanted.resize(option);
    const size_t first = std::min(wanted.find_first_not_of(' '), wanted.size());
    wanted = wanted.substr(first, wanted.find_last_not_of(' ') + 1 - first);
    const bool reads = std::ranges::find(kReading, wanted) != std::end(kReading);
    const bool writes = std::ranges::find(kWriting, wanted) != std::end(kWriting);
    if (!reads && !writes)
      return fail(SqlState::kInvalidParameterValue, fmt::format("unrecognized privilege type: \"{}\"", wanted));
    is_one = is_one || reads || can_write;
  }
  return Found(is_one);
}
// The relation may stand behind a user; the privilege is last.
template <size_t kRelation>
Result<Found> may_use_relation(const CatalogCall& call) {
  const ListedRelation* const relation = call.relation(kRelation);
  if (relation == nullptr) return Found();
  return is_allowed(call.text(call.arguments.size() - 1), relation->object != nullptr && relation->kind == 'r');
}
Result<Found> may_use(const CatalogCall& call) { return is_allowed(call.text(call.arguments.size() - 1), false); }

constexpr Type kOneText{TypeKind::kText}, kOneNumber{TypeKind::kBigint}, kOneInteger{TypeKind::kInteger},
    kTruth{TypeKind::kBoolean};
constexpr Type kTexts{.kind = TypeKind::kArray, .element = TypeKind::kText};
constexpr Type numbered(Numbered what) { return {.kind = TypeKind::kBigint, .numbered = what}; }

struct CatalogFunction {
  std::string_view name;
  // A letter for each: a number of a 'r'elation, 't'ype, 'f'unction, 'n'amespace or 'u'ser, for which a name may stand; 'o' any
  // number; 'i'nteger, 's' a text, 'b'oolean, 'a'nything. Those behind | may be left out.
  std::string_view parameters;
  Type result;
  CatalogAnswer answer;
  bool takes_nulls = false;
};
constexpr CatalogFunction kCatalogFunctions[] = {
    {"pg_get_viewdef", "r|a", kOneText, view_definition},
    {"pg_get_expr", "so|b", kOneText, first_text},
    {"pg_table_is_visible", "o", kTruth, relation_is_visible},
    {"pg_table_size", "r", kOneNumber, relation_size},
    {"pg_relation_size", "r|s", kOneNumber, relation_size},
    {"pg_total_relation_size", "r", kOneNumber, relation_size},
    {"pg_indexes_size", "r", kOneNumber, relation_size},
    {"pg_database_size", "a", kOneNumber, zero},
    {"pg_tablespace_size", "a", kOneNumber, zero},
    {"pg_get_serial_sequence", "rs", kOneText, column_sequence},
    {"pg_relation_is_publishable", "r", kTruth, no},
    {"pg_relation_is_updatable", "rb", kOneInteger, zero},
    {"pg_column_is_updatable", "rib", kTruth, no},
    {"pg_relation_filenode", "r", kOneNumber, nothing},
    {"row_security_active", "r", kTruth, no},

    {"pg_get_indexdef", "o|ib", kOneText, index_definition},
    {"pg_get_constraintdef", "o|b", kOneText, constraint_definition},
    {"pg_get_ruledef", "o|b", kOneText, nothing},
    {"pg_get_triggerdef", "o|b", kOneText, nothing},
    {"pg_get_partkeydef", "o", kOneText, nothing},
    {"pg_get_partition_constraintdef", "o", kOneText, nothing},
    {"pg_get_statisticsobjdef", "o", kOneText, nothing},
    {"pg_get_statisticsobjdef_columns", "o", kOneText, nothing},
    {"obj_description", "o|s", kOneText, nothing},
    {"col_description", "oi", kOneText, nothing},
    {"shobj_description", "os", kOneText, nothing},

    {"format_type", "oi", kOneText, type_name, true},
    {"pg_type_is_visible", "o", kTruth, type_is_visible},
    {"pg_function_is_visible", "o", kTruth, function_is_visible},
    {"pg_collation_is_visible", "o", kTruth, yes},
    {"pg_operator_is_visible", "o", kTruth, nothing},
    {"pg_opclass_is_visible", "o", kTruth, yes},
    {"pg_opfamily_is_visible", "o", kTruth, nothing},
    {"pg_conversion_is_visible", "o", kTruth, nothing},
    {"pg_statistics_obj_is_visible", "o", kTruth, nothing},
    {"pg_ts_config_is_visible", "o", kTruth, nothing},
    {"pg_ts_dict_is_visible", "o", kTruth, nothing},
    {"pg_ts_parser_is_visible", "o", kTruth, nothing},
    {"pg_ts_template_is_visible", "o", kTruth, nothing},
    {"pg_get_function_arguments", "f", kOneText, function_arguments},
    {"pg_get_function_identity_arguments", "f", kOneText, function_arguments},
    {"pg_get_function_result", "f", kOneText, function_result},
    {"pg_get_function_sqlbody", "f", kOneText, nothing},
    {"pg_get_function_arg_default", "fi", kOneText, nothing},
    {"pg_get_functiondef", "f", kOneText, nothing},

    {"to_regclass", "s", numbered(Numbered::kRelation), number_if_known<Numbered::kRelation>},
    {"to_regtype", "s", numbered(Numbered::kType), number_if_known<Numbered::kType>},
    {"to_regproc", "s", numbered(Numbered::kFunction), number_if_known<Numbered::kFunction>},
    {"to_regprocedure", "s", numbered(Numbered::kSignature), number_if_known<Numbered::kSignature>},
    {"to_regnamespace", "s", numbered(Numbered::kSchema), number_if_known<Numbered::kSchema>},
    {"to_regrole", "s", numbered(Numbered::kRole), number_if_known<Numbered::kRole>},

    {"pg_get_userbyid", "o", kOneText, owner_name},
    {"pg_encoding_to_char", "i", kOneText, encoding_name},
    {"pg_char_to_encoding", "s", kOneInteger, encoding_number},
    {"current_schemas", "b", kTexts, searched_schemas},
    {"current_setting", "s|b", kOneText, setting_value},
    {"set_config", "ssb", kOneText, new_setting_value},
    {"pg_tablespace_location", "o", kOneText, empty_text},
    {"pg_is_other_temp_schema", "o", kTruth, no},
    {"pg_my_temp_schema", "", kOneNumber, zero},
    {"pg_is_in_recovery", "", kTruth, no},
    {"pg_jit_available", "", kTruth, no},
    {"pg_advisory_unlock_all", "", kOneText, empty_text},
    {"pg_backend_pid", "", kOneInteger, zero},
    {"txid_current_if_assigned", "", kOneNumber, nothing},
    {"pg_current_xact_id_if_assigned", "", kOneNumber, nothing},
    {"inet_client_addr", "", kOneText, nothing},
    {"inet_client_port", "", kOneInteger, nothing},
    {"inet_server_addr", "", kOneText, nothing},
    {"inet_server_port", "", kOneInteger, nothing},

    {"has_table_privilege", "rs", kTruth, may_use_relation<0>},
    {"has_table_privilege", "urs", kTruth, may_use_relation<1>},
    {"has_any_column_privilege", "rs", kTruth, may_use_relation<0>},
    {"has_any_column_privilege", "urs", kTruth, may_use_relation<1>},
    {"has_column_privilege", "ras", kTruth, may_use_relation<0>},
    {"has_column_privilege", "uras", kTruth, may_use_relation<1>},
    {"has_sequence_privilege", "rs", kTruth, may_use_relation<0>},
    {"has_schema_privilege", "ns", kTruth, may_use},
    {"has_schema_privilege", "uns", kTruth, may_use},
    {"has_type_privilege", "ts", kTruth, may_use},
    {"has_function_privilege", "fs", kTruth, may_use},
    {"has_database_privilege", "as", kTruth, may_use},
    {"has_database_privilege", "uas", kTruth, may_use},
    {"has_language_privilege", "as", kTruth, may_use},
    {"has_tablespace_privilege", "as", kTruth, may_use},
    {"pg_has_role", "us", kTruth, may_use},
    {"pg_has_role", "uus", kTruth, may_use},
};

class CatalogLookup final : public columnar::Lookup {
 public:
  CatalogLookup(const Catalog& catalog, const CatalogFunction& function) : directory_(catalog), function_(function) {}
  bool takes_nulls() const override { return function_.takes_nulls; }
  Result<Value> find(std::span<const Value> arguments) const override {
    WEIR_TRY(Found found, function_.answer({directory_, arguments}));
    return Value{function_.result, std::move(found)};
  }

 private:
  Directory directory_;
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
    default: return cast_by_catalog(catalog, argument, cast_for(parameter));
  }
}

}  // namespace

Result<ExpressionPtr> call_catalog(const Catalog& catalog, std::string_view name, std::vector<ExpressionPtr>& arguments) {
  if (name == "pg_typeof" && arguments.size() == 1) {
    const Type type = arguments[0]->type();
    constexpr int64_t kUnknownOid = 705;
    return columnar::make_literal({numbered(Numbered::kType), type.kind == TypeKind::kUnknown ? kUnknownOid : oid_of(type)});
  }
  WEIR_TRY(ExpressionPtr of_session, call_session(catalog, name, arguments));
  if (of_session != nullptr) return of_session;
  const auto is_it = [&](const CatalogFunction& function) { return function.name == name && takes(function, arguments.size()); };
  const auto function = std::ranges::find_if(kCatalogFunctions, is_it);
  if (function == std::end(kCatalogFunctions)) return nullptr;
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

}  // namespace weir::sql
