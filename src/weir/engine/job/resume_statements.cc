#include "weir/engine/job/resume_statements.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/catalog/omitted_webhook.h"
#include "weir/engine/view_warnings.h"
#include "weir/streams/source/topic_bounds.h"

namespace weir::engine {
namespace {

constexpr Duration kGapCheckTimeMax = 5s;

bool reads_topic_directly(const DataflowDefinition* dataflow, std::string_view topic) {
  return dataflow != nullptr && std::ranges::count(dataflow->sources, topic, &streams::SourceDefinition::topic) > 0;
}

std::string position_choices(const ObjectEntry& entry) {
  return fmt::format(
      "the topic may have records that were already processed, so choose where to continue with the current state: "
      "{0} FROM EARLIEST, or {0} FROM LATEST, or FROM TIMESTAMP '...', or FROM OFFSETS (partition = offset, ...)",
      resume_statement(entry));
}

// The gaps in the topics that the object reads, directly or through views of its job.
Task<Result<std::vector<streams::InputGap>>> find_input_gaps(ResumeContext context, const ObjectEntry* entry,
                                                             std::optional<streams::ResumePosition> from) {
  std::vector<streams::InputGap> gaps;
  if (entry->previous) co_return gaps;  // its status has the positions of the previous version
  const JobSpec job = context.deployment.jobs().desired_jobs({entry->job})[entry->job];
  const std::vector<streams::SourceDefinition>& sources = job.sources;
  std::map<size_t, std::pair<Uuid, streams::LogPositions>> by_source;
  const streams::JobStatus status = context.deployment.status(entry->name);
  for (const streams::Position& at : status.frontier.positions) {
    if (at.source >= sources.size()) continue;
    by_source[at.source].first = at.topic;
    by_source[at.source].second[at.partition] = {at.next, at.epoch};
  }
  // An object that was paused before its first epoch has no positions.
  for (const TopicOffsets& first : first_offsets_of(job, context.engine.connectors.recoveries())) {
    if (!reads_topic_directly(context.deployment.objects().dataflow(entry->name), first.topic)) continue;
    for (size_t source = 0; source < sources.size() && status.frontier.positions.empty(); ++source) {
      const streams::ScanRange& range = sources[source].range;
      if (sources[source].topic != first.topic || range.since_ms || range.starts_at_log_end) continue;
      by_source[source].first = first.id;
      for (size_t i = 0; i < first.offsets.size(); ++i)
        by_source[source].second[PartitionIndex(static_cast<int32_t>(i))] = {Offset(first.offsets[i]), kNoLeaderEpoch};
    }
  }
  const client::Patience patience = context.engine.patience(kGapCheckTimeMax);
  for (const auto& [source, stored] : by_source) {
    const std::string& topic = sources[source].topic;
    if (std::ranges::any_of(gaps, [&](const streams::InputGap& known) { return known.topic.name == topic; })) continue;
    WEIR_CO_TRY(std::optional<streams::InputGap> gap,
                co_await streams::find_input_gap(&context.engine.cluster, topic, stored.first, stored.second, patience));
    if (!gap && from) {
      WEIR_CO_TRY(gap, co_await streams::find_unreadable_gap(&context.engine.cluster, topic, stored.second, *from, patience));
    }
    if (gap) gaps.push_back(std::move(*gap));
  }
  co_return gaps;
}

Result<void> check_plain_resume(const Objects& objects, const ObjectEntry& entry, const std::vector<streams::InputGap>& gaps) {
  for (const streams::InputGap& input : gaps) {
    if (!input.gap.needs_position()) continue;
    const bool is_own = reads_topic_directly(objects.dataflow(entry.name), input.topic.name);
    return fail(SqlState::kObjectNotInPrerequisiteState,
                fmt::format("{}; {}", input.gap.description,
                            is_own ? position_choices(entry) : "resume the view that reads this topic first"));
  }
  return {};
}

Task<Result<void>> check_position_in(ResumeContext context, const streams::InputGap* input, streams::ResumePosition from) {
  const Result<streams::LogPositions> positions = co_await streams::resolve_resume_position(
      &context.engine.cluster, input, std::move(from), context.engine.patience(kGapCheckTimeMax));
  if (!positions) co_return fail(SqlState::kInvalidParameterValue, positions.error().message());
  co_return Result<void>();
}

Task<Result<void>> check_resume_position(ResumeContext context, const std::vector<streams::InputGap>* gaps,
                                         streams::ResumePosition from) {
  if (gaps->empty()) {
    co_return fail(SqlState::kObjectNotInPrerequisiteState,
                   "no topic that it reads directly has a gap, so FROM does not apply; use RESUME without FROM");
  }
  if (from.kind != streams::ResumePosition::Kind::kOffsets) {
    for (const streams::InputGap& input : *gaps) {
      if (input.is_unreadable) WEIR_CO_CHECK(co_await check_position_in(context, &input, from));
    }
    co_return Result<void>();
  }
  const auto needs_position = [](const streams::InputGap& input) { return input.gap.needs_position(); };
  const auto replaced = std::ranges::count_if(*gaps, needs_position);
  if (gaps->size() > 1 && replaced != 1) {
    co_return fail(SqlState::kObjectNotInPrerequisiteState,
                   "FROM OFFSETS is ambiguous, because several topics have a gap; use EARLIEST, LATEST or TIMESTAMP");
  }
  const streams::InputGap& chosen = replaced == 1 ? *std::ranges::find_if(*gaps, needs_position) : gaps->front();
  co_return co_await check_position_in(context, &chosen, std::move(from));
}

// Returns the descriptions of the gaps that the statement passes.
Task<Result<std::vector<std::string>>> check_resume(ResumeContext context, const ObjectEntry* entry,
                                                    const sql::SetPaused* statement) {
  std::vector<std::string> descriptions;
  Result<std::vector<streams::InputGap>> gaps = co_await find_input_gaps(context, entry, statement->from);
  if (!gaps && statement->from) co_return fail(gaps.error());
  if (!gaps) co_return descriptions;  // the job checks again
  const Objects& objects = context.deployment.objects();
  if (statement->from) {
    std::erase_if(*gaps, [&](const streams::InputGap& input) {
      return !reads_topic_directly(objects.dataflow(entry->name), input.topic.name);
    });
    WEIR_CO_CHECK(co_await check_resume_position(context, &*gaps, *statement->from));
  } else {
    WEIR_CO_CHECK(check_plain_resume(objects, *entry, *gaps));
  }
  for (const streams::InputGap& input : *gaps) descriptions.push_back(input.gap.description);
  co_return descriptions;
}

Task<bool> may_see_inputs(ResumeContext context, std::string name) {
  if (!context.privileges.is_restricted(*context.caller)) co_return true;
  const VisibleObjects visible = co_await context.privileges.visible_objects(context.caller);
  const sql::Catalog& catalog = context.deployment.objects().catalog;
  const sql::ObjectPtr object = catalog.find(name);
  co_return object != nullptr&& visible.can_see_dependencies(*object, catalog);
}

// The periodic check has not known what the object reads, and would come after its job has started.
Task<Result<void>> check_owner_of_resumed(ResumeContext context, const Objects* next, const ObjectEntry* entry) {
  const Unauthorized unauthorized = co_await context.privileges.unauthorized_objects(next);
  if (!unauthorized.contains(entry->name)) co_return Result<void>();
  co_return fail(
      ErrorCode::kTopicAuthorizationFailed,
      fmt::format("cannot resume {} \"{}\": its owner lacks a required permission", name_of(entry->kind), entry->name));
}

// After a recovery, a connector sink compares its target at each start. Its status does not show a stop that is yet to come.
bool may_stop_at_target(ResumeContext context, const ObjectEntry& entry) {
  const DataflowDefinition* const dataflow = context.deployment.objects().dataflow(entry.name);
  return !context.engine.connectors.recoveries().empty() && dataflow != nullptr && dataflow->connector() != nullptr;
}

// The objects of a job share their positions, so each choice needs a job of its own.
void isolate_by_position(const std::map<std::string, streams::ResumePosition>& chosen, Objects& objects) {
  std::vector<streams::ResumePosition> done;
  for (const auto& [name, from] : chosen) {
    if (std::ranges::count(done, from) > 0) continue;
    done.push_back(from);
    isolate_dataflows(objects, [&](uint64_t job, const DataflowDefinition& dataflow) {
      const auto found = chosen.find(dataflow.name);
      return found != chosen.end() && found->second == done.back() && objects.entry(dataflow.name)->job == job;
    });
  }
}

}  // namespace

Task<Result<void>> plan_resumes(ResumeContext context, const std::vector<sql::Prepared>* statements, ChangePlan* plan,
                                std::vector<StatementResult>* results) {
  std::map<std::string, streams::ResumePosition> chosen;
  for (size_t i = 0; i < statements->size(); ++i) {
    const auto* const statement = std::get_if<sql::SetPaused>(&(*statements)[i].what);
    if (statement == nullptr || statement->is_paused || (*statements)[i].is_skipped) continue;
    ObjectEntry* const entry = plan->next.entry(statement->name);
    const ObjectEntry* const old = context.deployment.objects().entry(statement->name);
    const bool keeps_state = entry != nullptr && old != nullptr && old->job != 0 && !plan->new_dataflows.contains(entry->name);
    if (!keeps_state && statement->from)
      co_return fail(SqlState::kObjectNotInPrerequisiteState,
                     fmt::format("\"{}\" has no stored offsets, so FROM does not apply", statement->name));
    if (entry != nullptr && entry->kind == sql::ObjectKind::kAlert && entry->sql.contains(kOmittedWebhook)) {
      co_return fail(SqlState::kObjectNotInPrerequisiteState,
                     fmt::format("cannot resume alert \"{}\": the arguments of its webhooks were not restored; load its file "
                                 "again or use CREATE OR REPLACE ALERT, and then resume it",
                                 entry->name));
    }
    if (!keeps_state) continue;
    const ObjectEntry stored = *old;
    if (stored.has_dropped_input()) WEIR_CO_CHECK(co_await check_owner_of_resumed(context, &plan->next, &stored));
    const bool is_stopped = stored.pause || context.deployment.status(stored.name).failure;
    const Result<std::vector<std::string>> gaps = co_await check_resume(context, &stored, statement);
    const bool shows_details = co_await may_see_inputs(context, stored.name);
    const std::string subject = fmt::format("{} \"{}\"", name_of(stored.kind), stored.name);
    if (!gaps && !shows_details)
      co_return fail(gaps.error().sql_state(), fmt::format("cannot resume {}: the reason is visible to its owner", subject));
    if (!gaps) co_return fail(gaps.error().within("cannot resume " + subject));
    if (!is_stopped && gaps->empty() && !may_stop_at_target(context, stored)) continue;
    const int64_t now_us = context.engine.env.clock.wall_ms() * 1000;
    entry->resume = {std::max(now_us, stored.resume ? stored.resume->id + 1 : 1), statement->from, statement->keeps_rows};
    if (statement->from) chosen[stored.name] = *statement->from;
    // The reported positions of a running job may be outdated.
    for (size_t gap = 0; is_stopped && gap < gaps->size(); ++gap) {
      append_warning((*results)[i].warnings,
                     warning_line(subject + " continues after a gap in its input" + (shows_details ? ": " + (*gaps)[gap] : "")));
    }
  }
  isolate_by_position(chosen, plan->next);
  co_return Result<void>();
}

void add_resume_hint(const Objects& objects, const ObjectEntry& entry, streams::JobStatus& status) {
  if (!status.failure || status.failed_topic.empty()) return;
  const ErrorCode code = status.failure->code();
  std::string hint;
  if (code == ErrorCode::kOffsetOutOfRange)
    hint = fmt::format("{} continues with the current state, and reports the gap", resume_statement(entry));
  else if (code == ErrorCode::kUnknownTopicId && reads_topic_directly(objects.dataflow(entry.name), status.failed_topic))
    hint = position_choices(entry);
  else if (code == ErrorCode::kUnknownTopicId)
    hint = "resume the view that reads this topic";
  else if (code == ErrorCode::kUnknownTopicOrPartition)
    hint = fmt::format("create the topic, then run {}", resume_statement(entry));
  if (!hint.empty()) status.failure = Error(code, fmt::format("{}; {}", status.failure->message(), hint));
}

std::map<std::string, uint64_t> resumed_objects(const std::vector<sql::Prepared>& statements, const Objects& objects) {
  std::map<std::string, uint64_t> resumed;
  for (const sql::Prepared& one : statements) {
    const auto* const change = std::get_if<sql::SetPaused>(&one.what);
    const ObjectEntry* const entry = change == nullptr || change->is_paused ? nullptr : objects.entry(change->name);
    if (entry != nullptr) resumed.emplace(entry->name, entry->job);
  }
  return resumed;
}

}  // namespace weir::engine
