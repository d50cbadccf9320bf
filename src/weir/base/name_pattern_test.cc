#include "weir/base/name_pattern.h"

#include <string>

#include <gtest/gtest.h>

namespace weir {

// Fails if the limit is within reach of a long list of topics, or a syntax error is reported as a size.
TEST(NamePattern, accepts_real_subscriptions) {
  std::string names = R"([\w.-]{1,249}|\p{L}+-.*)";
  for (int i = 0; i < 3000; ++i) names += R"(|production\.orders\.region-)" + std::to_string(i);
  EXPECT_FALSE(is_name_pattern_too_large(names));
  for (const char* invalid : {"\\", "[", "(?", ")", "{3}", "\\p{"}) EXPECT_FALSE(is_name_pattern_too_large(invalid)) << invalid;
}

// Fails if optional parts, or the classes within a repetition, are not counted.
TEST(NamePattern, rejects_short_patterns_that_compile_slowly) {
  for (const char* slow : {"a{0,1000}a{0,1000}a{0,1000}", R"(\pL{400})", R"(([a\pL]b){400})", R"((\W[^k]\S){1000})"})
    EXPECT_TRUE(is_name_pattern_too_large(slow)) << slow;
}

}  // namespace weir
