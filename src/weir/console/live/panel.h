// The current rows of one panel, with the revision at which each changed, from which the changes for any browser are computed.
//
// Owner: Live. Browsers with identical panels share one.
//
// Invariants:
// - Revisions are Live's logical clock. A change is sent to every browser that last saw an earlier revision.
// - The last kDeletionsMax deletions are remembered. A browser whose revision is older than those gets a reset.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>

#include "weir/engine/statement_result.h"

namespace weir::console {

class Panel {
 public:
  static constexpr size_t kDeletionsMax = 10'000;

  // Replaces the rows as of `revision`. Returns false if nothing changed.
  bool update(const engine::ViewRows& result, uint64_t revision);
  // Replaces the rows with an error message.
  bool set_error(std::string message, uint64_t revision);
  // The changes after revision `seen`, such as {"reset":true,"rows":[["412",{...}]],"deleted":[]}. Empty if there are none.
  std::string changes_since(uint64_t seen) const;

  // The frontier of the last read.
  const streams::Frontier& frontier() const { return frontier_; }
  bool is_loaded() const { return history_start_ > 0; }

 private:
  struct Row {
    std::string json;
    uint64_t changed = 0;
    uint64_t seen = 0;
    size_t index = 0;  // position in the last result
  };
  void trim_deletions();

  std::map<std::string, Row> rows_;                         // by key
  std::deque<std::pair<uint64_t, std::string>> deletions_;  // revision and key, oldest first
  uint64_t history_start_ = 0;                              // changes up to this revision are unknown; 0 before the first read
  uint64_t changed_ = 0;                                    // the revision of the last change
  std::string error_;
  streams::Frontier frontier_;
  // The last result of changes_since(), which most browsers share, and the revisions that it leads from and to.
  mutable std::string formatted_;
  mutable std::pair<uint64_t, uint64_t> formatted_revisions_;
};

}  // namespace weir::console
