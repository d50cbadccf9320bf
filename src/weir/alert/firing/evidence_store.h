// Stores the evidence for each key of an alert: the positions of the newest kEvidenceMax records that had the key (lineage.h).
//
// Owner: AlertDataflow. Performs no I/O.
//
// Invariants: memory is bounded by kBounds. The keys that have had no record for the longest time are evicted.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "weir/alert/definition.h"
#include "weir/alert/firing/bounded_table.h"
#include "weir/alert/firing/firing.h"
#include "weir/alert/firing/lineage.h"
#include "weir/alert/tick_rows.h"
#include "weir/streams/ops/aggregate/group_numbers.h"

namespace weir::alert {

class EvidenceStore {
 public:
  static constexpr BoundedTable::Bounds kBounds{.rows_max = 400'000, .bytes_max = size_t{256} << 20};

  // `inputs` are the plan's inputs, by index. `definition` and `inputs` must outlive this object.
  EvidenceStore(const Definition& definition, const std::vector<streams::SourceDefinition>& inputs, streams::Table& metadata);

  // Notes the records of `chunk`, which comes from a source and belongs to `tick`.
  void add(const TickRows::Chunk& chunk, TimestampUs tick);
  // Returns the evidence up to `tick`, oldest first. `row` is an encoded row with this key (columnar/row.h).
  std::vector<Evidence> find(std::string_view key, std::string_view row, TimestampUs tick);
  // Moves the noted records to the table, with one write for each key. Call it before the table is stored.
  void store();
  // Zero if there is nothing to store. The numbers of the keys take about as much as their chains.
  size_t pending_bytes() const { return noted_.capacity() * sizeof(Noted) + (chains_ ? 2 * chains_->bytes() : 0); }
  // The topic names that Evidence::topic indexes.
  const std::vector<std::string>& topics() const { return topics_; }
  BoundedTable& table() { return records_; }

 private:
  struct Origin {
    Lineage lineage;
    size_t input;
    uint32_t topic;
    std::string prefix;                               // the prefix of this origin's table keys
    streams::GroupNumbers numbers = {};               // of the keys in chains_
    std::vector<streams::Table::RowRef> chains = {};  // their rows, by number
  };
  struct Noted {
    Evidence record;
    TimestampUs tick;
    size_t next = SIZE_MAX;  // with the same key
  };
  // The noted records of one key that are not stored yet.
  struct Chain {
    size_t first = SIZE_MAX;
    size_t last = 0;
  };
  void add(Origin& origin, const columnar::Batch& rows, TimestampUs tick);
  // Stores the records from `next` on, up to `tick`, and advances `next`. Returns the evidence of the key.
  std::vector<Evidence> store(std::string_view key, size_t& next, TimestampUs tick);
  std::vector<Evidence> stored(std::string_view key, TimestampUs tick);

  const Definition& definition_;
  const std::vector<streams::SourceDefinition>& inputs_;
  std::vector<Origin> origins_;
  std::vector<std::string> topics_;
  BoundedTable records_;
  std::vector<Noted> noted_;
  std::optional<streams::Table> chains_;  // key -> Chain
};

// Encodes evidence compactly, because many firings store it. Topics are omitted.
std::string bytes_of(const std::vector<Evidence>& records);
std::vector<Evidence> parse_evidence(std::string_view bytes);

}  // namespace weir::alert
