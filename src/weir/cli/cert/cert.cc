// weir cert: the parent of the certificate commands.
#include "weir/cli/any_command.h"

namespace weir::cli {
namespace {

constexpr std::string_view kCertPage = R"(weir cert: manage TLS certificates

usage: weir cert COMMAND [options]

  show [HOST:PORT|FILE]       show the subject, issuer, validity and fingerprint of a certificate chain
  issue NAME                  issue a client or server certificate signed by this node's CA
  import FILE                 serve your own certificate instead of the generated one
  trust                       add the node's CA to the system and browser trust stores

examples
  weir cert show
  weir cert issue payments > payments.pem
)";

}  // namespace

extern constinit const Command kCertCommand{"cert", kCertPage, nullptr};

}  // namespace weir::cli
