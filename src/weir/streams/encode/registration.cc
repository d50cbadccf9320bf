#include "weir/streams/encode/registration.h"

#include <utility>

#include <fmt/core.h>

#include "weir/schema/avro/avro_schema.h"
#include "weir/streams/decode/field_columns.h"
#include "weir/streams/decode/format_decoder.h"
#include "weir/streams/decode/writer_schemas.h"

namespace weir::streams {
namespace {

// The schema is null if the subject does not exist and may be created.
Task<Result<RegisteredSchema>> latest_for_table(SchemaRegistries* registries, RegistryLocation registry, std::string subject,
                                                bool is_required, client::Patience patience) {
  Result<RegisteredSchema> latest = co_await registries->latest(std::move(registry), std::move(subject), patience);
  if (!latest && latest.error().code() == ErrorCode::kNotFound && !is_required) co_return RegisteredSchema();
  co_return latest;
}

std::optional<int32_t> id_if_registered(const RegisteredSchema& found) {
  return found.schema != nullptr ? std::optional(found.id) : std::nullopt;
}

std::unexpected<Error> without_registries() { return fail(ErrorCode::kInvalidArgument, "no schema registry is available here"); }

// A column is written to the field that it is read from, which may have been renamed.
Task<Result<std::map<size_t, std::string>>> table_field_names(SchemaRegistries* registries, const SourceDefinition* table,
                                                              bool is_key, RegisteredSchema latest, client::Patience patience) {
  std::map<size_t, std::string> names;
  if (latest.schema == nullptr || latest.schema->json() != nullptr) co_return names;
  const DataFormat format = is_key ? table->format->key_or_default() : table->format->value;
  const std::optional<uint32_t> type =
      latest.schema->avro() != nullptr ? latest.schema->avro()->root : find_message(*latest.schema->proto(), format.message);
  if (!type) co_return names;
  WEIR_CO_TRY(const SchemaVersions earlier, co_await fetch_earlier_versions(registries, table, is_key, latest, patience));
  const ResolvedSchema resolved = resolve_writer_schema(stored_reader_schema(*table->format, is_key), earlier, *latest.schema);
  RowWriter row(*table, {});
  for (const FieldColumn& one : FieldColumns{*table, resolved, row, is_key}.of(*type, RowWriter::kNoColumn))
    names[one.column] = one.field == kUnmatched ? "" : resolved.types[*type].fields[one.field].name;
  co_return names;
}

}  // namespace

Task<Result<SchemaIds>> register_schemas(SchemaRegistries* registries, std::shared_ptr<const RowEncoder> encoder, SchemaIds known,
                                         client::Patience patience) {
  // The value comes first, because its schema is the more likely one to be incompatible.
  for (int part = 0; part < 2; ++part) {
    const SubjectSchema& wanted = part == 0 ? encoder->value_schema() : encoder->key_schema();
    std::optional<int32_t>& id = part == 0 ? known.value : known.key;
    if (wanted.schema == nullptr || id) continue;
    if (registries == nullptr) co_return without_registries();
    const Result<int32_t> added = co_await registries->add(encoder->format().registry, wanted.subject, wanted.schema, patience);
    if (!added) co_return fail(added.error().within(fmt::format("cannot register a schema for subject \"{}\"", wanted.subject)));
    id = *added;
  }
  co_return known;
}

Task<Result<RegisteredEncoder>> table_encoder(SchemaRegistries* registries, const SourceDefinition* table,
                                              client::Patience patience) {
  RowLayout layout{
      .name = table->name, .topic = table->topic, .schema = table->schema, .columns = table->declared, .is_table = true};
  if (!table->key.empty()) layout.key = table->key;
  RecordFormat format = table->format != nullptr ? *table->format : RecordFormat();
  if (format.uses_registry() && registries == nullptr) co_return without_registries();
  RegisteredSchema key;
  RegisteredSchema value;
  if (layout.key && (format.key ? format.key->uses_registry() : format.value.uses_registry())) {
    const bool is_named = format.key && !format.key->subject.empty();
    WEIR_CO_TRY(key,
                co_await latest_for_table(registries, format.registry, format.key_subject(layout.topic), is_named, patience));
    if (key.schema != nullptr && !format.key) format.key = DataFormat{.kind = FormatKind::kRegistry};
  }
  const bool is_named = !format.value.subject.empty();
  if (format.value.uses_registry()) {
    WEIR_CO_TRY(value,
                co_await latest_for_table(registries, format.registry, format.value_subject(layout.topic), is_named, patience));
  }
  WEIR_CO_TRY(layout.key_fields, co_await table_field_names(registries, table, true, key, patience));
  WEIR_CO_TRY(layout.value_fields, co_await table_field_names(registries, table, false, value, patience));
  Result<std::shared_ptr<const RowEncoder>> encoder = RowEncoder::make(format, layout, key.schema, value.schema);
  std::string mismatch;
  if (!encoder && value.schema != nullptr && !is_named && value.schema->type() != schema::SchemaType::kJson) {
    mismatch = encoder.error().message();
    if (value.schema->type() == schema::SchemaType::kProtobuf && format.value.kind == FormatKind::kRegistry)
      format.value.kind = FormatKind::kProtobuf;
    value = {};
    layout.value_fields.clear();
    encoder = RowEncoder::make(format, layout, key.schema);
  }
  if (!encoder) co_return fail(encoder.error());
  const SchemaIds known{id_if_registered(key), id_if_registered(value)};
  const Result<SchemaIds> ids = co_await register_schemas(registries, *encoder, known, patience);
  if (!ids) co_return fail(mismatch.empty() ? ids.error() : ids.error().within(mismatch));
  co_return RegisteredEncoder{std::move(*encoder), *ids};
}

}  // namespace weir::streams
