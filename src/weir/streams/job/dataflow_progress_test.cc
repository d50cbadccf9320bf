// Runs real views in a job against a fake broker. Each view must depend only on its own inputs and report the rows it lacks.
#include "weir/streams/job/dataflow_progress.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/streams/job/job_fixture_test.h"
#include "weir/streams/plan_fixture_test.h"
#include "weir/streams/view/read_rows_test.h"

namespace weir::streams {
namespace {

using columnar::TypeKind;
using testing::ElementsAre;
using testing::HasSubstr;

constexpr int64_t kOneHourUs = int64_t{3600} * 1'000'000;

// A source with the same name as its topic.
SourceDefinition sales_source(const std::string& name, bool has_time_column = false) {
  return {.name = name,
          .topic = name,
          .schema = source_schema(
              {{"amount", {TypeKind::kInteger}}, {"quantity", {TypeKind::kInteger}}, {"at", {TypeKind::kTimestamptz}}}),
          .declared = 3,
          .time_column = has_time_column ? std::optional<size_t>(2) : std::nullopt};
}

PlanPtr scan_of(const std::string& name, SchemaPtr schema, PlanNode::Kind kind = PlanNode::Kind::kSource) {
  return std::make_shared<const PlanNode>(PlanNode{.kind = kind, .schema = std::move(schema), .name = name});
}
PlanPtr scan_of(const SourceDefinition& source) { return scan_of(source.name, source.schema); }

PlanPtr sum_over(const PlanPtr& input, ExpressionPtr value) {
  return fixture::group(input, {}, {fixture::aggregate("sum", std::move(value))});
}
PlanPtr sum_over(const PlanPtr& input, std::string_view column) { return sum_over(input, fixture::column(input, column)); }

PlanPtr hourly_counts(const PlanPtr& input) {
  const PlanPtr windows = fixture::window(input, 2, kOneHourUs);
  return fixture::group(windows, {fixture::column(windows, "window_end")}, {fixture::aggregate("count", nullptr)}, 0);
}

// An event on a day in March 2001, long before the time of the simulation.
std::string sale_on(int day, int hour = 0) {
  return fmt::format(R"({{"amount":1,"at":"2001-03-{:02}T{:02}:30:00Z"}})", day, hour);
}

// A stand-in for a view of another job.
class MirrorStandIn final : public Dataflow {
 public:
  const std::string& name() const override { return name_; }
  std::string plan_text() const override { return "mirror"; }
  const std::vector<std::string>& inputs() const override { return inputs_; }
  Step change(size_t, const Batch&) override { return Step::kDone; }
  Step finish_epoch(const Frontier&) override { return Step::kDone; }
  const std::vector<Batch>& changes() const override { return changes_; }
  void publish(const Frontier&) override {}
  std::vector<Table*> tables() override { return {}; }
  DataflowKind kind() const override { return DataflowKind::kViewCopy; }
  const DataflowStatus* upstream_status() const override { return &status; }

  DataflowStatus status;

 private:
  std::string name_ = "upstream";
  std::vector<std::string> inputs_;
  std::vector<Batch> changes_;
};

class JobDataflowsTest : public testing::Test {
 protected:
  void start(std::vector<SourceDefinition> sources, const std::vector<ViewDefinition>& definitions,
             std::unique_ptr<Dataflow> first = nullptr) {
    std::vector<std::unique_ptr<Dataflow>> dataflows;
    if (first) dataflows.push_back(std::move(first));
    for (const ViewDefinition& definition : definitions) {
      auto view = std::make_unique<View>(definition);
      views_[definition.name] = view.get();
      dataflows.push_back(std::move(view));
    }
    at_.start(std::move(sources), std::move(dataflows));
    ASSERT_TRUE(at_.life->is_open);
  }
  void send(const std::string& topic, const std::vector<std::string>& records) {
    at_.server.append(topic, 0, records);
    at_.world.run_for(4s);
  }
  // The sum of the view's last column.
  int64_t total(const std::string& view) const {
    int64_t sum = 0;
    for (const auto& row : read_rows(*views_.at(view))) sum += row.back().is_null() ? 0 : std::stoll(text_of(row.back()));
    return sum;
  }
  JobStatus status(const std::string& view) const { return at_.life->job.status(view); }
  // "view: skipped 2 at LOCATION"
  std::vector<std::string> issues(const std::string& view) const {
    constexpr std::string_view kKinds[] = {"skipped", "late", "failed"};
    std::vector<std::string> texts;
    for (const RowIssue& issue : status(view).issues)
      texts.push_back(
          fmt::format("{}: {} {} at {}", issue.view, kKinds[static_cast<size_t>(issue.kind)], issue.count, issue.location));
    return texts;
  }

  JobWorld at_;
  std::map<std::string, const View*> views_;
};

// Property: the windows of a source close by its own watermark, also after a restart, whether a newer source is in another view
// of the job, in a union above the windows or in a union below them. Fails if sources share a watermark.
TEST_F(JobDataflowsTest, another_source_does_not_close_windows) {
  const SourceDefinition old = sales_source("old", true);
  const SourceDefinition recent = sales_source("recent", true);
  const auto both = [](const PlanPtr& a, const PlanPtr& b) {
    return std::make_shared<const PlanNode>(PlanNode{.kind = PlanNode::Kind::kUnion, .schema = a->schema, .inputs = {a, b}});
  };
  const std::vector<ViewDefinition> views = {{"alone", hourly_counts(scan_of(old)), {}},
                                             {"above", both(hourly_counts(scan_of(old)), hourly_counts(scan_of(recent))), {}},
                                             {"below", hourly_counts(both(scan_of(old), scan_of(recent))), {}}};
  at_.server.create("old");
  at_.server.create("recent");
  start({old, recent}, views);
  send("old", {sale_on(1, 1)});
  send("recent", {sale_on(20)});
  at_.world.run_for(30s);
  send("old", {sale_on(1, 2)});
  ASSERT_TRUE(at_.stop());
  start({old, recent}, views);
  at_.world.run_for(30s);
  send("old", {sale_on(1, 3)});
  EXPECT_EQ(total("alone"), 3);
  EXPECT_EQ(total("above"), 4);
  EXPECT_EQ(total("below"), 4);

  // Each window operator still follows its own source.
  send("recent", {sale_on(10)});
  EXPECT_THAT(issues("alone"), ElementsAre());
  EXPECT_THAT(issues("above"), ElementsAre(": late 1 at detected while reading topic \"recent\", partition 0, offset 1"));
  EXPECT_THAT(issues("below"), ElementsAre());
  send("old", {sale_on(5)});
  send("old", {sale_on(1)});
  EXPECT_THAT(issues("alone"), ElementsAre(": late 1 at topic \"old\", partition 0, offset 4"));
}

// Property: a row without a time is reported by the views whose windows omit it, and by no other. Fails if a misspelled time
// field gives an empty view without a warning.
TEST_F(JobDataflowsTest, rows_without_a_time_are_reported) {
  const SourceDefinition sales = sales_source("sales", true);
  at_.server.create("sales");
  start({sales}, {{"hourly", hourly_counts(scan_of(sales)), {}}, {"revenue", sum_over(scan_of(sales), "amount"), {}}});
  send("sales", {sale_on(1), R"({"amount":1,"time":"2001-03-01T00:00:00Z"})", sale_on(1)});
  EXPECT_EQ(total("hourly"), 2);
  EXPECT_THAT(issues("hourly"), ElementsAre(": skipped 1 at topic \"sales\", partition 0, offset 1"));
  EXPECT_EQ(total("revenue"), 3);
  EXPECT_THAT(issues("revenue"), ElementsAre());
}

// Property: a record is skipped only for the views that read its invalid field, downstream views inherit the count, and counts
// stay exact across a crash. Fails if another view changes a sum, or if counts restart or double.
TEST_F(JobDataflowsTest, records_are_skipped_per_view) {
  const SourceDefinition sales = sales_source("sales");
  const PlanPtr pieces = sum_over(scan_of(sales), "quantity");
  const std::vector<ViewDefinition> views = {
      {"revenue", sum_over(scan_of(sales), "amount"), {}},
      {"pieces", pieces, {}},
      {"over", sum_over(scan_of("pieces", pieces->schema, PlanNode::Kind::kView), "c0"), {}}};
  at_.server.create("sales");
  start({sales}, views);
  send("sales", {"not json"});
  at_.crash();
  start({sales}, views);
  send("sales", {R"({"amount":10,"quantity":1})", R"({"quantity":"many","amount":40})", R"({"amount":1,"quantity":1})"});
  EXPECT_EQ(total("revenue"), 51);
  EXPECT_EQ(total("pieces"), 2);
  EXPECT_THAT(issues("revenue"), ElementsAre(": skipped 1 at topic \"sales\", partition 0, offset 0"));
  EXPECT_THAT(issues("pieces"), ElementsAre(": skipped 2 at topic \"sales\", partition 0, offset 2"));
  EXPECT_THAT(issues("over"), ElementsAre("pieces: skipped 2 at topic \"sales\", partition 0, offset 2"));
  EXPECT_THAT(status("pieces").issues.at(0).reason, HasSubstr("many"));
}

// Property: a dataflow gets NULL in the columns that only other dataflows read. Fails if the values are visible, because they
// would break ties.
TEST_F(JobDataflowsTest, columns_of_other_dataflows_are_null) {
  const SourceDefinition events = counted_source("events", "shop");
  const PlanPtr scan = scan_of(events);
  auto dataflow = std::make_unique<CountingDataflow>("counts", std::vector<std::string>{"events"});
  const CountingDataflow& counting = *dataflow;
  at_.server.create("shop");
  start({events}, {{"notes", fixture::group(scan, {}, {fixture::aggregate("count", fixture::column(scan, "note"))}), {}}},
        std::move(dataflow));
  send("shop", {R"({"user":1,"note":"x"})"});
  EXPECT_EQ(total("notes"), 1);
  EXPECT_EQ(counting.table.size(), 1U);
  EXPECT_FALSE(counting.saw_note);
}

// Property: a row that cannot be computed is reported with its reason and offset, once, also after a restart. Fails when the
// view's own stored count is added again.
TEST_F(JobDataflowsTest, failed_rows_have_an_offset) {
  const SourceDefinition sales = sales_source("sales");
  const PlanPtr scan = scan_of(sales);
  const ExpressionPtr price = fixture::call("/", {fixture::column(scan, "amount"), fixture::column(scan, "quantity")});
  const std::vector<ViewDefinition> views = {{"prices", sum_over(scan, price), {}}};
  at_.server.create("sales");
  start({sales}, views);
  send("sales", {R"({"amount":4,"quantity":2})", R"({"amount":5,"quantity":0})", R"({"amount":6,"quantity":2})"});
  ASSERT_TRUE(at_.stop());
  start({sales}, views);
  at_.world.run_for(4s);
  EXPECT_THAT(issues("prices"), ElementsAre(": failed 1 at topic \"sales\", partition 0, offset 1"));
  EXPECT_EQ(status("prices").issues.at(0).reason, "division by zero");
}

// Property: a missing topic affects only the views that read it, and a job that ends because of a topic names it. Fails if all
// views of the job report the failure.
TEST_F(JobDataflowsTest, a_deleted_topic_affects_only_its_readers) {
  const SourceDefinition trial = sales_source("trial");
  const SourceDefinition sales = sales_source("sales");
  at_.server.create("trial");
  at_.server.create("sales");
  start({trial, sales},
        {{"trials", sum_over(scan_of(trial), "amount"), {}}, {"revenue", sum_over(scan_of(sales), "amount"), {}}});
  send("trial", {sale_on(1)});
  at_.server.remove("trial");
  at_.world.run_for(10s);
  send("sales", {sale_on(1)});
  EXPECT_TRUE(status("trials").failure);
  EXPECT_FALSE(status("revenue").failure);
  EXPECT_FALSE(status("revenue").is_catching_up);
  EXPECT_EQ(total("revenue"), 1);
  EXPECT_EQ(at_.status().failed_topic, "");
  at_.server.create("trial");
  ASSERT_TRUE(at_.wait([&] { return at_.life->outcome.has_value(); }));
  EXPECT_EQ(at_.status().failed_topic, "trial");
}

// Property: a view is catching up until its backlog is visible, and not afterwards, however busy the topic is. Fails when any
// lag counts, or the flag clears before the rows are published.
TEST_F(JobDataflowsTest, only_a_backlog_is_catching_up) {
  constexpr int64_t kBacklog = 30'000;
  const SourceDefinition sales = sales_source("sales");
  at_.server.create("sales", 2);
  for (int64_t i = 0; i < kBacklog / 1000; ++i) at_.server.append("sales", 0, std::vector(1000, sale_on(1)));
  start({sales}, {{"revenue", sum_over(scan_of(sales), "amount"), {}}});
  EXPECT_TRUE(status("revenue").is_catching_up);
  ASSERT_TRUE(at_.wait([&] { return !status("revenue").is_catching_up; }));
  EXPECT_EQ(total("revenue"), kBacklog);
  for (size_t i = 0; i < 2000; ++i) {
    at_.server.append("sales", i % 2, {sale_on(1)});
    at_.world.run_for(4ms);
    ASSERT_FALSE(status("revenue").is_catching_up) << i;
  }
}

// Property: a dataflow that reads a view of another job inherits that view's watermark, lag and issues. Fails if a dataflow
// without inputs counts as complete.
TEST_F(JobDataflowsTest, a_mirror_propagates_its_status) {
  auto dataflow = std::make_unique<MirrorStandIn>();
  MirrorStandIn& mirror = *dataflow;
  start({}, {{"over", sum_over(scan_of("upstream", sales_source("").schema, PlanNode::Kind::kView), "amount"), {}}},
        std::move(dataflow));
  at_.world.run_for(2s);
  EXPECT_TRUE(status("over").is_catching_up);
  mirror.status = {.watermark = Watermark({.time = 77}),
                   .issues = {{RowIssue::Kind::kLate, 3, "", "here"}},
                   .records_lag = 0,
                   .is_catching_up = false};
  at_.world.run_for(2s);
  EXPECT_FALSE(status("over").is_catching_up);
  EXPECT_EQ(status("over").frontier.watermark, 77);
  EXPECT_THAT(issues("over"), ElementsAre("upstream: late 3 at here"));
  mirror.status.failure = Error(ErrorCode::kUnavailable, "secret");
  EXPECT_EQ(status("over").failure.value_or(Error(ErrorCode::kNone)).message(), "it reads \"upstream\", which has stopped");
}

}  // namespace
}  // namespace weir::streams
