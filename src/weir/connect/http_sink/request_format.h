// Encodes the bodies of an HTTP sink's requests, and interprets the responses. Pure.
//
// Input: responses are untrusted.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "weir/connect/http_sink/index_mapping.h"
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

// Encodes one copy of a row for kJson and kNdjson.
std::string request_item(const SinkRows& sink, const columnar::Batch& rows, uint32_t row);
// The same for kBulk. Without a key, the document's ID is `place`, and with `has_checksum` that of the row. Errors: kUnavailable
// if `forms` forbids a value.
Result<std::string> bulk_request_item(const SinkRows& sink, std::span<const NumberForm> forms, const columnar::Batch& rows,
                                      uint32_t row, std::string_view place, bool has_checksum);
std::string request_body(RequestFormat format, std::span<const RequestItem> items);
const char* content_type_of(RequestFormat format);

// Errors: kInvalidRecord if the server may have rejected one of the items; kObjectNotInPrerequisiteState if it is gone; otherwise
// kUnavailable.
Result<void> check_response_status(const http::Response& response);

// Returns the rejected items of a bulk request that had `count` items. Errors: kUnavailable if it should be repeated.
Result<std::map<size_t, Error>> rejected_bulk_items(std::string_view body, size_t count);

}  // namespace weir::connect
