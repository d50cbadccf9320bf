// Casts to and from the OID alias types, such as regclass.
#include <algorithm>
#include <iterator>

#include "weir/columnar/array.h"
#include "weir/columnar/expression/lookup.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/pg_catalog/catalog_functions.h"
#include "weir/sql/pg_catalog/object_names.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {
namespace {

using columnar::OidAlias;
using columnar::Type;
using columnar::TypeKind;
using columnar::Value;

struct OidAliasType {
  std::string_view name;
  OidAlias what;
};
constexpr OidAliasType kOidAliasTypes[] = {
    {"regclass", OidAlias::kRelation},      {"regtype", OidAlias::kType},        {"regproc", OidAlias::kFunction},
    {"regprocedure", OidAlias::kSignature}, {"regnamespace", OidAlias::kSchema}, {"regrole", OidAlias::kRole},
};
// Other catalog types and their representation. The OIDs of operators, collations and text search objects have no names.
constexpr std::pair<std::string_view, TypeKind> kPlainTypes[] = {
    {"oid", TypeKind::kBigint},          {"xid", TypeKind::kBigint},       {"cid", TypeKind::kBigint},
    {"xid8", TypeKind::kBigint},         {"regoper", TypeKind::kBigint},   {"regoperator", TypeKind::kBigint},
    {"regcollation", TypeKind::kBigint}, {"regconfig", TypeKind::kBigint}, {"regdictionary", TypeKind::kBigint},
    {"name", TypeKind::kText},           {"char", TypeKind::kText},        {"pg_node_tree", TypeKind::kText},
};

class OidOfName final : public columnar::Lookup {
 public:
  OidOfName(const Catalog& catalog, OidAlias what) : oids_(catalog), what_(what) {}
  Result<Value> find(std::span<const Value> arguments) const override {
    if (arguments[0].type.kind == TypeKind::kArray) {
      const columnar::ColumnPtr names = columnar::elements_of(std::get<std::string>(arguments[0].datum), TypeKind::kText);
      columnar::ColumnBuilder numbers({TypeKind::kBigint});
      for (uint32_t row = 0; row < names->rows; ++row) {
        const Value name = names->value(row);
        WEIR_TRY(const Value number, name.is_null() ? Result<Value>(Value{{TypeKind::kBigint}, {}}) : find({&name, 1}));
        numbers.add_value(number);
      }
      return Value{columnar::array_of(TypeKind::kBigint), columnar::array_from(*numbers.finish())};
    }
    WEIR_TRY(const int64_t number, resolve_oid(what_, std::get<std::string>(arguments[0].datum), oids_));
    return Value{{.kind = TypeKind::kBigint, .oid_alias = what_}, number};
  }

 private:
  OidMap oids_;
  OidAlias what_;
};

class NameOfOid final : public columnar::Lookup {
 public:
  NameOfOid(const Catalog& catalog, OidAlias what) : oids_(catalog), what_(what) {}
  Result<Value> find(std::span<const Value> arguments) const override {
    if (arguments[0].type.kind != TypeKind::kArray) {
      return Value{{TypeKind::kText}, name_of(what_, std::get<int64_t>(arguments[0].datum), oids_)};
    }
    const columnar::ColumnPtr numbers =
        columnar::elements_of(std::get<std::string>(arguments[0].datum), arguments[0].type.element);
    columnar::ColumnBuilder names({TypeKind::kText});
    for (uint32_t row = 0; row < numbers->rows; ++row) {
      const Value number = numbers->value(row);
      number.is_null() ? names.add_null() : names.add_text(name_of(what_, std::get<int64_t>(number.datum), oids_));
    }
    return Value{columnar::array_of(TypeKind::kText), columnar::array_from(*names.finish())};
  }

 private:
  OidMap oids_;
  OidAlias what_;
};

class TextOfVector final : public columnar::Lookup {
 public:
  Result<Value> find(std::span<const Value> arguments) const override {
    const columnar::ColumnPtr numbers =
        columnar::elements_of(std::get<std::string>(arguments[0].datum), arguments[0].type.element);
    std::string text;
    for (uint32_t row = 0; row < numbers->rows; ++row) text += (row == 0 ? "" : " ") + columnar::text_of(numbers->value(row));
    return Value{{TypeKind::kText}, std::move(text)};
  }
};

class OptionParts final : public columnar::Lookup {
 public:
  explicit OptionParts(OptionPart part) : part_(part) {}
  Result<Value> find(std::span<const Value> arguments) const override {
    const columnar::ColumnPtr options = columnar::elements_of(std::get<std::string>(arguments[0].datum), TypeKind::kText);
    columnar::ColumnBuilder parts({TypeKind::kText});
    for (uint32_t row = 0; row < options->rows; ++row) {
      if (options->is_null(row)) return fail(SqlState::kNullValueNotAllowed, "null array element not allowed in this context");
      const std::string_view option = options->text(row);
      const size_t equals = option.find('=');
      if (part_ == OptionPart::kName) {
        parts.add_text(option.substr(0, equals));
      } else {
        equals == std::string_view::npos ? parts.add_null() : parts.add_text(option.substr(equals + 1));
      }
    }
    return Value{columnar::array_of(TypeKind::kText), columnar::array_from(*parts.finish())};
  }

 private:
  OptionPart part_;
};

bool is_text(const ExpressionPtr& value) {
  return value->type().kind == TypeKind::kText || value->type().kind == TypeKind::kUnknown;
}

// Whether `value` is an array of an OID alias type, such as regtype[]. It holds the names.
bool is_name_array(const ExpressionPtr& value) {
  return value->type().element == TypeKind::kText && value->type().oid_alias != OidAlias::kNone;
}

Result<ExpressionPtr> names_as_oids(const Catalog& catalog, const ExpressionPtr& names, OidAlias what) {
  return columnar::make_lookup("oids", {names}, columnar::array_of(TypeKind::kBigint),
                               std::make_shared<OidOfName>(catalog, what));
}

Result<ExpressionPtr> cast_array(const Catalog& catalog, ExpressionPtr value, OidAlias what) {
  Type names = columnar::array_of(TypeKind::kText);
  const bool is_resolved = catalog.rules().has_tool_queries;  // otherwise names stay as they are written
  if (value->type().kind != TypeKind::kArray || !is_integer(value->type().element)) {
    WEIR_TRY(value, columnar::make_cast(value, names));
    if (!is_resolved) return value;
    WEIR_TRY(value, names_as_oids(catalog, value, what));
  }
  WEIR_TRY(value, columnar::make_lookup("names", {value}, names, std::make_shared<NameOfOid>(catalog, what)));
  if (is_resolved) names.oid_alias = what;
  return is_resolved ? columnar::make_cast(value, names) : value;
}

Result<ExpressionPtr> oid_as_name(const Catalog& catalog, const ExpressionPtr& value) {
  const OidAlias what = value->type().oid_alias;
  if (what == OidAlias::kNone) return value;
  if (is_name_array(value)) return columnar::make_cast(value, columnar::array_of(TypeKind::kText));
  if (what == OidAlias::kVector)
    return columnar::make_lookup("text", {value}, {TypeKind::kText}, std::make_shared<TextOfVector>());
  return columnar::make_lookup("name", {value}, {TypeKind::kText}, std::make_shared<NameOfOid>(catalog, what));
}

}  // namespace

Result<streams::PlanPtr> with_oids_as_names(const Catalog& catalog, const streams::PlanPtr& plan, size_t visible) {
  const std::span<const columnar::Field> fields = plan->schema->fields;
  const auto has_name = [](const columnar::Field& field) { return field.type.oid_alias != OidAlias::kNone; };
  if (std::ranges::none_of(fields.first(visible), has_name)) return plan;
  std::vector<ExpressionPtr> columns = columns_of(*plan->schema);
  for (size_t i = 0; i < visible; ++i) {
    WEIR_TRY(columns[i], oid_as_name(catalog, columns[i]));
  }
  return mapped(plan, std::move(columns), names_of_fields(*plan->schema));
}

Result<ExpressionPtr> bind_option_parts(const ExpressionPtr& options, OptionPart part) {
  const Type texts = columnar::array_of(TypeKind::kText);
  WEIR_TRY(ExpressionPtr list, columnar::make_cast(options, texts));
  return columnar::make_lookup(part == OptionPart::kName ? "option_names" : "option_values", {std::move(list)}, texts,
                               std::make_shared<OptionParts>(part));
}

Result<void> convert_oid_arguments(const Catalog& catalog, std::string_view function, std::vector<ExpressionPtr>& arguments) {
  const auto has_alias = [](const ExpressionPtr& value) { return value->type().oid_alias != OidAlias::kNone; };
  if (std::ranges::none_of(arguments, has_alias)) return {};
  const auto is_array = [](const ExpressionPtr& value) { return value->type().kind == TypeKind::kArray; };
  if (function == "any" && is_name_array(arguments[1]) && is_integer(arguments[0]->type().kind)) {
    WEIR_TRY(arguments[1], names_as_oids(catalog, arguments[1], arguments[1]->type().oid_alias));
  }
  constexpr std::string_view kPrinting[] = {"concat", "concat_ws", "format", "quote_literal"};
  if (std::ranges::contains(kPrinting, function) || (function == "||" && std::ranges::none_of(arguments, is_array))) {
    for (ExpressionPtr& argument : arguments) {
      WEIR_TRY(argument, oid_as_name(catalog, argument));
    }
  }
  return {};
}

Result<ExpressionPtr> bind_catalog_cast(const Catalog& catalog, const ExpressionPtr& value, std::string_view type) {
  const bool is_array = type.ends_with("[]");
  if (is_array) type.remove_suffix(2);
  const auto numbered = std::ranges::find(kOidAliasTypes, type, &OidAliasType::name);
  if (numbered != std::end(kOidAliasTypes)) {
    if (is_array) return cast_array(catalog, value, numbered->what);
    const Type wanted{.kind = TypeKind::kBigint, .oid_alias = numbered->what};
    const bool is_null = value->literal() != nullptr && value->literal()->is_null() && value->parameter() == nullptr;
    const bool is_name = is_text(value) && !is_null;
    if (!is_name) return columnar::make_cast(value, wanted);
    WEIR_TRY(ExpressionPtr name, columnar::make_cast(value, {TypeKind::kText}));
    return columnar::make_lookup(std::string(type), {std::move(name)}, wanted,
                                 std::make_shared<OidOfName>(catalog, numbered->what));
  }
  if (type == "int2vector" || type == "oidvector") {
    return columnar::make_cast(value, columnar::array_of(type == "oidvector" ? TypeKind::kBigint : TypeKind::kSmallint));
  }
  if (type == "char" && !is_array) {  // a single character
    WEIR_TRY(ExpressionPtr text, columnar::make_cast(value, {TypeKind::kText}));
    return columnar::make_call("left", {std::move(text), columnar::make_literal({{TypeKind::kInteger}, int64_t{1}})});
  }
  if (is_name_array(value) && is_array && type == "oid") return names_as_oids(catalog, value, value->type().oid_alias);
  const bool has_name = value->type().oid_alias != OidAlias::kNone && !is_name_array(value);
  if (has_name && !is_array && columnar::find_type_kind(type) == TypeKind::kText) return oid_as_name(catalog, value);
  const auto plain = std::ranges::find(kPlainTypes, type, &std::pair<std::string_view, TypeKind>::first);
  if (plain == std::end(kPlainTypes)) return nullptr;
  if (is_array) return columnar::make_cast(value, columnar::array_of(plain->second));
  if (has_name && plain->second == TypeKind::kText) return oid_as_name(catalog, value);
  return columnar::make_cast(value, {plain->second});
}

}  // namespace weir::sql
