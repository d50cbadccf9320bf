// The literals that read the clock: 'now', 'today', 'tomorrow' and 'yesterday'.
//
// Owner: a LiteralClock is a local variable of a function that does not suspend.
#pragma once

#include <optional>
#include <string_view>
#include <utility>

#include "weir/columnar/expression/expression.h"

namespace weir::columnar {

// Sets the time of the statement that this thread plans. It is nullopt for a statement that is evaluated more than once.
class LiteralClock {
 public:
  explicit LiteralClock(std::optional<TimestampUs> now) : outer_(std::exchange(now_, now)) {}
  LiteralClock(const LiteralClock&) = delete;
  LiteralClock& operator=(const LiteralClock&) = delete;
  ~LiteralClock() { now_ = outer_; }

  // The value of such a literal. Null if `text` is not one for this type, or if no time is set.
  static Result<ExpressionPtr> read(std::string_view text, const Type& type);

 private:
  static constinit inline thread_local std::optional<TimestampUs> now_;
  std::optional<TimestampUs> outer_;
};

}  // namespace weir::columnar
