// Finds the rows in a table's topic that no longer exist in the database: after a TRUNCATE or a complete snapshot, these are the
// keys whose last record has another generation. Pure.
//
// Invariants: the keys in memory take at most about `bytes_max`. If there are more, the topic is scanned several times, each
// time for a range of hash values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "weir/connect/source_connector.h"

namespace weir::connect::cdc {

class StaleKeys final : public CommittedRecords::Visitor {
 public:
  static constexpr size_t kBytesMax = 64 << 20;

  explicit StaleKeys(int64_t generation, size_t bytes_max = kBytesMax) : generation_(generation), bytes_max_(bytes_max) {}

  int64_t generation() const { return generation_; }
  // Prepares the next scan of the topic, after all keys have been taken. Returns false if none is needed.
  bool begin_scan();
  void on_record(std::string_view key, std::optional<std::string_view> value) override;
  // Removes one of the keys that the last scan has found.
  std::optional<std::string> take();

 private:
  // The keys for which hash & mask == bits.
  struct HashRange {
    size_t mask = 0;
    size_t bits = 0;
    bool contains(std::string_view key) const;
  };

  int64_t generation_;
  size_t bytes_max_;
  HashRange range_;
  std::vector<HashRange> remaining_ = std::vector<HashRange>(1);
  std::unordered_set<std::string> keys_;
  size_t bytes_ = 0;
};

}  // namespace weir::connect::cdc
