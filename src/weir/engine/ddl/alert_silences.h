// Applies ALTER ALERT ... SILENCE and UNSILENCE to the stored objects. Performs no I/O.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/catalog/objects_file.h"
#include "weir/sql/prepare.h"

namespace weir::engine {

// Also discards the expired silences of the alerts that the statements name. Errors: 22023 for an end in the past or too far in
// the future; 42704 if UNSILENCE WHERE finds no silence; 54000 for too many silences.
Result<void> apply_silences(const std::vector<sql::Prepared>& prepared, const std::string& user, int64_t now_us,
                            ObjectsFile& file);

}  // namespace weir::engine
