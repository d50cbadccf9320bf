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

std::vector<std::string_view> errors_of(const WarningSubject& subject, bool shows_details = true) {
  std::vector<std::string_view> errors;
  for (const Warning& warning : warning_objects(subject, shows_details)) {
    if (warning.is_error()) errors.push_back(name_of(warning.error));
  }
  return errors;
}

WarningSubject with_connector(sql::ObjectKind kind, connect::Status status) {
  return {.kind = kind, .name = "link", .status = {}, .connectors = {{"link", std::move(status)}}};
}

// Property: whatever has stopped is an error for every reader, unless a user has chosen that. Fails if a failed connector or a
// stopped table is only a warning, or if the views that read them are errors too.
TEST(ViewWarnings, stopped_objects_are_errors) {
  using enum connect::State;
  WarningSubject view = revenue_view();
  view.status.failure = Error(ErrorCode::kUnavailable, "too large");
  WarningSubject waiting_sink = with_connector(sql::ObjectKind::kSink, {.connector = "http", .state = kRetrying});
  waiting_sink.status.failure = Error(ErrorCode::kUnknownTopicOrPartition, "its input does not exist");
  const auto source = [](connect::Status status) { return with_connector(sql::ObjectKind::kSource, std::move(status)); };
  for (WarningSubject stopped : {view, waiting_sink, source({.connector = "file", .state = kFailed}),
                                 source({.connector = "file", .state = kPaused, .warnings = {"paused: denied"}})}) {
    for (const bool shows_details : {true, false}) EXPECT_THAT(errors_of(stopped, shows_details), ElementsAre("stopped"));
    EXPECT_THAT(warning_objects(stopped, true).front().remedy, testing::HasSubstr(stopped.name + " RESUME"));
    stopped.is_pause_chosen = true;
    EXPECT_THAT(errors_of(stopped), ElementsAre());
  }
  WarningSubject capture = source({.connector = "postgres", .state = kRunning, .has_stopped_tables = true});
  EXPECT_THAT(errors_of(capture, false), ElementsAre("stopped"));
  capture.name = "reader";
  EXPECT_THAT(errors_of(capture), ElementsAre());
}

// Property: retries are a warning for less than five minutes, and then an error. Fails if one kind of object is never an error.
TEST(ViewWarnings, retries_become_errors_after_five_minutes) {
  constexpr int64_t kSinceMs = 1'000'000;
  const connect::Status retrying{.connector = "postgres", .state = connect::State::kRetrying, .failing_since_ms = kSinceMs};
  WarningSubject alert{.kind = sql::ObjectKind::kAlert, .name = "paid", .status = {}};
  alert.status.failing_since_ms = kSinceMs;
  WarningSubject topic_sink = alert;
  topic_sink.kind = sql::ObjectKind::kSink;
  WarningSubject sink = with_connector(sql::ObjectKind::kSink, retrying);
  sink.status.failure = topic_sink.status.failure = Error(ErrorCode::kUnavailable, "down");
  for (WarningSubject subject : {alert, topic_sink, sink, with_connector(sql::ObjectKind::kSource, retrying)}) {
    subject.now_ms = kSinceMs + 299'999;
    EXPECT_THAT(view_warnings(subject, true), ElementsAre(testing::HasSubstr("is retrying")));
    EXPECT_THAT(errors_of(subject), ElementsAre());
    ++subject.now_ms;
    EXPECT_THAT(errors_of(subject), ElementsAre("failing"));
  }
}

// Property: a loss is an error until an option or an acknowledgement accepts it. Fails if an acknowledgement covers a later
// failure, or if the readers of a view repeat its error.
TEST(ViewWarnings, losses_are_errors_until_accepted) {
  WarningSubject view = view_with_issues();
  view.status.failure.reset();
  EXPECT_THAT(errors_of(view), ElementsAre("lost_records", "lost_records"));
  view.topics_with_error_policy = {"other"};
  view.accepts_late_rows = true;
  EXPECT_THAT(errors_of(view), ElementsAre("lost_records"));
  view.topics_with_error_policy = {"sales"};
  EXPECT_THAT(errors_of(view), ElementsAre());
  view.status.issues.push_back({RowIssue::Kind::kInputGap, 1});
  EXPECT_THAT(errors_of(view), ElementsAre("lost_records"));

  WarningSubject alert{.kind = sql::ObjectKind::kAlert, .name = "paid", .status = {}};
  alert.failed_notifications = {.count = 2, .last_failure_us = 7};
  EXPECT_THAT(errors_of(alert), ElementsAre("failed_notifications"));
  const WarningCause cause = warning_objects(alert, true).front().cause;
  alert.acknowledgements[""].push_back({cause.occurrence, cause.count});
  EXPECT_THAT(errors_of(alert), ElementsAre());
  ++alert.failed_notifications.last_failure_us;
  EXPECT_THAT(errors_of(alert), ElementsAre("failed_notifications"));
}

}  // namespace
}  // namespace weir::engine
