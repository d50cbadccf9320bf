// Finds the certificate files of this user's local node. The node does not have to be running.
#pragma once

#include <string>

#include "weir/base/error.h"
#include "weir/runtime/environment.h"

namespace weir::cli {

// Returns the state directory of the node that uses `data_dir` (empty: the default). Errors: kNotFound if it has no generated
// certificates.
Result<std::string> local_state_dir(const std::string& data_dir);

// Returns the file that the node serves to clients: imported.pem if it exists, otherwise server.pem. Errors: kNotFound if the
// node is configured with its own keystore.
runtime::Task<Result<std::string>> served_certificate_file(runtime::Environment env, std::string state_dir);

}  // namespace weir::cli
