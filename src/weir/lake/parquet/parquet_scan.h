// Reads a Parquet file from a store, one batch at a time.
//
// Shard: runs on the environment's shard. Pages are decoded through Offload.
//
// Errors: those of the store, and those of ParquetReader after the URL of the file.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "weir/lake/parquet/parquet_reader.h"
#include "weir/runtime/environment.h"
#include "weir/s3/object_store.h"

namespace weir::lake {

class ParquetScan {
 public:
  // `store` outlives the scan.
  ParquetScan(const runtime::Environment& env, s3::ObjectStore& store, std::string key, int64_t file_bytes,
              ParquetProjection projection)
      : env_(env), store_(store), key_(std::move(key)), reader_(file_bytes, std::move(projection)) {}

  // Nullopt at the end of the file.
  runtime::Task<Result<std::optional<columnar::Batch>>> next();
  size_t memory_bytes() const { return memory_bytes_; }

 private:
  runtime::Environment env_;
  s3::ObjectStore& store_;
  std::string key_;
  ParquetReader reader_;
  size_t memory_bytes_ = 0;  // a copy, because another thread may be using reader_
};

}  // namespace weir::lake
