#include "weir/cli/cert/local_node.h"

#include <fmt/format.h>

#include "weir/command/data_dir.h"
#include "weir/tls/imported.h"

namespace weir::cli {

Result<std::string> local_state_dir(const std::string& data_dir) {
  const std::optional<std::string> found = command::state_dir_with_ca(data_dir);
  if (found) return *found;
  return fail(ErrorCode::kNotFound,
              "no node of yours on this machine makes its own certificates\n"
              "one that was started with --host does: ask there, as the user that runs it; --data-dir DIR names its data");
}

runtime::Task<Result<std::string>> served_certificate_file(runtime::Environment env, std::string state_dir) {
  const auto own = co_await env.disk.stat(command::ca_file(state_dir));
  if (!own) {
    co_return fail(ErrorCode::kNotFound,
                   "the configuration of this node names the certificates that its clients are shown (ssl.keystore.location)\n"
                   "replace that file; weir cert show HOST:PORT shows what clients see");
  }
  std::string imported = fmt::format("{}/{}", state_dir, tls::kImportedFile);
  const auto found = co_await env.disk.stat(imported);
  co_return found ? imported : state_dir + "/server.pem";
}

}  // namespace weir::cli
