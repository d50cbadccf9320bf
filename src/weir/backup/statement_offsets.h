// The offsets that SQL statements mention, for a restore that renumbers records. Performs no I/O.
#pragma once

#include <string_view>

#include "weir/backup/rewrite.h"
#include "weir/engine/catalog/objects_file.h"

namespace weir::backup {

// Makes the option skip_offsets of each source name the same records in the restored topic.
void translate_skip_offsets(const OffsetMaps& offsets, engine::ObjectsFile& file);

bool mentions_offset_column(std::string_view statement);

}  // namespace weir::backup
