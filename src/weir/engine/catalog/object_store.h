// The engine's directory and the objects that are stored in it.
//
// Owner: Engine, on its shard.
//
// Invariants:
// - objects() always equals the content of the file `objects`, which is replaced by a rename. Once the objects are shared
//   (failover/failover.h), the file is a copy of the shared catalog instead.
// - The directory is created with the first object.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "weir/engine/catalog/objects.h"
#include "weir/engine/context.h"
#include "weir/runtime/semaphore.h"

namespace weir::engine {

// Objects whose owners lack a permission, with the reason.
using Unauthorized = std::map<std::string, Error, std::less<>>;

// The reason for users, with the remedy. Empty for kNone.
std::string_view hold_text(SqlHold hold);

class ObjectStore {
 public:
  explicit ObjectStore(EngineContext& context) : context_(context) {}

  // Locks the directory and loads the objects, pausing those of EngineOptions::crashed. Returns false if the directory does not
  // exist. Errors: kLocked, kDiskError, kMalformedFile.
  Task<Result<bool>> open();
  // Creates the directory if necessary, and locks it. Errors: kLocked. Also propagates disk errors.
  Task<Result<void>> lock_directory();
  // Errors: 54000 if the file would grow beyond its limit.
  Result<void> check_size(const ObjectsFile& next);
  // Stores `next` and makes it current. After an error the objects are unchanged.
  Task<Result<void>> commit(Objects next);

  // The content of the file, if open() has found a copy of a shared catalog; objects() is empty then. Otherwise empty.
  std::string take_catalog_copy() { return std::move(catalog_copy_); }
  Task<Result<void>> write_catalog_copy(std::string text);
  // Makes `next` current without storing it.
  void replace(Objects next);
  // Why the objects are not in the shared catalog although they should be; otherwise empty.
  const std::string& import_problem() const { return import_problem_; }
  void set_import_problem(std::string problem) { import_problem_ = std::move(problem); }
  const Unauthorized& unauthorized() const { return unauthorized_; }
  // Logs the objects that were authorized until now.
  void set_unauthorized(Unauthorized unauthorized);
  // Why nothing may run or change, as of the last update_hold(); otherwise empty.
  std::string_view hold_reason() const { return hold_text(hold_); }
  // Adopts EngineContext::hold(). Returns whether it has changed, which counts as a change of all jobs.
  bool update_hold();
  // The jobs whose objects have changed, or have lost or regained a permission, since the last call.
  JobIds take_changed_jobs() { return std::exchange(changed_jobs_, {}); }
  // Why a source with a connector must not run; otherwise empty.
  std::string pause_reason(const ObjectEntry& source) const;
  // The objects change only under this lock.
  runtime::Semaphore& ddl_lock() { return ddl_lock_; }

  // References into the result are valid until the next commit(): do not keep them across a co_await.
  const Objects& objects() const { return objects_; }
  // Increases with each change of objects(). Any thread may call it.
  uint64_t version() const { return version_; }

 private:
  std::string path() const { return context_.options.dir + "/objects"; }

  EngineContext& context_;
  std::unique_ptr<runtime::FileLock> lock_;
  runtime::Semaphore directory_turn_{1};  // for lock_directory()
  runtime::Semaphore ddl_lock_{1};
  Objects objects_;
  std::atomic<uint64_t> version_ = 1;
  Unauthorized unauthorized_;
  SqlHold hold_ = SqlHold::kNone;
  JobIds changed_jobs_;
  EntryTexts entry_texts_;
  std::string catalog_copy_;
  std::string import_problem_;
};

}  // namespace weir::engine
