// The version of a stored statement, with which an editor detects other changes: docs/http.md, "Concurrent edits".
#pragma once

#include <string>
#include <string_view>

#include <fmt/core.h>

#include "weir/base/crc32c.h"
#include "weir/codec/crc32.h"

namespace weir::engine {

// It depends only on the text, so all nodes agree on it.
inline std::string definition_version_of(std::string_view sql) {
  return fmt::format("{:08x}{:08x}", crc32c(as_bytes(sql)), codec::crc32(as_bytes(sql)));
}

}  // namespace weir::engine
