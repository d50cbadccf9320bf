#include "weir/connect/cdc/position.h"

#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"

namespace weir::connect::cdc {
namespace {

constexpr int64_t kPositionVersion = 1;

// Reads fields, and remembers whether one was missing.
struct PositionFields {
  const codec::JsonValue& get(const codec::JsonValue& object, std::string_view name) {
    const codec::JsonValue* field = object.field(name);
    is_complete = is_complete && field != nullptr;
    return field != nullptr ? *field : object;
  }
  int64_t number(const codec::JsonValue& object, std::string_view name) { return get(object, name).whole.value_or(0); }

  bool is_complete = true;
};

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
  const Result<codec::JsonValue> json = codec::parse_json(text);
  PositionFields fields;
  if (json && fields.number(*json, "version") == kPositionVersion) {
    position.identity = {fields.get(*json, "system").text, fields.get(*json, "timeline").text,
                         fields.get(*json, "database").text};
    position.slot = fields.get(*json, "slot").text;
    position.lsn = static_cast<uint64_t>(fields.number(*json, "lsn"));
    position.restart_lsn = static_cast<uint64_t>(fields.number(*json, "restart_lsn"));
    position.partial_commit_lsn = static_cast<uint64_t>(fields.number(*json, "partial_commit_lsn"));
    position.partial_changes = static_cast<uint64_t>(fields.number(*json, "partial_changes"));
    for (const codec::JsonValue& item : fields.get(*json, "tables").items) {
      TableProgress& table = position.tables.emplace_back();
      table.name = fields.get(item, "name").text;
      table.fingerprint = fields.number(item, "fingerprint");
      table.key_format = fields.get(item, "key_format").text;
      table.generation = fields.number(item, "generation");
      table.is_snapshotting = fields.get(item, "snapshot").flag;
      for (const codec::JsonValue& value : fields.get(item, "cursor").items) table.cursor.push_back(value.text);
      table.has_older_rows = fields.get(item, "older_rows").flag;
      table.is_cleanup_due = fields.get(item, "cleanup").flag;
    }
    if (fields.is_complete) return position;
  }
  return fail(ErrorCode::kMalformedFile,
              "the stored position is not that of a PostgreSQL source of this version; drop the source and create it again");
}

}  // namespace weir::connect::cdc
