#include "weir/cli/user/librdkafka_file.h"

#include <gtest/gtest.h>

namespace weir::cli {
namespace {

// Property: the mechanism is one that the listener offers, and is PLAIN only if nobody can overhear it or there is no choice.
// Fails if old clients get SCRAM over TLS, or a password crosses the network in clear text although SCRAM is enabled.
TEST(LibrdkafkaFile, chooses_an_enabled_mechanism) {
  EXPECT_EQ(librdkafka_mechanism("SASL_SSL", "n1:9092", "GSSAPI"), "PLAIN");
  EXPECT_EQ(librdkafka_mechanism("SASL_SSL", "n1:9092", "SCRAM-SHA-256"), "SCRAM-SHA-256");
  EXPECT_EQ(librdkafka_mechanism("SASL_PLAINTEXT", "localhost:9092", "GSSAPI"), "SCRAM-SHA-512");
  EXPECT_EQ(librdkafka_mechanism("SASL_PLAINTEXT", "localhost:9092", "PLAIN,SCRAM-SHA-512"), "PLAIN");
  EXPECT_EQ(librdkafka_mechanism("SASL_PLAINTEXT", "n1:9092", "PLAIN,SCRAM-SHA-512"), "SCRAM-SHA-512");
  EXPECT_EQ(librdkafka_mechanism("SASL_PLAINTEXT", "n1:9092", "PLAIN"), "PLAIN");
}

// Property: a value is accepted only if kcat reads it back unchanged. Fails if the file would hold another password.
TEST(LibrdkafkaFile, rejects_values_that_kcat_changes) {
  EXPECT_TRUE(check_librdkafka_value("password", "a=b #c\\d \"\xC3\xA9\"").has_value());
  for (const std::string& value : {std::string("a "), std::string("a\nb"), std::string("a\\=b"), std::string(500, 'a')})
    EXPECT_FALSE(check_librdkafka_value("password", value).has_value()) << value;
}

}  // namespace
}  // namespace weir::cli
