// The names of the files that Weir writes to a table. Pure.
//
// Format: "VERSION-SNAPSHOT_ID-SUFFIX", from the commit that added the file. In a shared table, the table's UUID comes first,
// because a catalog can give a new table the location of one that was renamed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/lake/iceberg/table_metadata.h"

namespace weir::lake {

// "v12.metadata.json", and the reverse.
std::string metadata_file_name(int64_t version);
std::optional<int64_t> metadata_file_version(std::string_view name);

// Prefixes, such as "00000000", that cover the files of all attempts to commit the versions from `first` to `last`.
std::vector<std::string> version_prefixes(int64_t first, int64_t last);

struct FileOrigin {
  int64_t version = 0;
  int64_t snapshot_id = 0;
};
enum class FileKind : uint8_t { kData, kDeletes, kManifest, kManifestList };

// What precedes the version in the names of this table.
std::string file_name_prefix(const TableMetadata& metadata);
// "data/0000000012-5d0c61a7e3b2f948-00000.parquet". `number` counts the files of one kind and origin.
std::string file_key(const TableMetadata& metadata, const FileOrigin& origin, FileKind kind, int64_t number);
// Nullopt unless Weir would give this name, after the prefix, to a file or to its temporary file.
std::optional<FileOrigin> file_origin(std::string_view name);

std::string_view base_name(std::string_view path);
// Whether Weir wrote the file at `path`, possibly before the table was registered in a catalog.
bool is_own_file(const TableMetadata& metadata, std::string_view path);
// The key of `path` in the store of `location`. Errors: kUnsupportedFeature if it is elsewhere.
Result<std::string> key_below(std::string_view location, std::string_view path);

}  // namespace weir::lake
