#include "weir/engine/cluster_names.h"

#include "weir/base/sql_state.h"

namespace weir::engine {
namespace {

constexpr Duration kClaimTimeMax = 30s;
constexpr Duration kNameAskMax = 3s;  // the longest wait after a mistyped name
constexpr Duration kRetryPause = 2s;

ClaimedObject claimed(const ObjectEntry& entry, const std::string& address) { return {entry.name, entry.kind, address}; }

}  // namespace

Task<Result<std::vector<sql::Prepared>>> ClusterNames::prepare(std::string_view sql, sql::Catalog* catalog,
                                                               const auth::Caller* who, std::vector<columnar::Type>* parameters,
                                                               columnar::TimestampUs now) {
  Result<std::vector<sql::Prepared>> prepared = sql::prepare(sql, *catalog, parameters, now);
  if (prepared || !neighbours_.has_any() || prepared.error().sql_state() != SqlState::kUndefinedTable) co_return prepared;
  const Directions directions = co_await directions_for(who);
  co_return fail(redirected(prepared.error(), directions));
}

Task<ClusterNames::Directions> ClusterNames::directions_for(const auth::Caller* who) {
  const Result<void> looked = co_await neighbours_.look(context_.patience(kNameAskMax));
  if (!looked) co_return Directions();
  Directions directions = neighbours_.directions();
  std::vector<std::string> names;
  for (const auto& [name, sentence] : directions) names.push_back(name);
  const Names known = co_await privileges_.allowed(who, auth::Permission::kDescribe, std::move(names));
  std::erase_if(directions, [&](const auto& one) { return !known.contains(one.first); });
  co_return directions;
}

Task<Result<void>> ClusterNames::claim(const ObjectsFile* next) {
  std::vector<ClaimedObject> added;
  for (const ObjectEntry& entry : next->objects) {
    const ObjectEntry* const before = store_.objects().entry(entry.name);
    if (before == nullptr || before->kind != entry.kind) added.push_back(claimed(entry, neighbours_.address()));
  }
  co_return co_await neighbours_.claim(std::move(added), context_.patience(kClaimTimeMax));
}

Task<Result<void>> ClusterNames::announce(Duration time_max, runtime::StopToken stopping) {
  if (neighbours_.is_settled()) co_return Result<void>();
  std::vector<ClaimedObject> present;
  for (const ObjectEntry& entry : store_.objects().file.objects) present.push_back(claimed(entry, neighbours_.address()));
  const client::Patience patience{Deadline::at(context_.env.executor.now() + time_max), std::move(stopping)};
  const Result<void> told = co_await neighbours_.settle(std::move(present), patience);
  next_announcement_ = context_.env.executor.now() + kRetryPause;
  co_return told;
}

}  // namespace weir::engine
