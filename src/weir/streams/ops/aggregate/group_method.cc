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
namespace {

class HashGroupMethod final : public StepMethod {
 public:
  HashGroupMethod(bool is_append_only, std::optional<Closing> closing, size_t closing_key)
      : is_append_only_(is_append_only), closing_(closing), closing_key_(closing_key) {}

  std::string stored_text(const PlanNode&) const override {
    const std::string text = fmt::format("group 1 append-only {:d}", is_append_only_);
    return closing_ ? fmt::format("{} key {} {}", text, closing_key_, closing_->stored_text()) : text;
  }
  MethodLayout layout(const PlanNode& step) const override {
    return {.text = fmt::format("group {:d}", is_append_only_),
            .values = {{0, closing_ ? step.columns[closing_key_] : nullptr}},
            .limits_us = limits_of(closing_),
            .watermark_table = ".progress"};
  }
  std::string describe(const PlanNode& step) const override { return describe_group(step); }
  StepState state(const PlanNode& step) const override {
    const StepState state = group_state(step, is_append_only_);
    return closing_ ? StepState{StepState::Growth::kBounded, state.keeps, closing_->until_text()} : state;
  }
  std::unique_ptr<Operator> make_operator(const PlanNode& step, const std::string& name) const override {
    return std::make_unique<Group>(step, name, is_append_only_, closing_, closing_key_);
  }

 private:
  bool is_append_only_;
  std::optional<Closing> closing_;
  size_t closing_key_;
};

}  // namespace

std::shared_ptr<const StepMethod> make_group_method(bool is_append_only, std::optional<Closing> closing, size_t closing_key) {
  return std::make_shared<HashGroupMethod>(is_append_only, closing, closing_key);
}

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

}  // namespace weir::streams
