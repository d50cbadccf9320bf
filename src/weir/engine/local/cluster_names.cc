#include "weir/engine/local/cluster_names.h"

#include <algorithm>

#include "weir/base/sql_state.h"
#include "weir/engine/connector/connector_sources.h"
#include "weir/engine/failover/failover.h"
#include "weir/sql/planning_cancel.h"

namespace weir::engine {
namespace {

constexpr Duration kClaimTimeMax = 30s;
constexpr Duration kNameLookupTimeout = 3s;  // the longest wait after a mistyped name
constexpr Duration kRetryPause = 2s;

// A source with a connector and its tables are not mere declarations: they exist on one node.
std::string claimed_kind(const ObjectEntry& entry, const ObjectsFile& file) {
  if (has_source_connector(&entry)) return "connector source";
  const size_t dot = entry.name.find('.');
  if (dot == std::string::npos || entry.kind != "source") return entry.kind;
  const auto source = std::ranges::find(file.objects, entry.name.substr(0, dot), &ObjectEntry::name);
  return source != file.objects.end() && has_source_connector(&*source) ? "source table" : entry.kind;
}

}  // namespace

bool ClusterNames::is_needed() const { return !context_.failover->is_active(); }

Task<Result<std::vector<sql::Prepared>>> ClusterNames::prepare(std::string_view sql, sql::Catalog* catalog,
                                                               const auth::Caller* caller, const Request* request,
                                                               std::vector<columnar::Type>* parameters,
                                                               columnar::TimestampUs now) {
  Result<std::vector<sql::Prepared>> prepared = [&] {
    const sql::PlanningCancelScope cancel(request->is_cancelled);
    return sql::prepare(sql, *catalog, parameters, now);
  }();
  if (prepared || !has_other_nodes() || prepared.error().sql_state() != SqlState::kUndefinedTable) co_return prepared;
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
  if (!is_needed()) co_return Result<void>();
  std::vector<ClaimedObject> added;
  for (const ObjectEntry& entry : next->objects) {
    const ObjectEntry* const before = store_.objects().entry(entry.name);
    const std::string kind = claimed_kind(entry, *next);
    if (before == nullptr || claimed_kind(*before, store_.objects().file) != kind)
      added.push_back({entry.name, kind, cluster_catalog_.address()});
  }
  co_return co_await cluster_catalog_.claim(std::move(added), context_.patience(kClaimTimeMax));
}

Task<Result<void>> ClusterNames::publish(Duration time_max, runtime::StopToken stopping) {
  if (!is_needed() || cluster_catalog_.is_published()) co_return Result<void>();
  std::vector<ClaimedObject> present;
  const ObjectsFile& file = store_.objects().file;
  for (const ObjectEntry& entry : file.objects)
    present.push_back({entry.name, claimed_kind(entry, file), cluster_catalog_.address()});
  const client::Patience patience{Deadline::at(context_.env.executor.now() + time_max), std::move(stopping)};
  const Result<void> published = co_await cluster_catalog_.publish(std::move(present), patience);
  next_publish_at_ = context_.env.executor.now() + kRetryPause;
  co_return published;
}

}  // namespace weir::engine
