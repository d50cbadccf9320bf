// Adds the SQL objects and their state to a backup.
//
// Invariants: the ends of the topics are read first, then the states, with each job before the jobs that it reads from. Each end
// is then raised to the highest offset that a state refers to. So the backup has every record that a job has read or a sink has
// had acknowledged, and no record of a sink that is newer than the sink's state.
#pragma once

#include <string>
#include <vector>

#include "weir/backup/manifest.h"
#include "weir/command/client_command.h"
#include "weir/engine/catalog/objects_file.h"

namespace weir::backup {

inline constexpr std::string_view kSqlCatalogFile = "sql/catalog.json";

// Whether the topic belongs to the processes of `weir sql run --group`. False if `group` is empty.
bool is_topic_of_sql_group(const std::string& topic, const std::string& group);

// Call it after the ends of `manifest->topics` are set, and before their records are copied. Sets Manifest::sql unless there is
// no object, adds to the omissions if they cannot be read, and returns the warnings. Errors: those of read_sql().
runtime::Task<Result<std::vector<std::string>>> back_up_sql(command::ClientContext* context, std::string group, std::string dir,
                                                            Manifest* manifest);

// Returns the text of the catalog. Errors: kMalformedFile if it does not match the manifest; those of the disk.
runtime::Task<Result<std::string>> read_saved_catalog(runtime::Disk* disk, std::string dir, const BackupSql* sql);
// Checks every checksum and frame. Errors: as above; kUnsupportedVersion and kUnsupportedFeature for the files of a later
// release.
runtime::Task<Result<void>> verify_sql(runtime::Disk* disk, std::string dir, const BackupSql* sql);

// The current or saved version of an object that is in this job. Null if there is none.
const engine::ObjectEntry* entry_in_job(const engine::ObjectsFile& file, const std::string& name, uint64_t job);

}  // namespace weir::backup
