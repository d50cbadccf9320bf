// The net changes to the unmatched rows of one input of a hash join in the current epoch.
#pragma once

#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "weir/streams/batch_bytes.h"
#include "weir/streams/late/origin_index.h"
#include "weir/streams/ops/join/join_pairs.h"

namespace weir::streams {

class UnmatchedChanges {
 public:
  size_t bytes() const { return bytes_ + origins_.bytes(); }
  bool is_empty() const { return weights_.empty(); }

  void add(std::string_view row, int64_t weight, columnar::RowOrigin origin = nullptr) {
    const auto [found, is_new] = weights_.try_emplace(std::string(row));
    if (is_new) bytes_ += bytes_of(row);
    if (origin != nullptr) origins_.add(found->first, std::move(origin));
    found->second = static_cast<int64_t>(static_cast<uint64_t>(found->second) + static_cast<uint64_t>(weight));
    if (found->second != 0) return;
    bytes_ -= bytes_of(row);
    weights_.erase(found);
    if (weights_.empty()) origins_.clear();
  }

  // Emits one batch.
  void emit_some(size_t input, const JoinPairs& pairs, Output& out) {
    std::vector<const char*> cursors;
    std::vector<int64_t> weights;
    size_t bytes = 0;
    auto end = weights_.begin();
    for (; end != weights_.end() && cursors.size() < columnar::kBatchRowsMax && bytes < kStepBytesMax; ++end) {
      cursors.push_back(end->first.data());
      weights.push_back(end->second);
      bytes += bytes_of(end->first);
    }
    pairs.emit_unmatched(input, cursors, std::move(weights), out);
    for (auto row = weights_.begin(); origins_.bytes() > 0 && row != end; ++row)
      out.batches.back().origins.push_back(origins_.find(row->first));
    bytes_ -= bytes;
    weights_.erase(weights_.begin(), end);
    if (weights_.empty()) weights_ = Weights();  // frees the buckets
    if (weights_.empty()) origins_.clear();
  }

 private:
  using Weights = std::unordered_map<std::string, int64_t>;
  static size_t bytes_of(std::string_view row) { return kMapEntryBytes + sizeof(Weights::value_type) + row.size(); }

  Weights weights_;
  OriginIndex origins_;
  size_t bytes_ = 0;
};

}  // namespace weir::streams
