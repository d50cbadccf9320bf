// Decides what a source keeps of its stored position, also in a cluster that was recovered from another. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/connect/cdc/table_list.h"
#include "weir/protocol/weir/recovery_state.h"

namespace weir::connect::cdc {

struct RecoveryPlan {
  Uuid recovery = {};         // the newest that concerns the source; zero if there is none
  bool is_open = false;       // the original may still run
  bool is_final = false;      // the original is gone, and its slot may be taken
  bool is_first_run = false;  // the stored position is older than the recovery
  bool has_tables = false;    // the recovery has topics of the source
  // The newest recovery after the stored position that may have left the tables at another point.
  std::optional<RecoveryKind> unclean;
};

// Returns the newest recovery that concerns the source, or null.
const Recovery* review_recoveries(const Recoveries& recoveries, const std::string& source, const CapturePosition& stored,
                                  RecoveryPlan& plan);

// Returns the progress of each table. If `forgets`, or without a stored entry, the table is read like a new one.
std::vector<TableProgress> progress_of_tables(const std::vector<ListedTable>& listed, const CapturePosition& stored,
                                              const SourceStart& start, bool forgets);

}  // namespace weir::connect::cdc
