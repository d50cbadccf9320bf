// A sensitive string. No formatter prints it, and its bytes are wiped on destruction.
#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace weir::auth {

class Secret {
 public:
  Secret() = default;
  explicit Secret(std::string text) : text_(std::move(text)) {}
  Secret(const Secret&) = default;
  Secret(Secret&& other) noexcept {
    text_ = other.text_;  // a move would leave a short string in the source's buffer
    other.wipe();
  }
  Secret& operator=(const Secret& other) {
    if (this == &other) return *this;
    wipe();
    text_ = other.text_;
    return *this;
  }
  Secret& operator=(Secret&& other) noexcept {
    if (this == &other) return *this;
    wipe();
    text_ = other.text_;
    other.wipe();
    return *this;
  }
  ~Secret() { wipe(); }

  // Returns the cleartext, for immediate use only. Never store, log or return the result.
  std::string_view reveal() const { return text_; }
  bool empty() const { return text_.empty(); }

 private:
  void wipe() noexcept;

  std::string text_;
};

}  // namespace weir::auth
