// What a part of the synchronization reports, and its stored form (docs/formats/mirror.md).
#pragma once

#include "weir/admin/mirrors.h"

namespace weir::mirror {

struct SyncFindings {
  std::vector<admin::MirrorSkip> skipped;
  std::vector<std::string> warnings;

  // Adds the skips of `earlier` that need attention, unless they have been replaced.
  void keep(const SyncFindings& earlier);
  // Omits the skips that need no attention, and summarizes those that exceed one metadata record.
  std::string encode() const;
  static SyncFindings decode(std::string_view text);
};

}  // namespace weir::mirror
