// Tests what readers see at a job that follows the epoch log of another owner.
#include <map>

#include "weir/alert/alert_fixture_test.h"
#include "weir/columnar/time/time_text.h"
#include "weir/node/tests/job_replica_fixture_test.h"
#include "weir/streams/random_plan_test.h"

namespace weir::streams::fixture {
namespace {

std::string random_json_event(Prng& random, TimestampUs time) {
  const std::string id = random.chance(3) ? "[]" : std::to_string(random.between(-3, 12));
  const int64_t quantity = random.between(-2, 4);
  const uint64_t whole = random.below(3);
  const char* const fraction = random.chance(50) ? "5" : "50";
  const int64_t weight = random.between(-8, 8);
  const auto name = std::string(random.below(3), 'a');
  return fmt::format(R"({{"id":{},"quantity":{},"price":{}.{},"weight":{},"name":"{}","is_new":{},"at":"{}"}})", id, quantity,
                     whole, fraction, weight, name, random.chance(50), columnar::iso_text(time));
}

std::vector<size_t> group_key_of(const PlanNode& plan) {
  std::vector<size_t> key;
  for (size_t i = 0; plan.kind == PlanNode::Kind::kGroup && i < plan.columns.size(); ++i) key.push_back(i);
  return key;
}

// Everything that readers see, including a sorted scan and a lookup that an index serves.
std::vector<std::string> visible_state(const JobProcess& process) {
  std::vector<std::string> lines;
  for (size_t number = 0; number < process.dataflows.size(); ++number) {
    const View& view = process.view(number);
    std::vector<SnapshotScan> scans = {scan_in_order(), {.by = {0}, .order = SnapshotScan::Order::kDescending}};
    if (view.rows() > 0) scans.push_back(scan_equal(0, read_rows(view)[0][0]));
    for (const SnapshotScan& scan : scans) std::ranges::copy(row_texts(view, scan), std::back_inserter(lines));
    const JobStatus status = process.job->status(view.name());
    lines.push_back(fmt::format("{} rows, {} missing, {} skipped, {} late, watermark {}, offset {}", view.rows(),
                                view.missing().count, status.bad_records, status.late_rows,
                                process.job->status().frontier.watermark,
                                status.frontier.positions.empty() ? -1 : status.frontier.positions[0].next.value()));
  }
  return lines;
}

std::vector<std::string> table_contents(const JobProcess& process) {
  std::vector<std::string> lines;
  for (Dataflow* const dataflow : process.dataflows) {
    for (const Table* const table : dataflow->tables()) {
      table->scan_all([&](std::string_view key, std::string_view row) {
        lines.push_back(fmt::format("{} {} {} {}", dataflow->name(), table->name(), key, row));
        return true;
      });
    }
  }
  std::ranges::sort(lines);
  return lines;
}

// Adds up the changes that a subscription would receive.
class ChangeSum final : public ViewObserver {
 public:
  explicit ChangeSum(View& view) : view_(view) {
    for (const std::string& row : row_texts(view)) ++counts_[row];
    view.add_observer(*this);
  }
  ~ChangeSum() { view_.remove_observer(*this); }

  void on_view_replaced() override { ADD_FAILURE() << "the changes of an epoch were not listed"; }
  void on_view_changed(const std::vector<Batch>& changes) override {
    EXPECT_GT(view_.changed_epoch(), std::exchange(epoch_, view_.changed_epoch()));
    for (const Batch& batch : changes) {
      for (uint32_t row = 0; row < batch.rows; ++row) {
        Values values;
        for (const columnar::ColumnPtr& column : batch.columns) values.push_back(column->value(row));
        counts_[identity(values)] += batch.weight(row);
      }
    }
  }
  void expect_rows_of_view() const {
    std::map<std::string, int64_t> difference = counts_;
    for (const std::string& row : row_texts(view_)) --difference[row];
    for (const auto& [row, count] : difference) EXPECT_EQ(count, 0) << row;
  }

 private:
  View& view_;
  std::map<std::string, int64_t> counts_;
  uint64_t epoch_ = 0;
};

// Property: after each epoch that a follower applies, its readers see what those of the owner saw, a standby has all of the
// owner's tables, and observers receive the difference, also across a takeover in place. Fails if a sorted scan, an index, a
// row count or the order of a sorted table is not maintained.
TEST(JobFollowerSim, equals_the_owner_for_random_plans) {
  const SourceDefinition source{.name = "events",
                                .topic = "shop",
                                .schema = source_schema(event_schema()->fields),
                                .declared = event_schema()->fields.size(),
                                .time_column = kTimeColumn};
  const PlanPtr events = named_leaf(PlanNode::Kind::kSource, source.schema, "events");
  std::vector<ExpressionPtr> declared;
  for (size_t i = 0; i < source.declared; ++i) declared.push_back(column(events, i));
  for (uint64_t seed = 1; seed <= rounds(10) && !HasFailure(); ++seed) {
    RandomPlan plans(seed);
    const PlanPtr first = plans.over(map(events, nullptr, declared), true);
    const PlanPtr second = plans.over(named_leaf(PlanNode::Kind::kView, first->schema, "first"), false);
    SCOPED_TRACE(testing::Message() << "seed " << seed << "\n" << text_of(*first) << "above it:\n" << text_of(*second));
    const std::vector<ViewDefinition> views = {{"first", first, group_key_of(*first)}, {"second", second, group_key_of(*second)}};
    std::map<uint64_t, std::vector<std::string>> visible;
    std::map<uint64_t, std::vector<std::string>> tables;
    size_t compared = 0;
    const auto record = [&](JobProcess& owner) {
      owner.on_published = [&] {
        visible[owner.epoch()] = visible_state(owner);
        tables[owner.epoch()] = table_contents(owner);
      };
    };
    const auto compare = [&](JobProcess& follower, bool is_standby) {
      follower.on_published = [&, is_standby] {
        ++compared;
        EXPECT_EQ(visible_state(follower), visible[follower.epoch()]);
        if (is_standby) EXPECT_EQ(table_contents(follower), tables[follower.epoch()]);
      };
    };
    JobReplicas at(seed);
    Prng random(seed);
    TimestampUs time = at.broker.machine.clock().wall_ms() * 1000 - 2000 * kHour;
    const auto produce = [&](int rounds) {
      for (; rounds > 0; --rounds) {
        std::vector<std::string> values(1 + random.below(8));
        time += static_cast<int64_t>(random.below(12)) * kHour;
        for (std::string& value : values) value = random_json_event(random, time - random.between(0, 40) * kHour);
        at.produce(values);
        at.world.run_for(std::chrono::milliseconds(random.below(120)));
      }
    };
    JobProcess& owner = at.add_views(source, views);
    owner.view(0).set_indexes({{0}});
    record(owner);
    at.own(owner);
    produce(4);
    JobProcess& standby = at.follow(at.add_views(source, views));
    JobProcess& reader = at.follow(at.add_views(source, views, {.keeps_only_results = true}));
    compare(standby, true);
    compare(reader, false);
    const ChangeSum at_standby(standby.view(0));
    const ChangeSum at_reader(reader.view(1));
    produce(8);
    at.kill(owner);
    record(at.take_over(standby));
    standby.start(&Job::run);
    produce(6);
    at.release(standby);
    ASSERT_TRUE(at.wait([&] { return reader.job->replica_status().is_released; }));
    EXPECT_EQ(row_texts(reader.view(0)), row_texts(standby.view(0)));
    at_standby.expect_rows_of_view();
    at_reader.expect_rows_of_view();
    EXPECT_GT(compared, 8U);
    EXPECT_LE(reader.job->status().state_bytes, standby.job->status().state_bytes);
  }
}

// Property: a follower lists the firings of an alert, and releases their messages only once it has taken over. Fails if it
// restores the outbox while it follows.
TEST(JobFollowerSim, lists_firings_and_sends_nothing) {
  JobReplicas at;
  SourceDefinition source = alert::shop_source();
  source.topic = "shop";
  const auto add = [&](JobOptions options) -> JobProcess& {
    std::vector<std::unique_ptr<Dataflow>> dataflows;
    dataflows.push_back(std::make_unique<alert::AlertDataflow>(alert::hesitant_shopper(), std::vector{source}));
    return at.add({source}, std::move(dataflows), std::move(options));
  };
  const auto alert_of = [](JobProcess& process) { return dynamic_cast<alert::AlertDataflow*>(process.dataflows[0]); };
  JobProcess& owner = at.own(add({}));
  JobProcess& standby = at.follow(add({}));
  JobProcess& reader = at.follow(add({.keeps_only_results = true}));
  const std::string time = columnar::iso_text(at.broker.machine.clock().wall_ms() * 1000);
  at.produce(std::vector(3, fmt::format(R"({{"user_id":7,"kind":"look","at":"{}"}})", time)));
  ASSERT_TRUE(at.wait([&] { return alert_of(reader)->unsent() == 1 && alert_of(standby)->unsent() == 1; }));
  const std::vector<alert::Firing> firings = alert_of(reader)->firings(10);
  ASSERT_EQ(firings.size(), 1U);
  EXPECT_EQ(firings[0].id, alert_of(owner)->firings(10).at(0).id);
  EXPECT_EQ(alert_of(reader)->firing(firings[0].id)->evidence.size(), 3U);
  EXPECT_FALSE(alert_of(standby)->outbox().next());
  at.kill(owner);
  at.take_over(standby);
  EXPECT_TRUE(alert_of(standby)->outbox().next());
}

}  // namespace
}  // namespace weir::streams::fixture
