// The offsets that SQL statements mention, for a restore that renumbers records. Performs no I/O.
#pragma once

#include <string_view>

#include "weir/backup/manifest.h"
#include "weir/backup/rewrite.h"
#include "weir/engine/catalog/objects_file.h"

namespace weir::backup {

// Makes the option skip_offsets of each source name the same records in the restored topic.
void translate_skip_offsets(const OffsetMaps& offsets, engine::ObjectsFile& file);

// Makes the history of each dataflow refer to the restored topics, which have the IDs `ids`. A topic keeps its old ID there if
// the backup lacks records that the dataflow has read, because the restored offsets no longer show that loss.
void translate_histories(const std::vector<BackupTopic>& topics, const std::map<std::string, Uuid>& ids,
                         const OffsetMaps& offsets, engine::ObjectsFile& file);

// Also true for a row pattern, which orders rows with equal times by their offsets.
bool may_use_offsets(std::string_view statement);

}  // namespace weir::backup
