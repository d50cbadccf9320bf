#include "weir/engine/table/table_update.h"

#include <fmt/core.h>

#include "weir/schema/avro/avro_schema.h"
#include "weir/schema/protobuf/proto_file.h"
#include "weir/streams/decode/format_decoder.h"
#include "weir/streams/decode/writer_schemas.h"
#include "weir/streams/plan_cost.h"

namespace weir::engine {
namespace {

constexpr Duration kUpdateReadTimeMax = 30s;          // for one batch or schema
constexpr int64_t kUpdateSkippedOffsetsMax = 10'000;  // a longer distance to the next record is not read

bool is_derived_schema(const schema::Schema& schema) {
  if (const schema::AvroSchema* const avro = schema.avro()) return streams::is_derived_type_name(avro->types[avro->root].name);
  return schema.proto() != nullptr && streams::is_derived_type_name(schema.proto()->package);
}

}  // namespace

bool TableUpdate::applies_to(const sql::InsertRows& statement, const streams::SourceDefinition& table) {
  return statement.kind == sql::InsertRows::Kind::kUpdate && !statement.assigned.empty() && table.format != nullptr &&
         (table.format->value.uses_registry() || table.format->value.schema != nullptr);
}

client::Patience TableUpdate::patience() const {
  return {Deadline::at(context_.env.executor.now() + kUpdateReadTimeMax), control_.token()};
}

Result<size_t> TableUpdate::add(const columnar::Batch& found) {
  WEIR_ASSERT(applies_to(statement_, table_));
  const size_t count = statement_.query->names.size();
  FailedCell failed;
  const auto keep = [&](uint32_t index, std::span<const columnar::Value> row) -> Result<size_t> {
    const PartitionIndex partition(found.columns[count - 2]->get<int32_t>(index));
    rows_[{partition, Offset(found.columns[count - 1]->get<int64_t>(index))}].assign(row.begin(), row.end());
    return sizeof(RowRecord) + row_memory_bytes(row);
  };
  return for_each_table_row(statement_, found, failed, keep);
}

Task<Result<std::vector<RowRecord>>> TableUpdate::finish() {
  client::ConsumerOptions options;
  options.wait_max = 10ms;
  options.prefetch_bytes = static_cast<size_t>(options.partition_bytes_max);
  options.passes_gaps = true;
  client::Consumer consumer(context_.cluster, options);
  const Result<void> read = co_await read_records(&consumer);
  co_await consumer.close();
  WEIR_CO_CHECK(control_.check());
  if (!read) co_return fail(read.error().within(fmt::format("cannot update table \"{}\"", table_.name)));
  WEIR_ASSERT(rows_.empty(), rows_.size());  // each row has got its record
  co_return std::move(records_);
}

Task<Result<void>> TableUpdate::read_records(client::Consumer* consumer) {
  std::optional<std::pair<PartitionIndex, Offset>> last;
  while (!rows_.empty()) {
    WEIR_CO_CHECK(control_.check());
    const std::pair<PartitionIndex, Offset> wanted = rows_.begin()->first;
    if (last && wanted <= *last)
      co_return fail(SqlState::kObjectNotInPrerequisiteState, "the record of a row was deleted meanwhile; repeat the statement");
    if (!last || last->first != wanted.first || wanted.second.value() - last->second.value() > kUpdateSkippedOffsetsMax) {
      if (last) consumer->unassign(table_.topic, last->first);
      consumer->assign(table_.topic, wanted.first, {.kind = client::Start::Kind::kOffset, .value = wanted.second.value()});
    }
    WEIR_CO_TRY(const std::optional<client::ConsumedBatch> batch, co_await consumer->poll(patience()));
    if (!batch)
      co_return fail(ErrorCode::kRequestTimedOut, "the record of a row could not be read in time; repeat the statement");
    for (const record::Record& record : batch->records) {
      last.emplace(batch->partition, record.offset);
      const auto row = rows_.find(*last);
      if (row == rows_.end() || !record.value) continue;
      WEIR_CO_CHECK(co_await add_record(&record, &row->second));
      control_.set_result_bytes(control_.result_bytes() + records_.back().batch_bytes() + records_.back().returned_bytes());
      rows_.erase(row);
    }
  }
  co_return Result<void>();
}

Task<Result<void>> TableUpdate::require_encoding() {
  if (!encoding_) {
    WEIR_CO_TRY(encoding_, co_await table_encoding(&context_, table_));
  }
  co_return Result<void>();
}

Task<Result<void>> TableUpdate::add_record(const record::Record* old, const Row* row) {
  const streams::RecordFormat& format = *table_.format;
  std::string_view data = as_text(*old->value);
  const int32_t id = format.value.uses_registry() ? streams::schema_id_of(data) : 0;
  if (id != 0) data.remove_prefix(streams::kSchemaPrefixBytes);
  streams::RegisteredSchema& from = schemas_.try_emplace(id, id, format.value.schema).first->second;
  if (from.schema == nullptr) {
    WEIR_CO_TRY(from, co_await context_.schemas.by_id(format.registry, id, patience()));
  }
  const bool has_fields = streams::RecordUpdate::applies_to(*from.schema);
  RowRecord record;
  const bool keeps_key = has_fields && old->key;
  if (!keeps_key) WEIR_CO_CHECK(co_await require_encoding());
  const auto encode = [&]() -> Result<void> {
    if (keeps_key) {
      record.key = as_text(*old->key);
      record.partition = partition_of_row(*statement_.table, *row);
      WEIR_TRY(record.returned, returned_values(statement_, *row));
    } else {
      WEIR_TRY(record, record_of_row(statement_, *encoding_, *row));
    }
    return {};
  };
  if (!streams::may_compute_long(statement_.returning)) {
    control_.begin_statement();
    control_.skip_handoff();
  }
  WEIR_CO_CHECK(co_await control_.run_once(encode));
  if (has_fields) {
    WEIR_CO_TRY(record.value, co_await updated_value(from, data, row));
  }
  records_.push_back(std::move(record));
  co_return Result<void>();
}

// Only a schema that was derived from columns is followed by another one, which lacks the fields of other producers.
Task<Result<std::string>> TableUpdate::updated_value(streams::RegisteredSchema from, std::string_view data, const Row* row) {
  Result<std::string> value = co_await convert(from, from, data, row);
  if (value || from.id == 0) co_return value;
  if (!latest_) {
    const Result<streams::RegisteredSchema> found =
        co_await context_.schemas.latest(table_.format->registry, table_.format->value_subject(table_.topic), patience());
    if (!found) co_return fail(found.error().code() == ErrorCode::kNotFound ? value.error() : found.error());
    latest_ = *found;
  }
  if (!is_derived_schema(*latest_->schema)) co_return co_await convert(from, *latest_, data, row);
  WEIR_CO_CHECK(co_await require_encoding());
  const streams::RegisteredSchema derived{*encoding_->registered.ids.value, encoding_->registered.encoder->value_schema().schema};
  co_return co_await convert(from, derived, data, row);
}

Task<Result<std::string>> TableUpdate::convert(streams::RegisteredSchema from, streams::RegisteredSchema to,
                                               std::string_view data, const Row* row) {
  const std::pair key(from.id, to.id);
  if (!updates_.contains(key)) {
    WEIR_CO_TRY(const streams::SchemaVersions earlier,
                co_await streams::fetch_earlier_versions(&context_.schemas, &table_, false, to, patience()));
    updates_.try_emplace(key, table_, statement_.assigned, from.schema, to.schema, earlier);
  }
  WEIR_CO_TRY(std::string value, updates_.at(key).apply(data, *row));
  if (to.id == 0) co_return value;
  value.insert(0, streams::kSchemaPrefixBytes, '\0');
  streams::set_schema_id(value, to.id);
  co_return value;
}

}  // namespace weir::engine
