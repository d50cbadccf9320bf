// Follows an e-mail template from left to right, to tell which values are in the path, query or fragment of a link.
//
// Invariants: only the template's own text starts the path, so a value that is a whole URL, or follows the host, is not in it.
#pragma once

#include <cstdint>
#include <string_view>

namespace weir::alert {

class LinkScanner {
 public:
  explicit LinkScanner(bool is_html) : is_html_(is_html) {}

  void add_literal(std::string_view text);
  void add_value(std::string_view text);
  bool is_after_host() const { return position_ == Position::kAfterHost; }

 private:
  enum class Position : uint8_t { kOutside, kHost, kAfterHost };
  bool ends_link(std::string_view rest) const;

  bool is_html_;
  Position position_ = Position::kOutside;
  char quote_ = 0;  // that closes the current href or src attribute
};

}  // namespace weir::alert
