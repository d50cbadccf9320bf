#include "weir/raft/quorum_checker_test.h"

#include <algorithm>

#include <fmt/format.h>

namespace weir::raft {

void QuorumChecker::leads(int process, LeaderEpoch epoch, const StoredLog& log) {
  const auto [known, first] = leaders_.emplace(epoch, process);
  if (!first && known->second != process) return fail(fmt::format("epoch {} has two leaders", epoch));
  const auto later =
      std::find_if(committed_.begin(), committed_.end(), [&](const CommittedBatch& batch) { return batch.in_epoch >= epoch; });
  if (later == committed_.begin()) return;
  const size_t count = static_cast<size_t>(later - committed_.begin());
  if (log.size() < count || log[count - 1].chain != committed_[count - 1].chain) {
    fail(fmt::format("the leader of epoch {} lacks a committed batch", epoch));
  }
}

void QuorumChecker::appended(const StoredLog& log) {
  const StoredBatch& last = log.back();
  const auto [known, first] = chains_.emplace(std::pair(last.outline.end, last.outline.epoch), last.chain);
  if (!first && known->second != last.chain) {
    fail(fmt::format("two logs differ below offset {} of epoch {}", last.outline.end, last.outline.epoch));
  }
}

void QuorumChecker::committed(const StoredLog& log, Offset end, LeaderEpoch epoch) {
  const auto after = std::partition_point(log.begin(), log.end(), [&](const StoredBatch& one) { return one.outline.end <= end; });
  const size_t count = static_cast<size_t>(after - log.begin());
  const size_t both = std::min(count, committed_.size());
  if (both > 0 && log[both - 1].chain != committed_[both - 1].chain) {
    return fail(fmt::format("committed records below offset {} changed in epoch {}", log[both - 1].outline.end, epoch));
  }
  for (size_t i = committed_.size(); i < count; ++i) committed_.push_back({log[i].chain, epoch});
}

}  // namespace weir::raft
