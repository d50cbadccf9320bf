#include "weir/streams/state/spill_cache.h"

#include <algorithm>
#include <deque>

#include <fmt/core.h>

#include "weir/base/version.h"
#include "weir/streams/job/time_slice.h"
#include "weir/streams/state/epoch_log.h"
#include "weir/streams/state/spilled_rows.h"
#include "weir/streams/state/table_rows.h"

namespace weir::streams {

namespace {

constexpr const char* kSavedCacheDir = "/spilled";
// The runs keep their names while they are in use, because a file that has lost its last name cannot get another.
constexpr const char* kOpenCacheDir = "/spilled.open";

// A cache has the files of the runs, and an epoch log with the tables that have not spilled. One more table in that log has the
// fields of the runs and of their tables, in the order in which they are visited.
class SpillCache {
 public:
  SpillCache(runtime::Environment& env, const CachedJob& job, std::string dir) : env_(env), job_(job), dir_(std::move(dir)) {}

  Task<Result<void>> save(LogProgress progress, MonoTime deadline) {
    WEIR_CO_TRY(LogCatalog catalog, co_await catalog_with_fields());
    WEIR_CO_CHECK(co_await env_.disk.create_directory(dir_));
    visit_progress(progress);
    Table no_rows("", Table::Order::kHashed);
    std::vector<Table*> logged;
    for (const auto& [table, spiller] : job_.tables) {
      bool has_runs = table->spilled_bytes() > 0;
      (*this)(has_runs);
      if (has_runs) WEIR_CO_CHECK(co_await save_runs(table, spiller, deadline));
      logged.push_back(has_runs ? &no_rows : table);
    }
    logged.push_back(&fields_);
    EpochLog log(env_, dir_);
    co_return co_await log.initialize(CheckpointEncoder(std::move(catalog), std::move(logged), progress.head), deadline);
  }

  Task<Result<LogProgress>> load() {
    is_loading_ = true;
    WEIR_CO_TRY(const LogCatalog catalog, co_await catalog_with_fields());
    std::deque<Table> loaded;
    std::vector<Table*> logged;
    for (const auto& [table, spiller] : job_.tables) {
      const Table::Order order = table->rows().is_sorted() ? Table::Order::kSorted : Table::Order::kHashed;
      logged.push_back(&loaded.emplace_back(table->name(), order));
      loaded.back().rows().take_owner_of(table->rows());
    }
    logged.push_back(&fields_);
    Result<LogProgress> read = co_await read_epoch_files(env_, dir_, &catalog, &logged, {});
    if (!read && read.error().code() == ErrorCode::kInvalidArgument)
      co_return fail(ErrorCode::kInvalidArgument, "the log, the objects, the memory limit or the release have changed");
    WEIR_CO_TRY(LogProgress progress, std::move(read));
    if (progress.images < kRanges) co_return fail(ErrorCode::kMalformedFile, "it is incomplete");
    WEIR_CO_CHECK(co_await env_.disk.remove(dir_ + "/" + epoch_file_name(1)));
    progress.catalog = job_.catalog;
    visit_progress(progress);
    for (size_t i = 0; i < loaded.size(); ++i) {
      bool has_runs = false;
      (*this)(has_runs);
      if (has_runs) WEIR_CO_CHECK(co_await load_runs(&loaded[i].rows(), job_.tables[i].second));
    }
    for (size_t i = 0; i < loaded.size(); ++i) job_.tables[i].first->share_rows(loaded[i]);
    co_return progress;
  }

  // Stores or assigns the next field: a plain value, or a container of such values.
  template <typename Field>
  void operator()(Field& field) {
    const std::string key = std::to_string(next_field_++);
    const std::string_view stored = fields_.find(key).value_or("");
    ByteView bytes = std::as_bytes(std::span(&field, 1));
    if constexpr (std::ranges::range<Field>) {
      if (is_loading_) field.resize(stored.size() / sizeof field[0]);
      bytes = std::as_bytes(std::span(field));
    }
    if (!is_loading_) return fields_.put(key, as_text(bytes));
    std::copy_n(as_bytes(stored).data(), std::min(stored.size(), bytes.size()), const_cast<std::byte*>(bytes.data()));
  }

 private:
  // The plan of the fields names all that the cache depends on, so recovery rejects an outdated cache.
  Task<Result<LogCatalog>> catalog_with_fields() {
    WEIR_CO_TRY(const std::vector<runtime::DirEntry> files, co_await env_.disk.list(job_.dir));
    std::string plan = fmt::format("{} {} {}", kVersion, job_.memory_max, as_text(encode(job_.catalog)));
    for (const runtime::DirEntry& file : files) {
      if (file.name.ends_with(".epochs")) plan += fmt::format(" {} {} {}", file.name, file.size, file.modified_ms);
    }
    LogCatalog catalog = job_.catalog;
    catalog.dataflows.push_back({"", std::move(plan), {fields_.name()}});
    co_return catalog;
  }

  void visit_progress(LogProgress& progress) {
    (*this)(progress.head.epoch);
    (*this)(progress.images);
    (*this)(progress.bytes);
  }

  Task<Result<void>> save_runs(Table* table, Spiller* spiller, MonoTime deadline) {
    TableRows& rows = table->rows();
    spiller->cancel();
    spiller->set_limited(false);
    // The merges that would follow can wait for the next spill.
    for (spiller->add(*table); rows.index().size() > 0;) {
      if (env_.executor.now() >= deadline) co_return fail(ErrorCode::kDeadlineExceeded);
      WEIR_CO_CHECK(spiller->step());
      co_await runtime::yield(env_.executor);
    }
    rows.mark_restored();
    rows.visit_fields(*this);
    for (const RunOrder order : {RunOrder::kByHash, RunOrder::kByKey}) {
      size_t count = rows.spilled().runs(order).size();
      (*this)(count);
      for (const std::shared_ptr<Run>& run : rows.spilled().runs(order)) {
        run->visit_fields(*this);
        WEIR_CO_CHECK(run->file().link_as(fmt::format("{}/{}.run", dir_, next_field_)));
      }
    }
    co_return Result<void>();
  }

  Task<Result<void>> load_runs(TableRows* rows, Spiller* spiller) {
    if (spiller == nullptr) co_return fail(ErrorCode::kInvalidArgument, "spilling is disabled");
    TimeSlice slice(env_);
    rows->visit_fields(*this);
    for (const RunOrder order : {RunOrder::kByHash, RunOrder::kByKey}) {
      size_t count = 0;
      (*this)(count);
      for (size_t i = 0; i < count; ++i) {
        auto run = std::make_unique<Run>(order, spiller->space(), 0);
        WEIR_CO_CHECK(run->finish());
        run->visit_fields(*this);
        WEIR_CO_CHECK(run->file().adopt(fmt::format("{}/{}.run", dir_, next_field_)));
        for (size_t block = 0; block < run->blocks(); ++block) {
          WEIR_CO_CHECK(catch_spill_failure([&] { run->read(block, RunAccess::kCached); }));
          if (slice.is_expired()) co_await slice.yield_turn();
        }
        rows->spilled().replace(order, i, std::move(run));
      }
    }
    co_return Result<void>();
  }

  runtime::Environment& env_;
  const CachedJob& job_;
  const std::string dir_;
  bool is_loading_ = false;
  Table fields_{"fields", Table::Order::kHashed};
  size_t next_field_ = 0;
};

}  // namespace

Task<Result<void>> save_spill_cache(runtime::Environment* env, CachedJob job, LogProgress progress, MonoTime deadline) {
  SpillCache cache(*env, job, job.dir + kSavedCacheDir);
  const Result<void> saved = co_await cache.save(std::move(progress), deadline);
  if (!saved) (void)co_await env->disk.remove_all(job.dir + kSavedCacheDir);
  co_return saved;
}

Task<Result<LogProgress>> load_spill_cache(runtime::Environment* env, CachedJob job) {
  const std::string dir = job.dir + kOpenCacheDir;
  WEIR_CO_CHECK(co_await env->disk.remove_all(dir));  // a crash leaves it behind
  WEIR_CO_CHECK(co_await env->disk.rename(job.dir + kSavedCacheDir, dir));
  SpillCache cache(*env, job, dir);
  Result<LogProgress> loaded = co_await cache.load();
  if (!loaded) (void)co_await env->disk.remove_all(dir);
  co_return loaded;
}

}  // namespace weir::streams
