// Derives the objects and the stored state after ALTER ... RENAME TO. Performs no I/O.
//
// Names occur in statements and in the catalog frames of epoch logs. The statements are rewritten. Each job that has a renamed
// source, input or dataflow gets a new number, and a copy of its log with the new names, so replacing the file `objects` switches
// everything at once.
#pragma once

#include <map>
#include <string_view>
#include <vector>

#include "weir/engine/catalog/objects.h"
#include "weir/engine/warnings.h"
#include "weir/streams/state/copy_log.h"

namespace weir::engine {

struct RenamePlan {
  struct Job {
    uint64_t origin = 0;
    streams::LogRenames renames;
  };
  Objects next;
  streams::LogRenames renames;   // the names only
  std::map<uint64_t, Job> jobs;  // by new number
};

// `prepared` has only RenameObject statements. Errors: 55000 if an affected object could not continue from its state.
Result<RenamePlan> plan_renames(const Objects& before, const std::vector<sql::Prepared>& prepared, int64_t now_us);

bool is_rename(const sql::Prepared& prepared);
// Splits a valid text into runs of statements that either all rename objects, or all do something else.
std::vector<std::string_view> split_at_renames(std::string_view text);

// `next` has the objects after all renames of the text.
Warnings rename_warnings(const Objects& before, const Objects& next, const sql::RenameObject& rename, bool has_acls);

}  // namespace weir::engine
