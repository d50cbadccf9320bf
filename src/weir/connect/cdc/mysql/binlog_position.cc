#include "weir/connect/cdc/mysql/binlog_position.h"

namespace weir::connect::cdc {

constexpr int64_t kBinlogPositionVersion = 1;

std::string position_text(const BinlogPosition& position) {
  codec::JsonWriter json;
  json.begin_object().field("version", kBinlogPositionVersion).field("gtids", position.gtids.text());
  if (position.restart) json.field("restart", position.restart->text());
  if (position.partial) json.field("partial", position.partial->text());
  if (position.has_gap) json.field("gap", true);
  if (position.last) {
    json.field("before_last", position.last->before.text()).field("last", position.last->gtid.text());
    json.field("last_commit_us", position.last->commit_us);
  }
  if (!position.recovery.is_zero()) json.field("recovery", position.recovery.text());
  write_tables(json, position);
  return json.end_object().take();
}

Result<BinlogPosition> parse_binlog_position(std::string_view text) {
  BinlogPosition position;
  if (text.empty()) return position;
  StoredJson json(text);
  json.integer(json["version"], kBinlogPositionVersion, kBinlogPositionVersion);
  bool are_gtids_valid = true;
  const auto read = [&]<typename Gtids>(std::string_view name, Gtids& into) {
    const std::optional<Gtids> parsed = Gtids::parse(json.text(json[name]));
    are_gtids_valid = are_gtids_valid && parsed;
    if (parsed) into = *parsed;
  };
  read("gtids", position.gtids);
  if (json["restart"] != nullptr) read("restart", position.restart.emplace());
  if (json["partial"] != nullptr) read("partial", position.partial.emplace());
  if (json["gap"] != nullptr) position.has_gap = json.flag(json["gap"]);
  if (json["last"] != nullptr) {
    position.last = LastTransaction{.before = {}, .gtid = {}, .commit_us = json.integer(json["last_commit_us"], 0, INT64_MAX)};
    read("before_last", position.last->before);
    read("last", position.last->gtid);
  }
  if (json["recovery"] != nullptr) position.recovery = Uuid::parse(json.text(json["recovery"])).value_or(Uuid());
  read_tables(json, position);
  if (json.is_valid() && are_gtids_valid) return position;
  return fail(ErrorCode::kMalformedFile,
              "the stored position is not that of a MySQL source of this version; drop the source and create it again");
}

}  // namespace weir::connect::cdc
