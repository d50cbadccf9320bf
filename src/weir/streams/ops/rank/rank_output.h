// Collects the rows that a Top-N or window function operator emits in one step. Retractions precede insertions.
#pragma once

#include <cstddef>
#include <cstdint>

#include "weir/columnar/batch.h"
#include "weir/streams/operator.h"

namespace weir::streams {

class RankOutput {
 public:
  explicit RankOutput(const columnar::SchemaPtr& schema) : retracted_(schema), inserted_(schema) {}

  // Add the values of a row to this builder, then call end_row() with the same weight and the row's approximate size.
  columnar::BatchBuilder& rows(int64_t weight) { return weight < 0 ? retracted_ : inserted_; }
  void end_row(int64_t weight, size_t bytes, Output& out) {
    columnar::BatchBuilder& builder = rows(weight);
    builder.end_row(weight);
    add_work(bytes);
    if (builder.is_full()) flush(out);
  }
  // Accounts for a row of this size that was read or written.
  void add_work(size_t bytes) { step_bytes_ += kRowWorkBytes + bytes; }
  bool is_step_over() const { return step_bytes_ >= kStepBytesMax; }
  // Emits the collected rows, and returns `step`.
  Step end_step(Step step, Output& out) {
    flush(out);
    step_bytes_ = 0;
    return step;
  }
  // Call it before a collected row is retracted.
  void flush(Output& out) {
    if (retracted_.rows() > 0) out.batches.push_back(retracted_.finish());
    if (inserted_.rows() > 0) out.batches.push_back(inserted_.finish());
  }

 private:
  // The work for a row besides its bytes, so that a step has at most a few thousand rows.
  static constexpr size_t kRowWorkBytes = 256;

  columnar::BatchBuilder retracted_;
  columnar::BatchBuilder inserted_;
  size_t step_bytes_ = 0;
};

}  // namespace weir::streams
