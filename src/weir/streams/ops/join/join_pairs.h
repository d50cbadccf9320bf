// Builds the result of a join from pairs of a probe row, which is in a batch of one input, and a packed row of the other input.
//
// The join's condition is evaluated on the columns that it reads, which come first in a packed row. The other columns are copied
// only for the pairs that pass.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "weir/streams/operator.h"
#include "weir/streams/plan.h"

namespace weir::streams {

// Duplicates are stored as weights, so a few cross joins reach this limit quickly.
FailedRow join_weight_overflow();

class JoinPairs {
 public:
  // `output`: the columns of `join` to compute. The others are NULL.
  JoinPairs(const PlanNode& join, std::vector<bool> output);
  // The columns of an input that its packed rows consist of.
  std::span<const size_t> packed_columns(size_t input) const { return sides_[input].packed; }

  // Starts on a batch of probe rows.
  void begin(size_t input, const Batch& probe);
  // `packed` must stay valid until flush().
  void add(uint32_t probe_row, std::string_view packed, int64_t weight) {
    probe_rows_.push_back(probe_row);
    cursors_.push_back(packed.data());
    weights_.push_back(weight);
    bytes_ += probe_bytes_[probe_row] + packed.size();
  }
  size_t bytes() const { return bytes_; }
  bool is_full() const { return weights_.size() >= columnar::kBatchRowsMax || bytes_ >= kStepBytesMax; }
  // Emits the pairs that satisfy the condition and returns their indexes, which count the calls of add() since the last flush().
  std::span<const uint32_t> flush(const Batch& probe, Output& out);

  // Emit rows with NULL for the other input's columns: rows of the probe batch, or packed rows of `input`.
  void emit_unmatched(const Batch& probe, std::span<const uint32_t> rows, Output& out) const;
  void emit_unmatched(size_t input, std::span<const char*> cursors, std::vector<int64_t> weights, Output& out) const;

 private:
  struct Side {
    size_t first = 0;            // the index of its first column in the result
    std::vector<size_t> packed;  // the columns of the condition, then the other columns of the output
    size_t condition_columns = 0;
  };
  // Sets the columns of `pairs` that are packed columns `from` to `to` of `input`.
  void unpack(size_t input, size_t from, size_t to, std::span<const char*> cursors, Batch& pairs) const;
  void copy_probe_columns(const Batch& probe, std::span<const uint32_t> rows, size_t from, size_t to, Batch& pairs) const;
  // Fills in the missing columns.
  Batch completed(Batch pairs) const;
  Batch empty_pairs(size_t rows) const;
  void emit(Batch pairs, std::vector<int64_t> weights, Output& out) const;
  // Evaluates the condition, and removes the pairs that fail it. Returns the columns that were computed for the others.
  Batch filter(const Batch& probe, Output& out);

  SchemaPtr schema_;
  std::vector<bool> output_;
  std::vector<ExpressionPtr> conditions_;  // each is evaluated only for the pairs that satisfy the earlier ones
  std::array<Side, 2> sides_;
  size_t input_ = 0;
  std::vector<size_t> probe_bytes_;  // indexed by probe row
  // The pairs since the last flush().
  std::vector<uint32_t> probe_rows_;
  std::vector<const char*> cursors_;
  std::vector<int64_t> weights_;
  size_t bytes_ = 0;
  std::vector<uint32_t> selected_;
};

}  // namespace weir::streams
