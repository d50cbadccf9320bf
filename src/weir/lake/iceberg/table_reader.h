// Reads the files of a table by the paths that its metadata has.
//
// Shard: runs on the environment's shard. Files are decoded through Offload.
//
// Errors: those of the store and of the formats; kCancelled. A missing file is kUnavailable, because another writer may just have
// expired its snapshot.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "weir/lake/catalog/catalog.h"
#include "weir/lake/iceberg/manifest.h"
#include "weir/lake/parquet/parquet_reader.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"

namespace weir::lake {

// The state of reading one file.
struct FileCursor {
  TableFile file;
  ParquetProjection projection;
  columnar::Batch batch = {};
  int64_t position = 0;  // of the first row of `batch`
  std::unique_ptr<ParquetReader> reader = {};
};

class TableReader {
 public:
  // `catalog` outlives the reader.
  TableReader(const runtime::Environment& env, Catalog& catalog, runtime::StopToken stop)
      : env_(env), catalog_(catalog), stop_(std::move(stop)) {}

  runtime::Task<Result<std::vector<Manifest>>> manifests(const Snapshot* snapshot);
  runtime::Task<Result<std::vector<ManifestEntry>>> entries(const Manifest* manifest);
  // Moves the cursor to the next batch. Returns false at the end of the file.
  runtime::Task<Result<bool>> advance(FileCursor* cursor);

  // The keys of the files that Weir wrote for this table, and that none of its snapshots uses or can come to use. Reads all
  // manifests.
  runtime::Task<Result<std::vector<std::string>>> find_unused_files(const TableMetadata* metadata);

 private:
  runtime::Task<Result<std::string>> read(std::string path);
  // Fetches the bytes that `reader` asks for. Returns nullopt at the end of the file.
  runtime::Task<Result<std::optional<columnar::Batch>>> read_batch(ParquetReader* reader, std::string path);

  runtime::Environment env_;
  Catalog& catalog_;
  runtime::StopToken stop_;
};

}  // namespace weir::lake
