#include "weir/engine/catalog/object_store.h"

#include <ranges>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/engine/catalog/file_edit.h"

namespace weir::engine {
namespace {

constexpr size_t kObjectsFileBytesMax = size_t{64} << 20;
// Larger, because earlier releases wrote files of any size.
constexpr size_t kObjectsReadBytesMax = size_t{1} << 30;

}  // namespace

std::string_view hold_text(SqlHold hold) {
  switch (hold) {
    case SqlHold::kNone: break;
    case SqlHold::kOption: return "SQL is on hold, because weir.sql.hold is set";
    case SqlHold::kStandby: return "SQL is on hold until weir mirror promote, because this cluster is a standby";
    case SqlHold::kSnapshot: return "SQL is on hold until weir recovery finish, because this cluster was started from a snapshot";
    case SqlHold::kUnsupportedMember:
      return "SQL is on hold until the members with a release before 0.5.0 are upgraded or removed";
  }
  return "";
}

bool ObjectStore::update_hold() {
  if (hold_ == context_.hold()) return false;
  hold_ = context_.hold();
  context_.env.log.info("{}", hold_ == SqlHold::kNone ? "SQL is no longer on hold" : hold_reason());
  changed_jobs_.merge(changed_jobs({}, objects_));
  return true;
}

Task<Result<bool>> ObjectStore::open() {
  update_hold();
  runtime::Disk& disk = context_.env.disk;
  const Result<runtime::DirEntry> existing = co_await disk.stat(context_.options.dir);
  if (!existing && existing.error().code() == ErrorCode::kNotFound) co_return false;
  WEIR_CO_CHECK(co_await lock_directory());
  const Result<Bytes> bytes = co_await runtime::read_file(disk, path(), kObjectsReadBytesMax);
  if (!bytes && bytes.error().code() == ErrorCode::kNotFound) co_return true;
  if (!bytes) co_return fail(bytes.error());
  if (is_catalog_copy(as_text(*bytes))) {
    catalog_copy_ = as_text(*bytes);
    co_return true;
  }
  Result<ObjectsFile> file = parse_objects_file(as_text(*bytes));
  if (!file) co_return fail(file.error().within(path()));
  if (apply_crashes(context_.options.crashed, *file)) {
    // Stored before anything is planned, in case planning crashes too. If the write fails, the pause still applies to this run.
    const Result<void> stored = co_await runtime::write_file_atomically(disk, path(), to_bytes(text_of(*file)));
    if (!stored) context_.env.log.warning("cannot store the pause of crashed objects: {}", stored.error().describe());
  }
  objects_ = Objects::of(std::move(*file));
  ++version_;
  co_return true;
}

Task<Result<void>> ObjectStore::lock_directory() {
  WEIR_CO_CHECK(co_await directory_turn_.acquire(context_.env.executor));
  const runtime::HeldPermit turn(directory_turn_);
  if (lock_ != nullptr) co_return Result<void>();
  WEIR_CO_CHECK(co_await context_.env.disk.create_directories(context_.options.dir));
  WEIR_CO_TRY(lock_, co_await context_.env.disk.lock(context_.options.dir + "/.lock"));
  co_return Result<void>();
}

Result<void> ObjectStore::check_size(const ObjectsFile& next) {
  const size_t bytes = text_of(next, &entry_texts_).size();
  if (bytes <= kObjectsFileBytesMax || bytes <= text_of(objects_.file).size()) return {};
  return fail(
      SqlState::kProgramLimitExceeded,
      fmt::format("the statements of all objects would exceed {} MiB; drop some objects first", kObjectsFileBytesMax >> 20));
}

Task<Result<void>> ObjectStore::write_catalog_copy(std::string text) {
  WEIR_CO_CHECK(co_await lock_directory());
  co_return co_await runtime::write_file_atomically(context_.env.disk, path(), to_bytes(text));
}

Task<Result<void>> ObjectStore::commit(Objects next) {
  WEIR_CO_CHECK(co_await runtime::write_file_atomically(context_.env.disk, path(), to_bytes(text_of(next.file, &entry_texts_))));
  replace(std::move(next));
  co_return Result<void>();
}

std::string ObjectStore::pause_reason(const ObjectEntry& source) const {
  const auto denied = unauthorized_.find(source.name);
  return source.pause                    ? source.pause->reason
         : denied != unauthorized_.end() ? denied->second.message()
         : hold_ != SqlHold::kNone       ? "paused: " + std::string(hold_reason())
                                         : "";
}

void ObjectStore::set_unauthorized(Unauthorized unauthorized) {
  for (const auto& [name, reason] : unauthorized) {
    if (!unauthorized_.contains(name)) context_.env.log.warning("{}: {}", name, reason.message());
  }
  for (const ObjectEntry& entry : objects_.file.objects) {
    if (entry.job != 0 && (unauthorized.contains(entry.name) || unauthorized_.contains(entry.name)))
      changed_jobs_.insert({entry.job, entry.serving_job()});
  }
  for (const ObjectEntry& saved : objects_.file.saved) {
    if (unauthorized.contains(saved.name) || unauthorized_.contains(saved.name)) changed_jobs_.insert(saved.job);
  }
  unauthorized_ = std::move(unauthorized);
  context_.owner_check.unauthorized = {std::from_range, unauthorized_ | std::views::keys};
}

void ObjectStore::replace(Objects next) {
  WEIR_ASSERT(ddl_lock_.available() == 0);
  changed_jobs_.merge(changed_jobs(objects_, next));
  objects_ = std::move(next);
  ++version_;
}

}  // namespace weir::engine
