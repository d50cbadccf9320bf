#include "weir/connect/file/file_position.h"

#include <algorithm>

#include "weir/codec/json_writer.h"
#include "weir/connect/stored_json.h"

namespace weir::connect {
namespace {

void write_file_cursor(const FileCursor& cursor, codec::JsonWriter& json) {
  json.begin_array().value(static_cast<int64_t>(cursor.inode)).value(cursor.offset);
  json.value(cursor.head).value(cursor.tail).end_array();
}

// A separator and then a number or a date, with at least `digits_min` digits.
bool is_rotation_suffix(std::string_view suffix, ptrdiff_t digits_min) {
  return suffix.find_first_of(".-_") == 0 && suffix.find_first_not_of("0123456789.-_:T") == std::string_view::npos &&
         std::ranges::count_if(suffix, [](char c) { return c >= '0' && c <= '9'; }) >= digits_min;
}

}  // namespace

std::string text_of(const FilePosition& position) {
  codec::JsonWriter json;
  json.begin_object().field("path", position.path).field("modified_ns", position.modified_ns);
  json.field("in_long_line", position.is_in_long_line).field("loss", position.loss).key("cursors").begin_array();
  for (const FileCursor& cursor : position.finished) write_file_cursor(cursor, json);
  write_file_cursor(position.cursor, json);
  return json.end_array().end_object().take();
}

Result<FilePosition> parse_file_position(std::string_view text) {
  const auto malformed = [] {
    return fail(ErrorCode::kMalformedFile,
                "the stored position is not that of a file source; drop the source and create it again");
  };
  StoredJson json(text);
  FilePosition position{.path = json.text(json["path"]),
                        .modified_ns = json.integer(json["modified_ns"], INT64_MIN, INT64_MAX),
                        .is_in_long_line = json.flag(json["in_long_line"]),
                        .loss = json.text(json["loss"])};
  for (const codec::JsonValue& cursor : json.items(json["cursors"])) {
    if (cursor.items.size() != 4) return malformed();
    const codec::JsonValue* const numbers = cursor.items.data();
    position.finished.push_back({.inode = static_cast<uint64_t>(json.integer(numbers, INT64_MIN, INT64_MAX)),
                                 .offset = static_cast<uint64_t>(json.integer(numbers + 1)),
                                 .head = static_cast<uint32_t>(json.integer(numbers + 2, 0, UINT32_MAX)),
                                 .tail = static_cast<uint32_t>(json.integer(numbers + 3, 0, UINT32_MAX))});
  }
  if (!json.is_valid() || position.finished.empty()) return malformed();
  position.cursor = position.finished.back();
  position.finished.pop_back();
  return position;
}

bool is_rotated_name(std::string_view name, std::string_view live) {
  constexpr ptrdiff_t kDateDigitsMin = 6;
  if (name.starts_with(live) &&
      is_rotation_suffix(name.substr(live.size()), name.substr(live.size()).starts_with('.') ? 1 : kDateDigitsMin))
    return true;
  const size_t dot = live.rfind('.');
  if (dot == std::string_view::npos || name.size() <= live.size()) return false;
  const std::string_view middle = name.substr(dot, name.size() - live.size());
  return name.starts_with(live.substr(0, dot)) && name.ends_with(live.substr(dot)) &&
         is_rotation_suffix(middle, middle.starts_with('.') ? 1 : kDateDigitsMin);
}

std::string_view without_compression_suffix(std::string_view name) {
  for (const std::string_view suffix : {".gz", ".bz2", ".xz", ".zst", ".lz4", ".lz", ".lzma", ".lzo", ".br", ".zip", ".7z", ".Z"})
    if (name.ends_with(suffix)) return name.substr(0, name.size() - suffix.size());
  return name;
}

}  // namespace weir::connect
