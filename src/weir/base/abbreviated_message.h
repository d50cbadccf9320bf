// Bounds an error message that quotes its input.
#pragma once

#include <string>

#include "weir/base/utf8.h"

namespace weir {

// Replaces the middle of a long message with "...", between UTF-8 characters.
inline std::string abbreviated_message(std::string message) {
  constexpr size_t kKeptBytes = 1024;  // at each end
  if (message.size() <= 4 * kKeptBytes) return message;
  size_t head = kKeptBytes;
  size_t tail = message.size() - kKeptBytes;
  head = character_start(message, head);
  while (tail < message.size() && is_utf8_continuation(message[tail])) ++tail;
  return message.substr(0, head) + "..." + message.substr(tail);
}

}  // namespace weir
