#include "weir/cli/line_outcomes.h"

#include <gtest/gtest.h>

namespace weir::cli {
namespace {

const Error kTooLarge(ErrorCode::kMessageTooLarge, "too large");
const Error kNotSent(ErrorCode::kCancelled);

// Property: the summary lists exactly what was stored and how to resume. Fails if records stored after a rejected one go
// unreported, so that resuming would duplicate them.
TEST(LineOutcomes, reports_a_stored_prefix_or_the_gaps) {
  LineOutcomes whole({"a.txt"}, true);
  whole.on_stored({0, 1});
  EXPECT_FALSE(whole.first_failure());

  LineOutcomes beginning({"a.txt"}, true);
  beginning.on_stored({0, 1});
  beginning.on_stored({0, 3});
  beginning.on_failed({0, 4}, kTooLarge);
  beginning.on_failed({0, 5}, kNotSent);
  EXPECT_EQ(beginning.first_failure()->code(), ErrorCode::kMessageTooLarge);
  EXPECT_EQ(
      beginning.first_failure()->message(),
      "line 4 of a.txt: too large\n2 records before it were stored, and none after it; the remaining input is: tail -n +4 a.txt");

  LineOutcomes holes({"a.txt", "b.txt"}, true);
  holes.on_stored({0, 1});
  holes.on_failed({0, 2}, kNotSent);  // to another partition
  holes.on_failed({0, 3}, kTooLarge);
  holes.on_failed({0, 4}, kTooLarge);
  holes.on_stored({0, 5});
  holes.on_failed({1, 1}, kNotSent);
  holes.on_stored({1, 2});
  holes.on_input_abandoned();
  EXPECT_EQ(holes.first_failure()->message(),
            "lines 3 to 4 of a.txt: too large\nstored: 3 records; not stored: lines 2-4 of a.txt, lines 1 of b.txt, and "
            "everything after "
            "line 2 of b.txt");

  LineOutcomes nothing({std::string(kStandardInput)}, true);
  nothing.on_failed({0, 1}, kTooLarge);
  EXPECT_EQ(nothing.first_failure()->message(), "line 1 of standard input: too large\nnothing was stored");
}

// Property: the records of a commit with an unknown outcome are reported as neither stored nor lost. Fails if the summary counts
// them as stored, or names a line from which to resume.
TEST(LineOutcomes, reports_an_unknown_commit_as_in_doubt) {
  LineOutcomes committed({"a.txt"}, true);
  committed.on_stored({0, 1});
  committed.on_stored({0, 2});
  const Error error = committed.unknown_commit_error({0, 3}, 2);
  EXPECT_EQ(error.code(), ErrorCode::kDeadlineExceeded);
  EXPECT_EQ(error.message(),
            "interrupted: the outcome of the last commit is unknown; weir txn describe shows its state\n"
            "committed: 2 records; in doubt (all or none stored): 2 records, starting at line 3 of a.txt");
}

}  // namespace
}  // namespace weir::cli
