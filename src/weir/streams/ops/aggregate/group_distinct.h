// The distinct values of one expression in each group, over append-only input. Several aggregates share them, each with its own
// FILTER, so a row costs at most one lookup.
//
// Owner: Group.
//
// Format: a table (group, value) -> one byte, with a bit for each aggregate that has seen the value.
#pragma once

#include <string>
#include <vector>

#include "weir/streams/ops/aggregate/arguments.h"
#include "weir/streams/ops/key_list.h"

namespace weir::streams {

class SharedDistinct {
 public:
  SharedDistinct(columnar::ExpressionPtr value, std::string table);

  // Whether an aggregate over `value` can be added.
  bool accepts(const columnar::Expression& value) const;
  // `accumulator` is without DISTINCT, and must outlive this object. `argument` is its index in Arguments.
  void add_aggregate(Accumulator& accumulator, size_t argument) { members_.push_back({&accumulator, argument}); }

  // Adds the values that are new to each aggregate. `arguments` were evaluated for a batch of `batch_rows` rows.
  void add(const Arguments& arguments, uint32_t batch_rows, const GroupStates& groups);
  // Must be called when the numbers of the groups change.
  void end_epoch() { recent_.clear(); }
  Table& table() { return seen_; }
  // The bit of an aggregate in the rows of the table; 0 if it was not added.
  uint8_t bit_of(const Accumulator& accumulator) const;

 private:
  struct Member {
    Accumulator* accumulator;
    size_t argument;
  };
  // A row of the batch.
  struct Candidate {
    uint32_t group = 0;
    uint8_t members = 0;  // those that want the row; later, those to which it is new
  };
  // What is known about the table's row for an integer value.
  struct Recent {
    int64_t value = 0;
    uint32_t group = 0;
    uint8_t members = 0;
  };

  // Whether the value was looked up earlier in this epoch, for all members of `candidate`.
  bool is_recent(const Candidate& candidate, int64_t value);

  columnar::ExpressionPtr value_;
  Table seen_;
  std::vector<Member> members_;
  std::vector<Recent> recent_;  // a direct-mapped cache, valid for one epoch
  // Per-batch state.
  std::vector<Candidate> candidates_;
  std::vector<uint32_t> unknown_;  // the rows that need a lookup
  KeyList keys_;
  std::vector<uint32_t> rows_;
  std::vector<int64_t> weights_;
  std::vector<uint32_t> groups_;
};

}  // namespace weir::streams
