// The metadata file of an Iceberg table (format version 2), as far as Weir writes it, and the names of the table's files. Pure.
//
// Invariants:
// - Each version of the metadata adds one snapshot, whose sequence number is that version.
// - The snapshots have consecutive versions, and there is at least one. The last schema is the current one.
// - The name of every data file, manifest and manifest list begins with the version and the ID of the snapshot that added it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/columnar/batch.h"
#include "weir/lake/parquet_file.h"

namespace weir::lake {

using Properties = std::map<std::string, std::string>;

// The name and the ID of the only partition field that a table may have.
inline constexpr std::string_view kPartitionFieldName = "_day";
inline constexpr int kPartitionFieldId = 1000;

struct TableColumn {
  int64_t id = 0;  // the elements of a list have the next ID
  std::string name;
  std::string type;  // of the elements, in a list
  bool is_list = false;
  friend bool operator==(const TableColumn&, const TableColumn&) = default;
};

struct TableSchema {
  int64_t id = 0;
  std::vector<TableColumn> columns;
};

struct Totals {
  int64_t files = 0;
  int64_t rows = 0;
  int64_t bytes = 0;
};

struct Snapshot {
  int64_t version = 0;
  int64_t id = 0;
  int64_t parent_id = 0;  // 0 if there is none
  TimestampMs time = 0;
  int64_t schema_id = 0;
  bool is_overwrite = false;  // it has none of the files of earlier snapshots
  Totals added;
  Totals total;
};

struct TableMetadata {
  std::string uuid;
  std::string location;  // a URL without a trailing slash
  int64_t last_column_id = 0;
  int64_t partition_column_id = 0;  // the table is partitioned by the day of this column; 0 if it is not partitioned
  std::vector<TableSchema> schemas;
  std::vector<Snapshot> snapshots;
  Properties properties;
};

std::string metadata_json(const TableMetadata& metadata);
std::string schema_json(const TableSchema& schema);
// The array of partition fields.
std::string partition_fields_json(const TableMetadata& metadata);

// Parses the file of `version`. Errors: kUnsupportedFeature if another program wrote it; kMalformedFile.
Result<TableMetadata> parse_metadata(std::string_view json, int64_t version);

// Adds a schema if `schema` has new or wider columns, and returns the columns of the data files. Columns are matched by name, and
// those that `schema` lacks remain. Errors: kDatatypeMismatch if Iceberg does not allow the change of a type.
Result<std::vector<FileColumn>> evolve_schema(TableMetadata& metadata, const columnar::Schema& schema);

// "v12.metadata.json", and the reverse.
std::string metadata_file_name(int64_t version);
std::optional<int64_t> metadata_file_version(std::string_view name);

// Prefixes, such as "00000000", that cover the files of all attempts to commit the versions from `first` to `last`.
std::vector<std::string> version_prefixes(int64_t first, int64_t last);
// "0000000012-5d0c61a7e3b2f948-" and `suffix`.
std::string snapshot_file_name(const Snapshot& snapshot, std::string_view suffix);
std::string manifest_list_name(const Snapshot& snapshot);

struct FileOrigin {
  int64_t version = 0;
  int64_t snapshot_id = 0;
};
// Nullopt unless Weir would give this name to a data file, a manifest, a manifest list or one of their temporary files.
std::optional<FileOrigin> file_origin(std::string_view name);

}  // namespace weir::lake
