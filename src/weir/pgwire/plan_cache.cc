#include "weir/pgwire/plan_cache.h"

#include <algorithm>

#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/columnar/expression/parameter.h"
#include "weir/engine/complete_results.h"
#include "weir/runtime/cached_reads.h"

namespace weir::pgwire {
namespace {

// Larger values take too long to convert on the shard that all sessions share.
constexpr size_t kCachedValueBytesMax = 64u << 10;
// A client that pipelines its statements lets the other sessions run after this many.
constexpr uint32_t kReadsPerTurnMax = 16;
constexpr uint32_t kPlanFailuresMax = 5;
constexpr uint32_t kFailedPlanningWeight = 3;  // it costs more than a read that is declined, and rarely succeeds later

// Skips 0, 3, 15 and at most 1,023 uses, so that a statement which needs the engine rarely pays for both ways.
void record_failure(PlanCache::Entry& entry) {
  entry.uses_to_skip = (1u << 2 * entry.failures) - 1;
  entry.failures = std::min(entry.failures + 1, kPlanFailuresMax);
}

// Converts `text` as a quoted literal is converted. Nullopt if it is invalid.
std::optional<columnar::Value> typed_value(const ParameterText& text, const columnar::Type& type) {
  using columnar::TypeKind;
  if (!text) return columnar::Value{type, {}};
  if (type.kind == TypeKind::kBigint || type.kind == TypeKind::kInteger) {
    const auto whole = parse_integer<int64_t>(*text);
    if (whole && (type.kind == TypeKind::kBigint || std::in_range<int32_t>(*whole))) return columnar::Value{type, *whole};
  }
  if (!is_utf8(*text)) return std::nullopt;
  if (type.kind == TypeKind::kText) return columnar::Value{type, *text};
  const Result<columnar::ExpressionPtr> cast = columnar::make_cast(columnar::make_literal({{}, *text}), type);
  if (!cast || (*cast)->literal() == nullptr) return std::nullopt;
  return *(*cast)->literal();
}

}  // namespace

void PlanCache::set_zone(const columnar::ZoneContext& zone) {
  if (zone.zone.name() != zone_.zone.name() || zone.is_day_first != zone_.is_day_first ||
      zone.has_iso_intervals != zone_.has_iso_intervals)
    entries_.clear();
  zone_ = zone;
}

void PlanCache::set_search_path(std::string path) {
  if (path != search_path_) entries_.clear();
  search_path_ = std::move(path);
}

PlanCache::Entry& PlanCache::entry_for(std::string text) {
  Entry& entry = entries_[std::move(text)];
  entry.last_use = ++uses_;
  if (entries_.size() > kEntriesMax)
    entries_.erase(std::ranges::min_element(entries_, {}, [](const auto& one) { return one.second.last_use; }));
  return entry;
}

Task<PlanCache::Entry*> PlanCache::find(const QueryTemplate* query, std::span<const ParameterText> bound) {
  std::string text = query->text(bound);
  if (text.size() > QueryTemplate::kTextBytesMax) co_return nullptr;
  Entry& entry = entry_for(std::move(text));
  Backend& backend = calls_.backend();
  if (entry.plan != nullptr && !backend.is_current(*entry.plan))
    entry = {.plan = nullptr, .description = std::nullopt, .last_use = uses_, .uses_to_skip = 0};
  if (entry.uses_to_skip > 0) {
    --entry.uses_to_skip;
    co_return nullptr;
  }
  if (entry.plan == nullptr) {
    const CallContext call_context = session_.make_call_context("");
    call_context.request->is_write = query->is_write();
    const Result<engine::GenericPlanPtr> plan =
        co_await calls_.wait_for(backend.plan(query->text(bound), query->parameter_count(), call_context));
    entry.plan = plan.value_or(nullptr);
  }
  if (entry.plan != nullptr) co_return &entry;
  entry.failures = std::max(entry.failures, kFailedPlanningWeight);
  record_failure(entry);
  co_return nullptr;
}

Task<std::shared_ptr<RowReader>> PlanCache::read(const QueryTemplate* query, std::span<const ParameterText> bound) {
  runtime::Executor& executor = environment_.executor;
  if (std::exchange(turn_, executor.now()) != executor.now()) reads_in_turn_ = 0;
  if (++reads_in_turn_ > kReadsPerTurnMax) co_await runtime::yield(executor);
  Entry* const entry = co_await find(query, bound);
  if (entry == nullptr || entry->plan->read == nullptr) co_return nullptr;
  const engine::GenericPlan& plan = *entry->plan;
  engine::DirectRead::Pin pin = plan.read->try_pin(executor.now());
  if (pin == nullptr) {
    const Result<engine::DirectRead::Pin> pinned = co_await calls_.wait_for(calls_.backend().pin(entry->plan, calls_.token()));
    pin = pinned.value_or(nullptr);
  }
  // If the catalog has changed meanwhile, the snapshot may be that of another relation.
  if (!calls_.backend().is_current(plan) || !calls_.check()) co_return nullptr;
  std::optional<engine::ResultChunk> rows;
  const auto look_up = [&] { rows = run(plan, *pin, *query, bound); };
  bool needs_disk = false;
  if (pin != nullptr) {
    const runtime::CachedReadScope cached_reads;
    look_up();
    needs_disk = cached_reads.has_missed();
  }
  if (needs_disk) (void)co_await session_.offload(look_up);
  if (!rows) {
    record_failure(*entry);
    co_return nullptr;
  }
  entry->failures = 0;
  // The statement then runs as a cursor, which reports the error.
  if (!rows->warnings.empty() && engine::requires_complete_results(session_.settings().overrides())) co_return nullptr;
  co_return std::make_shared<RowReader>(calls_, engine::FetchedRows{std::move(*rows)}, plan.request);
}

Task<std::shared_ptr<engine::PlannedWrite>> PlanCache::write(const QueryTemplate* query, std::span<const ParameterText> bound) {
  if (!query->is_write()) co_return nullptr;
  const Entry* const entry = co_await find(query, bound);
  if (entry == nullptr) co_return nullptr;
  std::optional<std::vector<columnar::Value>> values = parameters_of(*entry->plan, *query, bound);
  co_return values ? std::make_shared<engine::PlannedWrite>(entry->plan, std::move(*values)) : nullptr;
}

std::optional<std::vector<columnar::Value>> PlanCache::parameters_of(const engine::GenericPlan& plan, const QueryTemplate& query,
                                                                     std::span<const ParameterText> bound) const {
  std::vector<columnar::Value> values;
  values.reserve(plan.parameters.size() + 1);
  size_t bytes = 0;
  for (const columnar::Type& type : plan.parameters) {
    const ParameterText& text = query.value(values.size(), bound);
    bytes += text ? text->size() : 0;
    if (bytes > kCachedValueBytesMax) return std::nullopt;
    const columnar::TimeZoneScope zone(zone_);
    std::optional<columnar::Value> value = typed_value(text, type);
    if (!value) return std::nullopt;
    values.push_back(std::move(*value));
  }
  values.push_back({{columnar::TypeKind::kTimestamptz}, environment_.clock.wall_ms() * 1000});
  return values;
}

std::optional<engine::ResultChunk> PlanCache::run(const engine::GenericPlan& plan, const engine::ServedRows& rows,
                                                  const QueryTemplate& query, std::span<const ParameterText> bound) const {
  const std::optional<std::vector<columnar::Value>> values = parameters_of(plan, query, bound);
  if (!values) return std::nullopt;
  const columnar::ParameterScope parameters(*values);
  return plan.read->run(rows);
}

}  // namespace weir::pgwire
