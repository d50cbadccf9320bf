#include <algorithm>
#include <bit>
#include <cstring>

#include <fmt/core.h>

#include "weir/base/abbreviated_message.h"
#include "weir/base/assert.h"
#include "weir/base/work_scope.h"
#include "weir/columnar/expression/compound.h"
#include "weir/columnar/expression/expression_form.h"
#include "weir/columnar/expression/expression_text.h"
#include "weir/columnar/expression/revised_name.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/function.h"
#include "weir/columnar/functions/zone_argument.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/columnar/value_limit.h"

namespace weir::columnar {
namespace {

// Intersects two validity bitmaps. An empty bitmap means that all rows are valid.
void intersect(std::vector<uint64_t>& valid, const std::vector<uint64_t>& other) {
  if (other.empty()) return;
  if (valid.empty()) {
    valid = other;
    return;
  }
  WEIR_ASSERT(valid.size() == other.size(), valid.size(), other.size());
  for (size_t i = 0; i < valid.size(); ++i) valid[i] &= other[i];
}

// Restores the invariant that the slot of a NULL is zero.
void clear_nulls(Column& column) {
  const size_t width = fixed_width(column.type.kind);
  if (width == 0) return;
  for (size_t word = 0; word < column.valid.size(); ++word) {
    for (uint64_t nulls = ~column.valid[word]; nulls != 0; nulls &= nulls - 1) {
      const size_t row = word * 64 + static_cast<size_t>(std::countr_zero(nulls));
      if (row >= column.rows) return;
      std::memset(column.fixed.data() + row * width, 0, width);
    }
  }
}

// The plans of earlier planner versions were made on the assumption that these functions cannot fail.
bool is_planned_as_failing(const Function& function) {
  if (function.name == "@>" || function.name == "<@" || function.name == "degrees") return handles_edge_cases();
  const bool converts_zone = function.name == kCast && function.result != TypeKind::kDate && has_date(function.result) &&
                             function.parameters[0] != TypeKind::kDate && has_date(function.parameters[0]);
  if (converts_zone) return handles_edge_cases() && !session_zone().is_utc();
  const bool fails_only_if_infinite =
      function.name == "age" || (function.name == "-" && function.parameters[1] == TypeKind::kDate);
  return function.can_fail && (!fails_only_if_infinite || TimeZoneScope::current().has_infinite_times);
}

// Kernels on machine numbers are vectorized.
uint64_t units_per_row(const Function& function) {
  constexpr uint64_t kScalarKernelUnits = 20;
  const auto is_plain = [](TypeKind kind) { return !is_variable_width(kind) && kind != TypeKind::kNumeric; };
  return is_plain(function.result) && is_plain(function.parameters[0]) ? 2 : kScalarKernelUnits;
}

class Call final : public Compound {
 public:
  Call(const Function& function, std::vector<ExpressionPtr> arguments, Type result)
      : Compound(result, std::move(arguments), is_planned_as_failing(function)),
        function_(function),
        zone_(depends_on_session_zone(function, this->arguments()),
              function.name == kCast && depends_on_date_order(this->arguments()[0], result),
              function.name == kCast && depends_on_interval_style(this->arguments(), result)) {
    WEIR_ASSERT(this->arguments().size() == function.arity(), function.name, this->arguments().size());
    const bool varies = std::ranges::any_of(this->arguments(), [](const auto& a) { return a->literal() == nullptr; });
    for (size_t i = 0; i < this->arguments().size(); ++i) {
      const Expression& argument = *this->arguments()[i];
      WEIR_ASSERT(argument.type().kind == function.parameters[i], function.name, i);
      if (varies && argument.literal() != nullptr) constants_[i] = literal_row(argument);
    }
  }

  ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const override {
    constexpr uint64_t kCallUnits = 100;
    if (!charge_work(kCallUnits)) return null_column(type(), batch.rows);
    uint64_t units = batch.rows * units_per_row(function_);
    auto result = std::make_shared<Column>();
    result->type = type();
    result->rows = batch.rows;
    HeldValues held;
    std::array<ColumnPtr, kParametersMax> columns;
    std::array<Operand, kParametersMax> operands;
    for (size_t i = 0; i < arguments().size(); ++i) {
      columns[i] = constants_[i] != nullptr ? constants_[i] : held.hold(arguments()[i]->evaluate(batch, selected, errors));
      operands[i] = Operand(columns[i].get(), constants_[i] != nullptr);
      units += columns[i]->heap.size();
      if (!function_.is_strict) continue;
      if (constants_[i] == nullptr) {
        intersect(result->valid, columns[i]->valid);
      } else if (constants_[i]->is_null(0)) {
        result->valid.assign((batch.rows + 63) / 64, 0);
      }
    }
    if (!charge_work(units)) return null_column(type(), batch.rows);
    Frame frame{std::span(operands.data(), arguments().size()), *result, selected, errors};
    const TimeZoneScope zone(zone_.context());
    function_.kernel(frame);
    if (!charge_work(result->heap.size())) return null_column(type(), batch.rows);
    clear_nulls(*result);
    return result;
  }
  ExpressionForm form() const override { return {CallForm{std::string(function_.name), function_.revision, zone_.context()}}; }
  std::string text() const override {
    if (!function_.plan_name.empty()) return call_text(function_.plan_name, arguments());
    if (function_.name != kCast)
      return zone_.annotated(call_text(revised_name(function_.name, arguments(), zone_.context()), arguments()));
    return zone_.annotated(fmt::format("{}::{}", arguments()[0]->text(), name_of(type())));
  }
  // Planner rules assume that a day has 24 hours, so they must not recognize a call in another zone.
  std::string_view function() const override { return zone_.differs_from_utc() ? "" : function_.name; }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    const TimeZoneScope zone(zone_.context());
    return apply(function_, substitute_arguments(by), type());
  }

 private:
  const Function& function_;
  CapturedZone zone_;
  std::array<ColumnPtr, kParametersMax> constants_;  // a one-row column for each literal argument
};

}  // namespace

void Frame::set_null(uint32_t row) {
  if (result.valid.empty()) result.valid.assign((result.rows + 63) / 64, ~uint64_t{0});
  result.valid[row / 64] &= ~(uint64_t{1} << (row % 64));
}

void Frame::fail(uint32_t row, SqlState state, std::string reason) {
  set_null(row);
  errors.push_back({row, state, abbreviated_message(std::move(reason))});
}

uint64_t long_row_units(const Frame& frame) {
  constexpr uint64_t kLongRowBytesMin = 512;
  uint64_t bytes = 0;
  for (const Operand& argument : frame.arguments) bytes += argument.column().heap.size() / std::max(argument.column().rows, 1U);
  return bytes < kLongRowBytesMin ? 0 : bytes;
}

size_t Function::arity() const {
  return static_cast<size_t>(std::find(parameters.begin(), parameters.end(), TypeKind::kUnknown) - parameters.begin());
}

ExpressionPtr apply(const Function& function, std::vector<ExpressionPtr> arguments, Type result) {
  if (result.kind == TypeKind::kUnknown) result.kind = function.result;
  const auto is_null = [](const ExpressionPtr& a) { return a->literal() != nullptr && a->literal()->is_null(); };
  if (function.is_strict && std::any_of(arguments.begin(), arguments.end(), is_null)) return make_literal({result, {}});
  const bool is_known = std::all_of(arguments.begin(), arguments.end(), [](const auto& a) { return a->literal() != nullptr; });
  auto call = std::make_shared<Call>(function, std::move(arguments), result);
  if (is_known) {
    if (auto value = folded_value(*call); value && *value) return make_literal(std::move(**value));
  }
  return call;
}

ExpressionPtr restore(const CallForm& form, const Type& type, Operands operands) {
  std::vector<TypeKind> parameters;
  for (const ExpressionPtr& operand : operands) parameters.push_back(operand->type().kind);
  const Function* const function = find_kernel(form.function, form.revision, parameters, type.kind);
  if (function == nullptr) return nullptr;
  const TimeZoneScope zone(form.context);
  return std::make_shared<Call>(*function, std::move(operands), type);
}

}  // namespace weir::columnar
