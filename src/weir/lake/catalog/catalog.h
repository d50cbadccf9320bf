// Holds the current metadata of one table, and replaces it atomically.
//
// Owner: Table.
//
// Errors: those of the store and of RestCatalog.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "weir/lake/catalog/rest_catalog.h"
#include "weir/lake/iceberg/table_metadata.h"

namespace weir::lake {

class Catalog {
 public:
  virtual ~Catalog() = default;

  // The table, for messages.
  virtual std::string name() const = 0;
  // See TableMetadata::is_shared.
  virtual bool is_shared() const = 0;
  // That of a shared table exists once load() has found the table.
  virtual s3::ObjectStore& store() = 0;

  // Nullopt if the table does not exist. Changes nothing.
  virtual runtime::Task<Result<std::optional<TableMetadata>>> load() = 0;
  // Creates a shared table, without a snapshot. Any other table is created by its first commit.
  virtual runtime::Task<Result<void>> create(const TableMetadata* metadata) { co_return Result<void>(); }

  // Precedes a commit, and detects the changes that commit() cannot.
  virtual runtime::Task<Result<void>> check_unchanged(const TableMetadata* base) { co_return Result<void>(); }
  // Replaces `base` with `next`, which has one new snapshot, and returns the current metadata. After any error, the commit may
  // have taken effect. Errors: kUnavailable if the table has changed.
  virtual runtime::Task<Result<TableMetadata>> commit(const TableMetadata* base, const TableMetadata* next) = 0;

  // These follow a commit, and may be repeated. The first makes it visible to all readers.
  virtual runtime::Task<Result<void>> publish(const TableMetadata* current) { co_return Result<void>(); }
  virtual runtime::Task<Result<bool>> is_published(const TableMetadata* current) { co_return true; }
  // Follows publish().
  virtual runtime::Task<Result<void>> remove_obsolete_files(const TableMetadata* current, bool follows_failure) {
    co_return Result<void>();
  }

  Error changed_error() const { return {ErrorCode::kUnavailable, "table " + name() + " was changed by another writer"}; }
};

// A commit creates the next metadata file, vN.metadata.json, unless it exists. Errors of load(): kUnsupportedFeature if another
// program has written to the location; kInvalidConfig if the table was moved; kMalformedFile.
std::unique_ptr<Catalog> make_file_catalog(std::unique_ptr<s3::ObjectStore> store);
// `location` is for a new table. If it is empty, the service chooses one.
std::unique_ptr<Catalog> make_shared_catalog(std::unique_ptr<RestCatalog> service, std::string location);

}  // namespace weir::lake
