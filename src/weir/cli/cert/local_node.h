// The node of this user on this machine, as its certificates lie on disk: it need not run.
#pragma once

#include <string>

#include "weir/base/error.h"
#include "weir/runtime/environment.h"

namespace weir::cli {

// The state directory of the node whose data lies in `data_dir` (empty: the default). Errors: kNotFound, with who has one.
Result<std::string> local_state_dir(const std::string& data_dir);

// The certificates that it shows its clients are those of this file: imported.pem, else server.pem. Errors: kNotFound: its
// configuration names others.
runtime::Task<Result<std::string>> served_certificate_file(runtime::Environment env, std::string state_dir);

}  // namespace weir::cli
