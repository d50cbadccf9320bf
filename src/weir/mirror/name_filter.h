// Selects topics or groups with a regular expression that must match the whole name. The empty one selects all.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "weir/base/error.h"

namespace re2 {
class RE2;
}

namespace weir::mirror {

class NameFilter {
 public:
  explicit NameFilter(const std::string& pattern);
  // An invalid expression matches nothing. Errors: kInvalidConfig.
  Result<void> check() const;
  bool matches(std::string_view name) const;

 private:
  bool is_too_large_;
  std::shared_ptr<const re2::RE2> regex_;
};

}  // namespace weir::mirror
