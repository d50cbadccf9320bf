// Remembers for each key of an alert which records had it (lineage.h): the newest kEvidenceMax.
//
// Owner    AlertPart. Pure.
// Holds    keys without a record for long are forgotten, so that what is remembered is bounded
#pragma once

#include <string_view>
#include <vector>

#include "weir/alert/bounded_table.h"
#include "weir/alert/definition.h"
#include "weir/alert/firing.h"
#include "weir/alert/lineage.h"
#include "weir/alert/tick_rows.h"

namespace weir::alert {

class EvidenceStore {
 public:
  static constexpr BoundedTable::Bounds kBounds{.rows_max = 400'000, .bytes_max = size_t{256} << 20};

  // `inputs`: of the plan, by number. `definition` and `inputs` outlive it.
  EvidenceStore(const Definition& definition, const std::vector<streams::SourceDefinition>& inputs, streams::Table& notes);

  // `piece` is of a source. `tick`: the time of records that have none.
  void add(const TickRows::Chunk& chunk, TimestampUs tick);
  // Oldest first. `row`: one that has this key (columnar/row.h).
  std::vector<Evidence> find(std::string_view key, std::string_view row) const;
  // What Evidence::topic numbers.
  const std::vector<std::string>& topics() const { return topics_; }
  BoundedTable& table() { return records_; }

 private:
  struct Origin {
    Lineage lineage;
    size_t input;
    uint32_t topic;
    std::string prefix;  // of its keys in the table
  };
  void add(const Origin& origin, const columnar::Batch& rows, TimestampUs tick);
  void add(std::string_view key, const Evidence& record);
  std::vector<Evidence> stored(std::string_view key) const;

  const Definition& definition_;
  const std::vector<streams::SourceDefinition>& inputs_;
  std::vector<Origin> origins_;
  std::vector<std::string> topics_;
  BoundedTable records_;
};

// As bytes, small: what many firings keep. Without their topics.
std::string bytes_of(const std::vector<Evidence>& records);
std::vector<Evidence> parse_evidence(std::string_view bytes);

}  // namespace weir::alert
