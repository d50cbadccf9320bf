// The JSON text of a response that has not been sent yet. Long strings are escaped piece by piece as they are taken, so that one
// large value does not stop the shard.
#pragma once

#include <deque>
#include <string>
#include <string_view>

namespace weir::console {

class ResultText {
 public:
  static constexpr size_t kPieceBytes = 64 << 10;

  void append(std::string_view json);
  // Appends `text` as a JSON string.
  void append_string(std::string text);
  // Counts long strings without their escapes.
  size_t size() const { return size_; }
  // Returns the text up to the end of the next piece of a long string. It is empty only if size() is 0.
  std::string take();

 private:
  struct Part {
    std::string json;
    std::string unescaped;  // follows `json`
    size_t taken = 0;       // of `unescaped`
  };

  std::deque<Part> parts_;
  size_t size_ = 0;
};

}  // namespace weir::console
