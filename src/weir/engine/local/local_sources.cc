#include "weir/engine/local/local_sources.h"

#include <algorithm>

#include "weir/engine/catalog/source_definition.h"

namespace weir::engine {

std::optional<connect::Status> LocalSources::status(std::string_view name) const {
  const auto found = sources_.find(name);
  return found == sources_.end() ? std::nullopt : std::optional(found->second->status());
}

Task<std::vector<std::string>> LocalSources::begin_change(DdlChange change) {
  const Objects& before = store_.objects();
  const Objects& next = change.plan.next;
  std::vector<std::string> obsolete;
  for (const ObjectEntry& entry : before.file.objects) {
    if (!has_source_connector(&entry)) continue;
    const sql::ObjectPtr source = connector_source_in(before, entry.name);
    const auto running = sources_.find(entry.name);
    if (running != sources_.end() && !is_same_connector_source(connector_source_in(next, entry.name), source))
      co_await running->second->stop();
    std::ranges::move(obsolete_source_topics(before, next, entry.name).deleted, std::back_inserter(obsolete));
    if (has_source_connector(next.entry(entry.name)) || source == nullptr) continue;
    const std::string leftovers = co_await remove_remote_resources(&context_, entry.name, *source->source_connector);
    append_warning(change.results.back().warnings, leftovers);
  }
  co_return obsolete;
}

Task<Result<void>> LocalSources::end_change(std::vector<std::string> obsolete, DdlChange change) {
  const std::vector<SourceRequest> requests = requests_of_statements(change.statements, store_.objects(), 0);
  const Warnings leftovers = co_await delete_source_topics(&context_, std::move(obsolete));
  change.results.back().warnings.append_range(leftovers);
  for (const SourceRequest& request : requests) {
    const auto source = sources_.find(request.source);
    if (request.action == SourceRequest::Action::kApply && source != sources_.end() && source->second->has_failed())
      co_await source->second->stop_task();
  }
  co_await reconcile();
  runtime::Executor& executor = context_.env.executor;
  const auto is_starting = [&](const SourceRequest& request) {
    return request.action == SourceRequest::Action::kApply && status(request.source)->state == connect::State::kStarting;
  };
  for (const MonoTime end = executor.now() + RunningSource::kStartTimeMax;
       executor.now() < end && std::ranges::any_of(requests, is_starting);)
    (void)co_await runtime::sleep_until(executor, executor.now() + RunningSource::kStartPoll);
  for (const SourceRequest& request : requests) {
    if (request.action == SourceRequest::Action::kSnapshot)
      WEIR_CO_CHECK(co_await sources_.at(request.source)->snapshot(request.table));
  }
  co_return Result<void>();
}

Task<void> LocalSources::reconcile() {
  const Objects& objects = store_.objects();
  for (auto source = sources_.begin(); source != sources_.end();) {
    const bool is_removed = connector_source_in(objects, source->first) == nullptr;
    if (is_removed) co_await source->second->stop();
    source = is_removed ? sources_.erase(source) : std::next(source);
  }
  if (!objects.has_connector_sources) co_return;
  for (const ObjectEntry& entry : objects.file.objects) {
    const sql::ObjectPtr object = has_source_connector(&entry) ? connector_source_in(objects, entry.name) : nullptr;
    if (object == nullptr) continue;
    std::unique_ptr<RunningSource>& source = sources_[entry.name];
    if (source == nullptr) source = std::make_unique<RunningSource>(context_, nullptr);
    if (source->is_outdated(object, store_.pause_reason(entry))) co_await source->stop_task();
    source->start(object, objects, store_.pause_reason(entry));
  }
}

Task<void> LocalSources::stop_all() {
  for (const auto& [name, source] : sources_) source->request_stop();
  for (const auto& [name, source] : sources_) co_await source->stop();
  sources_.clear();
}

}  // namespace weir::engine
