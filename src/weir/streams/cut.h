// A cut is a point between two transactions of a captured database, as offsets in the topics of its tables. The source stores its
// last cut in every checkpoint (connect/source_topics.h), in the Kafka transaction of the records. Readers show the tables only
// at cuts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/base/uuid.h"
#include "weir/columnar/type.h"

namespace weir::streams {

struct TableCut {
  std::string topic;
  Uuid topic_id;
  std::vector<Offset> ends;   // by partition; the cut includes the records below them, and none of any further partition
  bool has_all_rows = false;  // false during a first snapshot, and after a lost slot until the stale rows are deleted
  std::string warning = {};   // for every reader, if a schema change was accepted with a warning

  // Whether every row has its value of this column, in this type.
  bool is_complete(const columnar::Field& column) const;
};

struct Cut {
  int64_t number = 0;  // increases with every new cut, also if the source starts over
  // The number of the last marked cut, which may be this one. The first new cut of each second is marked. Jobs that are current
  // publish every marked cut, so that a job that reads several of them finds a common one.
  int64_t marked = 0;
  TimestampMs time = kNoTimestamp;  // the newest timestamp of a record in the cut
  std::vector<TableCut> tables;
};

// Returns nullopt for a checkpoint without a cut. Errors: kMalformedFile.
Result<std::optional<Cut>> cut_of_checkpoint(std::string_view checkpoint);

}  // namespace weir::streams
