#include "weir/connect/cdc/position.h"

#include "weir/codec/json_writer.h"
#include "weir/connect/stored_json.h"

namespace weir::connect::cdc {
namespace {

constexpr int64_t kPositionVersion = 1;

}  // namespace

std::string position_text(const Position& position) {
  codec::JsonWriter json;
  json.begin_object().field("version", kPositionVersion).field("system", position.identity.system);
  json.field("timeline", position.identity.timeline).field("database", position.identity.database).field("slot", position.slot);
  json.field("lsn", position.lsn)
      .field("restart_lsn", position.restart_lsn)
      .field("partial_commit_lsn", position.partial_commit_lsn);
  json.field("partial_changes", position.partial_changes).key("tables").begin_array();
  for (const TableProgress& table : position.tables) {
    json.begin_object().field("name", table.name).field("fingerprint", table.fingerprint).field("generation", table.generation);
    json.field("key_format", table.key_format);
    json.field("snapshot", table.is_snapshotting).key("cursor").array(table.cursor);
    json.field("older_rows", table.has_older_rows).field("cleanup", table.is_cleanup_due).end_object();
  }
  return json.end_array().end_object().take();
}

Result<Position> parse_position(std::string_view text) {
  Position position;
  if (text.empty()) return position;
  StoredJson json(text);
  const auto count = [&](std::string_view name) { return static_cast<uint64_t>(json.integer(json[name], 0, INT64_MAX)); };
  json.integer(json["version"], kPositionVersion, kPositionVersion);
  position.identity = {json.text(json["system"]), json.text(json["timeline"]), json.text(json["database"])};
  position.slot = json.text(json["slot"]);
  position.lsn = count("lsn");
  position.restart_lsn = count("restart_lsn");
  position.partial_commit_lsn = count("partial_commit_lsn");
  position.partial_changes = count("partial_changes");
  for (const codec::JsonValue& table : json.items(json["tables"])) {
    position.tables.push_back({.name = json.text(table.field("name")),
                               .fingerprint = json.integer(table.field("fingerprint")),
                               .key_format = json.text(table.field("key_format")),
                               .generation = json.integer(table.field("generation")),
                               .is_snapshotting = json.flag(table.field("snapshot")),
                               .cursor = json.texts(table.field("cursor")),
                               .has_older_rows = json.flag(table.field("older_rows")),
                               .is_cleanup_due = json.flag(table.field("cleanup"))});
  }
  if (json.is_valid() && position.lsn != 0) return position;
  return fail(ErrorCode::kMalformedFile,
              "the stored position is not that of a PostgreSQL source of this version; drop the source and create it again");
}

}  // namespace weir::connect::cdc
