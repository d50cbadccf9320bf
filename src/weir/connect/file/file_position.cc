#include "weir/connect/file/file_position.h"

#include <utility>

#include "weir/base/utf8.h"
#include "weir/codec/json_writer.h"
#include "weir/connect/stored_json.h"
#include "weir/http/text.h"

namespace weir::connect {
namespace {

const codec::JsonValue* stored_item(const codec::JsonValue& array, size_t index) {
  return array.kind == codec::JsonValue::Kind::kArray && index < array.items.size() ? &array.items[index] : nullptr;
}

int64_t stored_file_number(StoredJson& json, const codec::JsonValue* value) { return json.integer(value, INT64_MIN, INT64_MAX); }

FileCursor parse_file_cursor(StoredJson& json, const codec::JsonValue& array) {
  return {.inode = static_cast<uint64_t>(stored_file_number(json, stored_item(array, 0))),
          .offset = static_cast<uint64_t>(json.integer(stored_item(array, 1))),
          .head = static_cast<uint32_t>(json.integer(stored_item(array, 2), 0, UINT32_MAX)),
          .tail = static_cast<uint32_t>(json.integer(stored_item(array, 3), 0, UINT32_MAX))};
}

// Every commit stores the position, so names are left empty where they are implied or not needed.
void write_tracked_file(const TrackedFile& file, std::string_view source_path, codec::JsonWriter& json) {
  const FileCursor& cursor = file.cursor;
  json.begin_array().value(static_cast<int64_t>(cursor.inode)).value(cursor.offset).value(cursor.head).value(cursor.tail);
  json.value(static_cast<int>(file.stage)).value(file.log == source_path ? std::string() : file.log);
  const bool needs_path = file.stage == TrackedFile::Stage::kReading && file.gone_ns == 0 && file.path != file.log;
  json.value(needs_path ? with_valid_utf8(file.path) : std::string());
  json.value(file.created_ns).value(file.modified_ns).value(file.link_ns).value(file.gone_ns);
  json.value(file.is_in_long_line);
  if (file.is_incomplete) json.value(true);
  json.end_array();
}

TrackedFile parse_tracked_file(StoredJson& json, const codec::JsonValue& array, const std::string& source_path) {
  using Stage = TrackedFile::Stage;
  TrackedFile file{.cursor = parse_file_cursor(json, array),
                   .stage = static_cast<Stage>(json.integer(stored_item(array, 4), 0, std::to_underlying(Stage::kSkipped))),
                   .log = json.text(stored_item(array, 5)),
                   .path = json.text(stored_item(array, 6)),
                   .created_ns = stored_file_number(json, stored_item(array, 7)),
                   .modified_ns = stored_file_number(json, stored_item(array, 8)),
                   .link_ns = stored_file_number(json, stored_item(array, 9)),
                   .gone_ns = stored_file_number(json, stored_item(array, 10)),
                   .is_in_long_line = json.flag(stored_item(array, 11)),
                   .is_incomplete = stored_item(array, 12) != nullptr && json.flag(stored_item(array, 12))};
  if (file.log.empty()) file.log = source_path;
  return file;
}

// Version 0.3.0. Returns false if there is no cursor.
bool parse_file_cursors(StoredJson& json, FilePosition& position) {
  for (const codec::JsonValue& array : json.items(json["cursors"]))
    position.files.push_back(
        {.cursor = parse_file_cursor(json, array), .stage = TrackedFile::Stage::kFinished, .log = position.path});
  if (position.files.empty()) return false;
  TrackedFile& current = position.files.back();
  current.stage = TrackedFile::Stage::kReading;
  current.modified_ns = position.started_ns = position.modified_ns;
  current.is_in_long_line = json.flag(json["in_long_line"]);
  std::erase_if(position.files, [](const TrackedFile& file) { return file.cursor.offset == 0; });
  return true;
}

}  // namespace

std::string with_valid_utf8(std::string_view text) { return is_utf8(text) ? std::string(text) : http::sanitize_utf8(text); }

std::string text_of(const FilePosition& position) {
  codec::JsonWriter json;
  json.begin_object().field("path", position.path).field("started_ns", position.started_ns);
  json.field("modified_ns", position.modified_ns).field("forgotten_ns", position.forgotten_ns).field("loss", position.loss);
  json.field("repaired_records", position.repaired_records).field("last_repair", position.last_repair);
  json.key("files").begin_array();
  for (const TrackedFile& file : position.files) write_tracked_file(file, position.path, json);
  json.end_array().key("schemes").begin_array();
  for (const RotationScheme& scheme : position.schemes) {
    json.begin_array().value(scheme.log).value(with_valid_utf8(scheme.directory)).value(with_valid_utf8(scheme.shape));
    json.value(scheme.since_ns).end_array();
  }
  return json.end_array().end_object().take();
}

Result<FilePosition> parse_file_position(std::string_view text) {
  StoredJson json(text);
  FilePosition position{.path = json.text(json["path"]),
                        .modified_ns = stored_file_number(json, json["modified_ns"]),
                        .loss = json.text(json["loss"])};
  if (json["cursors"] == nullptr || !parse_file_cursors(json, position)) {
    position.started_ns = stored_file_number(json, json["started_ns"]);
    position.forgotten_ns = stored_file_number(json, json["forgotten_ns"]);
    position.repaired_records = static_cast<uint64_t>(json.integer(json["repaired_records"]));
    position.last_repair = json.text(json["last_repair"]);
    for (const codec::JsonValue& array : json.items(json["files"]))
      position.files.push_back(parse_tracked_file(json, array, position.path));
    for (const codec::JsonValue& array : json.items(json["schemes"])) {
      position.schemes.push_back({json.text(stored_item(array, 0)), json.text(stored_item(array, 1)),
                                  json.text(stored_item(array, 2)), stored_file_number(json, stored_item(array, 3))});
    }
  }
  if (json.is_valid()) return position;
  return fail(ErrorCode::kMalformedFile, "the stored position is not that of a file source; drop the source and create it again");
}

}  // namespace weir::connect
