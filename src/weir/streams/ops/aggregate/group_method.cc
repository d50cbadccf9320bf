// The method of a GROUP BY that Group executes.
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "weir/columnar/expression/aggregate_extension.h"
#include "weir/streams/ops/aggregate/group.h"
#include "weir/streams/ops/time/time_steps.h"

namespace weir::streams {

StepState group_state(const PlanNode& group, bool is_append_only) {
  StepState state{.growth = group.columns.empty() ? StepState::Growth::kBounded : StepState::Growth::kPerKey};
  std::vector<std::string_view> with_values;
  std::vector<std::string_view> with_histograms;
  for (size_t i = 0; i < group.aggregates.size(); ++i) {
    const columnar::Aggregate& aggregate = group.aggregates[i];
    const AccumulatorPtr accumulator = make_accumulator(aggregate, {.is_append_only = is_append_only});
    if (accumulator->can_merge() || accumulator->tables().empty()) continue;
    const bool is_histogram = aggregate.extension != nullptr &&
                              aggregate.extension->function == columnar::AggregateExtension::Function::kApproxPercentile;
    (is_histogram ? with_histograms : with_values).push_back(group.schema->fields[group.columns.size() + i].name);
    if (is_histogram) continue;
    state.growth = std::max(state.growth, aggregate.is_distinct ? StepState::Growth::kPerKey : StepState::Growth::kPerRow);
  }
  std::vector<std::string> parts;
  if (!group.columns.empty()) parts.emplace_back("one entry per group");
  if (!with_histograms.empty()) parts.push_back(fmt::format("a histogram for {}", fmt::join(with_histograms, ", ")));
  if (!with_values.empty()) parts.push_back(fmt::format("the input values of {}", fmt::join(with_values, ", ")));
  state.keeps = fmt::format("{}", fmt::join(parts, " and "));
  return state;
}

std::string describe_group(const PlanNode& group) {
  const size_t keys = group.columns.size();
  std::string text = keys == 0 ? "aggregate" : "group by";
  for (size_t i = 0; i < group.schema->fields.size(); ++i) {
    const std::string value = i < keys ? group.columns[i]->text() : group.aggregates[i - keys].text();
    const std::string& name = group.schema->fields[i].name;
    text += i == keys ? ": " : i == 0 ? " " : ", ";
    text += value == name ? value : fmt::format("{} AS {}", value, name);
  }
  return text;
}

std::string HashGroupMethod::stored_text(const PlanNode& /*step*/) const {
  const std::string text = fmt::format("group 1 append-only {:d}", is_append_only);
  return closing ? fmt::format("{} key {} {}", text, closing_key, closing->stored_text()) : text;
}

MethodLayout HashGroupMethod::layout(const PlanNode& step) const {
  return {.text = fmt::format("group {:d}", is_append_only),
          .values = {{0, closing ? step.columns[closing_key] : nullptr}},
          .limits_us = limits_of(closing),
          .watermark_table = ".progress"};
}

std::string HashGroupMethod::describe(const PlanNode& step) const { return describe_group(step); }

StepState HashGroupMethod::state(const PlanNode& step) const {
  const StepState state = group_state(step, is_append_only);
  return closing ? StepState{StepState::Growth::kBounded, state.keeps, closing->until_text()} : state;
}

std::unique_ptr<Operator> HashGroupMethod::make_operator(const PlanNode& step, const std::string& name) const {
  return std::make_unique<Group>(step, name, is_append_only, closing, closing_key);
}

}  // namespace weir::streams
