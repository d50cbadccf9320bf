#include "weir/streams/sink/topic_sink.h"

#include <gtest/gtest.h>

#include "weir/record/record.h"
#include "weir/streams/plan_fixture_test.h"

namespace weir::streams {
namespace {

using TopicKeys = std::map<std::string, std::string>;  // the topic after compaction
using NumberWeights = std::vector<std::pair<int64_t, int64_t>>;

// A sink of the numbers above `least`, each keyed by itself.
class NumberSink {
 public:
  NumberSink(int64_t least, bool is_transactional, std::string topic = "numbers") {
    const PlanPtr input = fixture::leaf(PlanNode::Kind::kView, schema_);
    const ExpressionPtr number = fixture::column(input, 0);
    sink_ = std::make_unique<TopicSink>(
        SinkDefinition{.name = "numbers",
                       .plan = fixture::map(input, fixture::call(">", {number, fixture::integer(least)}), {number}),
                       .key = std::vector<size_t>{0},
                       .topic = std::move(topic),
                       .is_transactional = is_transactional});
    open();
  }
  TopicSink& sink() { return *sink_; }

  void run_epoch(const NumberWeights& rows = {}) {
    columnar::BatchBuilder batch(schema_);
    for (const auto& [number, weight] : rows) {
      batch.column(0).add(number);
      batch.end_row(weight);
    }
    const Batch delta = batch.finish();
    while (sink_->change(0, delta) == Step::kMoreOutput) {
    }
    const Frontier at{.epoch = ++epoch_, .positions = {}, .watermark = kNoTime, .now = 0};
    while (sink_->finish_epoch(at) == Step::kMoreOutput) {
    }
    sink_->on_durable(epoch_);
  }

  void send_all(TopicKeys& topic) {
    const auto apply = [&](std::string_view key, std::optional<std::string_view> value) {
      if (value)
        topic[std::string(key)] = *value;
      else
        topic.erase(std::string(key));
    };
    for (int round = 0; round < 10 && sink_->outbox().unsent() > 0; ++round, run_epoch()) {
      if (TxnOutbox* const outbox = sink_->txn_outbox()) {
        if (!outbox->ready()) continue;
        for (const TxnOutbox::Record& record : outbox->records(0)) apply(record.key, record.value);
        outbox->acknowledge();
        continue;
      }
      for (const BatchOutbox::PendingBatch& pending : sink_->batch_outbox()->next()) {
        record::Records records = *record::Records::in_place(*record::BatchView::parse(pending.bytes));
        while (const std::optional<record::Record> record = *records.next())
          apply(as_text(*record->key), record->value.transform([](ByteView value) { return as_text(value); }));
        sink_->batch_outbox()->acknowledge(pending, Offset(0));
      }
    }
  }

  bool inherit(NumberSink& replaced) {
    for (size_t range = 0; range < kRanges; ++range) sink_->inherit_range(replaced.sink(), range);
    return sink_->inherit(replaced.sink());
  }

  // `has_keys`: false for a log that was written before sinks tracked their keys.
  void restart(bool has_keys = true) {
    auto next = std::make_unique<TopicSink>(sink_->definition());
    const std::vector<Table*> from = sink_->tables();
    const std::vector<Table*> to = next->tables();
    for (size_t i = 0; i < from.size(); ++i) {
      if (!has_keys && from[i]->name().starts_with("key")) continue;
      from[i]->scan_all([&](std::string_view key, std::string_view row) {
        to[i]->put(key, row);
        return true;
      });
    }
    sink_ = std::move(next);
    sink_->on_restored();
    open();
  }

 private:
  void open() {
    if (BatchOutbox* const batches = sink_->batch_outbox())
      batches->open({.identity = {}, .topic = {1, 1}, .ends = {Offset(0)}, .batch_bytes = 1000});
    else
      sink_->txn_outbox()->open({.id = {1, 1}, .topic = {1, 1}});
  }

  SchemaPtr schema_ = std::make_shared<const columnar::Schema>(columnar::Schema{{{"n", {columnar::TypeKind::kBigint}}}});
  std::unique_ptr<TopicSink> sink_;
  uint64_t epoch_ = 0;
};

std::string keys_text(const TopicKeys& topic) {
  std::string text;
  for (const auto& [key, value] : topic) text += key;
  return text;
}

// Property: after a replacement has caught up, the topic holds the new query's keys and those of other writers, and no key is
// deleted earlier. Fails when unsent tombstones of the old sink are lost, or inherited keys do not survive a restart or a second
// replacement.
TEST(TopicSink, deletes_the_keys_of_a_replaced_sink) {
  for (const bool is_transactional : {false, true}) {
    TopicKeys topic = {{"x", "of another producer"}};
    NumberSink first(0, is_transactional);
    first.run_epoch({{1, 1}, {2, 1}, {3, 1}, {7, 1}, {8, 1}, {9, 1}});
    first.send_all(topic);
    first.run_epoch({{8, -1}});
    first.run_epoch({{9, -1}});

    NumberSink second(1, is_transactional);
    EXPECT_TRUE(second.inherit(first));
    second.run_epoch({{1, 1}, {2, 1}});
    second.send_all(topic);
    NumberSink third(2, is_transactional);
    EXPECT_TRUE(third.inherit(second));
    third.run_epoch({{1, 1}, {2, 1}, {3, 1}});
    third.send_all(topic);
    EXPECT_EQ(keys_text(topic), "123789x");

    third.restart();
    third.run_epoch({{7, 1}});
    third.sink().on_caught_up();
    EXPECT_TRUE(third.sink().needs_epoch(0));
    third.run_epoch();
    third.send_all(topic);
    EXPECT_EQ(keys_text(topic), "37x");
    EXPECT_FALSE(third.sink().needs_epoch(0));
  }
}

// Property: a replacement reports that the old sink does not know its keys, and deletes nothing in a different topic.
TEST(TopicSink, reports_keys_that_it_cannot_delete) {
  NumberSink old(0, false);
  old.run_epoch({{1, 1}});
  NumberSink elsewhere(0, false, "other");
  EXPECT_TRUE(elsewhere.inherit(old));
  elsewhere.sink().on_caught_up();
  elsewhere.run_epoch();
  EXPECT_EQ(elsewhere.sink().outbox().unsent(), 0U);

  old.restart(false);
  old.run_epoch({{2, 1}});
  EXPECT_FALSE(NumberSink(0, false).inherit(old));
}

// Property: a writer whose round trip takes three epochs stays a bounded number of records behind, and sends them all in order.
// Fails if each epoch adds a batch.
TEST(BatchOutbox, merges_epochs_for_a_slow_writer) {
  constexpr size_t kRecords = 3000;
  constexpr size_t kEpochsPerRoundTrip = 3;
  BatchOutbox outbox(OutboxRecords::kUnkeyed);
  outbox.open({.identity = {}, .topic = {}, .ends = {Offset(0)}, .batch_bytes = 1 << 20});
  size_t sent = 0;
  for (size_t epoch = 0; epoch < 2 * kRecords; ++epoch) {
    if (epoch < kRecords || outbox.needs_epoch()) {
      outbox.begin(epoch, 0);
      if (epoch < kRecords) outbox.add("", std::to_string(epoch));
      while (outbox.prepare_step()) {
      }
      outbox.on_durable(epoch);
    }
    ASSERT_LE(outbox.unsent(), (BatchOutbox::kReadyBatchesMax + 1) * kEpochsPerRoundTrip);
    if (epoch % kEpochsPerRoundTrip != 0) continue;
    for (const BatchOutbox::PendingBatch& pending : outbox.next()) {
      record::Records records = *record::Records::in_place(*record::BatchView::parse(pending.bytes));
      for (auto next = records.next(); next && *next; next = records.next())
        ASSERT_EQ(as_text(*(*next)->value), std::to_string(sent++));
      outbox.acknowledge(pending, kNoOffset);
    }
  }
  EXPECT_EQ(sent, kRecords);
}

}  // namespace
}  // namespace weir::streams
