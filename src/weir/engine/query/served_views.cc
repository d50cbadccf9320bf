#include "weir/engine/query/served_views.h"

#include <map>
#include <mutex>
#include <utility>

#include "weir/base/work_scope.h"
#include "weir/engine/map_steps.h"
#include "weir/engine/query/query_rows.h"
#include "weir/engine/query/view_pins.h"
#include "weir/engine/query/view_reading.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/source/topic_readers.h"
#include "weir/streams/view/view_publication.h"

namespace weir::engine {
namespace {

// A direct read cannot be canceled, delays the other sessions, and is not counted in the memory budget.
constexpr uint32_t kDirectRowsPerStep = 128;
constexpr size_t kDirectStepsMax = 16;
constexpr size_t kDirectBytesMax = size_t{256} << 10;
constexpr uint64_t kDirectWorkUnitsMax = 1'000'000;
constexpr int64_t kDirectTimeMaxMs = 1;

class DirectMemoryLimit final : public MemoryLimit {
 public:
  bool allows(uint64_t bytes) override { return bytes <= kDirectBytesMax; }
};

}  // namespace

// The engine's shard is the only writer, so it reads without the lock.
struct ServedViews::Leases {
  struct Lease {
    DirectRead::Pin rows;
    const RunningJob* job = nullptr;  // only compared
    uint64_t catalog_version = 0;
    MonoTime until;
  };
  std::mutex mutex;
  std::map<std::string, Lease> by_view;
};

class ServedViews::Read final : public DirectRead {
 public:
  // `plan` is that of the query, with a view in place of a table.
  Read(ServedViews& owner, const PreparedQueries& queries, streams::PlanPtr plan, std::vector<TableRead> tables)
      : owner_(owner),
        leases_(owner.leases_),
        clock_(owner.context_.env.clock),
        statement_(std::get<sql::SelectRows>(queries.statements.front().what)),
        plan_(std::move(plan)),
        tables_(std::move(tables)),
        text_(queries.text),
        caller_(queries.caller),
        is_restricted_(owner.privileges_.is_restricted(caller_)),
        catalog_version_(owner.store_.version()) {}

  Pin try_pin(MonoTime now) const override {
    const std::scoped_lock lock(leases_->mutex);
    const auto found = leases_->by_view.find(leaf_.name);
    if (found == leases_->by_view.end()) return nullptr;
    const Leases::Lease& lease = found->second;
    const bool needs_redaction = is_restricted_ && !lease.rows->warnings.empty();
    return now < lease.until && lease.catalog_version == catalog_version_ && !needs_redaction ? lease.rows : nullptr;
  }

  // A cursor knows the values of the parameters, and may therefore not need the snapshot (query_snapshots.h).
  Task<Pin> pin(runtime::StopToken stop) const override {
    const streams::View* const view =
        tables_.empty() ? serving_view(*owner_.deployment_, leaf_.name) : owner_.caches_.current_view(leaf_.name);
    if (view == nullptr || view->publication().is_slow_to_prepare()) co_return nullptr;
    co_return co_await (tables_.empty() ? pin_view(stop) : pin_table(stop));
  }

  std::optional<ResultChunk> run(const ServedRows& served) const override {
    DirectMemoryLimit limit;
    const ActivityScope activity(Activity::Kind::kStatement, text_);
    const ChargeScope charges(limit);
    const columnar::ValueLimitScope values(columnar::ValueLimit{kDirectBytesMax, kDirectBytesMax});
    const auto is_short = [](uint64_t units) { return units <= kDirectWorkUnitsMax; };
    const WorkScope work(is_short);
    QueryRows rows = no_rows_;
    if (!read_rows(served, rows)) return std::nullopt;
    while (rows.finish() == streams::Step::kMoreOutput) {
    }
    ResultChunk result{.columns = rows.schema(), .is_last = true, .warnings = served.warnings};
    size_t bytes = 0;
    while (std::optional<columnar::Batch> batch = rows.ready().take()) {
      bytes += streams::memory_bytes(*batch) + batch->rows;
      if (bytes > kDirectBytesMax) return std::nullopt;
      result.batches.push_back(std::move(*batch));
    }
    if (is_memory_denied()) return std::nullopt;
    return result;
  }

 private:
  bool read_rows(const ServedRows& served, QueryRows& rows) const {
    const TimestampMs began_ms = clock_.wall_ms();
    ViewReading reading(access_);
    reading.add(leaf_.name, 0, served.snapshot);
    for (size_t step = 0; !rows.is_limit_reached(); ++step) {
      Result<std::optional<ViewReading::Rows>> next = reading.next(kDirectRowsPerStep);
      if (!next || !*next) return next.has_value();
      if (step == kDirectStepsMax || (step > 0 && clock_.wall_ms() - began_ms > kDirectTimeMaxMs) ||
          streams::value_bytes((*next)->rows) > kDirectBytesMax)
        return false;
      const Result<columnar::Batch> found = apply_map_steps(*plan_, std::move((*next)->rows));
      if (!found) return false;
      rows.add(*found);
    }
    return true;
  }

  Task<Pin> pin_view(runtime::StopToken stop) const {
    owner_.deployment_->keep_loaded(leaf_.name);
    co_await prepare_views(&owner_.context_, owner_.deployment_, std::vector(1, leaf_.name), stop);
    const streams::View* const view = serving_view(*owner_.deployment_, leaf_.name);
    if (stop.stop_requested() || view == nullptr || view->schema() != *leaf_.schema ||
        owner_.store_.version() != catalog_version_)
      co_return nullptr;
    const Pin rows = owner_.current_rows(*view);
    add_lease(rows);
    if (!is_restricted_ || rows->warnings.empty()) co_return rows;
    Warnings warnings = co_await owner_.warnings_.all(std::vector(1, owner_.warnings_.subject(leaf_.name)), &caller_);
    co_return std::make_shared<const ServedRows>(rows->snapshot, std::move(warnings));
  }

  void add_lease(const Pin& rows) const {
    const std::scoped_lock lock(leases_->mutex);
    leases_->by_view[leaf_.name] = {rows, owner_.deployment_->serving(leaf_.name), catalog_version_,
                                    owner_.context_.env.executor.now() + kLeaseTime};
  }

  Task<Pin> pin_table(runtime::StopToken stop) const {
    std::vector<CachedTable> cached = co_await owner_.caches_.read(&tables_, 0, stop);
    if (cached.empty() || cached.front().bad_records > 0) co_return nullptr;
    std::vector<WarningSubject> subjects;
    if (owner_.store_.objects().definitions.source(leaf_.name) == nullptr) co_return nullptr;
    // Only a source can have a connector, but the topic of a table can be mirrored too.
    if (!owner_.store_.objects().definitions.source(leaf_.name)->is_table ||
        !owner_.deployment_->jobs().readers().conditions().empty())
      subjects.push_back(owner_.warnings_.subject(leaf_.name));
    std::erase_if(subjects, [](const WarningSubject& subject) {
      return subject.connectors.empty() && subject.status.input_warnings.empty();
    });
    Warnings warnings = co_await owner_.warnings_.all(std::move(subjects), &caller_);
    co_return std::make_shared<const ServedRows>(std::move(cached.front().rows), std::move(warnings));
  }

  ServedViews& owner_;
  const std::shared_ptr<Leases> leases_;
  const runtime::Clock& clock_;
  const sql::SelectRows statement_;
  const sql::AccessPlan access_ = sql::plan_access(statement_);
  const QueryRows no_rows_{statement_, SIZE_MAX};
  const streams::PlanPtr plan_;
  const streams::PlanNode& leaf_ = *mapped_view(*plan_);
  const std::vector<TableRead> tables_;
  const std::string text_;
  const auth::Caller caller_;
  const bool is_restricted_;
  const uint64_t catalog_version_;
};

ServedViews::ServedViews(EngineContext& context, const ObjectStore& store, Privileges& privileges, CurrentReads deployment,
                         TableCaches& caches)
    : context_(context),
      store_(store),
      privileges_(privileges),
      deployment_(deployment),
      caches_(caches),
      leases_(std::make_shared<Leases>()) {
  context_.notifier.listener = this;
}

ServedViews::~ServedViews() {
  context_.notifier.listener = nullptr;
  const std::scoped_lock lock(leases_->mutex);
  leases_->by_view.clear();
}

std::shared_ptr<const DirectRead> ServedViews::direct_read(const PreparedQueries& queries) {
  const auto* const query = queries.statements.size() == 1 ? std::get_if<sql::SelectRows>(&queries.statements[0].what) : nullptr;
  if (query == nullptr || query->backtest != nullptr ||
      (queries.request != nullptr && queries.request->session.has_effect_call()))
    return nullptr;
  std::vector<TableRead> tables = table_reads_of(*query->plan);
  streams::PlanPtr plan = query->plan;
  if (tables.size() == 1 && tables.front().is_cacheable) plan = with_cached_tables(plan, {tables.front().name});
  const streams::PlanNode* const leaf = mapped_view(*plan);
  if (leaf == nullptr) return nullptr;
  const sql::ObjectPtr object = store_.objects().catalog.find(leaf->name);
  if (object == nullptr || (tables.empty() && object->kind != sql::ObjectKind::kMaterializedView)) return nullptr;
  return std::make_shared<const Read>(*this, queries, std::move(plan), std::move(tables));
}

DirectRead::Pin ServedViews::current_rows(const streams::View& view) const {
  return std::make_shared<const ServedRows>(view.pin(), view_warnings(warnings_.subject(view.name()), true));
}

void ServedViews::on_change(const RunningJob* published) {
  std::vector<std::pair<Leases::Lease*, DirectRead::Pin>> changes;
  for (auto& [name, lease] : leases_->by_view) {
    const bool has_ended = published == nullptr || context_.env.executor.now() >= lease.until;
    if (!has_ended && lease.job != published) continue;
    const streams::View* const view = has_ended || deployment_->serving(name) != published ? nullptr : published->view(name);
    const bool is_same = view != nullptr && lease.catalog_version == store_.version();
    changes.emplace_back(&lease, is_same ? current_rows(*view) : nullptr);
  }
  if (changes.empty()) return;
  // The old snapshots are released after the lock.
  const std::scoped_lock lock(leases_->mutex);
  for (auto& [lease, rows] : changes) lease->rows.swap(rows);
  std::erase_if(leases_->by_view, [](const auto& one) { return one.second.rows == nullptr; });
}

}  // namespace weir::engine
