#include "weir/base/regex_size.h"

#include <string>

#include <gtest/gtest.h>

namespace weir {

// Fails if syntax within a class or an escape counts as an operator, or a repetition is not expanded.
TEST(RegexSize, counts_expanded_atoms) {
  EXPECT_EQ(measure_regex(R"((?i)[]([:alpha:]]\x{100}\pL\(é)").atoms, 5U);
  EXPECT_EQ(measure_regex("x(?:ab{3}){2,10}").atoms, 51U);
  EXPECT_EQ(measure_regex("a{0,100}b*").branches, 101U);
}

// Fails if a limit is missing, or a syntax error is reported as a size.
TEST(RegexSize, rejects_only_large_patterns) {
  EXPECT_TRUE(is_regex_too_large(std::string(kRegexBytesMax + 1, 'a')));
  EXPECT_TRUE(is_regex_too_large(std::string(kRegexBranchesMax + 1, '(')));
  EXPECT_TRUE(is_regex_too_large("(a{1000}){1000}"));
  for (const char* invalid : {"\\", "[", "[^", "(?", ")", "{3}", "a{1,", "\\p{", "\\Q", "a{99999999999}"})
    EXPECT_FALSE(is_regex_too_large(invalid)) << invalid;
}

}  // namespace weir
