#include "weir/connect/http_sink/request_format.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <ranges>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/base/crc32c.h"
#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"
#include "weir/s3/response.h"
#include "weir/streams/row_record.h"
#include "weir/streams/sink/delivery_rule.h"

namespace weir::connect {
namespace {

// OpenSearch reports these errors of a whole index with status 400 for each item.
constexpr std::string_view kIndexErrorTypes[] = {"index_closed_exception", "invalid_index_name_exception"};

std::vector<columnar::Value> request_row_values(const columnar::Batch& rows, uint32_t row) {
  std::vector<columnar::Value> values;
  values.reserve(rows.columns.size());
  for (const columnar::ColumnPtr& column : rows.columns) values.push_back(column->value(row));
  return values;
}

// `json` is a number, or an array of numbers.
bool has_json_fraction(std::string_view json) {
  return std::ranges::any_of(std::views::split(json, ','), [](auto element) {
    const std::string_view text = trim(std::string_view(element), "[] ");
    double number = 0;
    std::from_chars(text.data(), text.data() + text.size(), number);
    return number != std::trunc(number);
  });
}

Result<std::string> bulk_document(const columnar::Schema& schema, std::span<const NumberForm> forms,
                                  std::span<const columnar::Value> values) {
  codec::JsonWriter document;
  document.begin_object();
  for (size_t i = 0; i < values.size(); ++i) {
    std::string json = values[i].is_null() ? "null" : streams::record_json_of(values[i]);
    if (forms[i] == NumberForm::kWithFraction && json.find_first_not_of("-0123456789") == std::string::npos) json += ".0";
    if (forms[i] == NumberForm::kOnlyIntegers && has_json_fraction(json)) {
      return fail(
          ErrorCode::kUnavailable,
          fmt::format("field \"{}\" of the index has an integer type, which would cut off the fraction of {}; replace the "
                      "sink with the url of a new index, or cast the column to bigint",
                      schema.fields[i].name, s3::quotable(json)));
    }
    document.key(schema.fields[i].name).raw(json);
  }
  return document.end_object().take();
}

}  // namespace

std::string request_item(const SinkRows& sink, const columnar::Batch& rows, uint32_t row) {
  std::string json = streams::record_value(*sink.schema, request_row_values(rows, row));
  if (sink.is_append_only) return json;
  const char* const addition = sink.key ? "upsert" : "insert";
  return json.insert(1,
                     fmt::format(R"("_op":"{}"{})", rows.weight(row) < 0 ? "delete" : addition, rows.columns.empty() ? "" : ","));
}

Result<std::string> bulk_request_item(const SinkRows& sink, std::span<const NumberForm> forms, const columnar::Batch& rows,
                                      uint32_t row, std::string_view place, bool has_checksum) {
  const std::vector<columnar::Value> values = request_row_values(rows, row);
  std::string id = sink.key ? streams::record_key(*sink.schema, values, *sink.key) : std::string(place);
  if (!sink.key && has_checksum) id += fmt::format("-{:08x}", crc32c(as_bytes(streams::record_value(*sink.schema, values))));
  if (rows.weight(row) < 0) return fmt::format(R"({{"delete":{{"_id":{}}}}})", codec::json_string(id));
  WEIR_TRY(const std::string document, bulk_document(*sink.schema, forms, values));
  // A data stream accepts only `create`.
  return fmt::format(R"({{"{}":{{"_id":{}}}}}{}{})", sink.key ? "index" : "create", codec::json_string(id), '\n', document);
}

std::string request_body(RequestFormat format, std::span<const RequestItem> items) {
  const bool is_array = format == RequestFormat::kJson;
  std::string body = is_array ? "[" : "";
  for (const RequestItem& item : items) body.append(item.text).push_back(is_array ? ',' : '\n');
  if (is_array) body.back() = ']';
  return body;
}

const char* content_type_of(RequestFormat format) {
  return format == RequestFormat::kJson ? "application/json" : "application/x-ndjson";
}

Result<void> check_response_status(const http::Response& response) {
  if (response.status / 100 == 2) return {};
  if (response.status / 100 == 3)
    return fail(ErrorCode::kUnavailable,
                fmt::format("HTTP status {}; redirects are not followed, so change the url", response.status));
  const std::string text =
      fmt::format("HTTP status {}{}{}", response.status, response.body.empty() ? "" : ": ", s3::quotable(response.body));
  switch (streams::refusal_of_http_status(response.status)) {
    case streams::Refusal::kRowOrReceiver: return fail(ErrorCode::kInvalidRecord, text);
    case streams::Refusal::kGone:
      return fail(SqlState::kObjectNotInPrerequisiteState,
                  text + ". The service says that it is gone; change the url, or run ALTER SINK ... RESUME when it is back");
    case streams::Refusal::kReceiver: break;
  }
  return fail(ErrorCode::kUnavailable, text);
}

Result<std::map<size_t, Error>> rejected_bulk_items(std::string_view body, size_t count) {
  const Result<codec::JsonValue> root = codec::parse_json(body);
  const codec::JsonValue* const items = root ? root->field("items") : nullptr;
  if (items == nullptr || items->items.size() != count)
    return fail(ErrorCode::kUnavailable, "the response is not that of the bulk API; the url must end in /INDEX/_bulk");
  std::map<size_t, Error> rejected;
  for (size_t i = 0; i < count; ++i) {
    for (const auto& [action, outcome] : items->items[i].fields) {
      const codec::JsonValue* const error = outcome.field("error");  // the deletion of a missing document has none
      if (error == nullptr) continue;
      const int64_t status = outcome.field("status") == nullptr ? 0 : outcome.field("status")->whole.value_or(0);
      if (status == 409 && action == "create") continue;  // an earlier attempt has created it
      std::string text = fmt::format("status {}: {}", status, s3::quotable(codec::json_text_of(*error)));
      const bool is_of_index =
          error->field("type") != nullptr && std::ranges::contains(kIndexErrorTypes, error->field("type")->text);
      if (is_of_index || streams::refusal_of_http_status(status) != streams::Refusal::kRowOrReceiver)
        return fail(ErrorCode::kUnavailable, std::move(text));
      rejected.emplace(i, Error(ErrorCode::kInvalidRecord, std::move(text)));
    }
  }
  return rejected;
}

}  // namespace weir::connect
