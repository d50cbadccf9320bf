#include "weir/cli/consume_output.h"

#include <utility>

#include <fmt/format.h>

#include "weir/base/terminal_text.h"
#include "weir/command/report.h"
#include "weir/command/terminal_output.h"

namespace weir::cli {
namespace {

constexpr size_t kDecodeWarningsMax = 10;

}  // namespace

Result<RecordFormat> ConsumeOutput::parse_format(const ConsumeArgs& args) {
  WEIR_TRY(RecordFormat format,
           RecordFormat::parse(args.cluster.json ? "json" : args.format.value_or("plain"), command::is_output_terminal()));
  if (args.decode && !format.prints_key_text() && !format.prints_value_text()) {
    return fail(ErrorCode::kInvalidArgument, "--decode requires a format that prints the key or the value as text");
  }
  return format;
}

ConsumeOutput::ConsumeOutput(ClientContext& context, const ConsumeArgs& args, RecordFormat format)
    : context_(context),
      format_(std::move(format)),
      is_requested_(args.decode),
      is_decoding_(args.decode || (!args.no_decode && args.format != "raw" && command::is_output_terminal() &&
                                   (format_.prints_key_text() || format_.prints_value_text()))),
      reader_(context.cluster) {}

Task<Result<void>> ConsumeOutput::prepare(std::span<const record::Record> records) {
  if (!is_decoding_) co_return Result<void>();
  schemas_ = co_await registry::RecordSchemas::find(&reader_, records, context_.patience());
  const std::optional<Error>& error = schemas_.read_error();
  if (!error) co_return Result<void>();
  if (error->code() == ErrorCode::kCancelled) co_return fail(*error);
  if (is_requested_) co_return fail(error->within("--decode cannot read the topic _schemas"));
  command::report_warning(
      fmt::format("records are printed as stored, because the topic _schemas cannot be read: {}", error->describe()));
  is_decoding_ = false;
  co_return Result<void>();
}

void ConsumeOutput::print(std::string_view topic, PartitionIndex partition, const record::Record& record, std::string& out) {
  if (!is_decoding_) return format_.print(topic, partition, record, out);
  const std::optional<std::string> key = format_.prints_key_text() ? decode(true, partition, record) : std::nullopt;
  const std::optional<std::string> value = format_.prints_value_text() ? decode(false, partition, record) : std::nullopt;
  record::Record decoded = record;
  if (key) decoded.key = as_bytes(*key);
  if (value) decoded.value = as_bytes(*value);
  format_.print_decoded(topic, partition, record, decoded, out);
}

std::optional<std::string> ConsumeOutput::decode(bool is_key, PartitionIndex partition, const record::Record& record) {
  std::optional<registry::DecodedData> data = schemas_.decode(is_key ? record.key : record.value);
  if (!data) return std::nullopt;
  if (data->json) return std::move(*data->json);
  if (warned_.size() < kDecodeWarningsMax && warned_.insert(data->schema_id).second) {
    command::report_warning(fmt::format(
        "cannot decode the {} at partition {}, offset {} with schema {}: {}; such records are printed as stored",
        is_key ? "key" : "value", partition, record.offset, data->schema_id, escape_controls(data->json.error().message())));
  }
  return std::nullopt;
}

}  // namespace weir::cli
