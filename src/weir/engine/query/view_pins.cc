#include "weir/engine/query/view_pins.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/engine/query_snapshots.h"
#include "weir/sql/replayed_source.h"
#include "weir/streams/view/view_snapshot.h"

namespace weir::engine {
namespace {

Task<Result<void>> wait_for_view(EngineContext* context, CurrentReads deployment, std::string name, columnar::SchemaPtr columns,
                                 QueryControl* control) {
  const Deadline patience = Deadline::at(context->env.executor.now() + kShortLoadTimeMax);
  for (;;) {
    deployment->keep_loaded(name);
    const RunningJob* const job = deployment->serving(name);
    const streams::View* const view = job == nullptr ? nullptr : job->view(name);
    if (view != nullptr && view->schema() == *columns) co_return Result<void>();
    const Result<void> loaded = deployment->check_loaded(name);
    if (!loaded && (job != nullptr || loaded.error().code() != ErrorCode::kUnavailable)) co_return fail(loaded.error());
    if (job != nullptr && !job->is_open())
      co_return fail(SqlState::kObjectNotInPrerequisiteState,
                     fmt::format("view \"{}\" cannot be read; run SHOW CREATE for the reason", name));
    const std::string_view state = view == nullptr ? "is starting" : "is being rebuilt with different columns; try again later";
    if (!co_await context->notifier.waiting.wait(context->env.executor, patience, control->token())) {
      WEIR_CO_CHECK(control->check());
      WEIR_CO_CHECK(deployment->check_loaded(name));
      co_return fail(ErrorCode::kUnavailable, fmt::format("view \"{}\" {}", name, state));
    }
  }
}

}  // namespace

const streams::PlanNode* leaf_of(const streams::PlanNode& plan, std::string_view name) {
  if (plan.inputs.empty()) return plan.name == name ? &plan : nullptr;
  for (const streams::PlanPtr& input : plan.inputs) {
    if (const streams::PlanNode* const found = leaf_of(*input, name)) return found;
  }
  return nullptr;
}

Result<void> check_as_planned(const streams::PlanNode& plan, std::string_view name, const sql::Catalog& catalog) {
  const sql::ObjectPtr object = catalog.find(name);
  const streams::PlanNode* const now =
      object == nullptr || object->plan == nullptr ? nullptr : leaf_of(*object->plan, object->name);
  const streams::PlanNode* const then = leaf_of(plan, name);
  if (now != nullptr && then != nullptr && now->kind == then->kind && *now->schema == *then->schema) return {};
  return fail(Error(ErrorCode::kNotFound, fmt::format("relation \"{}\" no longer exists", sql::parse_leaf_name(name).relation))
                  .with(SqlState::kUndefinedTable));
}

streams::View* serving_view(const DeploymentStatus& deployment, std::string_view name) {
  const RunningJob* const job = deployment.serving(name);
  return job == nullptr ? nullptr : job->view(name);
}

Task<void> prepare_views(EngineContext* context, CurrentReads deployment, std::vector<std::string> names, runtime::StopToken stop,
                         const sql::SelectRows* query) {
  for (const std::string& name : names) {
    const streams::View* const view = serving_view(*deployment, name);
    if (view == nullptr) continue;
    const streams::SnapshotSourcePtr source = view->snapshots();
    for (bool has_more = needs_preparation(*view, query); has_more && !stop.stop_requested();) {
      (void)co_await context->query_pool.preparation().acquire(context->env.executor);
      const runtime::HeldPermit turn(context->query_pool.preparation());
      has_more = source->prepare_step(name);
      if (has_more) co_await runtime::yield(context->env.executor);
    }
  }
}

Task<Result<void>> wait_for_views(EngineContext* context, CurrentReads deployment, const streams::PlanNode* plan,
                                  std::vector<std::string> names, bool pins, QueryControl* control,
                                  const sql::SelectRows* query) {
  const auto is_served = [&](const std::string& name) {
    const streams::View* const view = serving_view(*deployment, name);
    return view != nullptr && view->schema() == *leaf_of(*plan, name)->schema;
  };
  // A job may be closed while another view is awaited.
  for (;;) {
    for (const std::string& name : names) {
      WEIR_CO_CHECK(check_as_planned(*plan, name, deployment->objects().catalog));
      WEIR_CO_CHECK(co_await wait_for_view(context, deployment, name, leaf_of(*plan, name)->schema, control));
    }
    if (pins) co_await prepare_views(context, deployment, names, control->token(), query);
    if (control->is_stopped() || std::ranges::all_of(names, is_served)) co_return control->check();
  }
}

}  // namespace weir::engine
