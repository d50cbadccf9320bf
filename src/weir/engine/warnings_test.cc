#include "weir/engine/warnings.h"

#include <gtest/gtest.h>

namespace weir::engine {
namespace {

// Property: release 0.4.0 stores and sends several warnings as the lines of one string, which converts both ways. Fails if a
// client gets two warnings as one notice, or an empty one.
TEST(Warnings, are_the_lines_of_a_stored_text) {
  Warnings warnings = as_warnings("first\nsecond");
  append_warning(warnings, "");
  warnings.append_range(as_warnings("third"));
  EXPECT_EQ(warnings, (Warnings{"first", "second", "third"}));
  EXPECT_EQ(warnings_text(warnings), "first\nsecond\nthird");
}

}  // namespace
}  // namespace weir::engine
