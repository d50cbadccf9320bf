// backup.json: what a backup holds. The file is written last, so that a directory that has one is whole.
//
// Format   docs/formats/backup.md
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/field_text.h"
#include "weir/base/ids.h"
#include "weir/base/uuid.h"

namespace weir::backup {

inline constexpr std::string_view kManifestName = "backup.json";
inline constexpr std::string_view kChecksumName = "backup.json.crc";
inline constexpr std::string_view kUnfinishedName = "unfinished";

struct BackupPartition {
  int32_t index = 0;
  std::string file;      // relative to the backup; empty when there is no record
  int64_t start = 0;     // the log's start when it was read
  int64_t end = 0;       // records below it are in the backup
  uint64_t records = 0;
  uint64_t bytes = 0;
  uint32_t crc = 0;      // CRC-32C of the file
};

using SavedConfigs = std::vector<std::pair<std::string, std::string>>;

struct BackupTopic {
  std::string name;
  int16_t replication_factor = 1;
  SavedConfigs configs;  // the overrides
  std::vector<BackupPartition> partitions;
  Uuid id = {};  // by which SQL state refers to it; zero in backups of earlier releases
  std::optional<SavedConfigs> inherited_configs = {};  // all other options; absent in backups of earlier releases
};

struct BackupPosition {
  std::string topic;
  int32_t partition = 0;
  int64_t offset = 0;
  std::string metadata;
};

struct BackupGroup {
  std::string name;
  std::vector<BackupPosition> positions;
  bool is_share = false;  // the positions are start offsets
};

struct BackupSql {
  std::string group = {};  // that of `weir sql run --group`; empty for the objects of the cluster
  uint64_t objects = 0;
  uint32_t catalog_crc = 0;
  std::map<uint64_t, uint64_t> log_bytes = {};  // by job; a job that had no state is absent
  std::vector<std::string> warnings = {};       // what a restore cannot reproduce exactly
};

struct Manifest {
  std::string cluster;
  std::string made;  // when, ISO 8601
  std::vector<BackupTopic> topics;
  std::vector<BackupGroup> groups;
  std::optional<BackupSql> sql = {};
  std::map<std::string, SavedConfigs> group_configs = {};  // the overrides, by group
  std::vector<std::string> group_warnings = {};            // about offsets and configurations that are omitted
  TextMap recoveries = {};                                 // the entries of the cluster's recoveries, as inherited()
  std::optional<uint32_t> access_crc = {};                 // of kAccessFile, if the backup has it
  std::vector<std::string> omissions = {};                 // what the backup lacks, although its user did not choose that

  uint64_t bytes() const;
  uint64_t records() const;
};

std::string manifest_text(const Manifest& manifest);
// The content of kChecksumName for the manifest `text`.
std::string manifest_checksum(std::string_view text);
// A manifest of another size counts as edited, not damaged: a truncated one cannot be parsed.
bool is_damaged_manifest(std::string_view text, std::string_view checksum);
// Errors: kInvalidArgument, a sentence.
Result<Manifest> parse_manifest(std::string_view text);

// "topics/clicks/3/00000000000000000120.log": a segment, for `weir log dump` and Kafka's own tool.
std::string backup_file_name(const std::string& topic, int32_t partition, int64_t start);

}  // namespace weir::backup
