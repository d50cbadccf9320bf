#include "weir/storage/segment_data.h"

#include <fmt/format.h>

namespace weir::storage {

std::string SegmentData::path(std::string_view suffix) const {
  return fmt::format("{}/{:020}{}{}", dir, base_offset.value(), suffix, mark);
}

}  // namespace weir::storage
