// The rows of one panel as they are, and since when: what changed since any browser last heard of it.
//
// Owner    Live; browsers with the same panel share one.
// Holds    - a revision is a moment of Live: what changed at it is told to browsers that have seen an earlier one
//          - rows that went are remembered, the last kGoneMax of them; a browser that saw something older begins anew
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>

#include "weir/engine/engine.h"

namespace weir::console {

class Panel {
 public:
  static constexpr size_t kGoneMax = 10'000;

  // Takes what is there at `revision`. False when nothing is different.
  bool update(const engine::ViewRows& found, uint64_t revision);
  // There is nothing to show, and why.
  bool fail_with(std::string why, uint64_t revision);
  // {"reset":true,"rows":[["412",{...}]],"gone":[]} for a browser that has seen `seen`; "" when it knows all.
  std::string changes_since(uint64_t seen) const;

  // Of what was read last.
  const streams::Frontier& frontier() const { return frontier_; }
  bool is_known() const { return history_start_ > 0; }

 private:
  struct Row {
    std::string json;
    uint64_t changed = 0;
    uint64_t seen = 0;
    size_t index = 0;  // in what was read
  };
  void forget_oldest_gone();

  std::map<std::string, Row> rows_;                    // by key
  std::deque<std::pair<uint64_t, std::string>> gone_;  // revision and key, oldest first
  uint64_t history_start_ = 0;                         // changes up to it are not known one by one; 0: nothing has been read yet
  uint64_t changed_ = 0;                               // last
  std::string error_;
  streams::Frontier frontier_;
};

}  // namespace weir::console
