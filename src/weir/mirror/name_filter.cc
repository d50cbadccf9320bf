#include "weir/mirror/name_filter.h"

#include <fmt/core.h>
#include <re2/re2.h>

#include "weir/base/abbreviated_message.h"
#include "weir/base/regex_size.h"

namespace weir::mirror {

NameFilter::NameFilter(const std::string& pattern)
    : is_too_large_(is_regex_too_large(pattern)),
      regex_(pattern.empty() || is_too_large_ ? nullptr : std::make_shared<const RE2>(pattern, RE2::Quiet)) {}

Result<void> NameFilter::check() const {
  if (is_too_large_) return fail(ErrorCode::kInvalidConfig, kRegexTooLarge);
  if (regex_ == nullptr || regex_->ok()) return {};
  return fail(ErrorCode::kInvalidConfig,
              abbreviated_message(fmt::format("invalid regular expression \"{}\": {}", regex_->pattern(), regex_->error())));
}

bool NameFilter::matches(std::string_view name) const {
  return regex_ == nullptr ? !is_too_large_ : RE2::FullMatch({name.data(), name.size()}, *regex_);
}

}  // namespace weir::mirror
