// A firing as it is stored. The format is described in docs/formats/alert-state.md.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "weir/alert/firing.h"
#include "weir/columnar/batch.h"

namespace weir::alert {

// A firing is found by both.
struct FiringKey {
  TimestampUs appeared = 0;
  uint64_t id = 0;
  friend bool operator==(const FiringKey&, const FiringKey&) = default;
};

struct Delivery {
  bool is_settled = false;   // sent or given up
  bool has_headers = false;  // the message's headers are stored with it: only until it is settled
  uint32_t attempts = 0;
};

struct FiringRecord {
  Firing firing;                     // without `alert` and `row`
  std::string row;                   // columnar/row.h
  columnar::SchemaPtr schema;        // of `row`, if an earlier definition of the alert made it with other columns; else null
  std::vector<Delivery> deliveries;  // by message
  bool is_live = false;              // it comes from a change of a view, which is never old

  FiringKey key() const { return {firing.appeared, firing.id}; }
  bool is_open() const { return !std::ranges::all_of(deliveries, &Delivery::is_settled); }
};

// Of a stored row.
Row named_row(std::string_view bytes, const columnar::Schema& schema);

std::string bytes_of(const FiringRecord& record);
// `is_whole`: with evidence and the bodies of messages.
FiringRecord parse_record(const FiringKey& key, std::string_view bytes, bool is_whole = true);

}  // namespace weir::alert
