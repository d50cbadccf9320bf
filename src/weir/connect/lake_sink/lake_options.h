// The options of a lake sink, and the store that they name (docs/lake.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "weir/base/error.h"
#include "weir/columnar/batch.h"
#include "weir/connect/lake_sink/catalog_options.h"
#include "weir/connect/lake_sink/s3_options.h"
#include "weir/runtime/stop.h"
#include "weir/s3/object_store.h"

namespace weir::connect {

class Context;
class Options;

// What a new sink does with a table that it cannot continue.
enum class IfExists : uint8_t { kError, kAppend, kReplace };

struct LakeOptions {
  std::string bucket;  // empty for a directory
  std::string path;    // the directory, or the prefix in the bucket with a trailing slash
  std::string url;     // without a trailing slash; with a catalog, the location of a new table, or empty
  std::optional<CatalogOptions> catalog;
  IfExists if_exists = IfExists::kError;
  std::optional<size_t> partition_column;
  S3Options s3;
};

// Performs no I/O. Errors: those of Options.
Result<LakeOptions> read_lake_options(Options& options, const columnar::Schema& schema);

// For a table without a catalog. `stop` cancels the requests of the store. Errors: those of Context; kInvalidConfig.
runtime::Task<Result<std::unique_ptr<s3::ObjectStore>>> open_lake_store(Context& context, LakeOptions options,
                                                                        runtime::StopToken stop);

}  // namespace weir::connect
