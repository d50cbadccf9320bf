// Writes a client.properties file that both Kafka's clients and Weir's commands (client_properties.h) can read.
#pragma once

#include <string>

#include "weir/auth/client_login.h"
#include "weir/base/error.h"

namespace weir::command {

struct ClientFile {
  std::string bootstrap;                     // bootstrap.servers; may be empty
  std::string protocol;                      // security.protocol, such as SASL_SSL
  const auth::Identity* identity = nullptr;  // null: no authentication
  std::string ca_pem;                        // trusted CA certificates; empty: the system trust store
};
std::string text_of(const ClientFile& file);

// Reads a password from the first line of `path`; "-" means standard input. Errors: any error from read_text_file();
// kInvalidArgument if the line is empty.
Result<auth::Secret> read_password(const std::string& path);

}  // namespace weir::command
