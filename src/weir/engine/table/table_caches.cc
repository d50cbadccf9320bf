#include "weir/engine/table/table_caches.h"

#include <algorithm>
#include <span>
#include <utility>

#include <fmt/core.h>

#include "weir/engine/query_error.h"
#include "weir/engine/query_snapshots.h"
#include "weir/engine/table/table_cache.h"
#include "weir/streams/source/decoded_chunk.h"
#include "weir/streams/source/source_columns.h"

namespace weir::engine {
namespace {

using streams::PlanNode;

constexpr size_t kTableCachesMax = 128;
constexpr Duration kCacheIdleTimeMax = 10min;
constexpr Duration kCacheCheckInterval = 1s;
constexpr Duration kCommonCutWaitMax = 1s;
constexpr Duration kStableOffsetsTimeMax = 30s;

void add_table_reads(const PlanNode& step, bool is_below_upsert, std::vector<TableRead>& reads) {
  if (step.kind == PlanNode::Kind::kSource) {
    const auto known = std::ranges::find(reads, step.name, &TableRead::name);
    TableRead& read = known != reads.end() ? *known : reads.emplace_back(TableRead{step.name, step.schema, {}, true});
    read.is_cacheable = read.is_cacheable && is_below_upsert;
  }
  for (const streams::PlanPtr& input : step.inputs) add_table_reads(*input, step.kind == PlanNode::Kind::kUpsert, reads);
}

// Steps that were shared stay shared.
streams::PlanPtr cached_step(const streams::PlanPtr& step, const std::vector<std::string>& names,
                             std::map<const PlanNode*, streams::PlanPtr>& done) {
  if (const auto found = done.find(step.get()); found != done.end()) return found->second;
  if (step->kind == PlanNode::Kind::kUpsert && std::ranges::count(names, step->inputs[0]->name) > 0)
    return std::make_shared<PlanNode>(
        PlanNode{.kind = PlanNode::Kind::kView, .schema = step->schema, .name = step->inputs[0]->name});
  auto copy = std::make_shared<PlanNode>(*step);
  for (streams::PlanPtr& input : copy->inputs) input = cached_step(input, names, done);
  return done[step.get()] = std::move(copy);
}

std::vector<std::vector<size_t>> table_indexes(const sql::Catalog& catalog, const std::string& table) {
  std::vector<std::vector<size_t>> indexes;
  for (const sql::ObjectPtr& index : catalog.indexes_of(table)) indexes.push_back(index->key);
  return indexes;
}

struct CacheRead {
  // A replay skips a record with an invalid field only if the query reads that column.
  bool equals_replay() const {
    return job != nullptr && !job->is_stopped() && !job->has_input_warnings() &&
           std::ranges::includes(read->columns, job->status().bad_columns);
  }

  const TableRead* read;
  std::string database;  // the checkpoint topic, if it is captured
  std::shared_ptr<CacheJob> job = {};
};

// Waits until the caches are at one cut. Returns false if any of the tables must be replayed.
Task<bool> wait_for_common_cut(std::span<const CacheRead> tables, Deadline deadline, runtime::StopToken stop) {
  while (std::ranges::all_of(tables, &CacheRead::equals_replay)) {
    const auto [oldest, newest] = std::ranges::minmax_element(tables, {}, [](const CacheRead& one) { return one.job->cut(); });
    if (oldest->job->cut() == newest->job->cut()) co_return true;
    const Result<void> woken = co_await oldest->job->wait_for_epoch(deadline, stop);
    if (!woken) break;
  }
  co_return false;
}

}  // namespace

std::vector<TableRead> table_reads_of(const PlanNode& plan) {
  std::vector<TableRead> reads;
  add_table_reads(plan, false, reads);
  for (TableRead& read : reads) read.columns = streams::columns_read(plan, read.name);
  return reads;
}

streams::PlanPtr with_cached_tables(const streams::PlanPtr& plan, const std::vector<std::string>& names) {
  std::map<const PlanNode*, streams::PlanPtr> done;
  return names.empty() ? plan : cached_step(plan, names, done);
}

void TableCaches::follow_catalog() {
  if (std::exchange(catalog_version_, store_.version()) == store_.version()) return;
  std::erase_if(caches_, [this](const auto& entry) {
    const streams::SourceDefinition& old = entry.second->source();
    const streams::SourceDefinition* const now = store_.objects().definitions.source(entry.first);
    const bool is_same = now != nullptr && now->topic == old.topic && now->checkpoint_topic == old.checkpoint_topic &&
                         streams::decoding_text(*now) == streams::decoding_text(old);
    is_same ? entry.second->set_indexes(table_indexes(store_.objects().catalog, entry.first)) : entry.second->close();
    return !is_same;
  });
}

// Every INSERT needs the cache of such a table, and loading it reads the whole topic.
bool TableCaches::is_kept(const std::string& name) const {
  const sql::ObjectPtr object = store_.objects().catalog.find(name);
  return object != nullptr && object->table != nullptr && object->table->rejects_existing_keys;
}

TableCache* TableCaches::existing_cache(const std::string& name) {
  follow_catalog();
  const auto found = caches_.find(name);
  return found == caches_.end() ? nullptr : found->second.get();
}

streams::View* TableCaches::current_view(const std::string& table) {
  TableCache* const cache = existing_cache(table);
  return cache == nullptr ? nullptr : cache->use_view();
}

std::optional<TableState> TableCaches::recent_state(const std::string& table) {
  TableCache* const cache = existing_cache(table);
  return cache == nullptr ? std::nullopt : cache->recent_state();
}

TableCaches::CachePtr TableCaches::cache_of(const std::string& name) {
  if (context_.stop.stop_requested()) return nullptr;
  follow_catalog();
  if (const auto found = caches_.find(name); found != caches_.end()) return found->second;
  const streams::SourceDefinition* const source = store_.objects().definitions.source(name);
  if (source == nullptr || source->key.empty()) return nullptr;
  if (caches_.size() >= kTableCachesMax) {
    const auto oldest = std::ranges::min_element(caches_, {}, [](const auto& entry) { return entry.second->used_at(); });
    caches_.extract(oldest).mapped()->close();
  }
  if (!std::exchange(is_maintained_, true)) tasks_.spawn(&TableCaches::maintain, this);
  const CachePtr& cache = caches_[name] = std::make_shared<TableCache>(context_, tasks_, lane_, *source);
  WEIR_ASSERT(caches_.size() <= kTableCachesMax, caches_.size());
  cache->set_indexes(table_indexes(store_.objects().catalog, name));
  return cache;
}

Task<void> TableCaches::maintain(TableCaches* self) {
  runtime::Executor& executor = self->context_.env.executor;
  while (!self->caches_.empty() && !self->context_.stop.stop_requested()) {
    (void)co_await runtime::sleep_until(executor, executor.now() + kCacheCheckInterval, self->context_.stop.token());
    self->follow_catalog();
    std::erase_if(self->caches_, [&](const auto& entry) {
      const bool is_idle = executor.now() > entry.second->used_at() + kCacheIdleTimeMax && !self->is_kept(entry.first);
      is_idle ? entry.second->close() : entry.second->maintain();
      return is_idle;
    });
  }
  self->is_maintained_ = false;
}

Task<std::vector<CachedTable>> TableCaches::read(const std::vector<TableRead>* reads, uint64_t ticket, runtime::StopToken stop,
                                                 const sql::SelectRows* query) {
  if (ticket == 0) ticket = this->ticket();
  WEIR_ASSERT(ticket <= tickets_, ticket, tickets_);
  std::vector<CacheRead> all;
  for (const TableRead& read : *reads) {
    const streams::SourceDefinition* const source = store_.objects().definitions.source(read.name);
    if (source == nullptr) continue;
    all.push_back({&read, source->checkpoint_topic});
    const bool is_as_planned = source->schema == read.schema || *source->schema == *read.schema;
    if (const CachePtr cache = read.is_cacheable && is_as_planned ? cache_of(read.name) : nullptr)
      all.back().job = co_await cache->current_job(ticket, stop);
    if (const std::shared_ptr<CacheJob> job = all.back().job; job != nullptr && needs_preparation(job->view(), query))
      co_await streams::prepare_snapshot(&context_.env, job->view().snapshots(), read.name, stop);
    if (stop.stop_requested()) co_return std::vector<CachedTable>();
  }
  std::ranges::sort(all, {}, &CacheRead::database);
  std::vector<CachedTable> tables;
  for (std::span<const CacheRead> rest = all; !rest.empty();) {
    const std::string& database = rest.front().database;
    const auto group =
        rest.first(database.empty() ? 1 : static_cast<size_t>(std::ranges::count(rest, database, &CacheRead::database)));
    rest = rest.subspan(group.size());
    const bool agree = co_await wait_for_common_cut(group, Deadline::at(context_.env.executor.now() + kCommonCutWaitMax), stop);
    if (!agree) continue;
    for (const CacheRead& one : group)
      tables.push_back({one.read->name, pin_for_query(one.job->view(), query), one.job->status().bad_records,
                        one.job->status().last_bad_record, one.job->status().issues});
  }
  co_return tables;
}

Task<Result<StableRange>> TableCaches::stable_offsets(std::string table, uint64_t ticket, runtime::StopToken stop) {
  const client::Patience patience{Deadline::at(context_.env.executor.now() + kStableOffsetsTimeMax), stop};
  for (int attempt = 0;; ++attempt) {
    const CachePtr cache = cache_of(table);
    if (cache == nullptr) co_return fail(SqlState::kUndefinedTable, fmt::format("table \"{}\" no longer exists", table));
    Result<StableRange> range = co_await cache->stable_range(attempt == 0 ? ticket : this->ticket(), stop);
    if (range) co_return range;
    if (!client::is_transport_failure(range.error().code())) co_return fail(range.error());
    WEIR_CO_CHECK(co_await context_.cluster.back_off(attempt, range.error(), patience));
  }
}

Task<Result<TableState>> TableCaches::current_state(std::string table, uint64_t ticket, runtime::StopToken stop) {
  WEIR_CO_TRY(StableRange range, co_await stable_offsets(table, ticket, stop));
  if (const CachePtr cache = cache_of(table)) {
    Result<TableState> state = co_await cache->current_state(ticket, stop);
    if (state) co_return state;
  }
  co_return TableState{std::move(range.topic), std::move(range.ends)};
}

Error TableCaches::with_cache_failure(Error error, const std::vector<std::string>& tables) const {
  if (sql_state_of(error) != SqlState::kOutOfMemory) return error;
  for (const std::string& table : tables) {
    const auto found = caches_.find(table);
    if (found == caches_.end() || !found->second->has_failed()) continue;
    return query_error(SqlState::kOutOfMemory,
                       fmt::format("the query needs too much memory, because the cache of \"{}\" has stopped", table),
                       "The server log has the reason. Free disk space, or raise weir.sql.spill.max or weir.sql.memory.max.");
  }
  return error;
}

Task<void> TableCaches::close() {
  for (const auto& [name, cache] : std::exchange(caches_, {})) cache->close();
  (void)co_await tasks_.join();
}

}  // namespace weir::engine
