// Collects the changes of a plan's result until the end of an epoch that is not held. Performs no I/O.
//
// The changes of an ordinary epoch stay in their batches. Those of a held epoch, or beyond the limit, go to a table that is
// stored and can spill. There they are netted, unless they are append-only and have no key; those keep their order.
//
// Owner: Graph.
//
// Format: the table "held output" in docs/formats/epoch-log.md.
//
// Invariants:
// - The table is empty after an epoch that is not held.
// - While is_releasing(), each call of finish() returns all changes of its keys, with the retractions of a key first.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/operator.h"
#include "weir/streams/result_options.h"

namespace weir::streams {

class ResultBuffer {
 public:
  ResultBuffer(columnar::SchemaPtr schema, bool is_append_only, ResultOptions options);

  Table& table() { return table_; }
  void set_limit(size_t bytes) { bytes_max_ = bytes; }
  // With a limit, this includes what the batches will need in the dataflow.
  size_t pending_bytes() const { return bytes_; }

  void add(Batch batch);
  // Whether store_some() should be called before more batches are added.
  bool is_full() const { return !batches_.empty() && (bytes_ > bytes_max_ || table_.size() > 0); }
  void store_some();

  // Ends the epoch. Call it again on kMoreOutput.
  Step finish(bool is_held, Output& out);
  // Whether the output of the last finish() came from the table.
  bool is_releasing() const { return is_releasing_; }
  // Follows finish(). Takes the failed rows of the epoch, and returns those that are released.
  std::vector<FailedRow> finish_failures(bool is_held, std::vector<FailedRow> failures);

  // The stored changes, in parts of bounded size and in their order, and the stored failures. Only between epochs.
  size_t stored_parts() const;
  std::vector<Batch> stored_part(size_t part) const;
  FailedRow stored_failures() const;

 private:
  struct Buffered {
    Batch batch;
    size_t bytes;
  };

  void append_chunk(const Batch& batch);
  void net_rows(const Batch& batch);
  // The key of the next row of the table that has changes, or nullopt.
  std::optional<std::string> next_released_key();
  // Returns false if no changes were left.
  bool release_some(Output& out);

  const columnar::SchemaPtr schema_;
  const bool keeps_order_;
  const ResultOptions options_;
  Table table_{"held output", Table::Order::kHashed};
  std::deque<Buffered> batches_;
  size_t bytes_ = 0;
  size_t bytes_max_ = SIZE_MAX;

  // The progress of a release.
  bool is_releasing_ = false;
  int64_t next_chunk_ = 0;
  size_t next_range_ = 0;
  std::string range_keys_;  // the remaining keys of the range before next_range_
};

}  // namespace weir::streams
