#include "weir/engine/failover/shared_sources.h"

#include <algorithm>
#include <utility>

#include "weir/connect/source_task.h"
#include "weir/engine/catalog/source_definition.h"
#include "weir/engine/connector/running_source.h"
#include "weir/engine/failover/job_scheduler.h"
#include "weir/engine/failover/owner_requests.h"
#include "weir/sql/resolution.h"

namespace weir::engine {
namespace {

constexpr Duration kOwnedSourceCatalogTimeMax = 5s;
constexpr Duration kOwnedSourceRetryDelay = 1s;
constexpr Duration kOwnedSourceIdleTime = 60min;

}  // namespace

// One source, for as long as this member owns it.
class SharedSources::Owned final : public connect::SourceOwnership {
 public:
  Owned(SharedSources& all, std::string name)
      : context_(all.context_),
        scheduler_(all.scheduler_),
        group_(all.group_),
        store_(all.store_),
        name_(std::move(name)),
        stop_(all.stop_.token()),
        source_(context_, this) {}

  const RunningSource& source() const { return source_; }
  void wake() {
    changed_.set();
    turn_changed_.notify_all();
  }

  Task<void> run() {
    while (is_owner()) {
      changed_.reset();
      const Duration idle = co_await step();
      if (idle > 0s) (void)co_await changed_.wait(executor(), Deadline::at(executor().now() + idle), stop_);
    }
    co_await source_.stop();
  }

  const std::string& group() const override { return group_; }

  Task<Result<void>> wait_until_owner(bool is_contested, runtime::StopToken stop) override {
    const uint64_t contested_generation = is_contested ? scheduler_.generation() : 0;
    if (is_contested) scheduler_.request_rebalance();
    const auto is_turn = [&] {
      return is_owner() && scheduler_.is_connected() && scheduler_.generation() > contested_generation &&
             !source_.is_outdated(current_object(), pause_reason());
    };
    for (;;) {
      // A running source does not depend on the catalog's topic, so an error is ignored.
      if (is_turn()) (void)co_await scheduler_.catalog().sync({catalog_patience().deadline, stop});
      if (is_turn()) co_return Result<void>();
      WEIR_CO_CHECK(co_await turn_changed_.wait(executor(), Deadline::never(), stop));
    }
  }

 private:
  runtime::Executor& executor() const { return context_.env.executor; }
  const CatalogState& catalog() const { return scheduler_.catalog().latest(); }
  client::Patience catalog_patience() const { return context_.patience(kOwnedSourceCatalogTimeMax); }
  bool is_owner() const { return !context_.stop.stop_requested() && !stop_.stop_requested() && scheduler_.owns_source(name_); }

  // Null if the source was dropped.
  const ObjectEntry* stored_entry() const {
    const auto entry = std::ranges::find(catalog().objects.objects, name_, &ObjectEntry::name);
    return entry != catalog().objects.objects.end() && has_source_connector(&*entry) ? &*entry : nullptr;
  }
  // Null also if its latest definition is invalid, or has yet to be planned.
  sql::ObjectPtr current_object() const {
    const ObjectEntry* const stored = stored_entry();
    const ObjectEntry* const planned = store_.objects().entry(name_);
    const bool is_planned = stored != nullptr && has_source_connector(planned) && stored->sql == planned->sql &&
                            *stored->resolution == *planned->resolution;
    return is_planned ? connector_source_in(store_.objects(), name_) : nullptr;
  }
  std::string pause_reason() const {
    const ObjectEntry* const stored = stored_entry();
    return stored == nullptr ? "" : store_.pause_reason(*stored);
  }

  // Returns how long the next step may wait for a change.
  Task<Duration> step() {
    const std::vector<SourceRequest> requests = source_requests(catalog());
    const auto request = std::ranges::find(requests, name_, &SourceRequest::source);
    const bool has_request = request != requests.end();
    const bool is_new_request = has_request && std::exchange(request_key_, request->key) != request->key;
    if (is_new_request) {
      request_began_ = executor().now();
      reply_.reset();
    }
    const sql::ObjectPtr object = current_object();
    if (source_.is_outdated(object, pause_reason()) ||
        (is_new_request && request->action == SourceRequest::Action::kApply && source_.has_failed())) {
      co_await source_.stop_task();
      co_return 0s;
    }
    if (has_request && !reply_ && request->action == SourceRequest::Action::kCleanUp) {
      co_await source_.stop();
      const Result<Warnings> warnings = co_await clean_up(&*request);
      if (!warnings) co_return kOwnedSourceRetryDelay;
      reply_ = OwnerReply{.subject = request->key, .text = warnings_text(*warnings), .revision = request->revision};
      co_return 0s;
    }
    if (object != nullptr) source_.start(object, store_.objects(), pause_reason());
    WEIR_ASSERT(!source_.is_outdated(current_object(), pause_reason()), name_);
    if (!has_request) co_return kOwnedSourceIdleTime;
    if (!reply_) {
      const bool awaits_plan = stored_entry() != nullptr && scheduler_.objects_revision() != catalog().objects_revision;
      if (object == nullptr && awaits_plan) co_return kOwnedSourceIdleTime;
      const bool is_starting = object != nullptr && source_.status().state == connect::State::kStarting;
      if (is_starting && executor().now() < request_began_ + RunningSource::kStartTimeMax) co_return RunningSource::kStartPoll;
      reply_ = OwnerReply{.subject = request->key, .text = "", .revision = request->revision};
      if (object != nullptr && request->action == SourceRequest::Action::kSnapshot) {
        const Result<void> stored = co_await source_.snapshot(request->table);
        reply_->is_error = !stored;
        if (!stored) reply_->text = stored.error().message();
      }
    }
    // The next owner repeats the request.
    if (!is_owner()) co_return 0s;
    const auto complete = [&](CatalogState& next) -> Result<bool> {
      WEIR_ASSERT(reply_ && reply_->subject == request_key_, name_);
      if (next.properties.erase(request_key_) == 0) return false;
      if (!reply_->text.empty()) add_owner_reply(*reply_, next);
      return true;
    };
    const Result<void> completed = co_await scheduler_.catalog().update(complete, catalog_patience());
    co_return completed ? Duration() : kOwnedSourceRetryDelay;
  }

  // Once another owner has completed the request, the source may be created again. Each step therefore checks that it has not.
  Task<Result<void>> check_pending(const SourceRequest* request) {
    WEIR_CO_CHECK(co_await scheduler_.catalog().sync(catalog_patience()));
    if (!is_owner() || !catalog().properties.contains(request->key)) co_return fail(ErrorCode::kCancelled);
    co_return Result<void>();
  }

  Task<Result<Warnings>> clean_up(const SourceRequest* request) {
    WEIR_CO_CHECK(co_await check_pending(request));
    // A previous owner may be suspended, with an open transaction. It cannot commit to deleted topics in any case.
    (void)co_await connect::fence_source(&context_.cluster, name_, catalog_patience());
    Warnings warnings;
    if (!request->options.connector.value.empty()) {
      WEIR_CO_CHECK(co_await check_pending(request));
      const std::string leftovers = co_await remove_remote_resources(&context_, name_, request->options);
      append_warning(warnings, leftovers);
    }
    for (const std::string& topic : request->topics) {
      WEIR_CO_CHECK(co_await check_pending(request));
      std::vector<std::string> one(1, topic);
      const Warnings leftover = co_await delete_source_topics(&context_, std::move(one));
      warnings.append_range(leftover);
    }
    co_return warnings;
  }

  EngineContext& context_;
  JobScheduler& scheduler_;
  const std::string& group_;
  const ObjectStore& store_;
  const std::string name_;
  const runtime::StopToken stop_;
  runtime::Event changed_;
  runtime::WaitQueue turn_changed_;
  std::string request_key_;  // of the request that is being completed
  MonoTime request_began_;
  std::optional<OwnerReply> reply_;  // set once it has been executed
  RunningSource source_;
};

SharedSources::SharedSources(EngineContext& context, const ObjectStore& store, JobScheduler& scheduler, const std::string& group)
    : context_(context), store_(store), scheduler_(scheduler), group_(group), tasks_(context.env.executor) {}

SharedSources::~SharedSources() = default;

void SharedSources::update() {
  for (const auto& [name, owned] : owned_) owned->wake();
  if (context_.stop.stop_requested() || stop_.stop_requested()) return;
  const auto& workloads = scheduler_.placement().workloads;
  const std::string prefix = source_workload("");
  for (auto one = workloads.lower_bound(prefix); one != workloads.end() && one->first.starts_with(prefix); ++one) {
    const std::string name = one->first.substr(prefix.size());
    if (owned_.contains(name) || !scheduler_.owns_source(name)) continue;
    owned_.emplace(name, std::make_unique<Owned>(*this, name));
    tasks_.spawn(&SharedSources::run, this, name);
  }
}

Task<void> SharedSources::run(SharedSources* self, std::string name) {
  co_await self->owned_.at(name)->run();
  self->owned_.erase(name);
  self->update();  // it may have been assigned again
}

Task<void> SharedSources::close() {
  stop_.request_stop();
  (void)co_await tasks_.join();
}

std::optional<connect::Status> SharedSources::status(std::string_view name, std::optional<connect::Status> known) const {
  const sql::ObjectPtr source = connector_source_in(store_.objects(), name);
  if (source == nullptr) return std::nullopt;
  const auto owned = owned_.find(name);
  if (owned != owned_.end() && scheduler_.owns_source(name)) known = owned->second->source().status();
  connect::Status status = known.value_or(connect::Status());
  status.connector = source->source_connector->connector.value;
  // The owner may not have applied or published a pause, or its end.
  const std::string reason = store_.pause_reason(*store_.objects().entry(name));
  if (status.state != connect::State::kPaused) return with_pause(std::move(status), reason);
  if (reason.empty()) {
    status.state = connect::State::kStarting;
    status.warnings.clear();
  }
  return status;
}

}  // namespace weir::engine
