// Applies ALTER WARNING to the stored objects.
#pragma once

#include <vector>

#include "weir/engine/statement_result.h"
#include "weir/engine/status/object_warnings.h"

namespace weir::engine {

struct WarningChange {
  ObjectWarnings warnings;
  Privileges& privileges;
  const auth::Caller* caller;
  int64_t now_us;
};

// Changes the objects that have the warning and that the caller may alter; the statement's result names the others. Errors: 42704
// for an ID that the caller does not see; 42809 for a warning that cannot be acknowledged; 42501 if no object may be altered.
Task<Result<void>> apply_warning_statements(WarningChange change, const std::vector<sql::Prepared>* statements, ObjectsFile* file,
                                            std::vector<StatementResult>* results);

}  // namespace weir::engine
