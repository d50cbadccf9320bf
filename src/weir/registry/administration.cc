// The operations that delete versions, and those for compatibility levels and modes.
#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/codec/json_members.h"
#include "weir/registry/operations.h"

namespace weir::registry {
namespace {

// Appends the records that delete `versions` of the call's subject. Even a soft-deleted referrer prevents a permanent delete,
// because its ID must stay decodable.
ApiResult<void> add_deletions(const Subjects& subjects, const Call& call, const VersionList& versions, Reply& reply) {
  const bool is_permanent = call.flag("permanent");
  if (is_permanent) reply.records.push_back(highest_id_record(subjects.highest_id()));
  for (const SubjectVersion* version : versions) {
    for (const SubjectVersion* referrer : subjects.referring_to(*version)) {
      if ((referrer->is_deleted && !is_permanent) || (call.version == 0 && referrer->subject == call.subject)) continue;
      return reject(ApiCode::kReferenceExists,
                    fmt::format("schema {} refers to version {} of subject \"{}\"; delete it{} first", referrer->id,
                                version->number, call.subject, is_permanent ? " permanently" : ""));
    }
    if (is_permanent) {
      subjects.add_tombstones(version_key(call.subject, version->number), reply.records);
    } else {
      reply.records.push_back(version_record({call.subject, version->number, version->id, version->source, true}));
    }
  }
  // The settings are removed with the last live version.
  if (is_permanent || versions.size() < without_deleted(subjects.versions(call.subject)).size()) return {};
  if (subjects.own_config(call.subject) != nullptr) subjects.add_tombstones(config_key(call.subject), reply.records);
  if (!subjects.own_mode(call.subject).empty()) subjects.add_tombstones(mode_key(call.subject), reply.records);
  return {};
}

Reply config_reply(const SubjectConfig& config, std::string_view level_name) {
  codec::JsonWriter json;
  write_config(json.begin_object(), config, level_name);
  return {json.end_object().take()};
}

Reply mode_reply(std::string_view mode) { return {codec::JsonWriter().begin_object().field("mode", mode).end_object().take()}; }

bool shows_inherited(const Call& call) { return call.subject.empty() || call.flag("defaultToGlobal"); }

}  // namespace

ApiResult<void> check_writable(const Subjects& subjects, std::string_view subject) {
  if (!subjects.mode(subject).starts_with("READONLY")) return {};
  return reject(ApiCode::kNotPermitted, subject.empty() ? "the registry is in read-only mode"
                                                        : fmt::format("subject \"{}\" is in read-only mode", subject));
}

ApiResult<Reply> delete_subject(const Subjects& subjects, const Call& call) {
  WEIR_TRY(const VersionList all, find_subject(subjects, call.subject, true));
  WEIR_CHECK(check_writable(subjects, call.subject));
  const VersionList live = without_deleted(all);
  const bool is_permanent = call.flag("permanent");
  if (is_permanent && !live.empty())
    return reject(ApiCode::kSubjectNotSoftDeleted, fmt::format("subject \"{}\" must be soft-deleted first", call.subject));
  if (!is_permanent && live.empty())
    return reject(ApiCode::kSubjectSoftDeleted,
                  fmt::format("subject \"{}\" is soft-deleted; use permanent=true to remove it", call.subject));
  const VersionList& deleted = is_permanent ? all : live;
  codec::JsonWriter json;
  json.begin_array();
  for (const SubjectVersion* version : deleted) json.value(version->number);
  Reply reply{json.end_array().take()};
  WEIR_CHECK(add_deletions(subjects, call, deleted, reply));
  return reply;
}

ApiResult<Reply> delete_version(const Subjects& subjects, const Call& call) {
  const bool is_permanent = call.flag("permanent");
  WEIR_TRY(const SubjectVersion* const version,
           find_version(subjects, call.subject, call.version, is_permanent || call.version != kLatestVersion));
  WEIR_CHECK(check_writable(subjects, call.subject));
  const std::string name = fmt::format("version {} of subject \"{}\"", version->number, call.subject);
  if (is_permanent && !version->is_deleted) return reject(ApiCode::kVersionNotSoftDeleted, name + " must be soft-deleted first");
  if (!is_permanent && version->is_deleted)
    return reject(ApiCode::kVersionSoftDeleted, name + " is soft-deleted; use permanent=true to remove it");
  Reply reply{std::to_string(version->number)};
  WEIR_CHECK(add_deletions(subjects, call, {version}, reply));
  return reply;
}

ApiResult<Reply> get_config(const Subjects& subjects, const Call& call) {
  if (!shows_inherited(call) && subjects.own_config(call.subject) == nullptr)
    return reject(ApiCode::kConfigNotSet, fmt::format("subject \"{}\" has no compatibility level of its own", call.subject));
  return config_reply(subjects.config(call.subject), "compatibilityLevel");
}

ApiResult<Reply> put_config(const Subjects& subjects, const Call& call) {
  const SubjectConfig given{ascii_upper(string_member(call.body, "compatibility")), bool_member(call.body, "normalize")};
  const codec::JsonValue* const normalize = call.body.field("normalize");
  if (normalize != nullptr && !normalize->is_null() && !given.normalize)
    return reject(ApiCode::kUnprocessable, "\"normalize\" must be true or false");
  const codec::JsonValue* const level = call.body.field("compatibility");
  const bool sets_level = !given.normalize || (level != nullptr && !level->is_null());
  if (sets_level && !is_one_of(given.level, {"NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL",
                                             "FULL_TRANSITIVE"})) {
    return reject(
        ApiCode::kInvalidLevel,
        "\"compatibility\" must be NONE, BACKWARD, BACKWARD_TRANSITIVE, FORWARD, FORWARD_TRANSITIVE, FULL or FULL_TRANSITIVE");
  }
  WEIR_CHECK(check_writable(subjects, call.subject));
  const SubjectConfig* const own = subjects.own_config(call.subject);
  SubjectConfig stored = own == nullptr ? SubjectConfig() : *own;
  if (sets_level) stored.level = given.level;
  if (given.normalize) stored.normalize = given.normalize;
  Reply reply = config_reply(given, "compatibility");
  reply.records.push_back(config_record(call.subject, stored));
  return reply;
}

ApiResult<Reply> delete_config(const Subjects& subjects, const Call& call) {
  const bool is_set = subjects.own_config(call.subject) != nullptr;
  if (!is_set && !call.subject.empty())
    return reject(ApiCode::kSubjectNotFound, fmt::format("subject \"{}\" has no compatibility level of its own", call.subject));
  WEIR_CHECK(check_writable(subjects, call.subject));
  Reply reply = config_reply(subjects.config(call.subject), "compatibilityLevel");
  if (is_set) subjects.add_tombstones(config_key(call.subject), reply.records);
  return reply;
}

ApiResult<Reply> get_mode(const Subjects& subjects, const Call& call) {
  if (!shows_inherited(call) && subjects.own_mode(call.subject).empty())
    return reject(ApiCode::kModeNotSet, fmt::format("subject \"{}\" has no mode of its own", call.subject));
  return mode_reply(subjects.mode(call.subject));
}

ApiResult<Reply> put_mode(const Subjects& subjects, const Call& call) {
  const std::string mode = ascii_upper(string_member(call.body, "mode"));
  if (!is_one_of(mode, {"READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT"}))
    return reject(ApiCode::kInvalidMode, "\"mode\" must be READWRITE, READONLY, READONLY_OVERRIDE or IMPORT");
  if (mode == "IMPORT" && subjects.mode(call.subject) != mode && !call.flag("force") &&
      !without_deleted(call.subject.empty() ? subjects.all() : subjects.versions(call.subject)).empty()) {
    return reject(ApiCode::kNotPermitted, "cannot enter IMPORT mode because schemas exist; use force=true to import beside them");
  }
  Reply reply = mode_reply(mode);
  reply.records.push_back(mode_record(call.subject, mode));
  return reply;
}

ApiResult<Reply> delete_mode(const Subjects& subjects, const Call& call) {
  const std::string_view mode = subjects.own_mode(call.subject);
  if (mode.empty()) return reject(ApiCode::kSubjectNotFound, fmt::format("subject \"{}\" has no mode of its own", call.subject));
  Reply reply = mode_reply(mode);
  subjects.add_tombstones(mode_key(call.subject), reply.records);
  return reply;
}

}  // namespace weir::registry
