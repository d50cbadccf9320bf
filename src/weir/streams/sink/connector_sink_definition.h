// The part of a sink's definition that applies if it writes through a connector instead of to a topic.
#pragma once

#include <cstdint>
#include <string>

#include "weir/streams/connector_options.h"

namespace weir::streams {

// The option on_error: what happens to a row that the target rejects.
enum class OnRejection : uint8_t { kRetry, kStop, kDeadLetter };

// What is known about the rows that earlier sinks have left in the target of a new one.
enum class FormerRows : uint8_t {
  kReplaceable,    // the sink computes them again, or a user has accepted their loss
  kUnknown,        // the catalog has no record of such a sink
  kIrreplaceable,  // the sink lacks records from which they were computed
};

struct ConnectorSinkDefinition {
  ConnectorOptions options;       // without those that the binder reads: on_error, dead_letter_topic and the state options
  std::string dead_letter_topic;  // empty unless `on_rejection` is kDeadLetter
  OnRejection on_rejection = OnRejection::kRetry;
  FormerRows former_rows = FormerRows::kReplaceable;
  int64_t resent_us = 0;        // the time of its last RESEND, or 0
  bool is_append_only = false;  // the sink never updates or deletes a row; it then has no key
  // Each row derives from one source record, so a rebuilt sink can skip the records whose rows the target already has.
  bool can_resume = false;

  // Whether the target knows the sink's last commit. Otherwise it gets each row at least once.
  bool stores_progress() const { return options.connector.value != "http"; }
  // The connector and its mode. A sink is rebuilt if they change.
  std::string protocol_text() const;
  // The URL and the table. Empty for a service that only receives events, because such a sink continues at any URL.
  std::string location_text() const;
  bool writes_documents() const { return !stores_progress() && options.value_of("format") == "bulk"; }
  bool has_same_options(const ConnectorSinkDefinition& other) const;
};

}  // namespace weir::streams
