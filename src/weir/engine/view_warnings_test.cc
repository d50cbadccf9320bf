#include "weir/engine/view_warnings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::engine {
namespace {

using streams::RowIssue;
using testing::ElementsAre;

WarningSubject revenue_view() { return {.kind = sql::ObjectKind::kMaterializedView, .name = "revenue", .status = {}}; }

WarningSubject view_with_issues() {
  WarningSubject view = revenue_view();
  view.status.failure = Error(ErrorCode::kUnknownTopicId, "topic \"sales\" was deleted");
  view.status.issues = {{RowIssue::Kind::kSkipped, 37, "\"two\" is not an integer", "topic \"sales\", partition 0, offset 73"},
                        {RowIssue::Kind::kLate, 1},
                        {RowIssue::Kind::kFailed, 2, "division by zero", "", "prices"}};
  return view;
}

// Property: each cause of an incomplete result has a warning with its count, last reason and offset. A complete result has none,
// even with some lag. Fails if a warning is dropped, or if a busy topic alone causes one.
TEST(ViewWarnings, describe_each_cause_of_an_incomplete_result) {
  WarningSubject view = revenue_view();
  view.status.records_lag = 50'000;
  EXPECT_THAT(view_warnings(view, true), ElementsAre());
  view.status.is_catching_up = true;
  EXPECT_THAT(view_warnings(view, true), ElementsAre("materialized view \"revenue\" is catching up: 50000 records behind"));
  view.status.failure = Error(ErrorCode::kUnavailable, "paused: permission denied");
  view.is_paused = true;
  view.failure_mentions_pause = true;
  EXPECT_THAT(view_warnings(view, true), ElementsAre("materialized view \"revenue\" is paused: permission denied"));
  EXPECT_THAT(
      view_warnings(view_with_issues(), true),
      ElementsAre("materialized view \"revenue\" is stopped: topic \"sales\" was deleted",
                  "materialized view \"revenue\" skipped 37 records that could not be read; last reason: \"two\" is not an "
                  "integer (topic \"sales\", partition 0, offset 73)",
                  "materialized view \"revenue\" skipped 1 late row for closed windows",
                  "materialized view \"revenue\" reads view \"prices\", which omitted 2 rows because of "
                  "evaluation errors; last reason: division by zero"));
}

// Property: a reader without access to the sources gets counts only. Fails when record text, a topic or another view is named.
TEST(ViewWarnings, hide_details) {
  EXPECT_THAT(view_warnings(view_with_issues(), false),
              ElementsAre("materialized view \"revenue\" is stopped: the reason is visible to its owner",
                          "materialized view \"revenue\" skipped 37 records that could not be read",
                          "materialized view \"revenue\" skipped 1 late row for closed windows",
                          "materialized view \"revenue\" reads a view that omitted 2 rows because of evaluation errors"));
}

// Property: record text cannot add lines, terminal escapes or invalid UTF-8 to a warning. Fails when it is copied as it is.
TEST(ViewWarnings, are_single_lines_of_valid_text) {
  WarningSubject view = revenue_view();
  view.status.issues = {{RowIssue::Kind::kSkipped, 1, "a\n\x1b[2J\xc3\xa4\xc3"}};
  EXPECT_THAT(view_warnings(view, true), ElementsAre(testing::EndsWith("a\\x0a\\x1b[2J\xc3\xa4\\xc3")));
}

}  // namespace
}  // namespace weir::engine
