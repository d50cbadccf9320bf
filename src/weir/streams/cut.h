// A cut is a point between two transactions of a captured database, as offsets in the topics of its tables. The source stores its
// last cut in every checkpoint (connect/source_topics.h), in the Kafka transaction of the records. Readers show the tables only
// at cuts. For the tables of Debezium, its transaction topic takes the place of the checkpoints (source/transaction_reader.cc).
//
// Format: the string "cut" in the first line of a checkpoint. It needs no JSON escapes, so readers find it without parsing the
// rest: "NUMBER MARKED TIME", and for each table ";TOPIC ID END[,END...] 0|1 COLUMNS WARNING". WARNING is percent-encoded:
// the warning for every reader, then for each version warning the byte 0x1e, the digests of its columns, a space, and its text.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/base/uuid.h"
#include "weir/base/weir_topics.h"
#include "weir/columnar/batch.h"

namespace weir::streams {

// Column names with their types, as a digest of five characters each.
struct ColumnDigests {
  std::string text;

  void add(const columnar::Field& column);
  bool contains(const columnar::Field& column) const;
  friend bool operator==(const ColumnDigests&, const ColumnDigests&) = default;
};

// Concerns only joins FOR SYSTEM_TIME AS OF a column that read one of `columns`.
struct VersionWarning {
  ColumnDigests columns;
  std::string text;
  friend bool operator==(const VersionWarning&, const VersionWarning&) = default;
};

struct TableCut {
  std::string topic;
  Uuid topic_id;
  std::vector<Offset> ends;   // by partition; the cut includes the records below them, and none of any further partition
  bool has_all_rows = false;  // false during a first snapshot, and after a lost slot until the stale rows are deleted
  std::string warning = {};   // for every reader, if a schema change was accepted with a warning
  ColumnDigests complete_columns = {};
  std::vector<VersionWarning> version_warnings = {};

  // Whether every row has its value of this column, in this type. The hidden columns of a source are complete with the rows.
  bool is_complete(const columnar::Field& column) const;
  friend bool operator==(const TableCut&, const TableCut&) = default;
};

struct Cut {
  int64_t number = 0;  // increases with every new cut, also if the source starts over
  // The number of the last marked cut, which may be this one. The first new cut of each second is marked. Jobs that are current
  // publish every marked cut, so that a job that reads several of them finds a common one.
  int64_t marked = 0;
  TimestampMs time = kNoTimestamp;  // the newest timestamp of a record in the cut
  std::vector<TableCut> tables;
  std::optional<Offset> markers = {};  // for Debezium, whose columns are all complete: the offset after the last END marker
};

using weir::kCheckpointTopicPrefix;

std::string cut_text(const Cut& cut);
// The part of `checkpoint` that cut_text() wrote, or nullopt if it has none.
std::optional<std::string_view> find_cut_text(std::string_view checkpoint);
// Returns nullopt for a checkpoint without a cut. Errors: kMalformedFile.
Result<std::optional<Cut>> cut_of_checkpoint(std::string_view checkpoint);

}  // namespace weir::streams
