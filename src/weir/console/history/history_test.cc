#include <gtest/gtest.h>

#include "weir/console/history/history_sampler.h"

namespace weir::console {
namespace {

// Property: unchanged values take no space, and a file that ends anywhere yields only samples that were written.
TEST(HistoryFile, survives_truncation) {
  const HistorySeries first{HistorySeries::kLag, "t", "a,\n"};
  const HistorySeries second{HistorySeries::kLag, "t", "b"};
  HistoryEncoder encoder;
  std::string file = encoder.encode(1, 0, {{first, 120}});
  file += encoder.encode(2, 1, {{first, 120}});
  EXPECT_TRUE(file.ends_with(",sample,2,1\n"));
  file += encoder.encode(3, 1, {{first, 120}, {second, 34}});
  file += encoder.encode(4, 1, {{first, HistorySeries::kUnknown}, {second, 34}});
  file += encoder.encode(5, 1, {{second, 34}});
  EXPECT_TRUE(history_series(file) == std::vector({first, second}));
  const std::vector<int64_t> totals{120, 120, 154, HistorySeries::kAbsent - 34, 34};
  const std::vector<HistoryColumn> columns{{0, HistorySeries::kLag}, {1, HistorySeries::kLag}};
  EXPECT_EQ(history_points(file, columns).size(), totals.size());
  for (size_t size = 0; size <= file.size(); ++size) {
    const std::vector<HistoryPoint> points = history_points(file.substr(0, size), columns);
    for (size_t i = 0; i < points.size(); ++i) EXPECT_EQ(points[i].values[HistorySeries::kLag], totals.at(i));
  }
}

// Property: throughput is unknown around a missing offset, and a recreated topic starts at 0. Fails if either causes a spike.
TEST(HistorySampling, never_invents_throughput) {
  HistorySampler sampler;
  const auto produced = [&](uint64_t id, std::optional<int64_t> end) {
    const PartitionIndex index(0);
    const client::Topic topic{.name = "t", .id = Uuid{0, id}, .partitions = {{.index = index}}};
    admin::PartitionOffsets ends;
    if (end) ends[{"t", index}] = {index, Offset(*end)};
    return sampler.sample({.topics = {std::make_shared<const client::Topic>(topic)}}, ends).at({HistorySeries::kProduced, "t"});
  };
  EXPECT_EQ(produced(1, 100), HistorySeries::kUnknown);
  EXPECT_EQ(produced(1, 130), 30);
  EXPECT_EQ(produced(1, std::nullopt), HistorySeries::kUnknown);
  EXPECT_EQ(produced(1, 200), HistorySeries::kUnknown);
  EXPECT_EQ(produced(2, 7), 7);
}

}  // namespace
}  // namespace weir::console
