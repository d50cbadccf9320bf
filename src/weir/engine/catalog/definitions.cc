#include "weir/engine/catalog/definitions.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/connect/sink/sink_factory.h"
#include "weir/engine/catalog/expiring_windows.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/planner/key_condition.h"
#include "weir/sql/system_views.h"
#include "weir/streams/decode/format_decoder.h"
#include "weir/streams/encode/row_encoder.h"
#include "weir/streams/plan_cost.h"
#include "weir/streams/plan_properties.h"
#include "weir/streams/record_format.h"
#include "weir/streams/sink/connector_sink_definition.h"
#include "weir/streams/source/error_policy.h"
#include "weir/streams/source/source_columns.h"
#include "weir/streams/source/source_fields.h"
#include "weir/streams/source/table_start.h"
#include "weir/streams/stored/stored_plan.h"

namespace weir::engine {
namespace {

using streams::PlanNode;

std::set<std::string> leaves_of(const PlanNode& plan, PlanNode::Kind kind) {
  std::set<std::string> names;
  visit_steps_once(plan, [&](const PlanNode& step) {
    if (step.kind == kind && !step.name.empty()) names.insert(step.name);
  });
  return names;
}

bool is_inlined_view(const PlanNode& step, const std::vector<std::string>& except) {
  return step.kind == PlanNode::Kind::kView && !step.name.empty() && std::ranges::find(except, step.name) == except.end();
}

// Whether a window closes by a lag that may be derived from `view`.
bool closes_by_lags_of(const PlanNode& plan, std::string_view view) {
  if (plan.kind == PlanNode::Kind::kWindow && leaves_of(plan, PlanNode::Kind::kView).contains(std::string(view)) &&
      streams::properties_of(*plan.inputs[0]).watermark_column(plan.time_column) == nullptr &&
      streams::properties_of(plan).watermark_column(plan.schema->fields.size() - 1) != nullptr)
    return true;
  return std::ranges::any_of(plan.inputs, [&](const streams::PlanPtr& input) { return closes_by_lags_of(*input, view); });
}

void add_steps_above_view(const PlanNode& step, std::string_view view, std::set<const PlanNode*>& steps) {
  if (step.name == view) steps.insert(&step);  // the view is the whole plan
  for (const streams::PlanPtr& input : step.inputs) {
    if (input->name == view)
      steps.insert(&step);
    else
      add_steps_above_view(*input, view, steps);
  }
}

// The copy evaluates the condition a second time, on the shard.
bool has_copyable_condition(const PlanNode& step) {
  return step.kind == PlanNode::Kind::kMap && step.method == nullptr && step.condition != nullptr &&
         !step.compares_json_by_value && sql::is_repeatable(*step.condition) && !streams::may_compute_long({&step.condition, 1});
}

std::string field_text(const columnar::Field& field) { return fmt::format("{}::{}", field.name, columnar::name_of(field.type)); }

std::string schema_text(const columnar::Schema& schema) {
  std::string text;
  for (const columnar::Field& field : schema.fields) text += " " + field_text(field);
  return text;
}

// The columns of `source` on which the rows of `dataflow` depend. With an ErrorPolicy, every column can make a record bad.
std::vector<size_t> significant_columns(const DataflowDefinition& dataflow, const streams::SourceDefinition& source) {
  std::vector<size_t> columns = streams::columns_read(*dataflow.plan(), source.name);
  for (size_t column = 0; source.on_error != nullptr && column < source.declared; ++column) columns.push_back(column);
  return columns;
}

// Everything that determines a dataflow's rows, except its sources.
std::string dataflow_text(const DataflowDefinition& dataflow) {
  std::string text = streams::text_of(*dataflow.plan()) + schema_text(*dataflow.plan()->schema) + output_text(dataflow);
  if (dataflow.connector() != nullptr) text += dataflow.connector()->location_text();
  for (const streams::ViewLayout& view : dataflow.views)
    text += fmt::format("\nfollows {} key {}:{}", view.name, fmt::join(view.key, " "), schema_text(*view.schema));
  return text;
}

}  // namespace

std::string source_options_text(const streams::SourceDefinition& source) {
  std::string text = fmt::format("\nsource {} of {} delay {} unit {} time {}{}", source.name, source.topic, source.delay_us,
                                 static_cast<int>(source.time_unit),
                                 source.time_column ? field_text(source.schema->fields[*source.time_column]) : "_timestamp",
                                 source.is_plain ? " as text" : "");
  for (const size_t column : source.key) text += " key " + field_text(source.schema->fields[column]);
  text += streams::format_text(source.format.get());
  if (source.range.starts_at_log_end) text += " start latest";
  if (source.table_start != nullptr) text += " start " + source.table_start->text();
  if (source.range.since_ms) text += fmt::format(" start {}", *source.range.since_ms);
  return text;
}

std::string derived_columns_text(const streams::SourceDefinition& source, std::vector<size_t> columns) {
  if (source.time_column) columns.push_back(*source.time_column);
  columns = streams::with_dependencies(source, std::move(columns));
  const std::string text = streams::fields_text(source, columns);
  if (text.empty()) return text;
  std::set<std::string> types;
  for (const size_t column : columns) types.insert(field_text(source.schema->fields[column]));
  return fmt::format("{}\nfrom {}", text, fmt::join(types, " "));
}

std::string output_text(const DataflowDefinition& dataflow) {
  std::string text;
  if (const auto* const alert = std::get_if<alert::Definition>(&dataflow.definition)) {
    text += fmt::format("\nalert delay {} cooldown {} key {}", alert->delay_us, alert->cooldown_us, fmt::join(alert->key, " "));
    if (alert->row_key) text += fmt::format(" rows {}", fmt::join(*alert->row_key, " "));
  } else if (const auto* const sink = std::get_if<streams::SinkDefinition>(&dataflow.definition)) {
    text += fmt::format("\nsink to {}{}{}", sink->topic, sink->text ? " as text" : "",
                        sink->is_transactional ? " in transactions" : "");
    if (sink->connector != nullptr)
      text += "connector " + sink->connector->protocol_text() + connect::rows_of(*sink).layout_text();
    if (sink->key) text += fmt::format(" key {}", fmt::join(*sink->key, " "));
    if (sink->named_key) text += fmt::format(" named key {}", fmt::join(*sink->named_key, " "));
    text += streams::encoder_text(sink->encoder.get());
  } else {
    text += fmt::format("\nview key {}", fmt::join(std::get<streams::ViewDefinition>(dataflow.definition).key, " "));
  }
  return text;
}

void reload_plan(DataflowDefinition& dataflow) {
  const Result<std::string> stored = streams::store_plan(*dataflow.plan());
  if (!stored) return;  // it calls a function of pg_catalog
  const Result<streams::PlanPtr> loaded = streams::load_plan(*stored);
  WEIR_ASSERT(loaded.has_value(), loaded.error().message(), *stored);
  WEIR_ASSERT(streams::store_plan(**loaded).value_or("") == *stored, *stored);
  WEIR_ASSERT(streams::state_text_of(**loaded) == streams::state_text_of(*dataflow.plan()), *stored);
  std::visit([&](auto& what) { what.plan = *loaded; }, dataflow.definition);
}

alert::Definition alert_of(const sql::CreateAlert& made) {
  alert::Definition definition{
      .name = made.object->name,
      .plan = made.plan,
      .key = made.key,
      .row_key = made.row_key,
      .delay_us = made.delay_us,
      .cooldown_us = made.cooldown_us,
      .text = made.object->text,
      .policy = {made.sends_resolved, made.group_by, made.group_wait_us, made.hourly_limit, made.time_zone,
                 made.withdraws_on_resolve, made.reminder_us},
      .skips_history = made.skips_history && made.notifies_existing,
      .fires_history = made.fires_history,
      .notifies_existing = made.notifies_existing,
      .backdates_table_loads = made.backdates_table_loads,
  };
  for (const sql::CreateAlert::Notification& notification : made.notifications) {
    alert::Notification& added = definition.notifications.emplace_back();
    added.kind = notification.is_email ? alert::Notification::Kind::kEmail : alert::Notification::Kind::kWebhook;
    for (const auto& [name, text] : notification.arguments) added.arguments.push_back({name, text});
  }
  return definition;
}

const streams::PlanPtr& DataflowDefinition::plan() const {
  if (const auto* const view = std::get_if<streams::ViewDefinition>(&definition)) return view->plan;
  if (const auto* const sink = std::get_if<streams::SinkDefinition>(&definition)) return sink->plan;
  return std::get<alert::Definition>(definition).plan;
}

const streams::ConnectorSinkDefinition* DataflowDefinition::connector() const {
  const auto* const sink = std::get_if<streams::SinkDefinition>(&definition);
  return sink == nullptr ? nullptr : sink->connector.get();
}

std::string state_signature(const DataflowDefinition& dataflow) {
  std::string text = dataflow_text(dataflow) + "\n" + streams::state_text_of(*dataflow.plan());
  for (const streams::SourceDefinition& source : dataflow.sources) {
    text += source_options_text(source) + schema_text(*source.schema);
    if (source.fields != nullptr) text += derived_columns_text(source, streams::columns_read(*dataflow.plan(), source.name));
  }
  return text;
}

std::string result_signature(const DataflowDefinition& dataflow) {
  std::string text = dataflow_text(dataflow);
  for (const streams::SourceDefinition& source : dataflow.sources) {
    std::set<std::string> read;
    const std::vector<size_t> columns = significant_columns(dataflow, source);
    for (const size_t column : columns) read.insert(field_text(source.schema->fields[column]));
    text += fmt::format("{} reads {}", source_options_text(source), fmt::join(read, " ")) + derived_columns_text(source, columns);
  }
  return text;
}

void Definitions::add(const sql::Prepared& prepared, const sql::PlannerRules& rules) {
  if (const sql::ObjectPtr object = sql::object_of(prepared)) {
    for (const auto& topic : object->topics) add_source(topic->name, *topic);
  }
  if (const auto* const source = std::get_if<sql::CreateSource>(&prepared.what)) {
    add_source(source->object->name, source->source);
    if (streams::has_error_action(source->source, streams::ErrorPolicy::Action::kDeadLetter))
      add_dataflow({source->object->name, streams::dead_letter_sink(source->source, source->object->dead_letter_topic)}, rules);
  } else if (const auto* const view = std::get_if<sql::CreateMaterializedView>(&prepared.what)) {
    add_dataflow({.name = view->object->name,
                  .definition = view->view,
                  .keeps_history = view->object->on_change == sql::OnChange::kKeepHistory},
                 rules);
  } else if (const auto* const made = std::get_if<sql::CreateAlert>(&prepared.what)) {
    add_dataflow({made->object->name, alert_of(*made)}, rules);
  } else if (const auto* const sink = std::get_if<sql::CreateSink>(&prepared.what)) {
    add_dataflow({.name = sink->object->name,
                  .definition = sink->sink,
                  .keeps_history = sink->object->on_change == sql::OnChange::kKeepHistory},
                 rules);
  }
}

void Definitions::add_source(const std::string& name, const streams::SourceDefinition& source) {
  may_have_late_topics_ = may_have_late_topics_ || !source.late_topic.empty();
  sources_.set(name, std::make_shared<const streams::SourceDefinition>(source));
}

void Definitions::add_dataflow(DataflowDefinition dataflow, const sql::PlannerRules& rules) {
  dataflow.narrows_copies = rules.narrows_copies;
  const auto shared = std::make_shared<const DataflowDefinition>(std::move(dataflow));
  dataflows_.set(shared->name, shared);
}

void Definitions::remove(std::string_view name) {
  sources_.erase(name);
  dataflows_.erase(name);
}

const DataflowDefinition& Definitions::dataflow(std::string_view name) const {
  const auto* const found = dataflows_.find(name);
  WEIR_ASSERT(found != nullptr, name);
  return **found;
}

const streams::SourceDefinition* Definitions::source(std::string_view name) const {
  const auto* const found = sources_.find(name);
  return found == nullptr ? nullptr : found->get();
}

const streams::SourceDefinition* Definitions::source_of_topic(std::string_view topic, const sql::Catalog& visible) const {
  for (const auto& [name, source] : sources_) {
    if (source->topic != topic || name.starts_with(sql::kTopicsSchema) || streams::may_read_change_events(*source)) continue;
    // An object whose definition is hidden has no topic.
    if (const sql::ObjectPtr object = visible.find(name); object != nullptr && object->topic == topic) return source.get();
  }
  return nullptr;
}

streams::PlanPtr Definitions::inlined(const streams::PlanPtr& plan, const std::vector<std::string>& except) const {
  if (is_inlined_view(*plan, except) && has_dataflow(plan->name)) return inlined(dataflow(plan->name).plan(), except);
  auto copy = std::make_shared<PlanNode>(*plan);
  for (streams::PlanPtr& input : copy->inputs) input = inlined(input, except);
  return copy;
}

size_t Definitions::inlined_steps(std::string_view name, const std::vector<std::string>& not_inlined, size_t steps_max) const {
  size_t steps = 0;
  for (std::vector<const PlanNode*> open{dataflow(name).plan().get()}; !open.empty() && steps < steps_max; ++steps) {
    const PlanNode& step = *open.back();
    open.pop_back();
    if (is_inlined_view(step, not_inlined) && has_dataflow(step.name)) open.push_back(dataflow(step.name).plan().get());
    for (const streams::PlanPtr& input : step.inputs) open.push_back(input.get());
  }
  return steps;
}

DataflowDefinition Definitions::for_job(std::string_view name, const std::optional<std::vector<std::string>>& not_inlined) const {
  DataflowDefinition made = dataflow(name);
  if (not_inlined) std::visit([&](auto& what) { what.plan = inlined(what.plan, *not_inlined); }, made.definition);
  if (auto* const sink = std::get_if<streams::SinkDefinition>(&made.definition); sink != nullptr && not_inlined)
    write_expiring_windows(*sink);
  for (const std::string& read : leaves_of(*made.plan(), PlanNode::Kind::kSource)) {
    const streams::SourceDefinition* const found = source(read);
    WEIR_ASSERT(found != nullptr, read);
    made.sources.push_back(*found);
  }
  for (const std::string& followed : leaves_of(*made.plan(), PlanNode::Kind::kView)) {
    made.views.push_back(streams::layout_of(has_dataflow(followed)
                                                ? std::get<streams::ViewDefinition>(dataflow(followed).definition)
                                                : sql::system_view_definition(followed)));
  }
  return made;
}

void visit_steps_once(const PlanNode& plan, FunctionRef<void(const PlanNode&)> visit) {
  std::set<const PlanNode*> seen;
  for (std::vector<const PlanNode*> open{&plan}; !open.empty();) {
    const PlanNode* const step = open.back();
    open.pop_back();
    if (!seen.insert(step).second) continue;
    visit(*step);
    for (const streams::PlanPtr& input : step->inputs) open.push_back(input.get());
  }
}

const streams::PlanProperties* assumed_properties(const PlanNode& plan, std::string_view view) {
  for (std::vector<std::pair<const PlanNode*, bool>> open{{&plan, false}}; !open.empty();) {
    const auto [step, is_below_method] = open.back();
    open.pop_back();
    if (step->name == view && is_below_method) return step->leaf_properties.get();
    for (const streams::PlanPtr& input : step->inputs) open.emplace_back(input.get(), is_below_method || step->method != nullptr);
  }
  return nullptr;
}

bool relies_on_history(const PlanNode& plan, std::string_view view) {
  const streams::PlanProperties* const assumed = assumed_properties(plan, view);
  return assumed != nullptr && (assumed->is_append_only || !assumed->watermark_columns.empty() ||
                                (assumed->has_column_lags && closes_by_lags_of(plan, view)));
}

bool appends_records(const DataflowDefinition& dataflow) {
  const auto* const sink = std::get_if<streams::SinkDefinition>(&dataflow.definition);
  return sink != nullptr && !sink->key && streams::properties_of(*sink->plan).is_append_only;
}

// Any other reader can later get retractions from a rebuilt view, even if that view is append-only.
bool allows_edits_from_now_on(const DataflowDefinition& reader, std::string_view view) {
  return !reader.is_alert() && (appends_records(reader) || relies_on_history(*reader.plan(), view));
}

streams::NeededRows needed_rows_of(const streams::ViewLayout& view, const std::vector<DataflowDefinition>& dataflows) {
  if (sql::is_system_view(view.name)) return {};  // it continues from the rows of its copies
  streams::NeededRows needed;
  std::set<size_t> columns(view.key.begin(), view.key.end());
  bool needs_all_rows = false;
  bool needs_all_columns = view.key.empty();
  for (const DataflowDefinition& reader : dataflows) {
    if (std::ranges::count(reader.views, view.name, &streams::ViewLayout::name) == 0) continue;
    if (!reader.narrows_copies || allows_edits_from_now_on(reader, view.name)) return {};
    for (const size_t column : streams::columns_read(*reader.plan(), view.name)) columns.insert(column);
    // An edit can add an omitted column to the view's key, which retracts the rows of the copy.
    needs_all_columns = needs_all_columns || relies_on_history(*reader.plan(), view.name);
    std::set<const PlanNode*> steps;
    add_steps_above_view(*reader.plan(), view.name, steps);
    for (const PlanNode* const step : steps) {
      needs_all_rows = needs_all_rows || !has_copyable_condition(*step);
      needed.conditions.push_back(step->condition);
      // Alerts and connectors store the input that has to wait.
      needed.has_verbatim_reader = needed.has_verbatim_reader || reader.is_alert() || reader.connector() != nullptr ||
                                   (step->kind != PlanNode::Kind::kMap && step->kind != PlanNode::Kind::kGroup);
    }
  }
  if (needs_all_rows) needed.conditions.clear();
  if (!needs_all_columns && columns.size() < view.schema->fields.size()) needed.columns.emplace(columns.begin(), columns.end());
  return needed;
}

}  // namespace weir::engine
