#include "weir/streams/encode/registration.h"

#include <utility>

#include <fmt/core.h>

namespace weir::streams {
namespace {

using runtime::Task;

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

Task<Result<RegisteredEncoder>> table_encoder(SchemaRegistries* registries, RecordFormat format, RowLayout layout,
                                              client::Patience patience) {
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
  Result<std::shared_ptr<const RowEncoder>> encoder = RowEncoder::make(format, layout, key.schema, value.schema);
  std::string mismatch;
  if (!encoder && value.schema != nullptr && !is_named && value.schema->type() != schema::SchemaType::kJson) {
    mismatch = encoder.error().message();
    if (value.schema->type() == schema::SchemaType::kProtobuf && format.value.kind == FormatKind::kRegistry)
      format.value.kind = FormatKind::kProtobuf;
    value = {};
    encoder = RowEncoder::make(format, layout, key.schema);
  }
  if (!encoder) co_return fail(encoder.error());
  const SchemaIds known{id_if_registered(key), id_if_registered(value)};
  const Result<SchemaIds> ids = co_await register_schemas(registries, *encoder, known, patience);
  if (!ids) co_return fail(mismatch.empty() ? ids.error() : ids.error().within(mismatch));
  co_return RegisteredEncoder{std::move(*encoder), *ids};
}

}  // namespace weir::streams
