// A regular expression that must match a transactional ID in full. Uses RE2 syntax, as in Kafka.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "weir/base/error.h"

namespace re2 {
class RE2;
}

namespace weir::coordinator::txn {

class IdPattern {
 public:
  // Errors: kInvalidRegularExpression.
  static Result<IdPattern> compile(const std::string& expression);
  bool matches(std::string_view id) const;

 private:
  explicit IdPattern(std::shared_ptr<const re2::RE2> compiled) : compiled_(std::move(compiled)) {}
  std::shared_ptr<const re2::RE2> compiled_;
};

}  // namespace weir::coordinator::txn
