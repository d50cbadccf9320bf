#include "weir/coordinator/txn/id_pattern.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include "weir/base/abbreviated_message.h"
#include "weir/base/name_pattern.h"

namespace weir::coordinator::txn {

Result<IdPattern> IdPattern::compile(const std::string& expression) {
  if (is_name_pattern_too_large(expression)) return fail(ErrorCode::kInvalidRegularExpression, kNamePatternTooLarge);
  RE2::Options options;
  options.set_log_errors(false);
  auto compiled = std::make_shared<const re2::RE2>(expression, options);
  if (compiled->ok()) return IdPattern(std::move(compiled));
  return fail(ErrorCode::kInvalidRegularExpression,
              abbreviated_message(fmt::format("Transaction ID pattern `{}` is not a valid regular expression: {}.", expression,
                                              compiled->error())));
}

bool IdPattern::matches(std::string_view id) const { return re2::RE2::FullMatch({id.data(), id.size()}, *compiled_); }

}  // namespace weir::coordinator::txn
