#include "weir/protocol/response_errors.h"

#include <gtest/gtest.h>

#include "weir/protocol/random.h"

namespace weir::protocol {
namespace {

bool encodes_an_error(const AnyMessage& response, int16_t version) {
  FrameWriter out;
  const Result<bool> has_errors = encode_detecting_errors(response.message(), version, response.instance(), out);
  EXPECT_TRUE(has_errors.has_value());
  return has_errors.value_or(false);
}

// Property: in every version of every response, errors_in() finds exactly the errors that the encoder writes. Fails if one of
// them overlooks a nested, nullable or tagged field, whose code would then reach clients untranslated.
TEST(ResponseErrors, are_found_wherever_they_are_encoded) {
  Prng prng(1);
  size_t found = 0;
  for (const Message* message : all_messages()) {
    if (message->kind != MessageKind::kResponse) continue;
    for (int16_t version = message->versions.first; version <= message->versions.last; ++version) {
      for (int round = 0; round < 5; ++round) {
        AnyMessage response(*message);
        randomize(*message, version, prng, response.instance());
        const std::vector<ErrorCode*> errors = errors_in(*message, response.instance());
        EXPECT_EQ(encodes_an_error(response, version), !errors.empty()) << message->name << " v" << version;
        for (ErrorCode* const code : errors) *code = ErrorCode::kNone;
        EXPECT_FALSE(encodes_an_error(response, version)) << message->name << " v" << version;
        found += errors.size();
      }
    }
  }
  EXPECT_GT(found, 500U);
}

}  // namespace
}  // namespace weir::protocol
