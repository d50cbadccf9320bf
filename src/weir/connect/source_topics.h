// The topics of a source: those of its records, and one that holds its checkpoint.
//
// Format: the checkpoint topic __weir_source.NAME is compacted and has one partition and one key. A value is a line of JSON,
// {"connector":"file","writer":"ID","topics":["ID"]}, followed by the connector's position. A source with tables adds the
// fields "cut" (streams/cut.h) and "past_cut".
//
// Errors: those of client::Admin and client::Consumer; kMalformedFile for a checkpoint that cannot be parsed.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/client/admin.h"
#include "weir/connect/source_connector.h"

namespace weir::connect {

inline constexpr size_t kSourceRecordBytesMax = size_t{64} << 20;

struct Checkpoint {
  std::string connector;
  std::string writer;               // random, for each SourceTask; in a group, followed by @GROUP
  std::vector<std::string> topics;  // the IDs of the topics that have everything before `position`
  std::string position;
  std::optional<streams::Cut> cut = {};  // the last one; version 0.3.0 wrote none
  bool is_past_cut = false;              // records follow it
};

std::string checkpoint_topic_of(std::string_view source);
std::string text_of(const Checkpoint& checkpoint);
Result<Checkpoint> parse_checkpoint(std::string_view text);

// Returns the last committed checkpoint, if there is one and `connector` wrote it. kReadUncommitted first waits for the end of
// the open transactions, so it is for the holder of the source's transactional ID.
Task<Result<std::optional<Checkpoint>>> read_checkpoint(client::Cluster* cluster, std::string source, std::string connector,
                                                        client::Isolation end, client::Patience patience);

// Visits the committed records of a topic, and waits for the end of its open transactions.
Task<Result<void>> scan_topic(client::Cluster* cluster, std::string topic, CommittedRecords::Visitor* visitor,
                              runtime::StopToken stop);

// Creates the missing topics. Those of tables with a key are compacted.
Task<Result<void>> create_source_topics(client::Cluster* cluster, std::string source, const std::vector<SourceTable>* tables,
                                        client::Patience patience);

// Whether the topic has records that were written neither under `checkpoint`, nor by `source` in the original of a recovery.
Task<Result<bool>> has_foreign_records(const Context* context, client::Cluster* cluster, std::string source, std::string topic,
                                       const std::optional<Checkpoint>* checkpoint, client::Patience patience);
// The error for the topic of a table, if that is so.
Error foreign_records_error(std::string_view topic);

}  // namespace weir::connect
