#include "weir/connect/cdc/postgres/position.h"

namespace weir::connect::cdc {

constexpr int64_t kPositionVersion = 1;

std::string position_text(const Position& position) {
  codec::JsonWriter json;
  json.begin_object().field("version", kPositionVersion).field("system", position.identity.system);
  json.field("timeline", position.identity.timeline).field("database", position.identity.database).field("slot", position.slot);
  if (!position.recovery.is_zero()) {
    json.field("recovery", position.recovery.text()).field("cluster", position.cluster);
    json.field("original_slot", position.original_slot);
  }
  if (position.trims_padding) json.field("trim_padding", true);
  json.field("lsn", position.lsn)
      .field("restart_lsn", position.restart_lsn)
      .field("partial_commit_lsn", position.partial_commit_lsn);
  json.field("partial_changes", position.partial_changes);
  write_tables(json, position, position.lsn);
  return json.end_object().take();
}

Result<Position> parse_position(std::string_view text) {
  Position position;
  if (text.empty()) return position;
  StoredJson json(text);
  const auto count = [&](std::string_view name) { return static_cast<uint64_t>(json.integer(json[name], 0, INT64_MAX)); };
  json.integer(json["version"], kPositionVersion, kPositionVersion);
  position.identity = {json.text(json["system"]), json.text(json["timeline"]), json.text(json["database"])};
  position.slot = json.text(json["slot"]);
  if (json["recovery"] != nullptr) {
    position.recovery = Uuid::parse(json.text(json["recovery"])).value_or(Uuid());
    position.cluster = json.text(json["cluster"]);
    position.original_slot = json.text(json["original_slot"]);
  }
  if (json["trim_padding"] != nullptr) position.trims_padding = json.flag(json["trim_padding"]);
  position.lsn = count("lsn");
  position.restart_lsn = count("restart_lsn");
  position.partial_commit_lsn = count("partial_commit_lsn");
  position.partial_changes = count("partial_changes");
  read_tables(json, position);
  if (json.is_valid() && position.lsn != 0) return position;
  return fail(ErrorCode::kMalformedFile,
              "the stored position is not that of a PostgreSQL source of this version; drop the source and create it again");
}

}  // namespace weir::connect::cdc
