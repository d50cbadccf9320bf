// A Catalog on top of a REST catalog service. A commit sends the difference between two versions of the metadata.
#include <algorithm>
#include <set>
#include <utility>

#include "weir/codec/json_writer.h"
#include "weir/lake/catalog/catalog.h"

namespace weir::lake {
namespace {

using codec::JsonWriter;

std::string create_table_request(const std::string& name, const std::string& location, const TableMetadata& metadata) {
  JsonWriter json;
  json.begin_object().field("name", name).key("schema").raw(schema_json(metadata.schemas.back()));
  if (!location.empty()) json.field("location", location);
  json.key("partition-spec")
      .begin_object()
      .field("spec-id", 0)
      .key("fields")
      .raw(partition_fields_json(metadata.spec))
      .end_object();
  json.field("stage-create", false).key("properties").begin_object().field("format-version", "2");
  // Otherwise the catalog keeps the metadata file of every commit.
  json.field("write.metadata.delete-after-commit.enabled", "true");
  for (const auto& [property, value] : metadata.properties) json.field(property, value);
  return json.end_object().end_object().take();
}

void write_commit_requirements(JsonWriter& json, const TableMetadata& base) {
  const auto require = [&](std::string_view type) -> JsonWriter& { return json.begin_object().field("type", type); };
  require("assert-table-uuid").field("uuid", base.uuid).end_object();
  const std::optional<int64_t> current = base.current_snapshot_id != 0 ? std::optional(base.current_snapshot_id) : std::nullopt;
  require("assert-ref-snapshot-id").field("ref", "main").field("snapshot-id", current).end_object();
  // The others decide which snapshots expire.
  for (const SnapshotRef& ref : base.refs)
    require("assert-ref-snapshot-id").field("ref", ref.name).field("snapshot-id", ref.snapshot_id).end_object();
  require("assert-current-schema-id").field("current-schema-id", base.schemas.back().id).end_object();
  require("assert-last-assigned-field-id").field("last-assigned-field-id", base.last_column_id).end_object();
  require("assert-default-spec-id").field("default-spec-id", base.spec.id).end_object();
}

void write_commit_updates(JsonWriter& json, const TableMetadata& base, const TableMetadata& next) {
  constexpr int64_t kLastAddedSchema = -1;
  const auto update = [&](std::string_view action) -> JsonWriter& { return json.begin_object().field("action", action); };
  const TableSchema& schema = next.schemas.back();
  const bool adds_schema = std::ranges::find(base.schemas, schema.id, &TableSchema::id) == base.schemas.end();
  if (adds_schema)
    update("add-schema").field("last-column-id", next.last_column_id).key("schema").raw(schema_json(schema)).end_object();
  if (schema.id != base.schemas.back().id)
    update("set-current-schema").field("schema-id", adds_schema ? kLastAddedSchema : schema.id).end_object();
  update("add-snapshot").key("snapshot").raw(snapshot_json(next.snapshots.back())).end_object();
  update("set-snapshot-ref").field("ref-name", "main").field("type", "branch").field("snapshot-id", next.current_snapshot_id);
  for (const auto& [name, value] : base.branch_settings) json.field(name, value);
  json.end_object();

  update("set-properties").key("updates").begin_object().field(next.version_property(), std::to_string(next.version));
  for (const auto& [name, value] : next.properties)
    if (text_property(base.properties, name) != value) json.field(name, value);
  json.end_object().end_object();

  std::set<int64_t> kept;
  for (const Snapshot& snapshot : next.snapshots) kept.insert(snapshot.id);
  // Older catalogs accept only one snapshot per update.
  for (const Snapshot& snapshot : base.snapshots)
    if (!kept.contains(snapshot.id))
      update("remove-snapshots").key("snapshot-ids").begin_array().value(snapshot.id).end_array().end_object();
}

class SharedCatalog final : public Catalog {
 public:
  SharedCatalog(std::unique_ptr<RestCatalog> service, std::string location)
      : service_(std::move(service)), new_location_(std::move(location)) {}

  std::string name() const override { return service_->qualified_name(); }
  bool is_shared() const override { return true; }
  s3::ObjectStore& store() override { return *store_; }

  Task<Result<std::optional<TableMetadata>>> load() override {
    const Result<std::string> response = co_await service_->load_table();
    if (!response && response.error().code() != ErrorCode::kNotFound) co_return fail(response.error());
    if (!response) {
      if (!new_location_.empty()) WEIR_CO_CHECK(co_await service_->open_store(new_location_));
      co_return std::optional<TableMetadata>();
    }
    WEIR_CO_TRY(TableMetadata metadata, parse(*response));
    if (store_ == nullptr) {
      WEIR_CO_TRY(store_, co_await service_->open_store(metadata.location));
    }
    co_return std::optional(std::move(metadata));
  }

  Task<Result<void>> create(const TableMetadata* metadata) override {
    const std::string request = create_table_request(service_->table_name(), new_location_, *metadata);
    Result<std::string> created = co_await service_->create_table(request);
    if (!created && created.error().code() == ErrorCode::kNotFound) {
      WEIR_CO_CHECK(co_await service_->create_namespace());
      created = co_await service_->create_table(request);
    }
    if (!created) co_return fail(created.error().code() == ErrorCode::kAlreadyExists ? changed_error() : created.error());
    co_return Result<void>();
  }

  Task<Result<TableMetadata>> commit(const TableMetadata* base, const TableMetadata* next) override {
    JsonWriter json;
    write_commit_requirements(json.begin_object().key("requirements").begin_array(), *base);
    write_commit_updates(json.end_array().key("updates").begin_array(), *base, *next);
    const Result<std::string> response = co_await service_->commit_table(json.end_array().end_object().take());
    if (response) co_return parse(*response);
    const ErrorCode code = response.error().code();
    if (code == kCommitConflict || code == kCommitOutcomeUnknown || code == ErrorCode::kNotFound)
      co_return fail(ErrorCode::kUnavailable, response.error().message());
    co_return fail(response.error());
  }

 private:
  Result<TableMetadata> parse(std::string_view response) const {
    Result<TableMetadata> metadata = parse_catalog_metadata(response);
    if (!metadata) return fail(metadata.error().within("table " + name()));
    if (store_ != nullptr && store_->location() != metadata->location) return fail(changed_error());
    return metadata;
  }

  std::unique_ptr<RestCatalog> service_;
  std::string new_location_;
  std::unique_ptr<s3::ObjectStore> store_;
};

}  // namespace

std::unique_ptr<Catalog> make_shared_catalog(std::unique_ptr<RestCatalog> service, std::string location) {
  return std::make_unique<SharedCatalog>(std::move(service), std::move(location));
}

}  // namespace weir::lake
