// Encodes the bodies of an HTTP sink's requests, and interprets the responses. Pure.
//
// Input: responses are untrusted.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "weir/connect/sink/sink_factory.h"
#include "weir/http/message.h"

namespace weir::connect {

// kBulk is the bulk API of OpenSearch and Elasticsearch.
enum class RequestFormat : uint8_t { kJson, kNdjson, kBulk };

struct RequestItem {
  std::string text;
  uint32_t row = 0;  // in its batch
};

// The first item of a changing sink that starts over.
inline constexpr std::string_view kTruncateItem = R"({"_op":"truncate"})";

// Encodes one copy of a row. `id` identifies it if the sink has no key.
std::string request_item(RequestFormat format, const SinkRows& sink, const columnar::Batch& rows, uint32_t row,
                         std::string_view id);
std::string request_body(RequestFormat format, std::span<const RequestItem> items);
const char* content_type_of(RequestFormat format);

// Errors: kUnavailable if the request should be repeated; kInvalidRecord if the server has rejected at least one of its items;
// otherwise kInvalidConfig.
Result<void> check_response_status(const http::Response& response);

// Returns the rejected items of a bulk request that had `count` items. Errors: kUnavailable if an item should be repeated;
// kInvalidConfig.
Result<std::map<size_t, Error>> rejected_bulk_items(std::string_view body, size_t count);

}  // namespace weir::connect
