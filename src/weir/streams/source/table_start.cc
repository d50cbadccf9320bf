#include "weir/streams/source/table_start.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"

namespace weir::streams {
namespace {

// Removes the part and its separator from `text`.
std::string_view take_start_part(std::string_view& text, std::string_view separator) {
  const std::string_view part = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(part.size() + separator.size(), text.size()));
  return part;
}

}  // namespace

std::string TableStart::text() const { return fmt::format("{} until {} in {}", fmt::join(offsets, ","), until_ms, topic); }

std::optional<TableStart> TableStart::parse(std::string_view text) {
  std::string_view list = take_start_part(text, " until ");
  const std::optional<int64_t> until = parse_integer<int64_t>(take_start_part(text, " in "), {.min = 0});
  const std::optional<Uuid> id = Uuid::parse(text);
  if (!until || !id) return std::nullopt;
  TableStart start{.until_ms = *until, .topic = *id};
  while (!list.empty()) {
    const std::optional<int64_t> next = parse_integer<int64_t>(take_start_part(list, ","), {.min = 0});
    if (!next) return std::nullopt;
    start.offsets.push_back(*next);
  }
  return start;
}

Offset TableStart::offset(PartitionIndex partition) const {
  const auto index = static_cast<size_t>(partition.value());
  return Offset(index < offsets.size() ? offsets[index] : 0);
}

}  // namespace weir::streams
