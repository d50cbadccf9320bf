#include "weir/engine/failover/catalog_state.h"

#include <fmt/format.h>

#include "weir/auth/digest.h"
#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"

namespace weir::engine {
namespace {

// Reads optional fields, and remembers whether one had the wrong type.
class CatalogFields {
 public:
  using Value = codec::JsonValue;

  bool is_valid() const { return is_valid_; }
  const Value& get(const Value& object, std::string_view name, Value::Kind kind) {
    const Value* const field = object.field(name);
    if (field != nullptr && field->kind == kind) return *field;
    is_valid_ = is_valid_ && field == nullptr;
    return absent_;
  }
  std::string text(const Value& object, std::string_view name) { return get(object, name, Value::Kind::kText).text; }
  const std::vector<Value>& items(const Value& object, std::string_view name) {
    return get(object, name, Value::Kind::kArray).items;
  }
  uint64_t number(const Value& object, std::string_view name) {
    const Value& field = get(object, name, Value::Kind::kNumber);
    is_valid_ = is_valid_ && (field.is_null() || field.whole.value_or(-1) >= 0);
    return static_cast<uint64_t>(field.whole.value_or(0));
  }
  Uuid id(const Value& object, std::string_view name) {
    const std::string written = text(object, name);
    const std::optional<Uuid> parsed = written.empty() ? Uuid() : Uuid::parse(written);
    is_valid_ = is_valid_ && parsed;
    return parsed.value_or(Uuid());
  }

 private:
  Value absent_;
  bool is_valid_ = true;
};

// The old and the new version of each dataflow are consecutive entries of an objects file.
std::string continued_text(const std::vector<ContinuedDataflow>& continued) {
  ObjectsFile file;
  for (const ContinuedDataflow& one : continued) {
    file.objects.push_back({.unit = "", .name = one.old_name, .sql = "", .recipe = one.old_recipe});
    file.objects.push_back({.unit = "", .name = one.name, .sql = "", .recipe = one.recipe});
  }
  return text_of(file);
}

Result<std::vector<ContinuedDataflow>> parse_continued(const codec::JsonValue& parent) {
  std::vector<ContinuedDataflow> continued;
  const codec::JsonValue* const field = parent.field("continued");
  if (field == nullptr) return continued;
  WEIR_TRY(const ObjectsFile file, parse_objects(*field));
  const std::vector<ObjectEntry>& versions = file.objects;
  if (versions.size() % 2 != 0) return fail(ErrorCode::kMalformedFile, "a continued object has only one definition");
  for (size_t i = 0; i < versions.size(); i += 2)
    continued.push_back({versions[i].name, versions[i].recipe, versions[i + 1].name, versions[i + 1].recipe});
  return continued;
}

void write_job_seed(const JobSeed& seed, codec::JsonWriter& json) {
  if (seed.origin != 0) json.field("origin", seed.origin);
  if (seed.directory_job != 0) json.field("directory_member", seed.directory_member).field("directory_job", seed.directory_job);
  if (!seed.predecessors.empty()) json.key("predecessors").raw(text_of(ObjectsFile{.objects = seed.predecessors}));
  if (!seed.continued.empty()) json.key("continued").raw(continued_text(seed.continued));
  if (seed.renames.names.empty()) return;
  json.key("renames").begin_array();
  for (const auto& [from, to] : seed.renames.names) json.begin_object().field("from", from).field("to", to).end_object();
  json.end_array().key("plan_renames").begin_array();
  for (const auto& [name, change] : seed.renames.plans)
    json.begin_object().field("name", name).field("from", change.first).field("to", change.second).end_object();
  json.end_array();
}

Result<JobSeed> parse_job_seed(const codec::JsonValue& job, CatalogFields& fields) {
  JobSeed seed{.origin = fields.number(job, "origin"),
               .directory_member = fields.text(job, "directory_member"),
               .directory_job = fields.number(job, "directory_job")};
  if (const codec::JsonValue* const predecessors = job.field("predecessors")) {
    WEIR_TRY(ObjectsFile file, parse_objects(*predecessors));
    seed.predecessors = std::move(file.objects);
  }
  for (const codec::JsonValue& one : fields.items(job, "renames"))
    seed.renames.names.emplace_back(fields.text(one, "from"), fields.text(one, "to"));
  for (const codec::JsonValue& one : fields.items(job, "plan_renames"))
    seed.renames.plans[fields.text(one, "name")] = {fields.text(one, "from"), fields.text(one, "to")};
  WEIR_TRY(seed.continued, parse_continued(job));
  return seed;
}

void write_job_record(uint64_t id, const JobRecord& job, codec::JsonWriter& json) {
  json.begin_object().field("job", id).field("revision", job.revision);
  if (job.is_initialized()) json.field("topic_id", job.topic_id.text()).field("start", job.start);
  write_job_seed(job.seed, json);
  if (!job.dropped_sinks.empty()) json.key("dropped_sinks").array(job.dropped_sinks);
  if (!job.required_member.empty()) json.field("required_member", job.required_member);
  if (!job.preferred_member.empty()) json.field("preferred_member", job.preferred_member);
  if (job.uses_relay) json.field("uses_relay", true);
  if (job.resumes != 0) json.field("resumes", job.resumes);
  if (job.forked_by != 0) json.field("forked_by", job.forked_by);
  if (job.unconverted) {
    json.key("unconverted").begin_object().field("reason", job.unconverted->reason);
    json.key("continued").raw(continued_text(job.unconverted->continued)).end_object();
  }
  json.end_object();
}

Result<JobRecord> parse_job_record(const codec::JsonValue& item, CatalogFields& fields) {
  JobRecord job{.revision = fields.number(item, "revision"),
                .topic_id = fields.id(item, "topic_id"),
                .start = Offset(static_cast<int64_t>(fields.number(item, "start"))),
                .required_member = fields.text(item, "required_member"),
                .preferred_member = fields.text(item, "preferred_member"),
                .uses_relay = fields.get(item, "uses_relay", codec::JsonValue::Kind::kBool).flag,
                .resumes = fields.number(item, "resumes"),
                .forked_by = fields.number(item, "forked_by")};
  WEIR_TRY(job.seed, parse_job_seed(item, fields));
  for (const codec::JsonValue& topic : fields.items(item, "dropped_sinks")) job.dropped_sinks.insert(topic.text);
  if (const codec::JsonValue* const unconverted = item.field("unconverted")) {
    job.unconverted.emplace().reason = fields.text(*unconverted, "reason");
    WEIR_TRY(job.unconverted->continued, parse_continued(*unconverted));
  }
  return job;
}

std::string import_marker_prefix() { return fmt::format(R"({{"version":{},"importing":)", kCatalogVersion); }

}  // namespace

Error FailedConversion::error() const {
  return Error(
      ErrorCode::kUnavailable,
      fmt::format("it cannot continue from the state of its previous definition: {}. That state was not changed; load the "
                  "previous definition again to return to it, or drop the object",
                  reason));
}

std::set<uint64_t> JobSeed::origins() const {
  std::set<uint64_t> jobs;
  if (origin != 0) jobs.insert(origin);
  for (const ObjectEntry& predecessor : predecessors) jobs.insert(predecessor.job);
  return jobs;
}

std::string text_of(const CatalogState& catalog, EntryTexts* cache) {
  codec::JsonWriter json;
  json.begin_object().field("version", kCatalogVersion).field("id", catalog.id.text()).field("revision", catalog.revision);
  json.field("objects_revision", catalog.objects_revision).key("jobs").begin_array();
  for (const auto& [id, job] : catalog.jobs) write_job_record(id, job, json);
  json.end_array().key("properties").begin_object();
  for (const auto& [key, value] : catalog.properties) json.field(key, value);
  return json.end_object().key("objects_file").raw(text_of(catalog.objects, cache)).end_object().take_line();
}

Result<CatalogState> parse_catalog(std::string_view text) {
  const Result<codec::JsonValue> parsed = codec::parse_json(text);
  if (!parsed) return fail(ErrorCode::kMalformedFile, parsed.error().message());
  CatalogFields fields;
  if (const uint64_t version = fields.number(*parsed, "version"); version > kCatalogVersion) {
    return fail(ErrorCode::kUnsupportedVersion,
                fmt::format("unsupported catalog version {}; this release reads versions up to {}", version, kCatalogVersion));
  }
  CatalogState catalog{.id = fields.id(*parsed, "id"),
                       .revision = fields.number(*parsed, "revision"),
                       .objects_revision = fields.number(*parsed, "objects_revision")};
  WEIR_TRY(catalog.objects, parse_objects(fields.get(*parsed, "objects_file", codec::JsonValue::Kind::kObject)));
  for (const codec::JsonValue& item : fields.items(*parsed, "jobs")) {
    WEIR_TRY(catalog.jobs[fields.number(item, "job")], parse_job_record(item, fields));
  }
  for (const codec::JsonField& property : fields.get(*parsed, "properties", codec::JsonValue::Kind::kObject).fields)
    catalog.properties[property.name] = property.value.text;
  if (!fields.is_valid() || catalog.revision == 0) return fail(ErrorCode::kMalformedFile, "the catalog has an invalid field");
  return catalog;
}

std::string import_marker(const ObjectsFile& file) { return import_marker_prefix() + text_of(file) + "}\n"; }

bool is_import_marker(std::string_view text) { return text.starts_with(import_marker_prefix()); }

Result<ObjectsFile> parse_import_marker(std::string_view text) {
  text.remove_prefix(import_marker_prefix().size());
  return parse_objects_file(text.substr(0, text.rfind('}')));
}

std::string fingerprint(std::string_view text) {
  const Bytes digest = auth::digest(auth::Hash::kSha256, as_bytes(text));
  return fmt::format("{:02x}", fmt::join(ByteView(digest).first(sizeof(uint64_t)), ""));
}

}  // namespace weir::engine
