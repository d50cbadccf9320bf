#include "weir/engine/cluster_names.h"

#include "weir/base/sql_state.h"
#include "weir/sql/planning_cancel.h"
#include "weir/sql/resolution.h"

namespace weir::engine {
namespace {

constexpr Duration kClaimTimeMax = 30s;
constexpr Duration kNameLookupTimeout = 3s;  // the longest wait after a mistyped name
constexpr Duration kRetryPause = 2s;

// A source with a connector is not a mere declaration: it runs on one node.
std::string claimed_kind(const ObjectEntry& entry) {
  return entry.resolution != nullptr && entry.resolution->properties.contains("connector") ? "connector source" : entry.kind;
}

ClaimedObject claimed(const ObjectEntry& entry, const std::string& address) { return {entry.name, claimed_kind(entry), address}; }

}  // namespace

Task<Result<std::vector<sql::Prepared>>> ClusterNames::prepare(std::string_view sql, sql::Catalog* catalog,
                                                               const auth::Caller* caller, const Request* request,
                                                               std::vector<columnar::Type>* parameters,
                                                               columnar::TimestampUs now) {
  Result<std::vector<sql::Prepared>> prepared = [&] {
    const sql::PlanningCancelScope cancel(request->is_cancelled);
    return sql::prepare(sql, *catalog, parameters, now);
  }();
  if (prepared || !cluster_catalog_.has_other_nodes() || prepared.error().sql_state() != SqlState::kUndefinedTable)
    co_return prepared;
  const Redirects redirects = co_await redirects_for(caller);
  co_return fail(with_redirect(prepared.error(), redirects));
}

Task<ClusterNames::Redirects> ClusterNames::redirects_for(const auth::Caller* caller) {
  const Result<void> refreshed = co_await cluster_catalog_.refresh(context_.patience(kNameLookupTimeout));
  if (!refreshed) co_return Redirects();
  Redirects redirects = cluster_catalog_.redirects();
  std::vector<std::string> names;
  for (const auto& [name, message] : redirects) names.push_back(name);
  const Names known = co_await privileges_.allowed(caller, auth::Permission::kDescribe, std::move(names));
  std::erase_if(redirects, [&](const auto& one) { return !known.contains(one.first); });
  co_return redirects;
}

Task<Result<void>> ClusterNames::reserve_names(const ObjectsFile* next) {
  std::vector<ClaimedObject> added;
  for (const ObjectEntry& entry : next->objects) {
    const ObjectEntry* const before = store_.objects().entry(entry.name);
    if (before == nullptr || claimed_kind(*before) != claimed_kind(entry))
      added.push_back(claimed(entry, cluster_catalog_.address()));
  }
  co_return co_await cluster_catalog_.claim(std::move(added), context_.patience(kClaimTimeMax));
}

Task<Result<void>> ClusterNames::publish(Duration time_max, runtime::StopToken stopping) {
  if (cluster_catalog_.is_published()) co_return Result<void>();
  std::vector<ClaimedObject> present;
  for (const ObjectEntry& entry : store_.objects().file.objects) present.push_back(claimed(entry, cluster_catalog_.address()));
  const client::Patience patience{Deadline::at(context_.env.executor.now() + time_max), std::move(stopping)};
  const Result<void> published = co_await cluster_catalog_.publish(std::move(present), patience);
  next_publish_at_ = context_.env.executor.now() + kRetryPause;
  co_return published;
}

}  // namespace weir::engine
