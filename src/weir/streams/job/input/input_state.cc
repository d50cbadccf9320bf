#include "weir/streams/job/input/input_state.h"

#include "weir/base/text.h"

namespace weir::streams {
namespace {

constexpr std::string_view kIsHeldKey = "is held";
constexpr std::string_view kDatabasesKey = "databases";
constexpr const char* kCutNumberKeyPrefix = "cut ";
constexpr const char* kCutTimeKeyPrefix = "cut time ";
constexpr const char* kCompleteKeyPrefix = "complete ";

}  // namespace

int64_t InputState::number(std::string_view key) const {
  return parse_integer<int64_t>(table_.find(key).value_or("")).value_or(0);
}

void InputState::set_number(std::string_view key, int64_t value) {
  if (value == 0)
    table_.erase(key);
  else
    table_.put(key, std::to_string(value));
}

bool InputState::is_held() const { return number(kIsHeldKey) != 0; }
void InputState::set_held(bool is_held) { set_number(kIsHeldKey, is_held ? 1 : 0); }

InputState::CutPosition InputState::cut(const std::string& checkpoint_topic) const {
  return {number(kCutNumberKeyPrefix + checkpoint_topic), number(kCutTimeKeyPrefix + checkpoint_topic)};
}

void InputState::set_cut(const std::string& checkpoint_topic, CutPosition cut) {
  set_number(kCutNumberKeyPrefix + checkpoint_topic, cut.number);
  set_number(kCutTimeKeyPrefix + checkpoint_topic, cut.time);
}

std::optional<std::set<std::string>> InputState::databases() const {
  std::optional<std::string_view> names = table_.find(kDatabasesKey);
  if (!names) return std::nullopt;
  std::set<std::string> databases;
  for (size_t end = names->find(' '); end != std::string_view::npos; end = names->find(' ')) {
    databases.emplace(names->substr(0, end));
    names->remove_prefix(end + 1);
  }
  return databases;
}

void InputState::set_databases(const std::set<std::string>& databases) {
  std::string names;
  for (const std::string& database : databases) names += database + ' ';
  if (table_.find(kDatabasesKey).value_or("") != names) table_.put(kDatabasesKey, names);
}

TimestampMs InputState::complete_ms(const std::string& topic) const { return number(kCompleteKeyPrefix + topic); }
void InputState::set_complete_ms(const std::string& topic, TimestampMs time) { set_number(kCompleteKeyPrefix + topic, time); }

}  // namespace weir::streams
