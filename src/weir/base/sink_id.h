// The transactional ID of a SQL sink, which is also the name of the group in which the sink records its commits.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/uuid.h"

namespace weir {

inline constexpr std::string_view kSinkIdPrefix = "weir-";

// `writer` is random and stored in the sink's state, so the ID is the same on every node, and changes if the sink is rebuilt or
// restored.
inline std::string sink_id(std::string_view sink, Uuid writer) {
  return std::string(kSinkIdPrefix).append(sink).append("-").append(writer.text());
}

inline bool is_sink_id(std::string_view id) {
  const size_t suffix = 1 + Uuid().text().size();
  if (!id.starts_with(kSinkIdPrefix) || id.size() <= kSinkIdPrefix.size() + suffix) return false;
  id.remove_prefix(id.size() - suffix);
  return id.starts_with('-') && Uuid::parse(id.substr(1)).has_value();
}

}  // namespace weir
