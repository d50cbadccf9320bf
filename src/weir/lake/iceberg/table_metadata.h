// The metadata of an Iceberg table (format version 2), as far as Weir uses it. Pure.
//
// Invariants:
// - The last schema is the current one. The snapshots are in the order of their sequence numbers.
// - Unless the table is shared, each version adds one snapshot, whose sequence number is that version. The snapshots then have
//   consecutive numbers, and there is at least one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/ids.h"

namespace weir::lake {

using Properties = std::map<std::string, std::string>;

// The name and the ID of the partition field in a table that Weir creates.
inline constexpr std::string_view kPartitionFieldName = "_day";
inline constexpr int kPartitionFieldId = 1000;
// A table that is not shared keeps at most this many metadata files.
inline constexpr int64_t kMetadataFilesMax = 100;

struct TableColumn {
  int64_t id = 0;
  std::string name;
  std::string type;        // of the elements, in a list; JSON for any other nested type
  int64_t element_id = 0;  // 0 unless it is a list of optional primitive values
  bool is_required = false;
  std::string doc = {};

  bool is_list() const { return element_id != 0; }
  friend bool operator==(const TableColumn&, const TableColumn&) = default;
};

struct TableSchema {
  int64_t id = 0;
  std::vector<TableColumn> columns;
  std::vector<int64_t> identifier_ids = {};
};

struct PartitionSpec {
  static constexpr int64_t kUnsupported = -1;

  int64_t id = 0;
  int64_t column_id = 0;  // the table is partitioned by the day of this column; 0 if it is not partitioned; or kUnsupported
  int64_t field_id = kPartitionFieldId;
  std::string field_name{kPartitionFieldName};
};

struct Snapshot {
  int64_t sequence_number = 0;
  int64_t id = 0;
  int64_t parent_id = 0;  // 0 if there is none
  TimestampMs time = 0;
  int64_t schema_id = 0;
  std::string manifest_list = {};
  Properties summary = {};

  // Whether it has none of the files of earlier snapshots.
  bool replaces_all_files() const;
};

struct SnapshotRef {
  std::string name;
  int64_t snapshot_id = 0;
  bool is_branch = false;
  friend bool operator==(const SnapshotRef&, const SnapshotRef&) = default;
};

struct TableMetadata {
  std::string uuid;
  std::string location;       // a URL without a trailing slash
  bool is_shared = false;     // it is in a catalog service, through which other programs may commit
  bool has_removals = false;  // a commit has removed rows or files and kept the history
  int64_t version = 0;        // the number of commits that Weir has made
  int64_t last_sequence_number = 0;
  TimestampMs last_updated = 0;
  int64_t last_column_id = 0;
  std::vector<TableSchema> schemas;
  PartitionSpec spec;                              // the default one
  int64_t current_snapshot_id = 0;                 // of the branch `main`; 0 if there is none
  std::map<std::string, int64_t> branch_settings;  // the retention of `main`, such as "max-snapshot-age-ms"
  std::vector<Snapshot> snapshots;
  std::vector<SnapshotRef> refs;  // without `main`
  Properties properties;          // without version_property()

  // Null if there is no such snapshot.
  const Snapshot* find_snapshot(int64_t id) const;
  // The snapshot and those of its ancestors that have not expired, newest first.
  std::vector<const Snapshot*> ancestry(int64_t id) const;
  // The name of the property that stores `version`.
  std::string version_property() const;
};

// An empty string or 0 if the property is absent.
std::string text_property(const Properties& properties, const std::string& name);
int64_t number_property(const Properties& properties, const std::string& name);

// The metadata file of a table that is not shared.
std::string metadata_json(const TableMetadata& metadata);
std::string schema_json(const TableSchema& schema);
std::string snapshot_json(const Snapshot& snapshot);
// The array of partition fields.
std::string partition_fields_json(const PartitionSpec& spec);

// Parses the file of `version`. Errors: kUnsupportedFeature if another program wrote it; kMalformedFile.
Result<TableMetadata> parse_metadata(std::string_view json, int64_t version);
// Parses the member "metadata" of a REST catalog's response. Errors: kUnsupportedFeature, kMalformedFile.
Result<TableMetadata> parse_catalog_metadata(std::string_view response);

}  // namespace weir::lake
