#include "weir/sql/provenance/record_paths.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "weir/sql/optimizer/steps.h"
#include "weir/sql/planner/columns.h"
#include "weir/streams/plan_properties.h"

namespace weir::sql {
namespace {

class RecordTracer {
 public:
  using Paths = std::vector<RecordPath>;

  explicit RecordTracer(std::set<std::string>& notes) : notes_(notes) {}

  Result<Paths> trace(const PlanPtr& step, const TracedColumns& use) {
    switch (step->kind) {
      case PlanNode::Kind::kSource:
      case PlanNode::Kind::kUpsert: return trace_source(step);
      case PlanNode::Kind::kView: return Paths();
      case PlanNode::Kind::kMap: return trace_map(*step, use);
      case PlanNode::Kind::kGroup: return trace_group(step, use);
      case PlanNode::Kind::kJoin: return trace_join(*step, use);
      case PlanNode::Kind::kUnion: return trace_union(*step, use);
      case PlanNode::Kind::kRank: return trace_rank(step, use);
      case PlanNode::Kind::kWindow:
      case PlanNode::Kind::kUnnest:
      case PlanNode::Kind::kTimeFilter: return trace_row_step(*step, use);
      case PlanNode::Kind::kMatch: break;
    }
    return fail(SqlState::kFeatureNotSupported, "MATCH_RECOGNIZE does not keep the records of a match");
  }

 private:
  using Columns = std::vector<ExpressionPtr>;
  using Indexes = std::set<size_t>;

  static size_t width(const PlanPtr& plan) { return plan->schema->fields.size(); }

  static void add_read(Indexes& to, const ExpressionPtr& value) {
    if (value == nullptr) return;
    for (const size_t column : columns_read(*value)) to.insert(column);
  }

  // Those of `all` among the `count` columns from `first`, relative to it.
  static Indexes within(const Indexes& all, size_t first, size_t count) {
    Indexes part;
    for (const size_t column : all) {
      if (column >= first && column - first < count) part.insert(column - first);
    }
    return part;
  }

  // The columns of `plan` without the `count` from `first`.
  static Columns columns_except(const PlanPtr& plan, size_t first, size_t count) {
    Columns columns = columns_of(*plan->schema);
    const auto begin = columns.begin() + static_cast<ptrdiff_t>(first);
    columns.erase(begin, begin + static_cast<ptrdiff_t>(count));
    return columns;
  }

  // Continues `path` as `step`, with `columns` over `plan`, in which the record starts at `record`. Missing columns are NULL.
  static void advance(RecordPath& path, const PlanNode& step, const PlanPtr& plan, Columns columns, size_t record) {
    std::vector<std::string> names = names_of_fields(*step.schema);
    columns.resize(names.size());
    for (size_t i = 0; i < names.size(); ++i) {
      if (columns[i] == nullptr) columns[i] = columnar::make_literal({step.schema->fields[i].type, {}});
    }
    for (size_t i = 0; i < width(path.source); ++i) {
      columns.push_back(column_of(*plan->schema, record + i));
      names.push_back(fmt::format("?record{}?", i));
    }
    path.plan = mapped(plan, std::move(columns), std::move(names));
  }

  // Applies `step`, which keeps the columns of its input and may append others.
  static void apply(RecordPath& path, const PlanNode& step) {
    const size_t before = width(step.inputs[0]);
    columnar::Schema schema = *path.plan->schema;
    for (size_t i = before; i < step.schema->fields.size(); ++i) schema.fields.push_back(step.schema->fields[i]);
    auto copy = std::make_shared<PlanNode>(step);
    copy->schema = std::make_shared<const columnar::Schema>(std::move(schema));
    copy->inputs = {path.plan};
    advance(path, step, copy, columns_except(copy, before, width(path.source)), before);
  }

  // Takes the other columns of `rows` from the row that agrees with `path` in its first `count` columns.
  static void look_up(RecordPath& path, const PlanPtr& rows, size_t count) {
    std::vector<streams::JoinKey> keys;
    for (size_t i = 0; i < count; ++i) keys.push_back({column_of(*path.plan->schema, i), column_of(*rows->schema, i), true});
    const PlanPtr join = joined(path.plan, rows, std::move(keys), false, false);
    advance(path, *rows, join, columns_except(join, count, width(path.plan)), width(path.plan) - width(path.source));
  }

  // Whether records reach the result without being aggregated.
  static bool passes_records(const PlanPtr& step) {
    return step->kind == PlanNode::Kind::kSource ||
           (step->kind != PlanNode::Kind::kGroup && std::ranges::any_of(step->inputs, passes_records));
  }

  static bool has_filtered_aggregate(const PlanPtr& step) {
    return std::ranges::any_of(step->aggregates, [](const columnar::Aggregate& one) { return one.filter != nullptr; }) ||
           std::ranges::any_of(step->inputs, has_filtered_aggregate);
  }

  Result<Paths> trace_source(const PlanPtr& step) {
    if (++sources_ > kRecordPathsMax)
      return fail(SqlState::kStatementTooComplex, fmt::format("the query reads sources more than {} times", kRecordPathsMax));
    RecordPath path{.source = step->inputs.empty() ? step : step->inputs[0], .plan = step};
    advance(path, *step, step, columns_of(*step->schema), 0);
    return Paths{path};
  }

  Result<Paths> trace_map(const PlanNode& map, const TracedColumns& use) {
    TracedColumns below;
    Columns columns(map.columns.size());
    for (const size_t i : use.explained) add_read(below.explained, map.columns[i]);
    for (const size_t i : use.computed) {
      columns[i] = map.columns[i];
      add_read(below.computed, columns[i]);
    }
    add_read(below.computed, map.condition);
    WEIR_TRY(Paths paths, trace(map.inputs[0], below));
    for (RecordPath& path : paths) {
      advance(path, map, path.plan, columns, width(map.inputs[0]));
      set_condition(path, map.condition);
    }
    return paths;
  }

  // Filters the input of the step that advance() has added.
  static void set_condition(RecordPath& path, const ExpressionPtr& condition) {
    auto map = std::make_shared<PlanNode>(*path.plan);
    map->condition = condition;
    path.plan = std::move(map);
  }

  // The condition for the rows that one of `aggregates` uses; null for all rows. Adds their arguments to `explained`.
  Result<ExpressionPtr> aggregated_rows(const PlanNode& group, const Indexes& aggregates, Indexes& explained) {
    Columns alternatives;
    bool counts_rows = false;
    for (const size_t i : aggregates) {
      const columnar::Aggregate& one = group.aggregates[i];
      const bool is_count = one.kind == columnar::AggregateKind::kCountRows || one.kind == columnar::AggregateKind::kCount;
      if (is_count && (one.is_distinct || !passes_records(group.inputs[0])))
        notes_.insert("The query counts groups or distinct values, each of which can have several records.");
      counts_rows = counts_rows || one.argument == nullptr;
      add_read(explained, one.argument);
      ExpressionPtr condition = one.filter;
      if (one.argument != nullptr && one.kind != columnar::AggregateKind::kCollect) {
        WEIR_TRY(condition, columnar::make_call("is not null", {one.argument}));
        if (one.filter != nullptr) {
          WEIR_TRY(condition, columnar::make_case({{one.filter, condition}}, nullptr));
        }
      }
      // Rows of other aggregates are not tested for NULL, which would need a join. Their own arguments are.
      if (!passes_records(group.inputs[0]) && reads_only_aggregate(group, one)) condition = one.filter;
      if (condition != nullptr) alternatives.push_back(std::move(condition));
    }
    // The input is traced once for all aggregates, so the condition of one also admits the records of the others.
    if (aggregates.size() > 1 && !alternatives.empty() && has_filtered_aggregate(group.inputs[0]))
      notes_.insert("The value combines aggregates with different filters. Records that none of them uses may be listed.");
    if (counts_rows) explained.clear();
    if (alternatives.empty() || alternatives.size() < aggregates.size()) return ExpressionPtr();
    return columnar::make_call("or", std::move(alternatives));
  }

  // Whether the argument of `aggregate` is the unchanged result of an earlier aggregate.
  static bool reads_only_aggregate(const PlanNode& group, const columnar::Aggregate& aggregate) {
    std::optional<size_t> column = aggregate.argument == nullptr ? std::nullopt : as_column(*aggregate.argument);
    const PlanNode* step = group.inputs[0].get();
    for (; column && step->kind == PlanNode::Kind::kMap; step = step->inputs[0].get())
      column = as_column(*step->columns[*column]);
    return column && step->kind == PlanNode::Kind::kGroup && *column >= step->columns.size();
  }

  Result<Paths> trace_group(const PlanPtr& group, const TracedColumns& use) {
    const PlanPtr& input = group->inputs[0];
    const size_t keys = group->columns.size();
    TracedColumns below;
    WEIR_TRY(const ExpressionPtr condition, aggregated_rows(*group, within(use.explained, keys, SIZE_MAX), below.explained));
    add_read(below.computed, condition);
    for (const ExpressionPtr& key : group->columns) add_read(below.computed, key);
    WEIR_TRY(Paths paths, trace(input, below));
    for (RecordPath& path : paths) {
      path.is_one_to_one = false;
      if (is_session(*input)) {
        advance(path, *input, path.plan, columns_of(*input->schema), width(input));
        set_condition(path, condition);
        WEIR_CHECK(look_up_session(path, *group));
        continue;
      }
      advance(path, *group, path.plan, group->columns, width(input));
      set_condition(path, condition);
      if (!within(use.computed, keys, SIZE_MAX).empty()) look_up(path, group, keys);
    }
    return paths;
  }

  static bool is_session(const PlanNode& step) {
    return step.kind == PlanNode::Kind::kWindow && step.window_kind == PlanNode::WindowKind::kSession;
  }

  // A row belongs to the session that has its other keys, and whose first and last times enclose its own.
  static Result<void> look_up_session(RecordPath& path, const PlanNode& group) {
    const PlanPtr& window = group.inputs[0];
    const ExpressionPtr time = column_of(*window->schema, window->time_column);
    auto sessions = std::make_shared<PlanNode>(group);
    columnar::Schema schema = *group.schema;
    for (const char* const name : {"min", "max"}) {
      WEIR_TRY(columnar::Aggregate bound, columnar::make_aggregate(name, time, false, nullptr));
      schema.fields.push_back({fmt::format("?{}?", name), bound.type});
      sessions->aggregates.push_back(std::move(bound));
    }
    sessions->schema = std::make_shared<const columnar::Schema>(std::move(schema));
    std::vector<streams::JoinKey> keys;
    for (size_t i = 0; i < group.columns.size(); ++i) {
      if (as_column(*group.columns[i]).value_or(0) < width(window->inputs[0]))
        keys.push_back({group.columns[i], column_of(*group.schema, i), true});
    }
    const PlanPtr join = joined(path.plan, sessions, std::move(keys), false, false);
    advance(path, group, join, columns_except(join, 0, width(path.plan)), width(window));
    set_condition(path, all_of({checked_call(">=", {time, column_of(*join->schema, width(join) - 2)}),
                                checked_call("<=", {time, column_of(*join->schema, width(join) - 1)})}));
    return {};
  }

  Result<Paths> trace_row_step(const PlanNode& step, const TracedColumns& use) {
    const PlanPtr& input = step.inputs[0];
    TracedColumns below{within(use.explained, 0, width(input)), within(use.computed, 0, width(input))};
    if (step.kind == PlanNode::Kind::kWindow) below.computed.insert(step.time_column);
    for (const ExpressionPtr& array : step.columns) add_read(below.computed, array);
    add_read(below.computed, step.valid_from);
    add_read(below.computed, step.valid_until);
    WEIR_TRY(Paths paths, trace(input, below));
    for (RecordPath& path : paths) {
      path.may_repeat = path.may_repeat || step.kind == PlanNode::Kind::kUnnest || step.slide_us != 0;
      if (is_session(step))  // the group that follows finds the bounds
        advance(path, step, path.plan, columns_of(*input->schema), width(input));
      else
        apply(path, step);
    }
    return paths;
  }

  Result<Paths> trace_rank(const PlanPtr& rank, const TracedColumns& use) {
    const PlanPtr& input = rank->inputs[0];
    const size_t before = width(input);
    TracedColumns below{within(use.explained, 0, before), within(use.computed, 0, before)};
    if (below.explained.size() < use.explained.size())
      notes_.insert("A window function also reads other rows. Their records are not listed.");
    const bool is_needed = rank->first || rank->skipped > 0 || below.computed.size() < use.computed.size();
    for (size_t i = 0; is_needed && i < before; ++i) below.computed.insert(i);
    WEIR_TRY(Paths paths, trace(input, below));
    for (RecordPath& path : paths) {
      if (!is_needed) {
        advance(path, *rank, path.plan, columns_of(*input->schema), before);
      } else if (path.is_one_to_one) {
        apply(path, *rank);
      } else {
        look_up(path, rank, before);
        if (!streams::properties_of(*input).unique_keys.empty()) continue;
        path.may_repeat = true;
        notes_.insert("The query ranks rows without a key. If several are identical, the records of all of them are listed.");
      }
    }
    return paths;
  }

  Result<Paths> trace_union(const PlanNode& step, const TracedColumns& use) {
    Paths all;
    for (const PlanPtr& input : step.inputs) {
      WEIR_TRY(Paths paths, trace(input, use));
      for (RecordPath& path : paths) {
        advance(path, step, path.plan, columns_of(*input->schema), width(input));
        path.is_one_to_one = false;
        all.push_back(std::move(path));
      }
    }
    return all;
  }

  // An input that supplies no value is left out if it is aggregated, like a subquery in WHERE, or if it only labels an aggregate.
  static bool is_listed(const PlanNode& join, const std::array<TracedColumns, 2>& uses, size_t side) {
    if (join.temporal) return side == 0;
    if (!uses[side].explained.empty()) return true;
    const bool is_other_aggregated = !passes_records(join.inputs[1 - side]);
    return is_other_aggregated ? uses[1 - side].explained.empty() : passes_records(join.inputs[side]);
  }

  Result<Paths> trace_join(const PlanNode& join, TracedColumns use) {
    add_read(use.computed, join.condition);
    const size_t left = width(join.inputs[0]);
    std::array uses = {TracedColumns{within(use.explained, 0, left), within(use.computed, 0, left)},
                       TracedColumns{within(use.explained, left, SIZE_MAX), within(use.computed, left, SIZE_MAX)}};
    for (const streams::JoinKey& key : join.join_keys) {
      add_read(uses[0].computed, key.left);
      add_read(uses[1].computed, key.right);
    }
    if (join.temporal) {
      add_read(uses[0].computed, join.temporal->left_time);
      notes_.insert("The records that a temporal join looks up are not listed, and may have changed since they were joined.");
    }
    Paths all;
    for (size_t side = 0; side < uses.size(); ++side) {
      if (!is_listed(join, uses, side)) continue;
      WEIR_TRY(Paths paths, trace(join.inputs[side], uses[side]));
      for (RecordPath& path : paths) {
        apply_join(path, join, side);
        all.push_back(std::move(path));
      }
    }
    return all;
  }

  static void apply_join(RecordPath& path, const PlanNode& join, size_t side) {
    const bool is_left = side == 0;
    auto copy = std::make_shared<PlanNode>(*joined(is_left ? path.plan : join.inputs[0], is_left ? join.inputs[1] : path.plan,
                                                   join.join_keys, is_left && join.keeps_left, !is_left && join.keeps_right));
    const size_t record = is_left ? width(join.inputs[0]) : join.schema->fields.size();
    const Columns columns = columns_except(copy, record, width(path.source));
    copy->temporal = join.temporal;
    if (join.condition != nullptr) copy->condition = join.condition->substitute(columns);
    advance(path, join, copy, columns, record);
    path.is_one_to_one = path.is_one_to_one && !(is_left ? join.keeps_right : join.keeps_left);
    path.may_repeat = true;
  }

  std::set<std::string>& notes_;
  size_t sources_ = 0;
};

}  // namespace

Result<std::vector<RecordPath>> record_paths(const PlanPtr& plan, const TracedColumns& columns, std::set<std::string>& notes) {
  return RecordTracer(notes).trace(plan, columns);
}

}  // namespace weir::sql
