// Determines the outcome of the transaction of each batch in a Fetch response. Performs no I/O.
#pragma once

#include <map>
#include <set>
#include <string_view>

#include "weir/record/batches.h"

namespace weir::admin {

class TransactionOutcomes {
 public:
  static constexpr std::string_view kAborted = "aborted";

  explicit TransactionOutcomes(bool is_stable) : is_stable_(is_stable) {}
  void add_aborted(Offset first, ProducerId producer) { later_.emplace(first, producer); }

  // Must be called for every batch, in order.
  std::string_view next(const record::BatchView& batch) {
    if (!batch.is_transactional()) return {};
    if (!is_stable_) return "pending";
    for (; !later_.empty() && later_.begin()->first <= batch.last_offset(); later_.erase(later_.begin()))
      aborting_.insert(later_.begin()->second);
    if (batch.is_control()) aborting_.erase(batch.producer_id());
    return aborting_.contains(batch.producer_id()) ? kAborted : "committed";
  }

 private:
  bool is_stable_;
  std::multimap<Offset, ProducerId> later_;
  std::set<ProducerId> aborting_;
};

}  // namespace weir::admin
