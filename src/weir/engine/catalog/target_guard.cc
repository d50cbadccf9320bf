#include "weir/engine/catalog/target_guard.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/catalog/former_sinks.h"
#include "weir/engine/catalog/output_effects.h"
#include "weir/engine/catalog/state_reuse.h"
#include "weir/engine/query_error.h"

namespace weir::engine {
namespace {

using streams::FormerRows;

constexpr std::string_view kAcceptByLoad =
    "Use another target, or accept the loss with weir sql load --yes, with a file or -e STATEMENT.";

// Empty unless it is an HTTP sink.
std::string service_url_of(const DataflowDefinition& sink) {
  const streams::ConnectorSinkDefinition* const connector = sink.connector();
  return connector == nullptr || connector->stores_progress() ? "" : std::string(connector->options.value_of("url"));
}

bool begins_with_truncate(const DataflowDefinition& sink) {
  return !service_url_of(sink).empty() && !sink.connector()->is_append_only && !sink.connector()->writes_documents();
}

// Whether a rebuilt sink skips the records whose rows its table has, and leaves those rows there.
bool continues_table(const DataflowDefinition& running, const DataflowDefinition& wanted) {
  return wanted.connector() != nullptr && wanted.connector()->stores_progress() && wanted.connector()->can_resume &&
         may_have_same_target(running, wanted) && effect_of(running, &wanted) == ObjectChange::Effect::kNone;
}

bool target_may_have_rows(const DataflowDefinition& sink, InputFacts& facts) {
  return sink.connector() != nullptr || facts.topic(std::get<streams::SinkDefinition>(sink.definition).topic).may_have_records();
}

}  // namespace

TargetGuard::TargetGuard(const Objects& before, const EditRequest& request, ChangePlan& plan)
    : before_(before), request_(request), plan_(plan) {
  for (const ObjectEntry& old : before.file.objects) {
    if (!request.has_versions() || old.kind != sql::ObjectKind::kSink || before.dataflow(old) == nullptr) continue;
    if ((leaves(old) || loses_input(old)) && !lacks_input(old) && !is_yet_to_arrive(old))
      note_former_sink(before, old, *request.facts, plan.next.file.former_sinks);
    if (request.accepted.contains(old.name) && lacks_input(old))
      forget_former_sinks(*before.dataflow(old), plan.next.file.former_sinks);
  }
}

bool TargetGuard::leaves(const ObjectEntry& old) const {
  const Objects& next = plan_.next;
  const ObjectEntry* const now = next.entry(old.name);
  if (now == nullptr || now->kind != old.kind || request_.dropped.contains(old.name)) return true;
  return now->sql != old.sql && next.definitions.has_dataflow(old.name) &&
         !has_same_location(*before_.dataflow(old), next.definitions.for_job(old.name, std::nullopt));
}

bool TargetGuard::loses_input(const ObjectEntry& old) const {
  const auto is_dropped = [&](const std::string& input) { return request_.dropped.contains(input); };
  return !request_.dropped.empty() && std::ranges::any_of(inputs_of_running(before_, old), is_dropped);
}

// Whether an earlier change has dropped an input, so that the sink has left its target already.
bool TargetGuard::lacks_input(const ObjectEntry& old) const {
  return old.has_dropped_input() || (old.frozen && is_former_sink(before_, old));
}

// Whether a sink has been created for a table, but has not written to it.
bool TargetGuard::is_yet_to_arrive(const ObjectEntry& sink) const {
  return sink.former_rows != FormerRows::kReplaceable && request_.facts->dataflow(sink.name).has_no_commit;
}

Result<void> TargetGuard::check(ObjectEntry& entry, const ObjectEntry* old, const LossContext& context) {
  const bool is_new = old == nullptr || request_.dropped.contains(entry.name);
  const bool starts_over = plan_.new_dataflows.contains(entry.name);
  // A sink that one request drops and creates again may keep its state.
  const bool returns = old != nullptr && !entry.has_dropped_input() && (is_new || lacks_input(*old) || loses_input(*old));
  if (entry.frozen || (!starts_over && !returns)) return {};
  const DataflowDefinition wanted = plan_.next.definitions.for_job(entry.name, std::nullopt);
  const DataflowDefinition* const running = is_new ? nullptr : before_.dataflow(*old);
  if (starts_over &&
      (running == nullptr || service_url_of(*running) != service_url_of(wanted) || !begins_with_truncate(*running)))
    WEIR_CHECK(claim_url(wanted));
  const bool is_first = is_new || (is_yet_to_arrive(*old) && !request_.rebuilt.contains(entry.name));
  const bool moves = running != nullptr && !has_same_location(*running, wanted);
  if (starts_over && (is_first || moves)) {
    WEIR_CHECK(check_arrival(entry, wanted, context));
    // Its own rows are no unknown ones.
    if (!is_first && entry.former_rows == FormerRows::kUnknown && may_have_same_target(*running, wanted))
      entry.former_rows = FormerRows::kReplaceable;
  } else if (returns) {
    WEIR_CHECK(check_return(entry, wanted, context));
  }
  if (starts_over && running != nullptr && continues_table(*running, wanted) && lacks_older_rows(*old, wanted, context))
    entry.former_rows = FormerRows::kIrreplaceable;
  return {};
}

// Whether the new state of a sink could not write all the rows again that its old state has written or found.
bool TargetGuard::lacks_older_rows(const ObjectEntry& old, const DataflowDefinition& wanted, const LossContext& context) const {
  const bool has_same_topics = input_topics_of(before_.catalog, old.name) == input_topics_of(plan_.next.catalog, old.name);
  return !has_same_topics || may_have_older_rows(old, context.facts) ||
         !find_loss(context, histories_of(before_, old), wanted).empty();
}

// A topic or a service cannot tell whose rows it has, so they are protected here. A table can, so its connector decides
// (connect/sink/former_rows.h).
Result<void> TargetGuard::check_arrival(ObjectEntry& entry, const DataflowDefinition& wanted, const LossContext& context) {
  FormerRowsVerdict verdict{FormerRows::kReplaceable};
  if (!request_.accepts_all) verdict = judge_former_rows(context, wanted);
  if (wanted.connector() != nullptr && wanted.connector()->stores_progress()) {
    entry.former_rows = verdict.rows;
    plan_.former_losses[entry.name] = std::move(verdict.loss);
    return {};
  }
  if (verdict.rows == FormerRows::kIrreplaceable && target_may_have_rows(wanted, context.facts)) {
    return fail(query_error(
        SqlState::kObjectNotInPrerequisiteState,
        fmt::format("sink \"{}\" would overwrite the rows of an earlier sink, and cannot compute all of them again: {}",
                    entry.name, verdict.loss),
        std::string(kAcceptByLoad)));
  }
  forget_former_sinks(wanted, plan_.next.file.former_sinks);
  return {};
}

// Its inputs may have been rebuilt while it was stopped, and no saved version has waited for it.
Result<void> TargetGuard::check_return(const ObjectEntry& entry, const DataflowDefinition& wanted, const LossContext& context) {
  const bool overwrites =
      effect_of(wanted, plan_.new_dataflows.contains(entry.name) ? &wanted : nullptr) == ObjectChange::Effect::kOverwritesRows;
  if (overwrites && !request_.accepts_all && !request_.accepted.contains(entry.name)) {
    const FormerRowsVerdict verdict = judge_former_rows(context, wanted);
    if (verdict.rows == FormerRows::kIrreplaceable && target_may_have_rows(wanted, context.facts)) {
      const bool is_stopped = lacks_input(*before_.entry(entry.name));
      return fail(query_error(
          SqlState::kObjectNotInPrerequisiteState,
          fmt::format("sink \"{}\" would overwrite rows that its new inputs cannot compute again: {}", entry.name, verdict.loss),
          is_stopped ? fmt::format("To accept the loss, run {} first.", alter_statement(entry, "ACCEPT"))
                     : std::string(kAcceptByLoad)));
    }
  }
  forget_former_sinks(wanted, plan_.next.file.former_sinks);
  return {};
}

Result<void> TargetGuard::claim_url(const DataflowDefinition& wanted) {
  const std::string url = service_url_of(wanted);
  if (url.empty()) return {};
  if (!urls_) {
    urls_.emplace();
    for (const ObjectEntry& old : before_.file.objects) {
      const DataflowDefinition* const sink = old.kind == sql::ObjectKind::kSink ? before_.dataflow(old) : nullptr;
      const ObjectEntry* const now = std::as_const(plan_.next).entry(old.name);
      if (sink == nullptr || now == nullptr || request_.dropped.contains(old.name)) continue;
      if (now->sql == old.sql && old.name != wanted.name) urls_->insert(service_url_of(*sink));
    }
  }
  if (urls_->insert(url).second || !begins_with_truncate(wanted) || request_.accepts_all) return {};
  return fail(query_error(
      SqlState::kObjectNotInPrerequisiteState,
      fmt::format("sink \"{}\" would begin with \"truncate\", which also voids the rows of another sink at its URL", wanted.name),
      "Give each sink its own URL, or combine their queries. If the service tells them apart, use weir sql load --yes."));
}

}  // namespace weir::engine
