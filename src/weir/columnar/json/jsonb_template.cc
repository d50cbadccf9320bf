#include "weir/columnar/json/jsonb_template.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "weir/base/text.h"
#include "weir/columnar/json/json_scan.h"

namespace weir::columnar::detail {

namespace {

class JsonbTemplateLearner {
 public:
  explicit JsonbTemplateLearner(std::string_view object) : object_(object), rest_(object) {}

  std::optional<JsonbTemplate> learn() {
    std::vector<Member> members;
    if (!read_object(members, 1)) return std::nullopt;
    learned_.input.add_gap(object_, object_.size(), object_.size());
    if (!learned_.input.is_within_limits()) return std::nullopt;
    write_object(members, std::nullopt);
    learned_.text_bytes = learned_.text.size();
    learned_.text.append(JsonTemplate::kPaddingBytes, '\0');
    std::vector<std::string> names;
    names.reserve(members.size());
    for (const Member& member : members) names.emplace_back(member.name);
    learned_.names = std::make_shared<const std::vector<std::string>>(std::move(names));
    return std::move(learned_);
  }

 private:
  // Deeper objects are gaps. Together with the depth that write_plain_jsonb() accepts in a gap, it is within the nesting limit.
  static constexpr size_t kDepthMax = 8;

  struct Member {
    std::string_view name;  // quoted
    uint32_t gap = 0;
    std::vector<Member> members = {};  // in canonical order; empty if the value is a gap
  };

  bool take(char c) {
    if (!rest_.starts_with(c)) return false;
    rest_ = trim(rest_.substr(1));
    return true;
  }
  std::string_view take_value() {
    const std::string_view value = trim(rest_.substr(0, end_of_value(rest_)));
    rest_ = trim(rest_.substr(value.size()));
    return value;
  }

  bool read_value(Member& member, size_t depth) {
    if (depth < kDepthMax && rest_.starts_with('{') && trim(rest_.substr(1)).starts_with('"'))
      return read_object(member.members, depth + 1);
    const auto begin = static_cast<size_t>(rest_.data() - object_.data());
    member.gap = learned_.input.add_gap(object_, begin, begin + take_value().size());
    return learned_.input.is_within_limits();
  }

  bool read_object(std::vector<Member>& members, size_t depth) {
    if (!take('{')) return false;
    while (!take('}')) {
      if (!members.empty() && !take(',')) return false;
      members.push_back({.name = take_value()});
      if (members.back().name.contains('\\') || !take(':') || !read_value(members.back(), depth)) return false;
    }
    std::ranges::sort(members, {}, [](const Member& member) { return std::pair(member.name.size(), member.name); });
    return std::ranges::adjacent_find(members, {}, &Member::name) == members.end();
  }

  // `within` is the top-level field that contains the object.
  void write_object(const std::vector<Member>& members, std::optional<uint16_t> within) {
    std::string& text = learned_.text;
    text += '{';
    for (size_t i = 0; i < members.size(); ++i) {
      const uint16_t field = within.value_or(static_cast<uint16_t>(i));
      text.append(i == 0 ? "" : ", ").append(members[i].name).append(": ");
      if (members[i].members.empty()) {
        const size_t bytes = text.size() - std::exchange(piece_begin_, text.size());
        learned_.pieces.push_back({static_cast<uint16_t>(bytes), static_cast<uint16_t>(members[i].gap), field, 0});
      } else {
        write_object(members[i].members, field);
        ++learned_.pieces.back().closing_braces;
      }
    }
    text += '}';
  }

  std::string_view object_;
  std::string_view rest_;  // starts with a token
  JsonbTemplate learned_;
  size_t piece_begin_ = 0;  // in the template's text
};

}  // namespace

std::optional<JsonbTemplate> learn_jsonb_template(std::string_view object) { return JsonbTemplateLearner(object).learn(); }

}  // namespace weir::columnar::detail
