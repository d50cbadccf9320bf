#include "replay_edits.h"

#include <algorithm>
#include <sstream>

#include <fmt/core.h>

#include "weir/alert/alert_dataflow.h"
#include "weir/engine/catalog/continuation.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/streams/sink/topic_sink.h"
#include "weir/streams/takeover/step_values.h"

namespace weir::replay {
namespace {

using engine::Continuation;
using engine::DataflowDefinition;

std::string created_name(const std::string& statement) {
  std::istringstream in(statement);
  std::string name;
  in >> name >> name >> name;
  if (name == "VIEW") in >> name;
  return name;
}

DataflowDefinition running_definition(const engine::Definitions& definitions, const std::string& name) {
  return definitions.for_job(name, name.starts_with("inlining") ? std::optional(std::vector<std::string>()) : std::nullopt);
}

std::unique_ptr<streams::Dataflow> make_output(const DataflowDefinition& output) {
  if (const auto* const sink = std::get_if<streams::SinkDefinition>(&output.definition))
    return std::make_unique<streams::TopicSink>(*sink);
  return std::make_unique<alert::AlertDataflow>(std::get<alert::Definition>(output.definition), output.sources);
}

Result<Continuation> permitted_continuation(const DataflowDefinition& old, const DataflowDefinition& next,
                                            const engine::Continuations& continued, const Pipeline::Outcomes& affected) {
  for (const streams::ViewLayout& view : next.views) {
    if (affected.contains(view.name) && !continued.contains(view.name)) return streams::cannot_continue("its view is rebuilt");
  }
  WEIR_TRY(Continuation continuation, plan_continuation(old, next, continued));
  if (continuation.kind == Continuation::Kind::kFromNowOn && !next.keeps_history)
    return streams::cannot_continue("it needs keep_history");
  return continuation;
}

std::string outcome_text(const Result<Continuation>& outcome) {
  if (!outcome) return fmt::format("rebuilt, {}", outcome.error().message());
  if (outcome->kind == Continuation::Kind::kFromNowOn) return outcome->mixes_ages ? "from now on, mixes ages" : "from now on";
  return fmt::format("{}{}", outcome->kind == Continuation::Kind::kExact ? "exact" : "new limits",
                     outcome->discards ? ", discards" : "");
}

void apply_outcome(const std::string& old_name, const DataflowDefinition& next, const Result<Continuation>& outcome,
                   streams::PlantedBug planted, Views& views) {
  streams::Takeover takeover = outcome ? *outcome->takeover : streams::Takeover();
  takeover.planted = planted;
  const auto* const view = std::get_if<streams::ViewDefinition>(&next.definition);
  if (view == nullptr) return views.set_output(make_output(next), next.plan(), outcome ? &takeover : nullptr);
  outcome ? views.continue_view(old_name, *view, takeover, outcome->keeps_rows) : views.rebuild_view(old_name, *view);
}

}  // namespace

void Pipeline::add(const sql::Prepared& statement) {
  const sql::ObjectPtr object = sql::object_of(statement);
  if (object == nullptr) return;
  statements_.push_back({object->name, object->text, catalog_.rules().version});
  definitions_.add(statement);
  if (const auto* source = std::get_if<sql::CreateSource>(&statement.what)) return views_.add_source(source->source);
  if (const auto* view = std::get_if<sql::CreateMaterializedView>(&statement.what)) return views_.add_view(view->view);
  if (!definitions_.has_dataflow(object->name)) return;
  const DataflowDefinition output = running_definition(definitions_, object->name);
  if (output.connector() == nullptr) views_.set_output(make_output(output), output.plan(), nullptr);
}

void Pipeline::remove(const std::string& name) {
  std::erase_if(statements_, [&](const Statement& statement) { return statement.name == name; });
  definitions_.remove(name);
  views_.remove(name);
}

std::vector<Pipeline::Statement> Pipeline::edited_statements(const Edit& edit) const {
  std::vector<Statement> statements = statements_;
  for (const std::string& text : edit.statements) {
    auto found = std::ranges::find(statements, created_name(text), &Statement::name);
    if (found == statements.end()) found = std::ranges::find(statements, edit.renamed, &Statement::name);
    if (found == statements.end()) throw Failure{"this statement replaces nothing: " + text};
    *found = {created_name(text), text, found->planner_version};
  }
  return statements;
}

Pipeline::Outcomes Pipeline::replace(const Edit& edit) {
  const std::vector<Statement> statements = edited_statements(edit);
  sql::Catalog catalog;
  engine::Definitions definitions;
  engine::Continuations continued;
  Outcomes outcomes;
  for (size_t i = 0; i < statements.size(); ++i) {
    const auto& [name, text, planner_version] = statements[i];
    catalog.set_planner_version(planner_version);
    definitions.add(value_or_throw(sql::prepare(text, catalog)).front());
    if (definitions.source(name) != nullptr && !edit.is_dry_run) views_.redefine_source(*definitions.source(name));
    if (!definitions.has_dataflow(name)) continue;
    const DataflowDefinition old = running_definition(definitions_, statements_[i].name);
    const DataflowDefinition next = running_definition(definitions, name);
    const auto is_affected = [&](const streams::ViewLayout& view) { return outcomes.contains(view.name); };
    if (old.name == name && state_signature(old) == state_signature(next) && std::ranges::none_of(next.views, is_affected))
      continue;
    const Result<Continuation> outcome = permitted_continuation(old, next, continued, outcomes);
    outcomes[name] = outcome_text(outcome);
    if (outcome) continued.emplace(name, *outcome);
    if (!edit.is_dry_run) apply_outcome(old.name, next, outcome, planted_, views_);
  }
  if (edit.is_dry_run) return outcomes;
  views_.send_differences();
  catalog.set_planner_version(catalog_.rules().version);
  catalog_ = std::move(catalog);
  statements_ = statements;
  definitions_ = std::move(definitions);
  return outcomes;
}

}  // namespace weir::replay
