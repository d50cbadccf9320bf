// Checks the topics that a restore would continue or replace, without changing them.
#pragma once

#include <map>
#include <string>

#include "weir/backup/manifest.h"
#include "weir/backup/run.h"

namespace weir::backup {

// How far an earlier restore of a topic has come.
enum class RestoreStage : uint8_t {
  kRecords,   // some are missing
  kOptions,   // the topic still has the options under which its records were written
  kFinished,  // applications may have used it since
  kEmptied,   // it ends where the backup does, but its records were deleted and cannot be compared
};

// Compares the last records of each partition with the backup in `dir`. Errors: kInvalidRequest if the topic has other records.
Task<Result<RestoreStage>> find_restore_stage(ClientContext* context, std::string dir, const BackupTopic* topic);

inline constexpr Duration kProducerWatchTime = 2s;

// A producer would make the restore fail after its topic was deleted. Errors: kInvalidRequest if one of `topics` grows within
// kProducerWatchTime.
Task<Result<void>> check_no_producers(ClientContext* context, const std::map<std::string, Uuid>* topics);

}  // namespace weir::backup
