#include "weir/mirror/name_filter.h"

#include <fmt/core.h>
#include <re2/re2.h>

namespace weir::mirror {

NameFilter::NameFilter(const std::string& pattern)
    : regex_(pattern.empty() ? nullptr : std::make_shared<const RE2>(pattern, RE2::Quiet)) {}

Result<void> NameFilter::check() const {
  if (regex_ == nullptr || regex_->ok()) return {};
  return fail(ErrorCode::kInvalidConfig,
              fmt::format("invalid regular expression \"{}\": {}", regex_->pattern(), regex_->error()));
}

bool NameFilter::matches(std::string_view name) const {
  return regex_ == nullptr || RE2::FullMatch({name.data(), name.size()}, *regex_);
}

}  // namespace weir::mirror
