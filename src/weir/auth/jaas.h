// Parses and formats sasl.jaas.config, which holds the credentials of Kafka clients and brokers:
//   org.apache.kafka.common.security.plain.PlainLoginModule required username="alice" password="...";
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "weir/auth/secret.h"
#include "weir/base/error.h"

namespace weir::auth {

struct JaasEntry {
  std::string module;  // the fully qualified class name
  std::map<std::string, Secret, std::less<>> options;

  // Returns an empty string if the option is not set.
  std::string_view option(std::string_view name) const;
};

// Parses the first login module. Errors: kInvalidConfig; the message never contains option values.
Result<JaasEntry> parse_jaas(std::string_view text);
// The user_NAME="PASSWORD" options of Kafka's PlainLoginModule, by user name.
using PlainUsers = std::map<std::string, Secret, std::less<>>;
Result<PlainUsers> plain_users_in(std::string_view text);
// Formats a sasl.jaas.config value for SCRAM or PLAIN.
std::string jaas_line(std::string_view mechanism, std::string_view user, std::string_view password);

// Replaces librdkafka's options for a login and for the CAs, such as sasl.username, by those of Kafka's Java client.
void adopt_librdkafka_options(std::map<std::string, std::string, std::less<>>& options);

}  // namespace weir::auth
