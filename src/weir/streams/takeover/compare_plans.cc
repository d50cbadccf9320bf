#include "weir/streams/takeover/compare_plans.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/streams/ops/convertible.h"
#include "weir/streams/ops/time/time_steps.h"
#include "weir/streams/source/source_columns.h"
#include "weir/streams/step_method.h"
#include "weir/streams/takeover/comparison.h"
#include "weir/streams/window_starts.h"

namespace weir::streams {
namespace {

using StepKind = PlanNode::Kind;
using StepPair = OldAndNew<PlanPtr>;
using InputColumns = std::vector<Expressions>;  // of each input of a step

constexpr size_t kColumnUsesMax = 64;

std::unexpected<Error> step_differs(const PlanNode& step) {
  switch (step.kind) {
    case StepKind::kSource:
    case StepKind::kView: return cannot_continue("its inputs differ");
    case StepKind::kWindow: return cannot_continue("its windows differ");
    case StepKind::kGroup: return cannot_continue("its groups are stored or closed in another way");
    case StepKind::kJoin: return cannot_continue("the conditions or the stored columns of a join differ");
    case StepKind::kRank: return cannot_continue("the definition or the stored columns of a Top-N or window function differ");
    case StepKind::kTimeFilter: return cannot_continue("its rows expire or are emitted in another way");
    case StepKind::kMatch: return cannot_continue("its row pattern differs");
    default: return cannot_continue("the steps of its plan differ");
  }
}

void add_own_names(const PlanNode& step, ColumnUses& uses) {
  uses.resize(step.schema->fields.size());
  for (size_t i = 0; i < uses.size(); ++i) uses[i].insert(step.schema->fields[i].name);
}

// A use includes the expression around the column, because sum(a / 100) does not continue the sum of sum(a) / 100.
ColumnUses uses_below(const PlanNode& map, const ColumnUses& uses) {
  const std::vector<columnar::Field>& fields = map.inputs[0]->schema->fields;
  ColumnUses below(fields.size());
  for (size_t column = 0; column < map.columns.size(); ++column) {
    std::vector<size_t> read;
    map.columns[column]->collect_columns(read);
    Expressions numbered(fields.size());
    for (size_t i = 0; i < read.size(); ++i)
      numbered[read[i]] = columnar::make_column(i, fields[read[i]].type, fmt::format("#{}", i));
    const std::string around = map.columns[column]->substitute(numbered)->text();
    for (size_t i = 0; i < read.size(); ++i) {
      for (const std::string& use : uses[column]) {
        if (below[read[i]].size() == kColumnUsesMax) break;
        below[read[i]].insert(map.columns[column]->depth() == 1 ? use : fmt::format("{} #{} of {}", use, i, around));
      }
    }
  }
  return below;
}

// Moves `step`, its `uses` and its `line` down to the first step that is not a kMap. Returns the maps, from the bottom.
std::vector<PlanPtr> skip_maps(PlanPtr& step, ColumnUses& uses, size_t& line) {
  std::vector<PlanPtr> maps;
  for (;; step = PlanPtr(step->inputs[0]), ++line) {
    if (step->is_shared) uses.clear();  // each of its readers must find the same conversion
    add_own_names(*step, uses);
    if (step->kind != StepKind::kMap || step->method != nullptr) return {maps.rbegin(), maps.rend()};
    uses = uses_below(*step, uses);
    maps.push_back(step);
  }
}

MethodLayout method_layout_of(const PlanNode& step) {
  if (step.method != nullptr) return step.method->layout(step);
  if (step.kind != StepKind::kGroup) return {};
  MethodLayout layout = HashGroupMethod{is_append_only(*step.inputs[0])}.layout(step);
  if (window_of(step)) layout.values.push_back({0, step.columns[*step.window_key]});
  return layout;
}

std::string rank_function_identity(const RankFunction& rank) {
  std::optional<columnar::Aggregate> aggregate = rank.aggregate;
  if (aggregate) aggregate->argument = nullptr;
  return fmt::format("{} {} {} {} {} {} {}", static_cast<int>(rank.kind), rank.argument.value_or(SIZE_MAX), rank.offset,
                     rank.otherwise.value_or(SIZE_MAX), aggregate ? aggregate->text() : "", rank.frame.begin.value_or(INT64_MIN),
                     rank.frame.end.value_or(INT64_MAX));
}

// The time from which a ttl counts, or else the expiry itself.
std::string expiry_identity(const PlanNode& step, const Expressions& input) {
  const std::optional<ShiftedColumn> until =
      step.ttl_us == 0 ? std::nullopt : as_shifted_column(without_due_time(*step.valid_until));
  if (until) return fmt::format("{} + {}", value_text(input[until->column]), until->shift_us - step.ttl_us);
  return fmt::format("{} ttl {}", value_text(value_over(step.valid_until, input)), step.ttl_us);
}

// The stored text of a step over symbols, without its method, its ttl, and the keys and aggregates of a group.
std::string step_identity(PlanNode step, const InputColumns& inputs) {
  std::string text = fmt::format("{:d} {:d} {:d}", step.keeps_right, step.ttl_us != 0, step.compares_json_by_value);
  Expressions all;
  for (const Expressions& input : inputs) all.insert(all.end(), input.begin(), input.end());
  if (step.kind == StepKind::kGroup) return text + value_text(value_over(step.ttl_time, all));
  for (const size_t column : step.key) text += value_text(all[column]);
  if (step.kind == StepKind::kUpsert) return text;
  if (step.valid_until != nullptr) text += expiry_identity(step, all);
  if (step.kind == StepKind::kWindow) {
    const columnar::Schema time{{{value_text(all[std::exchange(step.time_column, 0)]), {}}}};
    step.inputs[0] = std::make_shared<PlanNode>(PlanNode{.schema = std::make_shared<const columnar::Schema>(time)});
  }
  // The expressions of a pattern keep their names.
  for (size_t i = 0; step.pattern != nullptr && i < all.size(); ++i) text += step.inputs[0]->schema->fields[i].name + " ";
  for (ExpressionPtr* const one : {&step.condition, &step.valid_from, &step.ttl_time}) *one = value_over(*one, all);
  for (ExpressionPtr& column : step.columns) column = value_over(column, all);
  for (columnar::SortKey& key : step.order) key.value = value_over(key.value, all);
  for (JoinKey& key : step.join_keys) key = {value_over(key.left, inputs[0]), value_over(key.right, inputs[1]), key.nulls_equal};
  for (RankFunction& rank : step.ranks) rank.name = rank_function_identity(rank);
  if (step.temporal) {
    step.temporal->left_time = value_over(step.temporal->left_time, inputs[0]);
    step.temporal->right_time = value_over(step.temporal->right_time, inputs[1]);
  }
  step.method = nullptr;
  step.valid_until = nullptr;
  step.ttl_us = 0;
  step.is_shared = false;
  return text + step_text_of(step);
}

bool is_top_n_step(const PlanNode& step) {
  return step.kind == StepKind::kRank && step.method != nullptr &&
         dynamic_cast<const RankingOperator*>(step.method->make_operator(step, "").get()) != nullptr;
}

std::string state_identity(const PlanNode& step, const MethodLayout& layout, const InputColumns& inputs) {
  std::string text = fmt::format("{}\n{} {}", step_identity(step, inputs), layout.text, layout.limits_us.size());
  for (const auto& [input, value] : layout.values)
    text += fmt::format("\n{} {}", input, value_text(value_over(value, inputs[input])));
  const bool stores_rows = step.kind == StepKind::kJoin || step.kind == StepKind::kRank || step.kind == StepKind::kMatch;
  if (!stores_rows || layout.stores_only_values || is_top_n_step(step)) return text;
  for (const Expressions& input : inputs) {
    for (const ExpressionPtr& column : input) text += "\n" + value_text(column);
  }
  return text;
}

class PlanComparison {
 public:
  explicit PlanComparison(const PlanEdit& edit) : edit_(edit), comparison_{edit.has_unread_columns} {}

  Result<Takeover> run() {
    WEIR_TRY(const ComparedRows rows, compare(edit_.plans, {}));
    WEIR_TRY(comparison_.takeover.result,
             compare_stored_rows(rows, {edit_.plans.old->schema, edit_.plans.next->schema}, comparison_));
    return std::move(comparison_.takeover);
  }

 private:
  Result<ComparedRows> compare(StepPair steps, OldAndNew<ColumnUses> uses) {
    const OldAndNew<std::vector<PlanPtr>> maps{skip_maps(steps.old, uses.old, line_.old),
                                               skip_maps(steps.next, uses.next, line_.next)};
    WEIR_TRY(ComparedRows rows, compare_step(steps, uses));
    for (const PlanPtr& map : maps.old) WEIR_CHECK(apply_map(*map, rows.old));
    for (const PlanPtr& map : maps.next) WEIR_CHECK(apply_map(*map, rows.next));
    if (rows.open) rows.open->maps = maps;
    const auto mixes_ages = [&](const ExpressionPtr& value) {
      return comparison_.symbols.reads(*value, SymbolKind::kOldAggregate) &&
             comparison_.symbols.reads(*value, SymbolKind::kNewAggregate);
    };
    comparison_.takeover.mixes_ages |=
        std::ranges::any_of(rows.next.columns, mixes_ages) || std::ranges::any_of(rows.next.conditions, mixes_ages);
    return rows;
  }

  Result<ComparedRows> compare_step(const StepPair& steps, const OldAndNew<ColumnUses>& uses) {
    StepTakeover step{.lines = {line_.old++, line_.next++}};
    step.compares_json_by_value = steps.next->compares_json_by_value;
    if (steps.old->kind != steps.next->kind || steps.old->inputs.size() != steps.next->inputs.size() ||
        steps.next->kind == StepKind::kMap)
      return cannot_continue("the steps of its plan differ");
    if (!steps.old->name.empty() || !steps.next->name.empty()) return compare_leaves(steps);
    if (predecessors_.try_emplace(steps.next.get(), steps.old.get()).first->second != steps.old.get())
      return cannot_continue("it now shares a step between two parts of its plan");
    std::vector<ComparedRows> inputs;
    for (size_t i = 0; i < steps.next->inputs.size(); ++i) {
      const bool passes_uses = steps.next->kind == StepKind::kTimeFilter || steps.next->kind == StepKind::kRank;
      WEIR_TRY(ComparedRows input,
               compare({steps.old->inputs[i], steps.next->inputs[i]}, passes_uses ? uses : OldAndNew<ColumnUses>()));
      inputs.push_back(std::move(input));
    }
    WEIR_CHECK(compare_definitions(steps, inputs, step));
    WEIR_TRY(ComparedRows rows, result_of(steps, std::move(inputs), uses, step));
    if (steps.next->kind != StepKind::kUnion) comparison_.takeover.steps.push_back(std::move(step));
    return rows;
  }

  const EditedInput* input_named(const std::string& name) const {
    const auto found = std::ranges::find_if(edit_.inputs, [&](const EditedInput& input) { return input.names.next == name; });
    return found == edit_.inputs.end() ? nullptr : &*found;
  }

  Result<ComparedRows> compare_leaves(const StepPair& leaves) {
    const EditedInput* const input = input_named(leaves.next->name);
    if (input == nullptr || input->names.old != leaves.old->name || input->origins.size() != leaves.next->schema->fields.size())
      return step_differs(*leaves.next);
    ComparedRows rows;
    rows.is_append_only = properties_of(*leaves.old).is_append_only && properties_of(*leaves.next).is_append_only;
    rows.may_differ = input->may_differ && rows.is_append_only;
    rows.old.columns = comparison_.symbols.add(leaves.old->schema->fields);
    const OldAndNew<std::vector<size_t>> read{columns_read(*edit_.plans.old, leaves.old->name),
                                              columns_read(*edit_.plans.next, leaves.next->name)};
    for (size_t i = 0; i < input->origins.size(); ++i) {
      const columnar::Type& type = leaves.next->schema->fields[i].type;
      std::optional<size_t> origin = input->origins[i];
      const bool is_read = std::ranges::binary_search(read.next, i);
      // A column of a source that was not read may be NULL in stored rows.
      if (origin && is_read && leaves.next->kind == StepKind::kSource && !std::ranges::binary_search(read.old, *origin))
        origin.reset();
      rows.next.columns.push_back(origin ? widened_symbol(*rows.old.columns[*origin], type) : comparison_.symbols.add(type));
      comparison_.takeover.has_new_limits |= origin && is_read && rows.old.columns[*origin]->type() != type;
    }
    return rows;
  }

  // Sets the time limits of `step`. They must all change by the same amount, because an operator stores one watermark.
  Result<void> compare_definitions(const StepPair& steps, const std::vector<ComparedRows>& inputs, StepTakeover& step) {
    OldAndNew<InputColumns> columns;
    for (const ComparedRows& input : inputs) {
      columns.old.push_back(input.old.columns);
      columns.next.push_back(input.next.columns);
    }
    const MethodLayout old = method_layout_of(*steps.old);
    const MethodLayout next = method_layout_of(*steps.next);
    if (state_identity(*steps.old, old, columns.old) != state_identity(*steps.next, next, columns.next))
      return step_differs(*steps.next);
    step.watermark_table = next.watermark_table;
    step.longer_ttl_us = steps.next->ttl_us - steps.old->ttl_us;
    step.longer_us = next.limits_us.empty() ? step.longer_ttl_us : next.limits_us[0] - old.limits_us[0];
    for (size_t i = 0; i < next.limits_us.size(); ++i) {
      if (next.limits_us[i] - old.limits_us[i] != step.longer_us) return cannot_continue("the time limits of a join differ");
    }
    if (step.longer_ttl_us < 0 && steps.next->ttl_time != nullptr) return cannot_continue("the ttl of its keys is shorter");
    comparison_.takeover.has_new_limits |= step.longer_us != 0;
    comparison_.takeover.has_shorter_limits |= step.longer_us < 0;
    return {};
  }

  Result<ComparedRows> result_of(const StepPair& steps, std::vector<ComparedRows> inputs, const OldAndNew<ColumnUses>& uses,
                                 StepTakeover& step) {
    switch (steps.next->kind) {
      case StepKind::kGroup: return compare_groups(steps, std::move(inputs[0]), uses, step, comparison_);
      case StepKind::kTimeFilter: return scheduled_rows(steps, std::move(inputs[0]), step);
      case StepKind::kUpsert: return upserted_rows(steps, std::move(inputs[0]), step);
      case StepKind::kWindow:
      case StepKind::kUnnest:
        forget_open_rows(inputs[0]);
        add_own_columns(*steps.next, inputs[0]);
        return std::move(inputs[0]);
      default: return is_top_n_step(*steps.next) ? top_rows(steps, inputs[0], step) : combined_rows(steps, inputs);
    }
  }

  static void forget_open_rows(ComparedRows& rows) {
    rows.open.reset();
    rows.may_differ &= rows.is_append_only;
  }

  // The columns that a step appends to those of its inputs.
  void add_own_columns(const PlanNode& next, ComparedRows& rows) {
    for (const ExpressionPtr& symbol :
         comparison_.symbols.add(std::span(next.schema->fields).subspan(rows.next.columns.size()))) {
      rows.old.columns.push_back(symbol);
      rows.next.columns.push_back(symbol);
    }
  }

  Result<ComparedRows> upserted_rows(const StepPair& steps, ComparedRows rows, StepTakeover& step) const {
    const EditedInput* const source = input_named(steps.next->inputs[0]->name);
    if (source == nullptr || steps.old->inputs[0]->name.empty()) return step_differs(*steps.next);
    step.upsert = RowMapping::of(steps.old->schema, steps.next->schema, source->origins);
    rows.is_append_only = rows.may_differ = false;
    return rows;
  }

  Result<ComparedRows> scheduled_rows(const StepPair& steps, ComparedRows input, StepTakeover& step) {
    if (steps.next->method == nullptr) return step_differs(*steps.next);
    const bool is_hold = steps.next->method->emits_on_window_close();
    if (!is_hold || (input.open && input.open->are_all)) forget_open_rows(input);
    WEIR_TRY(step.schedule, compare_stored_rows(input, {steps.old->schema, steps.next->schema}, comparison_));
    if (is_hold) {
      input.is_append_only = true;
      forget_open_rows(input);
      return input;
    }
    // The steps above must have exactly the rows that the converted schedule will retract.
    const RowMapping& mapping = step.schedule->mapping;
    ComparedRows rows;
    rows.old.columns = comparison_.symbols.add(steps.old->schema->fields);
    for (const ExpressionPtr& one : mapping.conditions) rows.next.conditions.push_back(one->substitute(rows.old.columns));
    for (const ExpressionPtr& one : mapping.checks) rows.next.checks.push_back(one->substitute(rows.old.columns));
    for (const ExpressionPtr& one : mapping.columns) {
      rows.next.columns.push_back(one->substitute(rows.old.columns));
      if (one->can_fail()) rows.next.checks.push_back(rows.next.columns.back());
    }
    return rows;
  }

  Result<ComparedRows> top_rows(const StepPair& steps, const ComparedRows& input, StepTakeover& step) {
    WEIR_CHECK(compare_conditions(input, comparison_));
    step.top_n = compare_top_n_rows(steps, input);
    if (!step.top_n) return step_differs(*steps.next);
    ComparedRows rows;
    rows.old.columns = input.old.columns;
    rows.next.columns = input.next.columns;
    add_own_columns(*steps.next, rows);
    return rows;
  }

  // An outer join can make any value NULL, so the columns of these steps are new symbols.
  Result<ComparedRows> combined_rows(const StepPair& steps, const std::vector<ComparedRows>& inputs) {
    ComparedRows rows;
    rows.is_append_only = properties_of(*steps.old).is_append_only && properties_of(*steps.next).is_append_only;
    for (const ComparedRows& input : inputs) {
      WEIR_CHECK(compare_conditions(input, comparison_));
      rows.may_differ |= rows.is_append_only && input.may_differ;
    }
    if (steps.next->kind != StepKind::kMatch) {
      std::map<std::string, ExpressionPtr> symbols;
      rows.old.columns = passed_columns(*steps.old, inputs, &ComparedRows::old, symbols);
      rows.next.columns = passed_columns(*steps.next, inputs, &ComparedRows::next, symbols);
    }
    add_own_columns(*steps.next, rows);
    if (rows.old.columns.size() != steps.old->schema->fields.size()) return step_differs(*steps.next);
    return rows;
  }

  Expressions passed_columns(const PlanNode& step, const std::vector<ComparedRows>& inputs, StepValues ComparedRows::* side,
                             std::map<std::string, ExpressionPtr>& symbols) {
    std::vector<std::string> texts;
    for (size_t input = 0; input < inputs.size(); ++input) {
      size_t at = step.kind == StepKind::kUnion ? 0 : texts.size();
      texts.resize(at + (inputs[input].*side).columns.size());
      for (const ExpressionPtr& column : (inputs[input].*side).columns)
        texts[at++] += fmt::format("{} {}\n", input, value_text(column));
    }
    Expressions columns;
    for (size_t i = 0; i < std::min(texts.size(), step.schema->fields.size()); ++i) {
      ExpressionPtr& symbol = symbols[texts[i]];
      if (symbol == nullptr) symbol = comparison_.symbols.add(step.schema->fields[i].type);
      columns.push_back(symbol);
    }
    return columns;
  }

  const PlanEdit& edit_;
  Comparison comparison_;
  OldAndNew<size_t> line_;                                   // of the next step
  std::map<const PlanNode*, const PlanNode*> predecessors_;  // the old step of each new one
};

}  // namespace

Result<Takeover> compare_plans(const PlanEdit& edit) { return PlanComparison(edit).run(); }

bool uses_event_time(const PlanNode& plan) {
  if (plan.kind == StepKind::kWindow || plan.kind == StepKind::kMatch || plan.ttl_us != 0) return true;
  if (plan.temporal && plan.temporal->kind != TemporalMatch::Kind::kCurrent) return true;
  return !method_layout_of(plan).limits_us.empty() ||
         std::ranges::any_of(plan.inputs, [](const PlanPtr& input) { return uses_event_time(*input); });
}

}  // namespace weir::streams
