#include "weir/engine/failover/directory_import.h"

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/failover/catalog_merge.h"
#include "weir/engine/failover/failover.h"

namespace weir::engine {
namespace {

constexpr Duration kImportReadTimeMax = 3s;
constexpr Duration kImportWriteTimeMax = 10s;
constexpr Duration kImportRetryInterval = 5s;
constexpr Duration kStoppedImportRetryInterval = 500ms;
constexpr size_t kGroupFileBytesMax = 4096;

}  // namespace

Task<Result<void>> DirectoryImport::open() {
  WEIR_CO_TRY(const bool exists, co_await store_.open());
  const std::string shared = store_.take_catalog_copy();
  const std::string path = context_.options.dir + "/objects";
  WEIR_CO_CHECK(co_await check_group(!shared.empty()));
  if (is_import_marker(shared)) {
    Result<ObjectsFile> file = parse_import_marker(shared);
    if (!file) co_return fail(file.error().within(path));
    apply_crashes(context_.options.crashed, *file);
    store_.replace(Objects::of(std::move(*file)));
    has_marker_ = true;
  } else if (!shared.empty()) {
    Result<CatalogState> catalog = parse_catalog(shared);
    if (!catalog) co_return fail(catalog.error().within(path));
    failover_.catalog().start_from(std::move(*catalog));
    // The copy may be much older than the catalog.
    (void)co_await failover_.catalog().sync(context_.patience(kImportReadTimeMax));
    co_await switch_to_shared();
    co_return Result<void>();
  }
  if (!is_due()) co_return exists ? co_await start_local(/*defers_large_jobs=*/true) : Result<void>();
  // An import takes a missing directory for a lost disk, but weir tier restore creates none.
  for (const ObjectEntry& entry : store_.objects().file.objects) {
    if (entry.has_lost_state && !has_marker_)
      WEIR_CO_CHECK(co_await context_.env.disk.create_directories(local_.jobs().job_dir(entry.job)));
  }
  // So that the first request does not see an empty catalog.
  if (store_.objects().file.is_empty()) (void)co_await failover_.catalog().sync(context_.patience(kImportReadTimeMax));
  co_await local_.stop();
  co_await attempt(context_.stop.token());
  co_return Result<void>();
}

// The file `group` names the group of a shared directory. That of a node has none.
Task<Result<void>> DirectoryImport::check_group(bool is_shared) {
  const EngineOptions& options = context_.options;
  if (!is_shared && options.group.empty()) co_return Result<void>();
  WEIR_CO_CHECK(co_await store_.lock_directory());
  const std::string path = options.dir + "/group";
  const Result<Bytes> bytes = co_await runtime::read_file(context_.env.disk, path, kGroupFileBytesMax);
  if (!bytes && bytes.error().code() != ErrorCode::kNotFound) co_return fail(bytes.error());
  const std::string group(bytes ? as_text(*bytes) : "");
  if (group == options.group && (!group.empty() || options.membership)) co_return Result<void>();
  if (!is_shared) co_return co_await runtime::write_file_atomically(context_.env.disk, path, to_bytes(options.group));
  co_return fail(SqlState::kObjectNotInPrerequisiteState,
                 group.empty()
                     ? fmt::format("directory {} belongs to a node of a Weir cluster; use another directory", options.dir)
                     : fmt::format("directory {0} belongs to group \"{1}\"; use weir sql run --group {1}, or another "
                                   "directory",
                                   options.dir, group));
}

bool DirectoryImport::is_due() const {
  const EngineOptions& options = context_.options;
  if (failover_.is_active()) return false;
  return has_marker_ || local_.is_stopped() || !options.group.empty() ||
         (options.membership && options.membership->shares_objects && context_.hold() != SqlHold::kUnsupportedMember);
}

DirectoryObjects DirectoryImport::directory() const {
  const std::string& member = failover_.member();
  const std::string& id = context_.options.directory_id;
  return {store_.objects(), member, id.empty() ? member : id, context_.options.group.empty()};
}

Task<void> DirectoryImport::maintain(runtime::StopToken stop) {
  if (!is_due())
    store_.set_import_problem("");
  else if (context_.env.executor.now() >= next_attempt_)
    co_await attempt(std::move(stop));
  if (failover_.is_active() && may_have_logs_) co_await remove_copied_logs();
}

Task<void> DirectoryImport::before_change() {
  if (is_due()) co_await attempt(context_.stop.token());
  next_attempt_ = {};  // the change may resolve a conflict
}

Task<void> DirectoryImport::attempt(runtime::StopToken stop) {
  bool is_absent = false;
  Result<void> merged;
  if (!store_.objects().file.is_empty()) merged = co_await merge(&is_absent, stop);
  if (merged) {
    co_await local_.stop();
    store_.set_import_problem("");
    co_return co_await switch_to_shared();
  }
  if (stop.stop_requested()) co_return;
  std::string problem = merged.error().message();
  if (merged.error().sql_state() != SqlState::kDuplicateTable)
    problem = fmt::format("cannot import into topic {}: {}", failover_.names().catalog(), merged.error().describe());
  if (is_absent) {
    const Result<void> resumed = co_await resume();
    if (!resumed) problem += "; " + resumed.error().describe();
  }
  problem += local_.is_stopped() ? " (its jobs are stopped until the catalog is available)"
                                 : " (its jobs run only here, without failover)";
  if (problem != store_.import_problem())
    context_.env.log.warning("the objects in {} are not in the shared catalog: {}", context_.options.dir, problem);
  store_.set_import_problem(std::move(problem));
  next_attempt_ = context_.env.executor.now() + (local_.is_stopped() ? kStoppedImportRetryInterval : kImportRetryInterval);
}

Task<Result<void>> DirectoryImport::merge(bool* is_absent, runtime::StopToken stop) {
  runtime::Environment& env = context_.env;
  SharedCatalog& catalog = failover_.catalog();
  const auto within = [&](Duration time) { return client::Patience{Deadline::at(env.executor.now() + time), stop}; };
  const DirectoryObjects objects = directory();
  WEIR_CO_CHECK(co_await catalog.sync(within(kImportReadTimeMax)));
  if (catalog.failure()) co_return fail(*catalog.failure());
  if (!is_imported(objects, catalog.latest())) {
    *is_absent = !has_marker_;
    CatalogState trial = catalog.latest();
    if (!has_marker_) WEIR_CO_CHECK(merge_directory(objects, trial));
    // An empty change shows that the topic accepts writes before any job is stopped, and voids a merge that is still in flight.
    const auto touch = [&](CatalogState& state) -> Result<bool> {
      if (state.revision == 0) state.objects_revision = static_cast<uint64_t>(env.clock.wall_ms());  // as in Failover::commit()
      return true;
    };
    WEIR_CO_CHECK(co_await catalog.update(touch, within(kImportWriteTimeMax)));
  }
  if (is_imported(objects, catalog.latest())) {
    if (has_marker_) co_return Result<void>();
    const std::string path = context_.options.dir + "/objects.discarded";
    env.log.warning("the objects in {} were imported into the shared catalog before, so their state is discarded; see {}",
                    context_.options.dir, path);
    // A full disk must not keep the member from joining the others.
    (void)co_await runtime::write_file_atomically(env.disk, path, to_bytes(text_of(store_.objects().file)));
    (void)co_await write_marker();
    co_return Result<void>();
  }
  *is_absent = true;
  WEIR_CO_CHECK(co_await write_marker());
  co_await local_.stop();
  const auto add = [&](CatalogState& state) -> Result<bool> {
    WEIR_ASSERT(has_marker_ && local_.is_stopped() && local_.jobs().jobs().empty());
    if (is_imported(objects, state)) return false;
    WEIR_CHECK(merge_directory(objects, state));
    return true;
  };
  const Result<void> added = co_await catalog.update(add, within(kImportWriteTimeMax));
  *is_absent = !added && added.error().sql_state() == SqlState::kDuplicateTable;
  if (added) env.log.info("imported {} SQL objects into the shared catalog", store_.objects().file.objects.size());
  co_return added;
}

Task<Result<void>> DirectoryImport::write_marker() {
  has_marker_ = true;  // also after an error, which may follow the rename
  return store_.write_catalog_copy(import_marker(store_.objects().file));
}

Task<Result<void>> DirectoryImport::start_local(bool defers_large_jobs) {
  WEIR_ASSERT(current_ == &local_ && !has_marker_);
  return local_.start(defers_large_jobs);
}

Task<void> DirectoryImport::switch_to_shared() {
  WEIR_ASSERT(current_ == &local_ && local_.jobs().jobs().empty());
  current_ = &shared_;
  co_await failover_.activate();
}

Task<Result<void>> DirectoryImport::resume() {
  if (!local_.is_stopped() && !has_marker_) co_return Result<void>();
  Objects next = store_.objects();
  std::vector<std::string> duplicates;
  if (local_.is_stopped()) duplicates = duplicated_outputs(directory(), failover_.catalog().latest());
  for (const std::string& name : duplicates) {
    if (next.entry(name)->has_dropped_input()) continue;
    next.entry(name)->pause = Pause{Pause::Cause::kUser,
                                    "paused: an object of the shared catalog has the same name and output; drop this one, or "
                                    "rename and resume it"};
    next.entry(name)->pause->awaits_choice = true;
  }
  if (has_marker_ || !duplicates.empty()) WEIR_CO_CHECK(co_await store_.commit(std::move(next)));
  has_marker_ = false;
  co_return local_.is_stopped() ? co_await start_local() : Result<void>();
}

Task<void> DirectoryImport::remove_copied_logs() {
  const CatalogState& catalog = failover_.catalog().latest();
  if (std::exchange(cleaned_revision_, catalog.revision) == catalog.revision) co_return;
  WEIR_ASSERT(current_ == &shared_ && catalog.revision > 0);
  // Those of any member, because the name of this one may have changed.
  std::set<std::string> needed;
  for (const auto& [id, record] : catalog.jobs) {
    if (record.seed.directory_job != 0) needed.insert(local_.jobs().job_dir(record.seed.directory_job));
  }
  const Result<std::vector<runtime::DirEntry>> entries = co_await context_.env.disk.list(context_.options.dir);
  if (!entries) co_return;
  may_have_logs_ = false;
  for (const runtime::DirEntry& entry : *entries) {
    if (!entry.is_directory || !entry.name.starts_with("job-")) continue;
    const std::string path = context_.options.dir + "/" + entry.name;
    Result<void> removed;
    if (!needed.contains(path)) removed = co_await context_.env.disk.remove_all(path);
    if (!removed) context_.env.log.warning("cannot remove an imported log: {}", removed.error().describe());
    may_have_logs_ = may_have_logs_ || needed.contains(path);
  }
}

}  // namespace weir::engine
