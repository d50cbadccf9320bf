#include "weir/cli/cert/local_node.h"

#include <fmt/format.h>

#include "weir/command/data_dir.h"
#include "weir/tls/imported.h"

namespace weir::cli {

Result<std::string> local_state_dir(const std::string& data_dir) {
  const std::optional<std::string> found = command::state_dir_with_ca(data_dir);
  if (found) return *found;
  return fail(ErrorCode::kNotFound,
              "no local node with generated certificates was found\n"
              "run this command on a node that was started with --host, as the user that runs it; use --data-dir DIR if its data "
              "is not in the default directory");
}

runtime::Task<Result<std::string>> served_certificate_file(runtime::Environment env, std::string state_dir) {
  const auto own = co_await env.disk.stat(command::ca_file(state_dir));
  if (!own) {
    co_return fail(ErrorCode::kNotFound,
                   "this node serves the certificate configured in ssl.keystore.location\n"
                   "replace that file; weir cert show HOST:PORT shows the certificate that clients receive");
  }
  std::string imported = fmt::format("{}/{}", state_dir, tls::kImportedFile);
  const auto found = co_await env.disk.stat(imported);
  co_return found ? imported : state_dir + "/server.pem";
}

}  // namespace weir::cli
