// The error_message field of a response.
#pragma once

#include <optional>
#include <string>

#include "weir/base/error.h"

namespace weir::server {

// Returns null if the error has only a code, as Kafka does. Otherwise Java clients would show an empty string instead of their
// default message.
inline std::optional<std::string> error_message_of(const Error& error) {
  return error.message().empty() ? std::nullopt : std::optional(error.message());
}

// Sets the error of a response, or of one of its items.
template <typename Item>
void set_error(Item& item, const Error& error) {
  item.error_code = error.code();
  item.error_message = error_message_of(error);
}

template <typename Response>
Response error_response(const Error& error) {
  Response response;
  set_error(response, error);
  return response;
}

}  // namespace weir::server
