// One table in an Iceberg REST catalog. Requests and responses are the JSON bodies of Iceberg's OpenAPI specification.
//
// Shard: runs on the environment's shard.
//
// Invariants: a commit is sent again only if the catalog has rejected its login or throttled it.
//
// Errors: kPermissionDenied; kInvalidConfig if the catalog rejects the request as invalid; kUnavailable or an error of
// http::Client if it may succeed later; kMalformedFrame; kCancelled.
#pragma once

#include <memory>
#include <string>

#include "weir/s3/object_store.h"

namespace weir::lake {

// A requirement of the commit failed. A proxy that repeats a successful commit causes this too.
inline constexpr ErrorCode kCommitConflict = ErrorCode::kAlreadyExists;
// The commit may have taken effect, or may still do so.
inline constexpr ErrorCode kCommitOutcomeUnknown = ErrorCode::kRequestTimedOut;

class RestCatalog {
 public:
  virtual ~RestCatalog() = default;

  // "orders", and "shop.orders".
  virtual std::string table_name() const = 0;
  virtual std::string qualified_name() const = 0;

  // Creates the namespace of the table and its parents, unless they exist.
  virtual runtime::Task<Result<void>> create_namespace() = 0;
  // Takes a CreateTableRequest and returns a LoadTableResult. Errors: kNotFound (the namespace); kAlreadyExists, also if an
  // earlier attempt of this call created the table.
  virtual runtime::Task<Result<std::string>> create_table(std::string body) = 0;
  // Returns a LoadTableResult, which can contain secrets. Errors: kNotFound (the table or its namespace).
  virtual runtime::Task<Result<std::string>> load_table() = 0;
  // Takes a CommitTableRequest and returns a CommitTableResponse. Errors: kNotFound, kCommitConflict, kCommitOutcomeUnknown.
  // The outcome is also unknown after kCancelled.
  virtual runtime::Task<Result<std::string>> commit_table(std::string body) = 0;

  // Opens the files below `location` (file:, s3:, s3a: or s3n:), with the settings and credentials that create_table() or
  // load_table() has received. The store renews the credentials, may outlive this object, and does not support create().
  virtual runtime::Task<Result<std::unique_ptr<s3::ObjectStore>>> open_store(std::string location) = 0;
};

}  // namespace weir::lake
