// Rows that the target of a sink has rejected, kept so that they can be sent again.
//
// Owner: CommitOutbox.
//
// Invariants: sending the rows brings the target closer to the result, because every later change passes through net().
//
// Format: a sorted table. Its key is the key of the row; without key columns the row, or for an append-only sink a sequence
// number. Its value is the weight in 8 bytes, followed by the row.
#pragma once

#include <cstdint>
#include <string>

#include "weir/connect/sink/sink_factory.h"
#include "weir/streams/state/table.h"

namespace weir::connect {

class RejectedRows {
 public:
  // `rows` outlives this object.
  RejectedRows(std::string table_name, const SinkRows& rows);

  streams::Table& table() { return table_; }
  const streams::Table& table() const { return table_; }
  size_t size() const { return table_.size(); }

  // `weight` has the sign of the row, and counts its rejected copies. `sequence` ascends.
  void add(const columnar::Batch& batch, uint32_t row, int64_t weight, uint64_t sequence);
  // Removes what a later change has made obsolete. Returns the weight that the change has left.
  int64_t net(const columnar::Batch& batch, uint32_t row, int64_t weight);
  // The same for all changes of a commit's batch. Returns those that are left.
  columnar::Batch net(const columnar::Batch& changes);
  // Removes the first rows, and returns them as SinkConnector::write() describes them.
  columnar::Batch take(size_t bytes_max);

 private:
  std::string identity(const columnar::Batch& batch, uint32_t row) const;
  int64_t weight_of(const std::string& identity) const;
  void store(const std::string& identity, const columnar::Batch& batch, uint32_t row, int64_t weight);

  const SinkRows& rows_;
  streams::Table table_;
};

}  // namespace weir::connect
