#include "weir/sql/binder/statement/dataflow_plan.h"

#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "weir/columnar/time/time_text.h"
#include "weir/sql/optimizer/dataflow_times.h"
#include "weir/sql/optimizer/physical_plan.h"
#include "weir/sql/statement_options.h"
#include "weir/streams/plan_properties.h"

namespace weir::sql {

bool is_state_option(const Option& option) {
  return option.name.text == "ttl" || option.name.text == "allowed_lateness" || option.name.text == "on_change";
}

Result<OnChange> bind_on_change(const SourceText& text, const std::vector<Option>& options) {
  const Option* const option = find_option(options, "on_change");
  if (option == nullptr) return OnChange::kUnstated;
  if (option->value.text == "rebuild") return OnChange::kRebuild;
  if (option->value.text == "keep_history") return OnChange::kKeepHistory;
  return invalid_option_value(text, *option, "supported values: rebuild, keep_history");
}

Result<int64_t> bind_duration_text(const SourceText& text, const Identifier& written, bool may_be_zero) {
  const std::optional<columnar::Interval> interval = columnar::parse_interval(written.text);
  if (!interval)
    return text.error_at(written.at, SqlState::kInvalidParameterValue,
                         fmt::format("invalid input syntax for type interval: \"{}\"", written.text),
                         "for example: '20 seconds' or '1 day'");
  return bind_duration(text, written.at, {{columnar::TypeKind::kInterval}, *interval}, may_be_zero);
}

Result<StateOptions> bind_state_options(const SourceText& text, const std::vector<Option>& options, bool emits_on_window_close) {
  StateOptions result;
  result.emits_on_window_close = emits_on_window_close;
  if (emits_on_window_close) result.lateness_us = 0;
  for (const Option& option : options) {
    const std::string& name = option.name.text;
    if (!is_state_option(option))
      return unrecognized_option(text, option, suggest_names(name, {"ttl", "allowed_lateness", "on_change"}));
    WEIR_CHECK(reject_repeated_option(text, options, option));
    if (name == "on_change") continue;
    WEIR_TRY(const int64_t us, bind_duration_text(text, option.value, name != "ttl"));
    if (name == "ttl")
      result.ttl_us = us;
    else
      result.lateness_us = us;
  }
  result.states_default_lateness =
      find_option(options, "allowed_lateness") != nullptr && result.lateness_us == kDefaultLatenessUs && !emits_on_window_close;
  return result;
}

Result<void> set_dataflow_plan(const StatementContext& context, Span at, const PlanPtr& logical, const StateOptions& options,
                               Object& object) {
  object.logical_plan = logical;
  object.state_options = options;
  const PhysicalContext physical{.text = context.text,
                                 .at = at,
                                 .catalog = context.catalog,
                                 .options = options,
                                 .stores_result = object.kind == ObjectKind::kMaterializedView};
  WEIR_TRY(object.physical_plan, physical_plan(logical, physical));
  object.times = std::make_shared<const DataflowTimes>(times_of_dataflow(logical, *object.physical_plan, physical));
  // Other options would rebuild the object.
  if (!object.times->depends_on_assumption) object.state_options.states_default_lateness = false;
  object.is_append_only = context.catalog.rules().has_step_methods ? streams::properties_of(*object.physical_plan).is_append_only
                                                                   : is_append_only(*logical, context.catalog);
  return {};
}

std::optional<std::vector<size_t>> derived_key_of(const Object& object, const Catalog& catalog) {
  if (!catalog.rules().has_step_methods) return std::nullopt;
  streams::PlanProperties properties = streams::properties_of(*object.physical_plan);
  if (properties.unique_keys.empty()) return std::nullopt;
  return std::move(properties.unique_keys.front());
}

}  // namespace weir::sql
