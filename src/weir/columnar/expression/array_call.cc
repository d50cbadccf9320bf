// Calls of array functions, casts from and to arrays, and x = ANY (array).
#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "weir/base/abbreviated_message.h"
#include "weir/base/assert.h"
#include "weir/base/work_scope.h"
#include "weir/columnar/array.h"
#include "weir/columnar/expression/array_call.h"
#include "weir/columnar/expression/compound.h"
#include "weir/columnar/expression/expression_form.h"
#include "weir/columnar/expression/expression_text.h"
#include "weir/columnar/expression/membership.h"
#include "weir/columnar/expression/parameter.h"
#include "weir/columnar/expression/revised_name.h"
#include "weir/columnar/expression/signature.h"
#include "weir/columnar/expression/special_form.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/zone_argument.h"
#include "weir/columnar/row_work.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {
namespace {

constexpr uint64_t kArrayArgumentUnits = 50;
constexpr uint64_t kArrayByteUnits = 4;

// The evaluated arguments of a call. A literal is stored once for all rows.
class EvaluatedArguments {
 public:
  EvaluatedArguments(std::span<const ExpressionPtr> arguments, const Batch& batch, Selection selected, RowErrors& errors) {
    for (const ExpressionPtr& argument : arguments) {
      const Value* const known = argument->literal();
      columns_.push_back(known != nullptr ? literal_row(*argument) : held_.hold(argument->evaluate(batch, selected, errors)));
      operands_.emplace_back(columns_.back().get(), known != nullptr);
    }
  }
  std::span<const Operand> operands() const { return operands_; }

  size_t text_bytes(uint32_t row) const {
    size_t bytes = 0;
    for (const Operand& operand : operands_)
      bytes += operand.column().heap.empty() ? 0 : operand.get<std::string_view>(row).size();
    return bytes;
  }

 private:
  HeldValues held_;
  std::vector<ColumnPtr> columns_;
  std::vector<Operand> operands_;
};

// Builds a column, to which `visit` appends the value of each selected row.
template <typename Visit>
ColumnPtr each_selected(uint32_t rows, Selection selected, ColumnBuilder& into, Visit visit) {
  size_t next = 0;
  for (uint32_t row = 0; row < rows; ++row) {
    if (selected != nullptr && (next == selected->size() || (*selected)[next] != row)) {
      into.add_null();
      continue;
    }
    ++next;
    const size_t before = into.heap_bytes();
    visit(row);
    if (!charge_work(kArrayArgumentUnits + (into.heap_bytes() - before) * kArrayByteUnits)) return null_column(into.type(), rows);
  }
  return into.finish();
}

// ARRAY[$1, $2] as one row, without a column for each element. Null unless all are short values that need no conversion.
ColumnPtr array_of_known_values(const Type& type, std::span<const ExpressionPtr> items) {
  ColumnBuilder elements(element_of(type));
  for (const ExpressionPtr& item : items) {
    const bool widens =
        item->function() == kCast && type.element == TypeKind::kBigint && is_integer(item->operands()[0]->type().kind);
    const Value* const value = known_value(widens ? *item->operands()[0] : *item);
    if (value == nullptr || item->type().kind != type.element || literal_size(*value) > 1) return nullptr;
    elements.add_value(*value);
  }
  return single_row_column({type, array_from(*elements.finish())});
}

class ArrayCall final : public Compound {
 public:
  ArrayCall(const ArrayFunction& function, std::vector<ExpressionPtr> arguments, Type result)
      : Compound(result, std::move(arguments), true),
        function_(function),
        zone_(depends_on_session_zone(function.name, this->arguments(), result), false,
              depends_on_interval_style(this->arguments(), result)) {}

  ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const override {
    if (batch.rows == 1 && function_.name == "array" && contains_parameter(*this)) {
      if (ColumnPtr array = array_of_known_values(type(), arguments())) return array;
    }
    const EvaluatedArguments evaluated(arguments(), batch, selected, errors);
    const TimeZoneScope zone(zone_.context());
    const ValueLimit limit = value_limit();
    ColumnBuilder result(type());
    return each_selected(batch.rows, selected, result, [&](uint32_t row) {
      const std::span<const Operand> operands = evaluated.operands();
      const auto is_null = [row](const Operand& operand) { return operand.is_null(row); };
      if (function_.is_strict && std::ranges::any_of(operands, is_null)) return result.add_null();
      const size_t bytes = evaluated.text_bytes(row);
      if (!charge_work(operands.size() * kArrayArgumentUnits + bytes * kArrayByteUnits)) return result.add_null();
      const ArrayRow call{operands, row, type(), result, errors, limit};
      // A variadic function concatenates its arguments, and each of them may be the same long column.
      if (operands.size() > kParametersMax && !call.check_result_size(bytes)) return;
      const size_t before = result.heap_bytes();
      function_.run(call);
      WEIR_ASSERT(result.rows() == row + 1, function_.name);
      if (std::optional<RowError> error = limit.check(row, before, result.heap_bytes() - before)) {
        result.truncate(row);
        call.fail(error->state, std::move(error->reason));
      }
    });
  }
  ExpressionForm form() const override { return {ArrayCallForm{std::string(function_.name), zone_.context()}}; }
  std::string text() const override {
    const std::vector<std::string> texts = argument_texts(arguments());
    if (function_.name == "array") return fmt::format("ARRAY[{}]", fmt::join(texts, ", "));
    if (function_.name == "[]") return fmt::format("{}[{}]", texts[0], texts[1]);
    return zone_.annotated(call_text(revised_name(function_.name, arguments(), zone_.context()), arguments()));
  }
  std::string_view function() const override { return function_.name; }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    const TimeZoneScope zone(zone_.context());
    return std::make_shared<ArrayCall>(function_, substitute_arguments(by), type());
  }

 private:
  const ArrayFunction& function_;
  CapturedZone zone_;
};

// Casts each element of an array, or converts a whole array from or to text.
class ArrayCast final : public Compound {
 public:
  // `element` casts column 0. It is null for a cast from an array to text or jsonb.
  ArrayCast(ExpressionPtr value, Type type, ExpressionPtr element)
      : Compound(type, {std::move(value)}, true),
        element_(std::move(element)),
        zone_(depends_on_session_zone(kCast, arguments(), type), depends_on_date_order(arguments()[0], type),
              depends_on_interval_style(arguments(), type)) {}

  ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const override {
    const ColumnPtr values = arguments()[0]->evaluate(batch, selected, errors);
    const TimeZoneScope zone(zone_.context());
    const ValueLimit limit = value_limit();
    ColumnBuilder result(type());
    return each_selected(batch.rows, selected, result, [&](uint32_t row) {
      if (values->is_null(row) || !charge_work(values->text(row).size() * kArrayByteUnits)) return result.add_null();
      Result<std::string> made = cast(*values, row);
      std::optional<RowError> error =
          made ? limit.check(row, result.heap_bytes(), made->size())
               : RowError{row, sql_state_of(made.error()), abbreviated_message(made.error().message())};
      if (!error) return result.add_text(*made);
      result.add_null();
      errors.push_back(std::move(*error));
    });
  }
  ExpressionForm form() const override { return {ArrayCastForm{element_, zone_.context()}}; }
  std::string text() const override { return zone_.annotated(fmt::format("{}::{}", arguments()[0]->text(), name_of(type()))); }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    const TimeZoneScope zone(zone_.context());
    return std::make_shared<ArrayCast>(substitute_arguments(by)[0], type(), element_);
  }

 private:
  Result<std::string> cast(const Column& values, uint32_t row) const {
    const std::string_view value = values.text(row);
    if (type().kind == TypeKind::kText) return array_text(value, values.type.element);
    if (type().kind == TypeKind::kJsonb) return array_json(value, values.type.element);
    ColumnPtr elements;
    if (values.type.kind == TypeKind::kArray) {
      elements = elements_of(value, values.type.element);
    } else {
      const auto parts = parse_array(value);
      if (!parts) return fail(SqlState::kInvalidTextRepresentation, fmt::format("malformed array literal: \"{}\"", value));
      ColumnBuilder texts({TypeKind::kText});
      for (const auto& part : *parts) part ? texts.add_text(*part) : texts.add_null();
      elements = texts.finish();
    }
    const Batch all{.schema = nullptr, .columns = {elements}, .weights = {}, .rows = elements->rows};
    RowErrors errors;
    const ColumnPtr made = element_->evaluate(all, nullptr, errors);
    if (!errors.empty()) return fail(errors.front().state, errors.front().reason);
    return array_from(*made);
  }

  ExpressionPtr element_;
  CapturedZone zone_;
};

// x = ANY (array), x < ALL (array): applies a comparison to each element.
class Quantified final : public Compound {
 public:
  // `test` compares column 0, the value, with column 1, an element.
  Quantified(ExpressionPtr value, ExpressionPtr array, ExpressionPtr test, bool is_all)
      : Compound({TypeKind::kBoolean}, {std::move(value), std::move(array)}, true), test_(std::move(test)), is_all_(is_all) {}

  ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const override {
    const ColumnPtr values = arguments()[0]->evaluate(batch, selected, errors);
    const ColumnPtr known = constant_array();
    const ColumnPtr arrays = known != nullptr ? known : arguments()[1]->evaluate(batch, selected, errors);
    if (ColumnPtr found = batch.rows > 1 ? test_by_hash(values, *arrays) : nullptr) return found;
    const Operand operand(arrays.get(), known != nullptr);
    ColumnBuilder result(type());
    return each_selected(batch.rows, selected, result, [&](uint32_t row) {
      if (operand.is_null(row) || !charge_work(operand.get<std::string_view>(row).size() * kArrayByteUnits))
        return result.add_null();
      // All comparisons of a row share one limit.
      const auto is_within_limit = [](uint64_t units) { return units <= kRowWorkUnitsMax; };
      const WorkScope scope(is_within_limit);
      add(*values, row, elements_of(operand.get<std::string_view>(row), arrays->type.element), result, errors);
      if (scope.is_interrupted()) errors.push_back({row, SqlState::kProgramLimitExceeded, kRowWorkExceeded});
    });
  }
  ExpressionForm form() const override { return {QuantifiedForm{test_, is_all_, zone_.context()}}; }
  std::string text() const override {
    const std::string test = test_->text();
    return fmt::format("({} {} {}: {})", arguments()[0]->text(), is_all_ ? "ALL" : "ANY", arguments()[1]->text(), test);
  }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    std::vector<ExpressionPtr> sides = substitute_arguments(by);
    const TimeZoneScope zone(zone_.context());
    return std::make_shared<Quantified>(std::move(sides[0]), std::move(sides[1]), test_, is_all_);
  }

  std::optional<AnyEqual> as_any_equal() const {
    if (is_all_ || test_->function() != "=") return std::nullopt;
    const std::vector<ExpressionPtr> by{arguments()[0], make_column(0, element_of(arguments()[1]->type()), "element")};
    return AnyEqual{test_->operands()[0]->substitute(by), arguments()[1], test_->operands()[1]->substitute(by)};
  }

 private:
  // One row, if the array is a literal or can be computed from parameters; otherwise null.
  ColumnPtr constant_array() const {
    const Expression& array = *arguments()[1];
    if (array.literal() != nullptr) return literal_row(array);
    if (!contains_parameter(array)) return nullptr;
    const Result<Value> value = constant(array);
    return value ? single_row_column(*value) : nullptr;
  }

  // Null unless this is = ANY or <> ALL, all rows have the same array, and no cast fails.
  ColumnPtr test_by_hash(const ColumnPtr& values, const Column& arrays) const {
    if (test_->function() != (is_all_ ? "<>" : "=")) return nullptr;
    for (uint32_t row = 0; row < arrays.rows; ++row) {
      if (arrays.is_null(row) || arrays.text(row) != arrays.text(0)) return nullptr;
    }
    RowErrors errors;
    const auto converted = [&](size_t side, const ColumnPtr& column) {
      return test_->operands()[side]->evaluate({.columns = {column, column}, .rows = column->rows}, nullptr, errors);
    };
    if (!charge_work(arrays.text(0).size() * kArrayByteUnits)) return nullptr;
    constexpr uint32_t kHashedElementsMax = 200'000;
    ColumnPtr elements = elements_of(arrays.text(0), arrays.type.element);
    if (elements->rows == 0 || elements->rows > kHashedElementsMax) return nullptr;
    elements = converted(1, elements);
    const TimeZoneScope zone(zone_.context());
    ValueSet set;
    for (uint32_t i = 0; i < elements->rows; ++i) set.add(*elements, i);
    const ColumnPtr found = set.test(*converted(0, values), is_all_);
    return errors.empty() ? found : nullptr;
  }

  void add(const Column& values, uint32_t row, const ColumnPtr& elements, ColumnBuilder& into, RowErrors& errors) const {
    // The value is copied once per element, so a long value is compared with a few elements at a time.
    constexpr size_t kCopiedBytesMax = size_t{1} << 20;
    const size_t value_bytes = values.heap.empty() ? 0 : values.text(row).size();
    const auto step = static_cast<uint32_t>(value_bytes == 0 ? elements->rows : kCopiedBytesMax / value_bytes + 1);
    bool has_null = false;
    for (uint32_t first = 0; first < elements->rows; first += step) {
      const uint32_t count = std::min(step, elements->rows - first);
      ColumnBuilder value(values.type);
      for (uint32_t i = 0; i < count; ++i) value.add_from(values, row);
      ColumnBuilder some(elements->type);
      for (uint32_t i = 0; count < elements->rows && i < count; ++i) some.add_from(*elements, first + i);
      const Batch pairs{.columns = {value.finish(), count < elements->rows ? some.finish() : elements}, .rows = count};
      RowErrors failed;
      const ColumnPtr found = test_->evaluate(pairs, nullptr, failed);
      if (is_work_interrupted()) return into.add_null();
      if (!failed.empty()) errors.push_back({row, failed.front().state, failed.front().reason});
      for (uint32_t i = 0; i < count; ++i) {
        if (found->is_null(i))
          has_null = true;
        else if (found->get<bool>(i) != is_all_)
          return into.add(!is_all_);
      }
    }
    if (has_null) return into.add_null();
    into.add(is_all_);
  }

  ExpressionPtr test_;
  bool is_all_;
  CapturedZone zone_{false};
};

Result<ExpressionPtr> folded_call(ExpressionPtr made) {
  if (!std::ranges::all_of(made->operands(), [](const ExpressionPtr& one) { return one->literal() != nullptr; })) return made;
  auto folded = folded_value(*made);
  if (is_work_interrupted()) return made;
  WEIR_TRY(std::optional<Value> value, std::move(folded));
  return value ? make_literal(std::move(*value)) : made;
}

auto array_families() {
  return std::array{array_functions(), series_functions(),  regex_array_functions(), quoting_array_functions(),
                    json_builders(),   time_constructors(), statistics_functions()};
}

}  // namespace

std::optional<AnyEqual> as_any_equal(const Expression& condition) {
  const auto* const quantified = dynamic_cast<const Quantified*>(&condition);
  return quantified != nullptr ? quantified->as_any_equal() : std::nullopt;
}

ColumnPtr ArrayRow::elements(size_t argument) const {
  return elements_of(get<std::string_view>(argument), arguments[argument].column().type.element);
}

ColumnPtr ArrayRow::value(size_t argument) const {
  const Column& from = arguments[argument].column();
  ColumnBuilder one(from.type);
  one.add_from(from, arguments[argument].is_constant() ? 0 : row);
  return one.finish();
}

std::unexpected<Error> undefined_function(std::string_view name, const std::vector<ExpressionPtr>& arguments) {
  const std::string_view between = is_operator(name) ? name : ",";
  std::string types;
  for (const ExpressionPtr& argument : arguments) {
    if (!types.empty()) types += fmt::format("{}{} ", is_operator(name) ? " " : "", between);
    types += name_of(argument->type());
  }
  return fail(SqlState::kUndefinedFunction, is_operator(name) ? "operator does not exist: " + types
                                                              : fmt::format("function {}({}) does not exist", name, types));
}

Result<void> convert(std::vector<ExpressionPtr>& arguments, size_t index, Type type) {
  const Type from = arguments[index]->type();
  Result<ExpressionPtr> converted = make_cast(arguments[index], type, true);
  if (!converted && sql_state_of(converted.error()) == SqlState::kCannotCoerce) {
    return fail(SqlState::kUndefinedFunction,
                fmt::format("argument {} must be type {}, not type {}", index + 1, name_of(type), name_of(from)));
  }
  WEIR_TRY(arguments[index], std::move(converted));
  return {};
}

Result<Type> convert_to_array(std::string_view name, std::vector<ExpressionPtr>& arguments, size_t index, TypeKind element) {
  ExpressionPtr& array = arguments[index];
  if (element == TypeKind::kArray) return undefined_function(name, arguments);  // arrays cannot be nested
  if (array->type().kind == TypeKind::kUnknown) {
    WEIR_TRY(array, make_cast(array, array_of(element == TypeKind::kUnknown ? TypeKind::kText : element)));
  }
  if (array->type().kind != TypeKind::kArray) return undefined_function(name, arguments);
  return without_modifiers(array->type());
}

void list_array_functions(Signatures& list) {
  for (const auto family : array_families()) {
    for (const ArrayFunction& function : family)
      list_arities(list, {.name = function.name, .is_strict = function.is_strict}, function.arguments_min,
                   function.arguments_max);
  }
}

const ArrayFunction* find_array_function(std::string_view name, std::span<const ExpressionPtr> arguments) {
  // The operators are overloaded for other types; the function names, such as _pg_expandarray, are not.
  const auto is_array = [](const ExpressionPtr& argument) { return argument->type().kind == TypeKind::kArray; };
  if (is_operator(name) && name != "[]" && !name.starts_with('_') && std::ranges::none_of(arguments, is_array)) return nullptr;
  for (const auto family : array_families()) {
    const auto found = std::ranges::find(family, name, &ArrayFunction::name);
    if (found != family.end()) return &*found;
  }
  return nullptr;
}

Result<ExpressionPtr> make_array_call(const ArrayFunction& function, std::vector<ExpressionPtr> arguments) {
  if (arguments.size() < function.arguments_min || arguments.size() > function.arguments_max) {
    return undefined_function(function.name, arguments);
  }
  const std::vector<ExpressionPtr> given = arguments;
  const Result<Type> result = function.resolve(function.name, arguments);
  if (result) return folded_call(std::make_shared<ArrayCall>(function, std::move(arguments), *result));
  // ARRAY[...] and subscripts are syntax and have their own errors. For a function, mismatched arguments mean that the function
  // does not exist.
  const SqlState state = result.error().sql_state();
  if (function.name == "[]" && state == SqlState::kUndefinedFunction)
    return fail(result.error().with(SqlState::kDatatypeMismatch));
  const bool is_mismatch = state == SqlState::kCannotCoerce || state == SqlState::kDatatypeMismatch;
  if (is_mismatch && function.name != "array" && function.name != "[]") return undefined_function(function.name, given);
  return fail(result.error());
}

Result<ExpressionPtr> make_array_cast(ExpressionPtr value, Type type) {
  const Type from = value->type();
  const auto cannot = [&] {
    return fail(SqlState::kCannotCoerce, fmt::format("cannot cast type {} to {}", name_of(from), name_of(type)));
  };
  ExpressionPtr element;
  if (type.kind == TypeKind::kArray) {
    const bool is_text = from.kind == TypeKind::kText || from.kind == TypeKind::kUnknown;
    if (!is_text && from.kind != TypeKind::kArray) return cannot();
    if (from.kind == TypeKind::kUnknown) value = make_literal({{TypeKind::kText}, value->literal()->datum});
    const Type part = is_text ? Type{TypeKind::kText} : element_of(from);
    if (part.kind == type.element) {
      if (!is_text) return value;
      element = make_column(0, part, "element");
    } else {
      WEIR_TRY(element, make_cast(make_column(0, part, "element"), element_of(type)));
    }
  } else if (type.kind != TypeKind::kText && type.kind != TypeKind::kJsonb) {
    return cannot();
  }
  return folded_call(std::make_shared<ArrayCast>(std::move(value), type, std::move(element)));
}

Result<ExpressionPtr> make_quantified(std::string_view comparison, ExpressionPtr value, ExpressionPtr array, bool is_all) {
  const TypeKind wanted = value->type().kind == TypeKind::kUnknown ? TypeKind::kText : value->type().kind;
  if (wanted == TypeKind::kArray) {  // arrays cannot be nested
    if (array->type().kind != TypeKind::kUnknown) return undefined_function(comparison, {value, array});
    return fail(SqlState::kUndefinedObject, fmt::format("could not find array type for data type {}", name_of(value->type())));
  }
  if (array->type().kind == TypeKind::kUnknown) {
    WEIR_TRY(array, make_cast(std::move(array), array_of(wanted)));
  }
  if (array->type().kind != TypeKind::kArray) {
    return fail(SqlState::kWrongObjectType, "op ANY/ALL (array) requires array on right side");
  }
  const Type element = element_of(array->type());
  if (value->type().kind == TypeKind::kUnknown) {
    WEIR_TRY(value, make_cast(std::move(value), element));
  }
  if (value->type().kind == TypeKind::kFloat4 && is_number(element.kind) && element.kind != TypeKind::kFloat4) {
    WEIR_TRY(value, make_cast(std::move(value), {TypeKind::kFloat8}));  // as = would, but not IN
  }
  // A constant array becomes an IN list.
  const Value* const known = array->literal();
  const bool is_list = (comparison == "=" && !is_all) || (comparison == "<>" && is_all);
  if (known != nullptr && !known->is_null() && is_list && array->parameter() == nullptr) {
    const ColumnPtr elements = elements_of(std::get<std::string>(known->datum), element.kind);
    if (elements->rows == 0) return make_literal({{TypeKind::kBoolean}, is_all});
    std::vector<ExpressionPtr> list = {std::move(value)};
    for (uint32_t i = 0; i < elements->rows; ++i) list.push_back(make_literal(elements->value(i)));
    WEIR_TRY(ExpressionPtr found, make_in("in", std::move(list)));
    if (!is_all) return found;
    return make_call("not", {std::move(found)});
  }
  WEIR_TRY(ExpressionPtr test, make_call(comparison, {make_column(0, value->type(), "value"),
                                                      make_column(1, element, fmt::format("{} element", comparison))}));
  if (test->type().kind != TypeKind::kBoolean)
    return fail(SqlState::kWrongObjectType, "op ANY/ALL (array) requires operator to yield boolean");
  return folded_call(std::make_shared<Quantified>(std::move(value), std::move(array), std::move(test), is_all));
}

ExpressionPtr restore(const ArrayCallForm& form, const Type& type, Operands operands) {
  const ArrayFunction* const function = find_array_function(form.function, operands);
  if (function == nullptr || operands.size() < function->arguments_min || operands.size() > function->arguments_max)
    return nullptr;
  const TimeZoneScope zone(form.context);
  return std::make_shared<ArrayCall>(*function, std::move(operands), type);
}

ExpressionPtr restore(const ArrayCastForm& form, const Type& type, Operands operands) {
  if (operands.size() != 1 || (form.element != nullptr) != (type.kind == TypeKind::kArray)) return nullptr;
  const TimeZoneScope zone(form.context);
  return std::make_shared<ArrayCast>(std::move(operands[0]), type, form.element);
}

ExpressionPtr restore(const QuantifiedForm& form, const Type& /*type*/, Operands operands) {
  if (operands.size() != 2 || operands[1]->type().kind != TypeKind::kArray || form.test == nullptr) return nullptr;
  const TimeZoneScope zone(form.context);
  return std::make_shared<Quantified>(std::move(operands[0]), std::move(operands[1]), form.test, form.is_all);
}

}  // namespace weir::columnar
