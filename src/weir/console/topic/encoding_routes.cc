#include "weir/console/topic/encoding_routes.h"

#include <algorithm>

#include "weir/admin/partitions.h"
#include "weir/base/text.h"
#include "weir/codec/json_writer.h"
#include "weir/http/json_response.h"
#include "weir/registry/encode/encode.h"

namespace weir::console {
namespace {

constexpr Duration kEncodingSchemaTimeout = 10s;
constexpr std::string_view kEncodingBodyTypes[] = {"application/json"};
constexpr size_t kEncodingBodyBytesMax = 2 << 20;

Result<int32_t> parse_encoding_schema_id(std::string_view text) {
  if (const auto id = parse_integer<int32_t>(text, {.min = 1})) return *id;
  return fail(ErrorCode::kInvalidArgument, "the schema ID must be a positive integer");
}

bool is_encoding_argument(const codec::JsonField& field) {
  return field.name == "schema_id" ||
         ((field.name == "json" || field.name == "message") && field.value.kind == codec::JsonValue::Kind::kText);
}

}  // namespace

void EncodingRoutes::add_routes(http::Router& router) {
  router.add("GET", "/api/schemas/{id}", *this, &EncodingRoutes::describe);
  router.add("POST", "/api/encode", *this, &EncodingRoutes::encode,
             {.content_types = kEncodingBodyTypes, .body_bytes_max = kEncodingBodyBytesMax});
}

runtime::Task<http::Response> EncodingRoutes::describe(http::Request request) {
  const Result<int32_t> id = parse_encoding_schema_id(request.path_value("id"));
  if (!id) co_return http::json_error(id.error());
  const auto found = co_await source_.schemas.by_id(*id, admin::within(source_.cluster, kEncodingSchemaTimeout));
  if (!found) co_return http::json_error(found.error());
  codec::JsonWriter json;
  json.begin_object().field("id", *id).field("type", name_of_type((*found)->type())).key("messages").begin_array();
  for (const registry::MessageType& message : registry::message_types(**found))
    json.begin_object()
        .field("name", message.name)
        .field("indexes_base64", base64_encode(as_bytes(message.indexes)))
        .end_object();
  co_return source_.budget.respond(json.end_array().end_object().take());
}

runtime::Task<http::Response> EncodingRoutes::encode(http::Request request) {
  const RecordWorkLimits limits{source_.user};
  Result<codec::JsonValue> body = fail(ErrorCode::kCancelled);
  const auto parse = [&] {
    body = codec::parse_json(request.body);
    return Result<void>();
  };
  const Result<void> parsed = co_await source_.budget.offload(source_.cluster.environment(), parse, limits);
  if (!parsed) co_return http::json_error(parsed.error());
  if (!body || body->field("schema_id") == nullptr || body->field("json") == nullptr ||
      !std::ranges::all_of(body->fields, is_encoding_argument))
    co_return http::json_error(400,
                               "the body must be an object with schema_id, the string json, and optionally the string message");
  const Result<int32_t> id = parse_encoding_schema_id(body->field("schema_id")->text);
  if (!id) co_return http::json_error(id.error());
  const auto found = co_await source_.schemas.by_id(*id, admin::within(source_.cluster, kEncodingSchemaTimeout));
  if (!found) co_return http::json_error(found.error());
  const std::string message = body->field("message") != nullptr ? body->field("message")->text : "";
  codec::JsonWriter json;
  const auto work = [&]() -> Result<void> {
    WEIR_TRY(const std::string data, registry::encode_json(**found, *id, body->field("json")->text, message));
    json.begin_object().field("base64", base64_encode(as_bytes(data))).end_object();
    return {};
  };
  const Result<void> done = co_await source_.budget.offload(source_.cluster.environment(), work, limits);
  co_return done ? source_.budget.respond(json.take()) : http::json_error(done.error());
}

}  // namespace weir::console
