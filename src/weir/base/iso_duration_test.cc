#include "weir/base/iso_duration.h"

#include <gtest/gtest.h>

namespace weir {
namespace {

// Property: the syntax of Java's Duration is accepted, and nothing else. Fails if units are confused or invalid text yields a
// duration.
TEST(IsoDuration, parses_java_durations) {
  EXPECT_EQ(parse_iso_duration_ms("P1DT2H3M4.5S"), (26 * 3600 + 3 * 60 + 4) * 1000 + 500);
  EXPECT_EQ(parse_iso_duration_ms("pt5m"), 300'000);
  for (const char* const wrong : {"", "P", "PT", "1h", "P1H", "PT1D", "PT1.5H", "PT-1S", "PT1S2H", "PT1", "PTnanS", "PTinfS"})
    EXPECT_EQ(parse_iso_duration_ms(wrong), std::nullopt) << wrong;
}

}  // namespace
}  // namespace weir
