// Finds out how far a local log equals the source's. Does no I/O.
#pragma once

#include <span>

#include "weir/record/batch.h"

namespace weir::mirror {

struct BatchComparison {
  Offset equal_end = kNoOffset;  // after the last batch of which both sides have a record, before any difference
  bool differs = false;
};

// Both runs are sorted by offset. Either side may be compacted, so a missing record is no difference. Leader epochs are ignored.
Result<BatchComparison> compare_batches(std::span<const record::BatchView> local, std::span<const record::BatchView> source,
                                        codec::Codecs& codecs);

struct OffsetRange {
  Offset start;
  Offset end;
};

// Compares the last batch, and bisects the log if that differs. Records that cannot be compared count as different.
class CommonEndSearch {
 public:
  // With `is_expected_equal`, only a difference in the last batch starts the bisection.
  CommonEndSearch(OffsetRange local, OffsetRange source, bool is_expected_equal);

  bool is_done() const { return low_ >= high_; }
  // The offset from which both logs must be compared next.
  Offset probe() const { return is_first_ ? high_.prev() : low_ + (high_ - low_) / 2; }
  void on_compared(const BatchComparison& comparison);
  Offset common_end() const { return common_end_; }

 private:
  Offset low_;
  Offset high_;
  Offset common_end_;
  bool is_expected_equal_;
  bool is_first_ = true;
};

}  // namespace weir::mirror
