// The engine's directory and the objects that are stored in it.
//
// Owner: Engine, on its shard.
//
// Invariants:
// - objects() always equals the content of the file `objects`. The file is replaced by a rename.
// - The directory is created with the first object.
#pragma once

#include <memory>
#include <string>

#include "weir/engine/context.h"
#include "weir/engine/objects.h"

namespace weir::engine {

class ObjectStore {
 public:
  explicit ObjectStore(EngineContext& context) : context_(context) {}

  // Locks the directory and loads the objects, pausing those of EngineOptions::crashed. Returns false if the directory does not
  // exist. Errors: kLocked, kDiskError, kMalformedFile.
  Task<Result<bool>> open();
  // Creates the directory if necessary, and locks it. Errors: kLocked. Also propagates disk errors.
  Task<Result<void>> lock_directory();
  // Errors: 54000 if the file would grow beyond its limit.
  Result<void> check_size(const ObjectsFile& next) const;
  // Stores `next` and makes it current. After an error the objects are unchanged.
  Task<Result<void>> commit(Objects next);

  // References into the result are valid until the next commit(): do not keep them across a co_await.
  const Objects& objects() const { return objects_; }

 private:
  std::string path() const { return context_.options.dir + "/objects"; }

  EngineContext& context_;
  std::unique_ptr<runtime::FileLock> lock_;
  Objects objects_;
};

}  // namespace weir::engine
