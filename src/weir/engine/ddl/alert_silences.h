// Applies ALTER ALERT ... SILENCE, UNSILENCE and WITHDRAW to the stored objects. Performs no I/O.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/catalog/objects_file.h"
#include "weir/engine/system/firing_source.h"
#include "weir/sql/prepare.h"

namespace weir::engine {

// Also discards the expired silences of the alerts that the statements name. Errors: 22023 for an end in the past or too far in
// the future; 42704 if UNSILENCE WHERE finds no silence; 54000 for too many silences.
Result<void> apply_silences(const std::vector<sql::Prepared>& prepared, const std::string& user, int64_t now_us,
                            ObjectsFile& file);
// Checks the firings that WITHDRAW FIRING names, if this node has those of the alert. Errors: 42704 for an unknown firing; 55000
// for one that is neither pending, queued nor withdrawn.
Result<void> check_withdrawn_firings(const std::vector<sql::Prepared>& prepared, const FiringSource& firings);

}  // namespace weir::engine
