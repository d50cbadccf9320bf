#include "weir/connect/http_sink/request_format.h"

#include <vector>

#include <fmt/core.h>

#include "weir/codec/json.h"
#include "weir/s3/response.h"
#include "weir/streams/row_record.h"

namespace weir::connect {
namespace {

ErrorCode error_of_http_status(int64_t status) {
  if (status == 400 || status == 413 || status == 422) return ErrorCode::kInvalidRecord;
  // Credentials may be rotated meanwhile.
  if (status == 401 || status == 403 || status == 408 || status == 429 || status >= 500) return ErrorCode::kUnavailable;
  return ErrorCode::kInvalidConfig;
}

}  // namespace

std::string request_item(RequestFormat format, const SinkRows& sink, const columnar::Batch& rows, uint32_t row,
                         std::string_view id) {
  std::vector<columnar::Value> values;
  values.reserve(rows.columns.size());
  for (const columnar::ColumnPtr& column : rows.columns) values.push_back(column->value(row));
  std::string json = streams::record_value(*sink.schema, values);
  const bool is_deleted = rows.weight(row) < 0;
  if (format == RequestFormat::kBulk) {
    const std::string document = codec::json_string(sink.key ? streams::record_key(*sink.schema, values, *sink.key) : id);
    if (is_deleted) return fmt::format(R"({{"delete":{{"_id":{}}}}})", document);
    return fmt::format(R"({{"index":{{"_id":{}}}}}{}{})", document, '\n', json);
  }
  if (sink.is_append_only) return json;
  const char* const addition = sink.key ? "upsert" : "insert";
  return json.insert(1, fmt::format(R"("_op":"{}"{})", is_deleted ? "delete" : addition, values.empty() ? "" : ","));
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
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("HTTP status {}; redirects are not followed, so change the url", response.status));
  return fail(error_of_http_status(response.status),
              fmt::format("HTTP status {}{}{}", response.status, response.body.empty() ? "" : ": ", s3::quotable(response.body)));
}

Result<std::map<size_t, Error>> rejected_bulk_items(std::string_view body, size_t count) {
  const Result<codec::JsonValue> root = codec::parse_json(body);
  const codec::JsonValue* const items = root ? root->field("items") : nullptr;
  if (items == nullptr || items->items.size() != count)
    return fail(ErrorCode::kInvalidConfig, "the response is not that of the bulk API; the url must end in /INDEX/_bulk");
  std::map<size_t, Error> rejected;
  for (size_t i = 0; i < count; ++i) {
    for (const auto& [action, outcome] : items->items[i].fields) {
      const codec::JsonValue* const error = outcome.field("error");  // the deletion of a missing document has none
      if (error == nullptr) continue;
      const int64_t status = outcome.field("status") == nullptr ? 0 : outcome.field("status")->whole.value_or(0);
      // 409: the document has changed during the request.
      Error failure(status == 409 ? ErrorCode::kUnavailable : error_of_http_status(status),
                    fmt::format("status {}: {}", status, s3::quotable(codec::json_text_of(*error))));
      if (failure.code() != ErrorCode::kInvalidRecord) return fail(std::move(failure));
      rejected.emplace(i, std::move(failure));
    }
  }
  return rejected;
}

}  // namespace weir::connect
