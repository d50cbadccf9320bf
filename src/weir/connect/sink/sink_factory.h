// Creates the connector of a sink from its definition. Performs no I/O.
//
// Errors: those of Options, for an option that is missing, invalid or unknown.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/time.h"
#include "weir/connect/sink/sink_connector.h"

namespace weir::streams {
struct SinkDefinition;
}

namespace weir::connect {

class Context;
class Options;

// The rows that a connector receives. See SinkConnector::write().
struct SinkRows {
  std::string name;  // of the sink
  columnar::SchemaPtr schema;
  std::optional<std::vector<size_t>> key;  // never empty; key columns may be NULL
  bool is_append_only = false;             // implies that there is no key
  bool can_resume = false;                 // from SinkProgress::offsets, unless the target replaces its rows
  bool has_states = false;                 // a commit has successive states, so a key or a row is unique only in its batch
  bool keeps_deleted_rows = false;         // requires a key

  // Identifies how the sink stores and writes its rows. A sink must be rebuilt if it changes.
  std::string layout_text() const;
};

// A commit begins when its oldest row has waited for `interval`, or when `bytes` of rows are waiting.
struct CommitPolicy {
  Duration interval = {};
  uint64_t bytes = 0;
  BatchLimits requests = {};
};

// A factory reads its own options. Its caller reads commit_interval and commit_size, and rejects the unread options.
using SinkFactory = Result<std::unique_ptr<SinkConnector>> (*)(Context& context, const SinkRows& rows, Options& options);
Result<std::unique_ptr<SinkConnector>> make_postgres_sink(Context& context, const SinkRows& rows, Options& options);
Result<std::unique_ptr<SinkConnector>> make_lake_sink(Context& context, const SinkRows& rows, Options& options);
Result<std::unique_ptr<SinkConnector>> make_http_sink(Context& context, const SinkRows& rows, Options& options);
// The options batch_rows and batch_size of an HTTP sink.
Result<BatchLimits> read_batch_limits(Options& options);

// In these functions, `sink` must have a connector.
SinkRows rows_of(const streams::SinkDefinition& sink);
Result<CommitPolicy> commit_policy_of(const streams::SinkDefinition& sink);
Result<std::unique_ptr<SinkConnector>> make_sink_connector(Context& context, const streams::SinkDefinition& sink);

}  // namespace weir::connect
