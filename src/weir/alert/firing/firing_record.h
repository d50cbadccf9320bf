// The stored form of a firing.
//
// Format: docs/formats/alert-state.md.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "weir/alert/firing/firing.h"
#include "weir/columnar/batch.h"

namespace weir::alert {

// Both fields are needed to look up a firing.
struct FiringKey {
  TimestampUs appeared = 0;
  uint64_t id = 0;
  friend bool operator==(const FiringKey&, const FiringKey&) = default;
};

struct Delivery {
  bool is_complete = false;  // sent or failed permanently
  bool has_headers = false;  // the message's headers are stored while it can still be sent
  uint32_t attempts = 0;
  bool has_failed = false;
  bool is_sending = false;  // an attempt may have begun, and its outcome is not recorded
  bool is_withdrawn = false;
  bool is_unknown = false;       // completed although the receiver may not have the message
  TimestampUs completed_at = 0;  // wall clock; 0 if release 0.4.0 or earlier completed it
  std::string error = {};        // of the last attempt, if that failed

  // Whether it has failed, and RESEND sends it again. That excludes a message that could not be built.
  bool is_kept() const { return has_failed && has_headers; }
};

struct FiringRecord {
  Firing firing;                     // its `alert` and `row` fields are not set
  std::string row;                   // encoded as in columnar/row.h
  columnar::SchemaPtr schema;        // the schema of `row` if it is not that of the current definition; otherwise null
  std::vector<Delivery> deliveries;  // one per message
  bool is_live = false;              // caused by a change of a view after its initial snapshot; such a firing is never missed
  bool is_held = false;              // queued, or silenced while its row exists: it may still be notified
  // With SEND RESOLVED, a receiver gets the messages with the same deduplication key in the order of `sequence`.
  std::string dedup_key = {};
  int64_t sequence = 0;

  FiringKey key() const { return {firing.appeared, firing.id}; }
  bool is_open() const { return !std::ranges::all_of(deliveries, &Delivery::is_complete); }
  bool has_kept_message() const { return std::ranges::any_of(deliveries, &Delivery::is_kept); }
};

struct DeliveryOutcome {
  Firing::State state;       // kPending, kSent, kFailed, kUnknown or kWithdrawn
  TimestampUs completed_at;  // 0 while pending
};
DeliveryOutcome outcome_of(const FiringRecord& record, size_t message);

bool began_cooldown(const Firing& firing);

// `generation` is the number of edits of the alert.
uint64_t firing_id(std::string_view alert, int64_t generation, std::string_view key, TimestampUs appeared);

inline constexpr size_t kFiringRowBytesMax = 4 << 20;

// Sets the row of `record`, and its schema. In a row over kFiringRowBytesMax, the longest values become truncated texts.
void set_row(FiringRecord& record, std::string row, const columnar::Schema& schema);
// Decodes a stored row.
Row decode_named_row(std::string_view bytes, const columnar::Schema& schema);

std::string bytes_of(const FiringRecord& record);
// `with_details` selects whether the evidence and the message bodies are decoded.
FiringRecord parse_record(const FiringKey& key, std::string_view bytes, bool with_details = true);

}  // namespace weir::alert
