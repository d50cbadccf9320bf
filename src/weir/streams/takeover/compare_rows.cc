// Decides how stored rows get the columns and the conditions of an edited plan.
#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/streams/takeover/comparison.h"

namespace weir::streams {
namespace {

constexpr const char* kOtherConditions = "its conditions differ";
constexpr const char* kUncheckedRows = "a new expression could fail for rows that it has already used";

// The width of an integer counts here, because it decides which rows overflow.
Expressions checks_only_in(const StepValues& values, const StepValues& others) {
  std::set<std::string> texts;
  for (const ExpressionPtr& check : others.checks) texts.insert(check->text());
  Expressions rest = values.checks;
  std::erase_if(rest, [&](const ExpressionPtr& check) { return texts.contains(check->text()); });
  return rest;
}

void note_dropped_checks(const ComparedRows& rows, Takeover& takeover) {
  if (checks_only_in(rows.old, rows.next).empty()) return;
  takeover.may_retract_unchecked |= !rows.is_append_only && !rows.open;
}

bool has_same_conditions(const ComparedRows& rows) {
  return values_not_in(rows.old.conditions, rows.next.conditions).empty() &&
         values_not_in(rows.next.conditions, rows.old.conditions).empty();
}

// A column of the same name comes first, because two columns with the same expression may have had different ones before.
ColumnOrigins unchanged_columns(const ComparedRows& rows, const OldAndNew<SchemaPtr>& schemas) {
  ColumnOrigins origins(rows.next.columns.size());
  std::vector<bool> is_taken(rows.old.columns.size());
  for (const bool needs_name : {true, false}) {
    for (size_t next = 0; next < origins.size(); ++next) {
      for (size_t old = 0; old < is_taken.size() && !origins[next]; ++old) {
        if (is_taken[old] || (needs_name && schemas.old->fields[old].name != schemas.next->fields[next].name)) continue;
        const ExpressionPtr& value = rows.old.columns[old];
        const columnar::Type& type = rows.next.columns[next]->type();
        const bool is_wider_sum = is_integer(value->type().kind) && type == columnar::Type{columnar::TypeKind::kNumeric};
        if (!is_same_or_wider(is_wider_sum ? columnar::make_cast(value, type).value_or(nullptr) : value, rows.next.columns[next]))
          continue;
        origins[next] = old;
        is_taken[old] = true;
      }
    }
  }
  return origins;
}

class StoredRowComparison {
 public:
  StoredRowComparison(const ComparedRows& rows, const OldAndNew<SchemaPtr>& schemas, Comparison& comparison)
      : rows_(rows),
        old_(*schemas.old),
        next_(*schemas.next),
        comparison_(comparison),
        is_recomputable_(rows.open && rows.open->are_all),
        keeps_results_(rows.may_differ && !is_recomputable_),
        result_{.mapping = {schemas.old, schemas.next}, .origins = unchanged_columns(rows, schemas)} {}

  Result<RowConversion> run() {
    for (size_t column = 0; column < next_.fields.size(); ++column) {
      WEIR_TRY(ExpressionPtr value, stored_value_of(column));
      result_.mapping.columns.push_back(std::move(value));
    }
    WEIR_CHECK(map_conditions());
    WEIR_CHECK(map_checks());
    if (!is_exact_) result_.recomputed = rows_.open;
    comparison_.takeover.is_from_now_on |= !is_exact_ && !is_recomputable_;
    if (rows_.open && !checks_only_in(rows_.old, rows_.next).empty()) {
      result_.recomputed = rows_.open;
      result_.changes_rows = true;
    }
    if (!is_recomputable_) note_dropped_checks(rows_, comparison_.takeover);
    return std::move(result_);
  }

 private:
  ExpressionPtr computed(const ExpressionPtr& value) const { return computed_from(value, rows_.old.columns, old_); }

  // Null unless the cast is implicit.
  ExpressionPtr kept(size_t origin, const columnar::Type& type) const {
    const ExpressionPtr column = stored_column(old_, origin);
    return column->type() == type ? column : columnar::make_cast(column, type, true).value_or(nullptr);
  }

  // The mapping will not give what the new plan would have stored.
  Result<void> accept_difference(std::string reason) {
    is_exact_ = false;
    if (is_recomputable_ || keeps_results_) return {};
    return cannot_continue(std::move(reason));
  }

  Result<ExpressionPtr> stored_value_of(size_t column) {
    const auto& [name, type] = next_.fields[column];
    const ExpressionPtr& value = rows_.next.columns[column];
    std::optional<size_t>& origin = result_.origins[column];
    if (const ExpressionPtr same = origin ? kept(*origin, type) : nullptr) return same;
    origin = old_.find(name);
    result_.changes_values |= origin && (!keeps_results_ || rows_.open);
    if (const ExpressionPtr exact = origin && keeps_results_ ? nullptr : computed(value)) return exact;
    WEIR_CHECK(accept_difference(fmt::format("column \"{}\" cannot be computed from its stored rows", name)));
    const Symbols& symbols = comparison_.symbols;
    if (origin && symbols.reads(*value, SymbolKind::kNewAggregate) && !symbols.reads(*value, SymbolKind::kOldAggregate))
      return cannot_continue(
          fmt::format("the new aggregate of column \"{}\" cannot continue its values, and needs another name", name));
    if (const ExpressionPtr earlier = origin ? kept(*origin, type) : nullptr) return earlier;
    if (origin && keeps_results_)
      return cannot_continue(fmt::format("the stored values of column \"{}\" do not fit its new type", name));
    return columnar::make_literal({type, {}});
  }

  Result<void> map_conditions() {
    if (has_same_conditions(rows_)) return {};
    result_.changes_rows = !keeps_results_ || rows_.open;
    Expressions added;
    for (const ExpressionPtr& one : values_not_in(rows_.next.conditions, rows_.old.conditions)) added.push_back(computed(one));
    const auto is_implied = [&](const ExpressionPtr& old) {
      return std::ranges::any_of(rows_.next.conditions,
                                 [&](const ExpressionPtr& next) { return is_stricter_bound(*old, *next); });
    };
    if (keeps_results_ || std::ranges::count(added, nullptr) > 0 ||
        !std::ranges::all_of(values_not_in(rows_.old.conditions, rows_.next.conditions), is_implied))
      return accept_difference(kOtherConditions);
    result_.mapping.conditions = std::move(added);
    return {};
  }

  // Whether both compare the same value with a constant in the same direction, and `next` implies `old`: x > 5 and x > 10.
  static bool is_stricter_bound(const columnar::Expression& old, const columnar::Expression& next) {
    const auto is_among = [](const columnar::Expression& bound, std::string_view a, std::string_view b) {
      return (bound.function() == a || bound.function() == b) && bound.operands()[1]->literal() != nullptr;
    };
    const bool are_bounds =
        (is_among(old, ">", ">=") && is_among(next, ">", ">=")) || (is_among(old, "<", "<=") && is_among(next, "<", "<="));
    if (!are_bounds || !is_same_value(old.operands()[0], next.operands()[0])) return false;
    const Result<ExpressionPtr> test = columnar::make_call(old.function(), {next.operands()[1], old.operands()[1]});
    const Result<columnar::Value> holds = test ? columnar::constant(**test) : fail(test.error());
    return holds && !holds->is_null() && std::get<bool>(holds->datum);
  }

  Result<void> map_checks() {
    result_.changes_rows |= std::ranges::any_of(result_.mapping.columns, &columnar::Expression::can_fail);
    for (const ExpressionPtr& check : checks_only_in(rows_.next, rows_.old)) {
      const ExpressionPtr stored = keeps_results_ && !is_exact_ ? nullptr : computed(check);
      if (stored != nullptr) result_.mapping.checks.push_back(stored);
      if (stored == nullptr && !rows_.is_append_only) WEIR_CHECK(accept_difference(kUncheckedRows));
      result_.changes_rows |= stored != nullptr || rows_.open;
    }
    return {};
  }

  const ComparedRows& rows_;
  const columnar::Schema& old_;
  const columnar::Schema& next_;
  Comparison& comparison_;
  const bool is_recomputable_;
  const bool keeps_results_;
  RowConversion result_;
  bool is_exact_ = true;
};

}  // namespace

Result<RowConversion> compare_stored_rows(const ComparedRows& rows, const OldAndNew<SchemaPtr>& schemas, Comparison& comparison) {
  return StoredRowComparison(rows, schemas, comparison).run();
}

Result<void> compare_conditions(const ComparedRows& rows, Comparison& comparison) {
  if (!has_same_conditions(rows)) {
    if (!rows.may_differ || !rows.is_append_only) return cannot_continue(kOtherConditions);
    comparison.takeover.is_from_now_on = true;
  }
  if (!rows.is_append_only && !checks_only_in(rows.next, rows.old).empty()) return cannot_continue(kUncheckedRows);
  ComparedRows consumed = rows;
  consumed.open.reset();
  note_dropped_checks(consumed, comparison.takeover);
  return {};
}

}  // namespace weir::streams
