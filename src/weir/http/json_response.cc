#include "weir/http/json_response.h"

#include "weir/codec/json_writer.h"
#include "weir/http/text.h"

namespace weir::http {
namespace {

// Supplies a message if the broker returned only an error code. A hidden topic gets the same message as a nonexistent one.
std::string_view message_of(const Error& error) {
  const std::string_view name = name_of(error.code());
  if (!error.message().empty() && !error.message().contains(name)) return error.message();
  switch (error.code()) {
    case ErrorCode::kTopicAuthorizationFailed:
      return "topic does not exist or permission denied; weir acl check shows the missing permission";
    case ErrorCode::kGroupAuthorizationFailed: return "group does not exist or permission denied";
    case ErrorCode::kClusterAuthorizationFailed: return "permission denied for this cluster operation";
    default: return error.message().empty() ? name : std::string_view(error.message());
  }
}

}  // namespace

Response json_response(std::string json, int status) {
  return {.status = status, .content_type = "application/json", .fields = {}, .body = std::move(json += "\n")};
}

Response json_error(int status, std::string_view message) {
  Response response =
      json_response(codec::JsonWriter().begin_object().field("error", sanitize_utf8(message)).end_object().take(), status);
  if (status == 503) response.fields.push_back({"Retry-After", fmt::format("{}", kRetryAfterSeconds)});
  return response;
}

int status_of(ErrorCode code) {
  using enum ErrorCode;
  switch (code) {
    case kInvalidArgument:
    case kInvalidRequest:
    case kInvalidTopicException:
    case kInvalidTimestamp:
    case kInvalidRecord:
    case kInvalidConfig:
    case kInvalidPartitions: return 400;
    case kSaslAuthenticationFailed: return 401;
    case kPermissionDenied:
    case kTopicAuthorizationFailed:
    case kGroupAuthorizationFailed:
    case kClusterAuthorizationFailed: return 403;
    case kNotFound:
    case kResourceNotFound:
    case kGroupIdNotFound:
    case kUnknownTopicOrPartition: return 404;
    case kAlreadyExists:
    case kTopicAlreadyExists: return 409;
    case kMessageTooLarge:
    case kRecordListTooLarge:
    case kOutputTooLarge: return 413;
    case kThrottlingQuotaExceeded: return 429;
    case kNoSpace:
    case kDiskError:
    case kUnavailable:
    case kDeadlineExceeded:
    case kConnectionClosed:
    case kConnectionRefused:
    case kBrokerNotAvailable:
    case kCancelled: return 503;
    default: return is_retriable(code) ? 503 : 500;
  }
}

Response json_error(const Error& error) { return json_error(status_of(error.code()), message_of(error)); }

}  // namespace weir::http
