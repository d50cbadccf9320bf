#include "weir/sql/optimizer/join_methods_bounds.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string_view>
#include <utility>

#include "weir/columnar/expression/conjuncts.h"
#include "weir/sql/pg_catalog/catalog_functions.h"
#include "weir/sql/planner/columns.h"
#include "weir/streams/ops/time/closing.h"
#include "weir/streams/window_starts.h"

namespace weir::sql {
namespace {

using columnar::ExpressionPtr;
using columnar::TypeKind;
using streams::PlanNode;
using streams::PlanProperties;
using streams::WatermarkColumn;
using streams::WindowStarts;

// A condition as seen from one input: `own` >= `other` + `shift_us` if it is a lower bound, otherwise <=.
struct JoinComparison {
  ExpressionPtr own;
  ExpressionPtr other;
  int64_t shift_us = 0;
  bool is_lower = false;
  std::optional<size_t> condition;  // the index among the join's conditions; nullopt for a join key
};

bool is_ordering_comparison(const columnar::Expression& condition) {
  const std::string_view name = condition.function();
  return condition.operands().size() == 2 && (name == "=" || name == "<" || name == "<=" || name == ">" || name == ">=");
}

// The two sides of a comparison. `a - b < interval`, for two times, is returned as `a < b + interval`.
std::array<ExpressionPtr, 2> compared_operands(const columnar::Expression& comparison) {
  const auto operands = comparison.operands();
  for (const size_t at : {size_t{0}, size_t{1}}) {
    const auto times = operands[at]->operands();
    if (operands[at]->function() != "-" || times.size() != 2 || operands[at]->type().kind != TypeKind::kInterval) continue;
    const Result<ExpressionPtr> sum = columnar::make_call("+", {times[1], operands[1 - at]});
    if (!sum || !streams::as_shifted_column(**sum)) continue;
    return at == 0 ? std::array{times[0], *sum} : std::array{*sum, times[0]};
  }
  return {operands[0], operands[1]};
}

// Shifting a time fails only at the end of its range.
bool is_safe_join_operand(const ExpressionPtr& operand) { return !operand->can_fail() || streams::as_shifted_column(*operand); }

// Containment of jsonb fails only at the work limit, which is no reason to give up the bounds of a join.
bool has_data_errors(const ExpressionPtr& condition) {
  if (condition->function() != "@>" && condition->function() != "<@") return condition->can_fail();
  return std::ranges::any_of(condition->operands(), [](const ExpressionPtr& one) {
    return one->type().kind != columnar::TypeKind::kJsonb || one->can_fail();
  });
}

size_t input_of_join_column(const PlanNode& join, size_t column) {
  return column < join.inputs[0]->schema->fields.size() ? 0 : 1;
}

bool reads_join_input(const PlanNode& join, size_t input, const columnar::Expression& expression) {
  return std::ranges::any_of(columns_read(expression),
                             [&](size_t column) { return input_of_join_column(join, column) == input; });
}

// The kind by which values are ordered in a band, or kUnknown if they cannot be.
TypeKind band_kind_of(const ExpressionPtr& value) {
  const TypeKind kind = value->type().kind;
  if (kind == TypeKind::kJsonb || kind == TypeKind::kArray) return TypeKind::kUnknown;
  if (kind == TypeKind::kTimestamptz) return TypeKind::kTimestamp;
  return is_integer(kind) ? TypeKind::kBigint : kind;
}

// The comparisons of one input with the other, and what follows from them.
class JoinSidePlanner {
 public:
  JoinSidePlanner(const PlanNode& join, size_t input, const std::array<PlanProperties, 2>& inputs)
      : join_(join), input_(input), own_(inputs[input]), other_(inputs[1 - input]), conditions_(conjuncts_of(join.condition)) {
    for (const streams::JoinKey& key : join.join_keys) {
      const ExpressionPtr& own = input == 0 ? key.left : key.right;
      if (const std::optional<size_t> column = as_column(*own)) key_columns_.push_back(*column);
      add(own, input == 0 ? key.right : key.left, true, std::nullopt);
    }
    for (size_t i = 0; i < conditions_.size(); ++i) {
      if (is_ordering_comparison(*conditions_[i]))
        add_comparison(i);
      else if (has_data_errors(conditions_[i]))
        break;
    }
  }

  // Sets the expiry of `own`, and the lateness of `other` that it requires.
  void plan_expiry(const StateOptions& options, streams::JoinSideSpec& own, streams::JoinSideSpec& other) {
    // An input without event time, such as a table, is stored elsewhere anyway, and is no reason to skip late rows.
    if (own_.watermark_columns.empty()) return;
    for (const JoinComparison& comparison : comparisons_) {
      const WatermarkColumn* const time = bounding_watermark(comparison);
      if (time == nullptr || (own.expires_by_key && comparison.condition)) continue;
      const int64_t late_lag_us = lateness_lag_us(*time, options);
      if (own.expiry && own.expiry->lag_us <= late_lag_us - comparison.shift_us) continue;
      const streams::WindowStartsPtr starts = WindowStarts::if_variable(time->starts);
      own.expiry = {as_column(*comparison.own).value_or(0), late_lag_us - comparison.shift_us,
                    WindowStarts::shifted(starts, comparison.shift_us)};
      own.expires_by_key = !comparison.condition;
      other.late = {time->column, late_lag_us, starts};
      expiry_ = &comparison;
    }
  }

  // Follows plan_expiry().
  void plan_storage(const std::vector<bool>& output, streams::JoinSideSpec& side) {
    side.is_unique = own_.is_unique(key_columns_);
    const bool expires_by_band = side.expiry && !side.expires_by_key;
    if (expires_by_band)
      choose_bounds_with(*expiry_, true);
    else if (!side.is_unique)
      choose_bounds();
    if (lower_ != nullptr) side.band = {.value = lower_->own, .lower = {lower_->other, lower_->shift_us}};
    if (upper_ != nullptr) {
      side.band.upper = {upper_->other, upper_->shift_us};
      if (lower_ == nullptr) side.band.value = upper_->own;
      if (side.band.value->text() != upper_->own->text()) side.band.start = upper_->own;
    }
    // Appending is cheaper, unless the rows of a key are all equal or form one list for the whole input.
    const bool is_one_list = join_.join_keys.empty() && side.band.value == nullptr;
    side.counts_duplicates = !own_.is_append_only || side.is_unique || is_one_list || !has_payload(output);
  }

  // Whether the other input matters only through the bounds of this input's band.
  bool is_only_bounded(const std::vector<bool>& output, const streams::BandSpec& band) const {
    if (band.value == nullptr || band.start != nullptr) return false;
    for (size_t column = 0; column < output.size(); ++column) {
      if (output[column] && input_of_join_column(join_, column) != input_) return false;
    }
    for (size_t i = 0; i < conditions_.size(); ++i) {
      const bool is_lower = lower_ != nullptr && lower_->condition == i;
      const bool is_upper = upper_ != nullptr && upper_->condition == i;
      const bool is_covered = conditions_[i]->function() == "=" ? is_lower && is_upper : is_lower || is_upper;
      if (!is_covered && reads_join_input(join_, 1 - input_, *conditions_[i])) return false;
    }
    return true;
  }

  // Whether every stored row expires eventually. A key that is NULL has no time.
  bool always_expires() const {
    return expiry_ != nullptr && (expiry_->condition || std::ranges::none_of(join_.join_keys, &streams::JoinKey::nulls_equal));
  }

  // A stored row appears in the result when a change of the other input matches it, so that change bounds its time.
  void add_watermark_columns(bool is_delayed, std::vector<WatermarkColumn>& columns) const {
    const size_t first = input_ == 0 ? 0 : join_.inputs[0]->schema->fields.size();
    for (const JoinComparison& comparison : comparisons_) {
      const WatermarkColumn* const other = bounding_watermark(comparison);
      const WatermarkColumn* const own =
          other == nullptr ? nullptr : own_.watermark_column(as_column(*comparison.own).value_or(0));
      if (own == nullptr || (is_delayed && &comparison != expiry_)) continue;
      const int64_t inclusive_us = own->is_window_bound && !other->is_window_bound ? 1 : 0;
      const int64_t lag_us = std::max(own->lag_us, other->lag_us - comparison.shift_us + inclusive_us);
      columns.push_back({first + own->column, lag_us, own->is_window_bound,
                         WindowStarts::common(own->starts, WindowStarts::shifted(other->starts, comparison.shift_us))});
    }
  }

 private:
  void add(ExpressionPtr own, ExpressionPtr other, bool is_lower, std::optional<size_t> condition) {
    if (band_kind_of(own) == TypeKind::kUnknown || band_kind_of(own) != band_kind_of(other)) return;
    int64_t shift_us = 0;
    if (const auto shifted = streams::as_shifted_column(*own)) {
      own = column_of(*join_.inputs[input_]->schema, shifted->column);
      shift_us -= shifted->shift_us;
    }
    if (const auto shifted = streams::as_shifted_column(*other)) {
      other = column_of(*join_.inputs[1 - input_]->schema, shifted->column);
      shift_us += shifted->shift_us;
    }
    comparisons_.push_back({std::move(own), std::move(other), shift_us, is_lower, condition});
  }

  void add_comparison(size_t index) {
    const std::array<ExpressionPtr, 2> operands = compared_operands(*conditions_[index]);
    const char sign = conditions_[index]->function().front();
    for (const size_t at : {size_t{0}, size_t{1}}) {
      const ExpressionPtr own = over_join_input(join_, input_, operands[at]);
      const ExpressionPtr other = over_join_input(join_, 1 - input_, operands[1 - at]);
      if (own == nullptr || other == nullptr) continue;
      if (sign != (at == 0 ? '<' : '>')) add(own, other, true, index);
      if (sign != (at == 0 ? '>' : '<')) add(own, other, false, index);
    }
  }

  // The watermark column of the other input that is a lower bound of a column of this one, or null.
  const WatermarkColumn* bounding_watermark(const JoinComparison& comparison) const {
    const std::optional<size_t> other = as_column(*comparison.other);
    return comparison.is_lower && other && as_column(*comparison.own) ? other_.watermark_column(*other) : nullptr;
  }

  // Returns how well the bounds limit a probe: 1 for one bound, 2 for a range of each row, 3 for two bounds of one value.
  int choose_bounds_with(const JoinComparison& lower, bool expires) {
    lower_ = &lower;
    upper_ = nullptr;
    for (const JoinComparison& upper : comparisons_) {
      if (upper.is_lower || !upper.condition || band_kind_of(upper.own) != band_kind_of(lower.own)) continue;
      if (upper.own->text() == lower.own->text()) {
        upper_ = &upper;
        return 3;
      }
      // A row whose start fails would have no time.
      if (upper_ == nullptr && !(expires && upper.own->can_fail())) upper_ = &upper;
    }
    return upper_ == nullptr ? 1 : 2;
  }

  void choose_bounds() {
    const JoinComparison* best = nullptr;
    int best_quality = 0;
    for (const JoinComparison& lower : comparisons_) {
      const int quality = lower.is_lower && lower.condition ? choose_bounds_with(lower, false) : 0;
      if (quality <= best_quality) continue;
      best = &lower;
      best_quality = quality;
    }
    if (best != nullptr) {
      choose_bounds_with(*best, false);
      return;
    }
    const auto upper = std::ranges::find(comparisons_, false, &JoinComparison::is_lower);
    if (upper != comparisons_.end()) upper_ = &*upper;
  }

  // Whether the stored rows have a column that is not a join key.
  bool has_payload(const std::vector<bool>& output) const {
    std::vector<size_t> stored = join_.condition == nullptr ? std::vector<size_t>() : columns_read(*join_.condition);
    for (size_t column = 0; column < output.size(); ++column) {
      if (output[column]) stored.push_back(column);
    }
    const size_t first = input_ == 0 ? 0 : join_.inputs[0]->schema->fields.size();
    return std::ranges::any_of(stored, [&](size_t column) {
      return input_of_join_column(join_, column) == input_ &&
             std::ranges::find(key_columns_, column - first) == key_columns_.end();
    });
  }

  const PlanNode& join_;
  size_t input_;
  const PlanProperties& own_;
  const PlanProperties& other_;
  std::vector<ExpressionPtr> conditions_;
  std::vector<size_t> key_columns_;
  std::vector<JoinComparison> comparisons_;  // those of the join keys come first
  // Elements of comparisons_.
  const JoinComparison* expiry_ = nullptr;
  const JoinComparison* lower_ = nullptr;
  const JoinComparison* upper_ = nullptr;
};

}  // namespace

bool is_safe_join_condition(const ExpressionPtr& condition) {
  return !has_data_errors(condition) ||
         (is_ordering_comparison(*condition) && std::ranges::all_of(compared_operands(*condition), is_safe_join_operand));
}

ExpressionPtr over_join_input(const PlanNode& join, size_t input, const ExpressionPtr& operand) {
  if (!reads_join_input(join, input, *operand) || reads_join_input(join, 1 - input, *operand) || has_effect(*operand))
    return nullptr;
  std::vector<ExpressionPtr> columns(input == 0 ? 0 : join.inputs[0]->schema->fields.size());
  std::ranges::move(columns_of(*join.inputs[input]->schema), std::back_inserter(columns));
  return operand->substitute(columns);
}

bool rejects_null_input(const PlanNode& join, size_t input, const std::vector<ExpressionPtr>& conditions) {
  columnar::Batch nulls{.schema = join.inputs[input]->schema, .rows = 1};
  for (const columnar::Field& field : nulls.schema->fields) nulls.columns.push_back(null_column(field.type, 1));
  const auto is_null = [&](const ExpressionPtr& operand) {
    const ExpressionPtr value = over_join_input(join, input, operand);
    columnar::RowErrors errors;
    return value != nullptr && value->evaluate(nulls, nullptr, errors)->is_null(0) && errors.empty();
  };
  return std::ranges::any_of(conditions, [&](const ExpressionPtr& conjunct) {
    return is_ordering_comparison(*conjunct) && std::ranges::any_of(conjunct->operands(), is_null);
  });
}

void order_join_conditions(std::vector<ExpressionPtr>& conditions) {
  std::vector<ExpressionPtr> unsafe;
  std::ranges::remove_copy_if(conditions, std::back_inserter(unsafe), is_safe_join_condition);
  std::erase_if(conditions, [](const ExpressionPtr& condition) { return !is_safe_join_condition(condition); });
  conditions.insert(conditions.end(), unsafe.begin(), unsafe.end());
}

int64_t lateness_lag_us(const WatermarkColumn& column, const StateOptions& options) {
  // A value closes when the watermark reaches the closing time, that is, when it passes the microsecond before.
  const streams::Closing closing = streams::Closing::of(column, options.lateness_us);
  return closing.lag_us + closing.lateness_us - 1;
}

std::vector<WatermarkColumn> bounded_join_columns(const PlanNode& join, size_t input,
                                                  const std::array<PlanProperties, 2>& inputs) {
  std::vector<WatermarkColumn> columns;
  JoinSidePlanner(join, input, inputs).add_watermark_columns(false, columns);
  return columns;
}

streams::HashJoinSpec plan_hash_join(const PlanNode& join, std::vector<bool> output, const StateOptions* options) {
  const std::array<PlanProperties, 2> inputs{properties_of(*join.inputs[0]), properties_of(*join.inputs[1])};
  std::array<JoinSidePlanner, 2> planners{JoinSidePlanner(join, 0, inputs), JoinSidePlanner(join, 1, inputs)};
  const std::array<bool, 2> is_preserved{join.keeps_left, join.keeps_right};
  const bool is_outer = join.keeps_left || join.keeps_right;
  streams::HashJoinSpec spec{.output = std::move(output)};
  if (join.temporal) {
    planners[1].plan_storage(spec.output, spec.sides[1]);
    spec.watermark_columns = inputs[0].watermark_columns;
    return spec;
  }
  for (size_t input = 0; input < planners.size(); ++input) {
    if (options != nullptr) planners[input].plan_expiry(*options, spec.sides[input], spec.sides[1 - input]);
    planners[input].plan_storage(spec.output, spec.sides[input]);
  }
  if (options == nullptr) return spec;
  spec.delays_unmatched = is_outer && options->emits_on_window_close;
  for (size_t input = 0; input < planners.size(); ++input) {
    if (!inputs[input].is_append_only || (is_preserved[input] && !planners[input].always_expires()))
      spec.delays_unmatched = false;
    spec.sides[input].nets_changes = !is_outer && spec.sides[input].is_unique && !spec.sides[1 - input].is_unique &&
                                     !inputs[input].is_append_only &&
                                     planners[1 - input].is_only_bounded(spec.output, spec.sides[1 - input].band);
  }
  for (size_t input = 0; input < planners.size(); ++input) {
    if (!is_preserved[1 - input]) planners[input].add_watermark_columns(spec.delays_unmatched, spec.watermark_columns);
  }
  return spec;
}

}  // namespace weir::sql
