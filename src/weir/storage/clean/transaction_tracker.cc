#include "weir/storage/clean/transaction_tracker.h"

#include <algorithm>
#include <utility>

namespace weir::storage {

TransactionTracker::TransactionTracker(std::vector<AbortedTransaction> aborted) : aborted_(std::move(aborted)) {
  std::ranges::sort(aborted_, {}, [](const AbortedTransaction& one) { return std::pair(one.producer_id, one.first_offset); });
}

const AbortedTransaction* TransactionTracker::find_by_first_offset(ProducerId producer, Offset offset) const {
  const auto after = std::ranges::upper_bound(aborted_, std::pair(producer, offset), {}, [](const AbortedTransaction& one) {
    return std::pair(one.producer_id, one.first_offset);
  });
  if (after == aborted_.begin() || std::prev(after)->producer_id != producer) return nullptr;
  return &*std::prev(after);
}

bool TransactionTracker::on_data_batch(const record::BatchHeader& batch) {
  if (!batch.is_transactional()) return false;
  with_data_.insert(batch.producer_id());
  const AbortedTransaction* found = find_by_first_offset(batch.producer_id(), batch.base_offset());
  return found != nullptr && batch.base_offset() <= found->last_offset;
}

const AbortedTransaction* TransactionTracker::find_by_marker(ProducerId producer, Offset offset) const {
  const AbortedTransaction* found = find_by_first_offset(producer, offset);
  return found != nullptr && found->last_offset == offset ? found : nullptr;
}

}  // namespace weir::storage
