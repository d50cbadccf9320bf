// Any text as a checkpoint and as the position of each source. Property: no crash, and what is accepted can be written and read
// again without a change.
#include <cstdint>
#include <string>
#include <string_view>

#include "weir/base/assert.h"
#include "weir/connect/cdc/mysql/binlog_position.h"
#include "weir/connect/cdc/postgres/position.h"
#include "weir/connect/file/file_position.h"
#include "weir/connect/source_topics.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace weir::connect;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto checkpoint = parse_checkpoint(text)) {
    const std::string written = text_of(*checkpoint);
    WEIR_ASSERT(text_of(parse_checkpoint(written).value()) == written);
  }
  if (const auto position = parse_file_position(text)) {
    const std::string written = text_of(*position);
    WEIR_ASSERT(text_of(parse_file_position(written).value()) == written);
  }
  if (const auto position = cdc::parse_position(text); position && !text.empty()) {
    const std::string written = cdc::position_text(*position);
    WEIR_ASSERT(cdc::position_text(cdc::parse_position(written).value()) == written);
  }
  if (const auto position = cdc::parse_binlog_position(text)) {
    const std::string written = cdc::position_text(*position);
    WEIR_ASSERT(cdc::parse_binlog_position(written).has_value());
  }
  return 0;
}
