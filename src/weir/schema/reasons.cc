#include "weir/schema/reasons.h"

#include <utility>

#include <fmt/core.h>

#include "weir/schema/limits.h"
#include "weir/schema/value_text.h"

namespace weir::schema {

void Reasons::add(std::string_view where, std::string_view what) {
  spend_bytes(where.size() + what.size());
  if (reasons_.size() < kReasonsMax)
    reasons_.push_back(fmt::format("{}: {}", shortened(where, kReasonPartBytesMax), shortened(what, kReasonPartBytesMax)));
  else
    ++omitted_;
}

bool Reasons::spend(size_t steps) {
  steps_ += steps;
  return steps_ <= kComparisonStepsMax;
}

std::vector<std::string> Reasons::take() {
  if (omitted_ > 0) reasons_.push_back(fmt::format("and {} more", omitted_));
  if (steps_ > kComparisonStepsMax)
    reasons_.push_back(fmt::format("cannot compare the schemas in {} steps", kComparisonStepsMax));
  return std::move(reasons_);
}

}  // namespace weir::schema
