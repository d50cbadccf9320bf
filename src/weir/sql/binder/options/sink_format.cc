#include "weir/sql/binder/options/sink_format.h"

#include <algorithm>
#include <utility>

#include "weir/sql/binder/options/format_options.h"
#include "weir/streams/encode/row_encoder.h"

namespace weir::sql {

Result<void> bind_sink_format(const SourceText& text, const std::vector<Option>& options, streams::SinkDefinition& sink) {
  WEIR_TRY(const streams::RecordFormatPtr format, bind_format_options(text, options));
  if (const Option* const key = find_option(options, "key_format");
      key != nullptr && sink.record_key().value_or(std::vector<size_t>()).empty()) {
    return text.error_at(key->name.at, SqlState::kInvalidParameterValue,
                         "parameter \"key_format\" requires a sink with key columns",
                         "remove it, or name the key of an append-only query: WITH (key = 'column')");
  }
  if (format == nullptr || (sink.text && format->key_or_default().kind == streams::FormatKind::kJson)) return {};
  if (format->csv.has_header) {
    return text.error_at(find_option(options, "header")->name.at, SqlState::kInvalidParameterValue,
                         "a sink cannot write a header record", "remove the parameter; each record is one row");
  }
  const columnar::SchemaPtr& schema = sink.plan->schema;
  auto encoder = streams::RowEncoder::make(
      *format,
      {.name = sink.name, .topic = sink.topic, .schema = schema, .columns = schema->fields.size(), .key = sink.record_key()});
  if (!encoder)
    return text.error_at(std::ranges::find_if(options, is_format_option)->value.at, SqlState::kInvalidObjectDefinition,
                         encoder.error().message());
  sink.encoder = std::move(*encoder);
  return {};
}

}  // namespace weir::sql
