// A client.properties as text: Kafka's own clients take it unchanged, and so do Weir's commands (client_properties.h).
#pragma once

#include <string>

#include "weir/auth/client_login.h"
#include "weir/base/error.h"

namespace weir::command {

struct ClientFile {
  std::string bootstrap;                     // bootstrap.servers; may be empty
  std::string protocol;                      // SASL_SSL
  const auth::Identity* identity = nullptr;  // none: the servers ask nobody
  std::string ca_pem;                        // whom to trust, as PEM; empty: those whom the machine trusts
};
std::string text_of(const ClientFile& file);

// A password as scripts give it: the first line of `path`; "-" is standard input. Errors: those of reading; kInvalidArgument:
// that line is empty.
Result<auth::Secret> read_password(const std::string& path);

}  // namespace weir::command
