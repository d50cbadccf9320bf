// Translates the cuts (streams/cut.h) in the checkpoints of a source to the restored topics. Pure.
//
// The rest of a checkpoint keeps the old topic IDs, so the source reads its tables again when it is resumed.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/backup/rewrite.h"
#include "weir/base/uuid.h"

namespace weir::backup {

struct RestoredTopic {
  struct Partition {
    int64_t saved_end = 0;
    const OffsetMap* offsets = nullptr;
  };
  Uuid saved_id;
  Uuid id;
  std::vector<Partition> partitions;
};

struct RestoredCuts {
  std::map<std::string, RestoredTopic> topics;

  // A text without a valid cut is returned unchanged, and so is the entry of a table whose topic was not restored.
  std::string translate(std::string_view checkpoint) const;
};

// The part of a checkpoint that a restore does not change.
std::string without_cut(std::string_view checkpoint);

}  // namespace weir::backup
