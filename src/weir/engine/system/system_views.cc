#include "weir/engine/system/system_views.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "weir/base/amounts.h"
#include "weir/base/assert.h"
#include "weir/engine/catalog/object_store.h"
#include "weir/engine/catalog/privileges.h"
#include "weir/engine/object_status.h"
#include "weir/engine/system/firing_sampler.h"
#include "weir/engine/system/sampled_view.h"
#include "weir/engine/system/system_rows.h"
#include "weir/engine/view_warnings.h"
#include "weir/sql/system_views.h"
#include "weir/streams/state/spill.h"
#include "weir/streams/view/snapshot_publisher.h"
#include "weir/streams/view/view_publication.h"
#include "weir/streams/view/view_snapshot.h"

namespace weir::engine {
namespace {

// The pause after a sample is twice its duration, within these limits.
constexpr Duration kSamplePauseMin = 1s;
constexpr Duration kSamplePauseMax = 5s;
constexpr Duration kSamplingAfterRead = 10s;
constexpr Duration kAlertLoadCheck = 50ms;
// The first sample of many firings is expensive, and later ones are not.
constexpr Duration kFiringSamplingAfterRead = 60s;
constexpr Duration kFirstSampleWaitMax = 30s;
// Rows are stale after this time even if no sample has failed yet.
constexpr Duration kSampleAgeMax = 15s;
// For this long after startup, an object that is starting keeps the row that it had before.
constexpr Duration kRestartPeriod = 60s;

}  // namespace

struct SystemViews::Relation {
  explicit Relation(const std::string& view) : name(sql::system_view_of_leaf(view)), rows(view) {}

  const std::string name;
  SampledView rows;
  AlertScope scope;
  bool is_subscribed = false;
  MonoTime read_until;
  bool is_sampling = false;
  bool was_sampled = false;  // successfully, at any time
  // Since sampling last began.
  bool has_attempt = false;
  bool has_sample = false;
  std::optional<MonoTime> complete_at;
  std::string problem;  // empty if the last sample was complete
};

SystemViews::SystemViews(EngineContext& context, const ObjectStore& store)
    : context_(context), store_(store), record_times_(std::make_unique<admin::RecordTimes>()), tasks_(context.env.executor) {}

SystemViews::~SystemViews() = default;

void SystemViews::start(const Engine& engine, const FiringSource* firings) {
  firings_ = firings;
  engine_ = &engine;
  started_at_ = context_.env.executor.now();
  for (const auto& [name, relation] : relations_) ensure_sampling(*relation);
}

Task<void> SystemViews::close() { (void)co_await tasks_.join(); }

bool SystemViews::contains(std::string_view name) const { return sql::is_system_view(store_.objects().catalog, name); }

SystemViews::RelationKey SystemViews::key_of(std::string_view name, const AlertScope& scope) {
  return {std::string(name), sql::is_firing_view(name) ? scope : std::nullopt};
}

SystemViews::Relation& SystemViews::relation(const std::string& name, const AlertScope& scope) {
  const RelationKey key = key_of(name, scope);
  std::unique_ptr<Relation>& found = relations_[key];
  if (found != nullptr) return *found;
  found = std::make_unique<Relation>(name);
  found->scope = key.second;
  found->rows.view().publication().publisher()->set_retention(&context_.snapshots);
  return *found;
}

void SystemViews::ensure_sampling(Relation& relation) {
  if (engine_ == nullptr || context_.stop.stop_requested() || std::exchange(relation.is_sampling, true)) return;
  tasks_.spawn(sql::is_firing_view(relation.name) ? &SystemViews::run_firing_sampler : &SystemViews::run_sampler, this,
               &relation);
}

streams::View* SystemViews::subscribe(const std::string& name, const streams::Table& stored) {
  Relation& wanted = relation(name);
  wanted.is_subscribed = true;
  // A job whose spilled rows cannot be read fails in its first epoch.
  if (!wanted.was_sampled && !sql::is_firing_view(name)) (void)streams::catch_spill_failure([&] { wanted.rows.restore(stored); });
  ensure_sampling(wanted);
  return wanted.has_sample ? &wanted.rows.view() : nullptr;
}

void SystemViews::clear_subscriptions() {
  for (const auto& [name, relation] : relations_) relation->is_subscribed = false;
}

Task<void> SystemViews::run_sampler(SystemViews* self, Relation* relation) {
  EngineContext& context = self->context_;
  runtime::Executor& executor = context.env.executor;
  // The first pause lets the caller finish before the jobs are connected again.
  for (Duration pause = 1ms; co_await runtime::sleep_until(executor, executor.now() + pause, context.stop.token());) {
    const MonoTime began = executor.now();
    if (!relation->is_subscribed && began >= relation->read_until) break;
    const bool is_restarting = began < self->started_at_ + kRestartPeriod;
    Result<Sample> sample;
    if (relation->name == "weir.views") {
      sample = sample_views(self->engine_->objects(), is_restarting, relation->rows.view().name() == sql::kViewsWithWatermarks);
    } else if (relation->name == "weir.watermarks") {
      sample = sample_watermarks(self->engine_->objects(), is_restarting);
    } else if (relation->name == "weir.gaps") {
      sample = sample_gaps(self->engine_->objects(), is_restarting);
    } else if (relation->name == "weir.connectors") {
      sample = sample_connectors(self->engine_->objects(), is_restarting,
                                 relation->rows.view().name() == sql::kConnectorsWithFailingSince);
    } else if (relation->name == "weir.jobs") {
      JobSummaries jobs = self->engine_->jobs();
      co_await add_replica_counts(&context, &jobs);
      sample = sample_jobs(jobs);
    } else {
      sample = co_await sample_cluster(&context.cluster, self->record_times_.get(), relation->name);
    }
    if (context.stop.stop_requested()) break;

    const bool has_responded = sample.has_value();
    if (!sample) sample = Sample{.has_all_rows = false, .problem = "the cluster is unreachable: " + sample.error().describe()};
    relation->problem = sample->problem.empty() ? "a value could not be read" : sample->problem;
    if (relation->rows.apply(std::move(*sample))) {
      relation->problem.clear();
      relation->complete_at = executor.now();
    }
    relation->has_attempt = true;
    relation->was_sampled = relation->was_sampled || has_responded;
    if (has_responded && !std::exchange(relation->has_sample, true)) self->on_ready_();
    context.notifier.notify();
    pause = std::clamp<Duration>(2 * (executor.now() - began), kSamplePauseMin, kSamplePauseMax);
  }
  relation->is_sampling = relation->has_attempt = relation->has_sample = false;
}

Task<void> SystemViews::run_firing_sampler(SystemViews* self, Relation* relation) {
  EngineContext& context = self->context_;
  runtime::Executor& executor = context.env.executor;
  FiringSampler sampler(context, self->firings_, relation->rows, relation->scope);
  const auto is_wanted = [&] { return relation->is_subscribed || executor.now() < relation->read_until; };
  for (Duration pause = 1ms; co_await runtime::sleep_until(executor, executor.now() + pause, context.stop.token());) {
    if (!is_wanted()) {
      relation->has_attempt = relation->has_sample = false;
      co_await sampler.clear();
      if (!is_wanted()) break;
    }
    FiringSampler::Outcome outcome = co_await sampler.refresh();
    co_await streams::prepare_snapshot(&context.env, relation->rows.view().snapshots(), relation->name, context.stop.token());
    if (context.stop.stop_requested()) break;
    relation->problem = std::move(outcome.problem);
    pause = kAlertLoadCheck;
    if (outcome.is_loading && !relation->has_sample) continue;
    if (relation->problem.empty()) relation->complete_at = executor.now();
    relation->has_attempt = relation->was_sampled = true;
    if (!std::exchange(relation->has_sample, true)) self->on_ready_();
    context.notifier.notify();
    pause = kSamplePauseMin;
  }
  relation->is_sampling = false;
  if (relation->scope && !context.stop.stop_requested()) self->relations_.erase(key_of(relation->name, relation->scope));
}

Task<AlertScope> SystemViews::scope_of(const std::vector<std::string>* names, Privileges* privileges,
                                       const auth::Caller* caller) const {
  if (!privileges->is_restricted(*caller) || std::ranges::none_of(*names, sql::is_firing_view)) co_return std::nullopt;
  std::vector<std::string> alerts;
  for (const ObjectEntry& entry : store_.objects().file.objects) {
    if (entry.kind == sql::ObjectKind::kAlert) alerts.push_back(entry.name);
  }
  co_return co_await privileges->allowed(caller, auth::Permission::kRead, std::move(alerts));
}

Task<Result<void>> SystemViews::prepare(std::vector<std::string> names, AlertScope scope, runtime::StopToken stop) {
  std::erase_if(names, [&](const std::string& name) { return !contains(name); });
  runtime::Executor& executor = context_.env.executor;
  const MonoTime wait_until = executor.now() + kFirstSampleWaitMax;
  for (;;) {
    const Relation* pending = nullptr;
    for (const std::string& name : names) {
      Relation& wanted = relation(name, scope);
      wanted.read_until = executor.now() + (sql::is_firing_view(name) ? kFiringSamplingAfterRead : kSamplingAfterRead);
      ensure_sampling(wanted);
      if (!wanted.has_attempt)
        pending = &wanted;
      else if (!wanted.was_sampled)
        co_return fail(ErrorCode::kUnavailable, fmt::format("cannot read system view \"{}\": {}", wanted.name, wanted.problem));
    }
    if (pending == nullptr) co_return Result<void>();
    const std::string timeout = fmt::format(
        "cannot read system view \"{}\": {}", pending->name,
        sql::is_firing_view(pending->name) ? "an alert is still being loaded; see SHOW JOBS" : "the cluster does not respond");
    const Result<void> woken = co_await context_.notifier.waiting.wait(executor, Deadline::at(wait_until), stop);
    if (!woken && stop.stop_requested()) co_return woken;
    if (!woken || executor.now() >= wait_until) co_return fail(ErrorCode::kUnavailable, timeout);
  }
}

const streams::View& SystemViews::view(std::string_view name, const AlertScope& scope) const {
  const auto found = relations_.find(key_of(name, scope));
  WEIR_ASSERT(found != relations_.end(), name);
  return found->second->rows.view();
}

std::string SystemViews::staleness(const Relation& relation) const {
  if (!relation.has_attempt) return "";
  if (!relation.complete_at) return "has had no complete refresh since the SQL process started";
  const Duration age = context_.env.executor.now() - *relation.complete_at;
  return relation.problem.empty() && age < kSampleAgeMax
             ? ""
             : fmt::format("had its last complete refresh {} ago", duration_text(age));
}

std::string SystemViews::warning(std::string_view name, const AlertScope& scope) const {
  const auto found = relations_.find(key_of(name, scope));
  const std::string age = found == relations_.end() ? "" : staleness(*found->second);
  if (age.empty()) return "";
  const std::string& problem = found->second->problem;
  return warning_line(fmt::format("system view \"{}\" is stale: it {}; {}", found->second->name, age,
                                  problem.empty() ? "the cluster responds slowly" : problem));
}

std::vector<std::string> SystemViews::stale_inputs_of(std::string_view object) const {
  std::vector<std::string> found;
  if (std::ranges::all_of(relations_, [&](const auto& one) { return staleness(*one.second).empty(); })) return found;
  const sql::Catalog& catalog = store_.objects().catalog;
  std::set<std::string_view> seen;
  for (std::vector<std::string_view> open{object}; !open.empty();) {
    const std::string_view name = open.back();
    open.pop_back();
    if (!seen.insert(name).second) continue;
    if (const sql::ObjectPtr* const stored = catalog.all().find(name)) {
      open.insert(open.end(), (*stored)->reads.begin(), (*stored)->reads.end());
    } else {
      std::string age;
      for (const auto& [leaf, relation] : relations_) {
        if (age.empty() && relation->name == name && !relation->scope) age = staleness(*relation);
      }
      if (!age.empty()) found.push_back(fmt::format("is stale: it reads system view \"{}\", which {}", name, age));
    }
  }
  return found;
}

}  // namespace weir::engine
