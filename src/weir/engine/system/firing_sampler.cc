#include "weir/engine/system/firing_sampler.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/engine/system/system_rows.h"
#include "weir/sql/system_views.h"

namespace weir::engine {
namespace {

// Counts the work since the shard last ran other tasks.
class FiringScanPace {
 public:
  bool should_yield(size_t firings) {
    constexpr size_t kFiringsPerTurn = 32;
    firings_ += firings;
    if (firings_ < kFiringsPerTurn) return false;
    firings_ = 0;
    return true;
  }

 private:
  size_t firings_ = 0;
};

}  // namespace

Task<FiringSampler::Outcome> FiringSampler::refresh() {
  Names names;
  for (const ObjectEntry& entry : firings_->objects().file.objects) {
    if (entry.kind != sql::ObjectKind::kAlert || (only_ && !only_->contains(entry.name))) continue;
    // Such an alert could fire for its own firings, without end.
    const sql::Catalog& catalog = firings_->objects().catalog;
    if (!sql::reads_firings(catalog, {entry.name}, sql::ReadDepth::kAllInputs)) names.insert(entry.name);
  }
  Outcome outcome;
  for (const std::string& name : names) {
    firings_->keep_loaded(name);
    const bool was_read = co_await refresh_alert(name);
    if (was_read) continue;
    outcome.is_loading = outcome.is_loading || firings_->is_loading(name);
    outcome.problem = fmt::format("the firings of alert \"{}\" are not loaded; see SHOW JOBS", name);
  }
  co_await remove_alerts_except(std::move(names));
  co_return outcome;
}

Task<bool> FiringSampler::refresh_alert(std::string name) {
  Alert& known = alerts_[name];
  const alert::FiringStore* store = firings_->store_of(name);
  if (store == nullptr) co_return false;
  const alert::FiringStore::Revision revision = store->revision();
  if (known.revision.lock() == revision.lock()) co_return true;
  FiringScanPace pace;
  for (size_t number = 0; number < streams::kRanges; ++number) {
    Range& range = known.ranges[number];
    const size_t before = range.size();
    refresh_range(name, *store, number, range);
    if (!pace.should_yield(std::max(before, range.size()))) continue;
    co_await runtime::yield(context_.env.executor);
    store = context_.stop.stop_requested() ? nullptr : firings_->store_of(name);
    if (store == nullptr) co_return false;
  }
  known.revision = revision;
  co_await runtime::yield(context_.env.executor);
  co_return true;
}

Task<void> FiringSampler::remove_alerts_except(Names kept) {
  for (auto& [name, known] : alerts_) {
    if (kept.contains(name)) continue;
    for (Range& range : known.ranges) {
      if (range.empty() || context_.stop.stop_requested()) continue;
      replace_range(name, range, {}, {});
      co_await runtime::yield(context_.env.executor);
    }
  }
  std::erase_if(alerts_, [&](const auto& one) { return !kept.contains(one.first); });
}

void FiringSampler::refresh_range(const std::string& name, const alert::FiringStore& store, size_t number, Range& range) {
  const auto rows_of = rows_.view().name() == sql::kFiringsView ? firing_rows : delivery_rows;
  const std::hash<std::string_view> hash_of;
  size_t seed = 0;  // an edit may change the key without changing the records
  for (const std::string& column : store.key_columns()) seed = seed * 31 + hash_of(column);
  Range next;
  std::vector<SampledRow> changed;
  store.visit_range(number, [&](const alert::FiringKey& key, std::string_view bytes) {
    const size_t hash = hash_of(bytes) + seed;
    const auto old = std::ranges::lower_bound(range, key.id, {}, &Published::id);
    if (old != range.end() && old->id == key.id && old->hash == hash) return next.push_back(*old);
    std::vector<SampledRow> rows = rows_of(store, alert::parse_record(key, bytes, false));
    next.push_back({key.id, hash, rows.size()});
    std::ranges::move(rows, std::back_inserter(changed));
  });
  replace_range(name, range, std::move(next), std::move(changed));
}

void FiringSampler::replace_range(const std::string& name, Range& range, Range next, std::vector<SampledRow> changed) {
  std::vector<SampledRow> removed;
  for (const Published& old : range) {
    const auto now = std::ranges::lower_bound(next, old.id, {}, &Published::id);
    for (size_t i = now != next.end() && now->id == old.id ? now->rows : 0; i < old.rows; ++i)
      removed.push_back(delivery_key(name, old.id, i));
  }
  range = std::move(next);
  if (!changed.empty() || !removed.empty()) rows_.apply_changes(std::move(changed), removed);
}

Task<Result<std::vector<alert::Firing>>> search_firings(EngineContext* context, const FiringSource* firings, std::string name,
                                                        size_t limit, alert::FiringFilter filter) {
  std::vector<alert::Firing> found;  // a heap with the oldest on top
  FiringScanPace pace;
  for (size_t number = 0; number < streams::kRanges; ++number) {
    const alert::FiringStore* const store = firings->store_of(name);
    if (store == nullptr && number == 0) break;
    if (store == nullptr)
      co_return fail(ErrorCode::kUnavailable, fmt::format("alert \"{}\" was restarted during the search; try again", name));
    size_t visited = 0;
    store->visit_range(number, [&](const alert::FiringKey& key, std::string_view bytes) {
      ++visited;
      alert::Firing firing = store->to_firing(alert::parse_record(key, bytes, false));
      if (!alert::matches_filter(firing, filter) || store->key_text(firing.row) != filter.key) return;
      found.push_back(std::move(firing));
      std::ranges::push_heap(found, alert::is_listed_before);
      if (found.size() <= limit) return;
      std::ranges::pop_heap(found, alert::is_listed_before);
      found.pop_back();
    });
    if (pace.should_yield(visited)) co_await runtime::yield(context->env.executor);
  }
  co_return found;
}

}  // namespace weir::engine
