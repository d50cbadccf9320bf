#include "weir/registry/subjects.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/codec/json_members.h"
#include "weir/schema/limits.h"
#include "weir/schema/value_text.h"

namespace weir::registry {

Result<void> Subjects::apply(const SchemasRecord& record) {
  WEIR_TRY(const codec::JsonValue key, codec::parse_json(record.key));
  WEIR_TRY(const codec::JsonValue value, codec::parse_json(record.value ? std::string_view(*record.value) : "null"));
  const std::string_view type = string_member(key, "keytype");
  const std::string subject(string_member(key, "subject"));
  // Each context has its own IDs, which would collide with those of the default context.
  if (subject.starts_with(":.")) return fail(ErrorCode::kInvalidArgument, "contexts are not supported");
  std::string own_key = record.key;
  // Redpanda writes the expected offset as "seq". If an earlier record has taken it, the writer has lost a race and tried again.
  // Comparing with the offset itself would fail in a copy with other offsets.
  const std::optional<int32_t> expected = record.value ? int_member(key, "seq") : std::nullopt;
  const bool has_lost_race = expected && *expected <= highest_seq_;
  highest_seq_ = std::max(highest_seq_, expected.value_or(-1));
  if (has_lost_race) {
    // A deletion must remove it too, or it would take effect after compaction.
    if (type == "SCHEMA") own_key = version_key(subject, int_member(key, "version").value_or(0));
    if (type == "CONFIG" || type == "MODE") own_key = type == "CONFIG" ? config_key(subject) : mode_key(subject);
  } else if (type == "SCHEMA") {
    const int32_t number = int_member(key, "version").value_or(0);
    if (subject.empty() || number < 1) return fail(ErrorCode::kInvalidArgument, "the key has no subject or no version");
    if (record.value) WEIR_CHECK(put_version(subject, number, value));
    if (!record.value) erase_version(subject, number);
    own_key = version_key(subject, number);
  } else if (type == "CONFIG") {
    configs_.erase(subject);
    if (record.value)
      configs_[subject] = {std::string(string_member(value, "compatibilityLevel")), bool_member(value, "normalize")};
    own_key = config_key(subject);
  } else if (type == "MODE") {
    modes_.erase(subject);
    if (record.value) modes_[subject] = string_member(value, "mode");
    own_key = mode_key(subject);
  } else if (type == "DELETE_SUBJECT") {
    const int32_t last = int_member(value, "version").value_or(0);
    for (const SubjectVersion* version : versions(subject)) {
      if (version->number <= last) versions_.at({subject, version->number}).is_deleted = true;
    }
  } else if (type == "NOOP") {
    highest_id_ = std::max(highest_id_, int_member(value, "id").value_or(0));
  } else if (type == "CLEAR_SUBJECT") {
    for (const SubjectVersion* version : subject.empty() ? all() : versions(subject)) {
      if (record.value && version->is_deleted) erase_version(version->subject, version->number);
    }
  } else {
    return fail(ErrorCode::kInvalidArgument, fmt::format("key type \"{}\" is not supported", type));
  }
  if (own_key != record.key) spellings_[own_key].insert(record.key);
  return {};
}

Result<void> Subjects::put_version(const std::string& subject, int32_t number, const codec::JsonValue& value) {
  const int32_t id = int_member(value, "id").value_or(0);
  if (id < 1) return fail(ErrorCode::kInvalidArgument, "the schema has no positive ID");
  highest_id_ = std::max(highest_id_, id);  // the ID is in use even if its schema is unreadable
  WEIR_TRY(SchemaSource source, read_source(value));
  erase_version(subject, number);
  SubjectVersion& stored = versions_[{subject, number}];
  stored = {subject, number, id, std::move(source), bool_member(value, "deleted").value_or(false)};
  by_id_.emplace(id, &stored);
  return {};
}

void Subjects::erase_version(const std::string& subject, int32_t number) {
  const auto found = versions_.find({subject, number});
  if (found == versions_.end()) return;
  auto entry = by_id_.lower_bound(found->second.id);
  while (entry->second != &found->second) ++entry;
  by_id_.erase(entry);
  versions_.erase(found);
}

VersionList Subjects::all() const {
  VersionList list;
  for (const auto& entry : versions_) list.push_back(&entry.second);
  return list;
}

VersionList Subjects::versions(std::string_view subject) const {
  VersionList list;
  for (auto at = versions_.lower_bound({std::string(subject), 0}); at != versions_.end() && at->first.first == subject; ++at)
    list.push_back(&at->second);
  return list;
}

VersionList Subjects::with_id(int32_t id) const {
  VersionList list;
  for (auto at = by_id_.lower_bound(id); at != by_id_.end() && at->first == id; ++at) list.push_back(at->second);
  return list;
}

VersionList Subjects::referring_to(const SubjectVersion& version) const {
  VersionList list;
  const auto is_target = [&](const SchemaReference& one) {
    return one.version == version.number && one.subject == version.subject;
  };
  for (const auto& [id, other] : by_id_) {
    if (std::ranges::any_of(other->source.references, is_target)) list.push_back(other);
  }
  return list;
}

const SubjectVersion* Subjects::find(std::string_view subject, int32_t number) const {
  const auto found = versions_.find({std::string(subject), number});
  return found == versions_.end() ? nullptr : &found->second;
}

int32_t Subjects::id_of(const SchemaSource& source) const {
  for (const auto& [id, version] : by_id_) {
    if (version->source == source) return id;
  }
  return 0;
}

const SubjectConfig* Subjects::own_config(std::string_view subject) const {
  const auto found = configs_.find(subject);
  return found == configs_.end() ? nullptr : &found->second;
}

std::string_view Subjects::own_mode(std::string_view subject) const {
  const auto found = modes_.find(subject);
  return found == modes_.end() ? std::string_view() : std::string_view(found->second);
}

SubjectConfig Subjects::config(std::string_view subject) const {
  SubjectConfig merged{"BACKWARD", std::nullopt};
  for (const SubjectConfig* own : {own_config(""), own_config(subject)}) {
    if (own != nullptr && !own->level.empty()) merged.level = own->level;
    if (own != nullptr && own->normalize) merged.normalize = own->normalize;
  }
  return merged;
}

std::string_view Subjects::mode(std::string_view subject) const {
  const std::string_view global = own_mode("");
  if (global != "READONLY_OVERRIDE" && !own_mode(subject).empty()) return own_mode(subject);
  return global.empty() ? "READWRITE" : global;
}

// Breadth first, so that the nearest of several references with one name is used.
Result<SchemaPtr> Subjects::parse(const SchemaSource& source) const {
  std::vector<const SchemaSource*> pending{&source};
  std::vector<schema::Reference> references;
  std::set<std::string_view> names;
  size_t bytes = 0;
  for (size_t next = 0; next < pending.size(); ++next) {
    const SchemaSource& referrer = *pending[next];
    for (const SchemaReference& one : referrer.references) {
      if (!names.insert(one.name).second) continue;
      if (names.size() > kReferencesMax)
        return fail(ErrorCode::kInvalidArgument, fmt::format("the schema has more than {} references", kReferencesMax));
      const SubjectVersion* const target = find(one.subject, one.version);
      if (target == nullptr || target->source.type != source.type) {
        return fail(ErrorCode::kInvalidArgument,
                    fmt::format("version {} of the referenced subject \"{}\" {}", one.version, one.subject,
                                target == nullptr ? "does not exist" : "has another schema type"));
      }
      // Many names can refer to one schema.
      bytes += target->source.text.size();
      if (bytes > schema::kReferenceBytesMax) return schema::references_too_large();
      references.push_back({one.name, target->source.text});
      pending.push_back(&target->source);
    }
  }
  return schema::parse_schema(source.type, source.text, references);
}

void Subjects::add_tombstones(const std::string& key, std::vector<SchemasRecord>& records) const {
  records.push_back({key, std::nullopt});
  const auto found = spellings_.find(key);
  if (found == spellings_.end()) return;
  for (const std::string& spelling : found->second) records.push_back({spelling, std::nullopt});
}

}  // namespace weir::registry
