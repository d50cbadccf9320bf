#include "weir/engine/job/first_state.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/engine/catalog/continuation.h"
#include "weir/streams/job/state_transfer.h"

namespace weir::engine {
namespace {

// The decisions of an edit, and the old definitions. Both are keyed by the new names.
struct ReplayedEdit {
  Continuations continuations;
  std::map<std::string, DataflowDefinition> old;
};

Result<void> replay_continuation(const ContinuedDataflow& continued, ReplayedEdit& edit) {
  WEIR_TRY(DataflowDefinition old, plan_recipe(continued.old_name, continued.old_recipe));
  WEIR_TRY(const DataflowDefinition next, plan_recipe(continued.name, continued.recipe));
  WEIR_TRY(Continuation continuation, plan_continuation(old, next, edit.continuations));
  edit.continuations.emplace(continued.name, std::move(continuation));
  edit.old.emplace(continued.name, std::move(old));
  return {};
}

template <typename Named>
bool has_element_named(const std::vector<Named>& list, const std::string& name) {
  return std::ranges::find(list, name, &Named::name) != list.end();
}

Result<ReplayedEdit> replay_edit(const std::vector<ContinuedDataflow>& continued, const JobSpec& spec) {
  ReplayedEdit edit;
  for (const ContinuedDataflow& one : continued) {
    const Result<void> replayed = replay_continuation(one, edit);
    if (!replayed && (has_element_named(spec.dataflows, one.name) || has_element_named(spec.inputs, one.name)))
      return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" cannot continue: {}", one.name, replayed.error().message()));
  }
  return edit;
}

// The part of the origin that has the state for `spec`.
JobSpec spec_before_edit(const JobSpec& spec, const ReplayedEdit& edit) {
  JobSpec before;
  for (const DataflowDefinition& dataflow : spec.dataflows) {
    DataflowDefinition old = edit.old.contains(dataflow.name) ? edit.old.at(dataflow.name) : dataflow;
    old.late = {.routes = dataflow.late.routes};  // they name the tables of its late records
    for (const streams::SourceDefinition& source : old.sources) {
      if (!has_element_named(before.sources, source.name)) before.sources.push_back(source);
    }
    for (const streams::ViewLayout& view : old.views) {
      if (!has_element_named(before.dataflows, view.name) && !has_element_named(before.inputs, view.name))
        before.inputs.push_back(view);
    }
    before.dataflows.push_back(std::move(old));
  }
  return before;
}

}  // namespace

Task<Result<chain::LogTopic>> write_first_state(EngineContext* context, JobManager* jobs, FirstState first,
                                                runtime::StopToken stop) {
  if (first.spec.dataflows.empty()) co_return fail(ErrorCode::kUnsupportedFeature, "its objects cannot be planned");
  WEIR_CO_TRY(const ReplayedEdit edit, replay_edit(first.continued, first.spec));
  const JobSpec before = spec_before_edit(first.spec, edit);
  streams::StateTransfer transfer{.origin = std::move(first.retained), .old_sources = before.sources};
  for (const auto& [name, continuation] : edit.continuations) {
    transfer.conversions[name] = {continuation.old_name, continuation.takeover, continuation.kind != Continuation::Kind::kExact};
    if (has_element_named(first.spec.dataflows, name))
      transfer.conversions[name].old = make_dataflow(edit.old.at(name), before.sources, context->options, first.storage.dir);
  }
  std::unique_ptr<RunningJob> reader;  // charges the rows that it has read to the memory budget
  if (transfer.origin == nullptr) {
    reader = jobs->make_job(first.origin, before);
    const auto read = co_await reader->read_state(first.member, stop);
    co_await reader->release();
    if (!read) co_return fail(read.error());
    transfer.origin = *read;
  }
  const std::unique_ptr<RunningJob> job = jobs->make_job(first.storage, std::move(first.spec));
  const Result<chain::LogTopic> written = co_await job->job().write_first_state(&transfer, {Deadline::never(), stop});
  co_await job->release();
  co_return written;
}

}  // namespace weir::engine
