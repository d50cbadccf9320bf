// Files in a local directory or below a prefix of an S3 bucket: a lake table, or tiered storage. Keys are relative, as in
// "a/b/NAME".
//
// Shard: runs on the environment's shard. Calls may overlap.
//
// Invariants: a file becomes visible only when it is complete, and is durable when the call has succeeded. After an error it may
// or may not exist.
//
// Errors: those of runtime::Disk or Client.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/runtime/task.h"

namespace weir::runtime {
struct Environment;
class StopToken;
}  // namespace weir::runtime

namespace weir::s3 {

class Client;

struct VersionedObject {
  std::string content;
  std::string version;  // equal contents may have equal versions
};

class ObjectSource {
 public:
  // Precedes each pass. All passes must return the same bytes.
  virtual void rewind() = 0;
  // About 1 MiB; empty at the end. An error ends the upload.
  virtual runtime::Task<Result<SharedBytes>> next() = 0;

 protected:
  ~ObjectSource() = default;
};

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;

  // The URL of the store, without a trailing slash.
  virtual std::string location() const = 0;
  // Errors: kNotFound.
  virtual runtime::Task<Result<std::string>> get(std::string key) = 0;
  // Returns fewer than `bytes`, which is positive, only at the end of the file. Errors: kNotFound.
  virtual runtime::Task<Result<std::string>> get_range(std::string key, int64_t offset, int64_t bytes) = 0;
  // Like get_range(), without copies.
  virtual runtime::Task<Result<SharedBytes>> read(std::string key, int64_t offset, int64_t bytes) = 0;
  // The version that is returned is durable. Errors: kNotFound.
  virtual runtime::Task<Result<VersionedObject>> get_versioned(std::string key) = 0;
  // The sorted names of the files and directories in `directory` ("" or "a/b/") that begin with `prefix`. Empty if the directory
  // does not exist. A local directory also has the files of unfinished writes, named NAME.*.
  virtual runtime::Task<Result<std::vector<std::string>>> list(std::string directory, std::string prefix) = 0;

  // For lake tables only: must succeed before the first change. Errors: kUnsupportedFeature if create() would not be atomic.
  virtual runtime::Task<Result<void>> prepare() = 0;
  virtual runtime::Task<Result<void>> put(std::string key, std::string content) = 0;
  // Of several calls for one key, from any process, at most one succeeds. Errors: kAlreadyExists.
  virtual runtime::Task<Result<void>> create(std::string key, std::string content) = 0;
  // Writes `content` if the file has `version`, or does not exist and `version` is empty. Returns the new version. Competing
  // writers must have different contents. MinIO accepts any version for a missing file.
  //
  // Errors: kAlreadyExists for any conflict. `content` may then have been written, and replaced by another writer.
  virtual runtime::Task<Result<std::string>> replace(std::string key, std::string content, std::string version) = 0;
  // Like put(), in bounded memory. A directory makes one pass over `source`; S3 makes one for the checksum and one per attempt.
  virtual runtime::Task<Result<void>> upload(std::string key, ObjectSource& source) = 0;
  // Succeeds if the file does not exist. After a power failure, a local file may reappear.
  virtual runtime::Task<Result<void>> remove(std::string key) = 0;

  // Verifies that replace() detects conflicts. No other process may use `key`, which is removed. Errors: kUnsupportedFeature.
  runtime::Task<Result<void>> probe(std::string key);
};

struct Location {
  std::string bucket;  // empty for a directory
  std::string path;    // the directory, or the prefix for make_s3_store()
};

inline constexpr char kExpectedLocation[] = "expected s3://BUCKET/PREFIX or file:///DIRECTORY";

// `url` has no trailing slash and no escapes. Hadoop's spellings, such as s3a://, are accepted. Errors: kInvalidConfig.
Result<Location> parse_location(std::string_view url);

// A store with a `catalog_location` returns it as its location, and need not support create().
//
// `path` is absolute and has no trailing slash. The services of `env` outlive the store.
std::unique_ptr<ObjectStore> make_directory_store(const runtime::Environment& env, std::string path,
                                                  std::string catalog_location = {});
// For a directory that may hang; see runtime/isolated_disk.h. Not for lake tables.
std::unique_ptr<ObjectStore> make_isolated_directory_store(const runtime::Environment& env, std::string path,
                                                           const runtime::StopToken& stop);
// `prefix` is empty or ends in a slash.
std::unique_ptr<ObjectStore> make_s3_store(std::unique_ptr<Client> client, std::string prefix, std::string catalog_location = {});

}  // namespace weir::s3
