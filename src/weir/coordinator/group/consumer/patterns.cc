#include "weir/coordinator/group/consumer/patterns.h"

#include <re2/re2.h>

#include <fmt/format.h>

#include "weir/base/abbreviated_message.h"
#include "weir/base/regex_size.h"

namespace weir::coordinator::consumer {

Result<std::vector<std::string>> topics_matching(const std::string& pattern, const metadata::MetadataImage& image,
                                                 const group::TopicVisibility* visibility) {
  if (is_regex_too_large(pattern)) return fail(ErrorCode::kInvalidRegularExpression, kRegexTooLarge);
  RE2::Options options;
  options.set_log_errors(false);
  const RE2 expression(pattern, options);
  if (!expression.ok()) {
    return fail(ErrorCode::kInvalidRegularExpression,
                abbreviated_message(fmt::format("SubscribedTopicRegex `{}` is not a valid regular expression: {}.", pattern,
                                                expression.error())));
  }
  std::vector<std::string> names;
  for (const auto& [name, topic] : image.topics_by_name) {
    if (RE2::FullMatch(name, expression) && (visibility == nullptr || visibility->is_visible(name))) names.push_back(name);
  }
  return names;
}

}  // namespace weir::coordinator::consumer
