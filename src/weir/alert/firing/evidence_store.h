// Stores the evidence for each key of an alert: the positions of the newest kEvidenceMax records that had the key (lineage.h).
//
// Owner: AlertDataflow. Performs no I/O.
//
// Invariants: memory is bounded by kBounds. The keys that have had no record for the longest time are evicted.
#pragma once

#include <string_view>
#include <vector>

#include "weir/alert/definition.h"
#include "weir/alert/firing/bounded_table.h"
#include "weir/alert/firing/firing.h"
#include "weir/alert/firing/lineage.h"
#include "weir/alert/tick_rows.h"

namespace weir::alert {

class EvidenceStore {
 public:
  static constexpr BoundedTable::Bounds kBounds{.rows_max = 400'000, .bytes_max = size_t{256} << 20};

  // `inputs` are the plan's inputs, by index. `definition` and `inputs` must outlive this object.
  EvidenceStore(const Definition& definition, const std::vector<streams::SourceDefinition>& inputs, streams::Table& metadata);

  struct KeyedRecord {
    std::string key;
    Evidence record;
  };
  // `chunk` comes from a source. `tick` is used for records without an event time. Reads no table, so any thread may call it.
  std::vector<KeyedRecord> select(const TickRows::Chunk& chunk, TimestampUs tick) const;
  void add(std::string_view key, const Evidence& record);
  // Returns the evidence oldest first. `row` is an encoded row with this key (columnar/row.h).
  std::vector<Evidence> find(std::string_view key, std::string_view row) const;
  // The topic names that Evidence::topic indexes.
  const std::vector<std::string>& topics() const { return topics_; }
  BoundedTable& table() { return records_; }

 private:
  struct Origin {
    Lineage lineage;
    size_t input;
    uint32_t topic;
    std::string prefix;  // the prefix of this origin's table keys
  };
  void select(const Origin& origin, const columnar::Batch& rows, TimestampUs tick, std::vector<KeyedRecord>& found) const;
  std::vector<Evidence> stored(std::string_view key) const;

  const Definition& definition_;
  const std::vector<streams::SourceDefinition>& inputs_;
  std::vector<Origin> origins_;
  std::vector<std::string> topics_;
  BoundedTable records_;
};

// Encodes evidence compactly, because many firings store it. Topics are omitted.
std::string bytes_of(const std::vector<Evidence>& records);
std::vector<Evidence> parse_evidence(std::string_view bytes);

}  // namespace weir::alert
