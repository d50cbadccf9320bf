#include "weir/connect/options.h"

#include <fmt/format.h>

#include "weir/base/alternatives.h"
#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/columnar/time/time_text.h"
#include "weir/streams/secret_reference.h"

namespace weir::connect {
namespace {

std::unexpected<Error> option_error(uint32_t at, const std::string& summary, std::string_view hint) {
  return fail(Error(SqlState::kInvalidParameterValue, hint.empty() ? summary : fmt::format("{}; {}", summary, hint))
                  .with(SqlDetail{.summary = summary, .hint = std::string(hint), .position = at + 1}));
}

std::string option_duration_text(Duration duration) {
  return columnar::interval_text({.microseconds = std::chrono::duration_cast<std::chrono::microseconds>(duration).count()});
}

}  // namespace

const streams::ConnectorOption* Options::find(std::string_view name) const {
  if (name == "connector") return &options_.connector;
  for (const streams::ConnectorOption& option : options_.others) {
    if (option.name == name) return &option;
  }
  return nullptr;
}

std::vector<std::string> Options::names_with_prefix(std::string_view prefix) const {
  std::vector<std::string> names;
  for (const streams::ConnectorOption& option : options_.others) {
    if (option.name.starts_with(prefix)) names.push_back(option.name);
  }
  return names;
}

const streams::ConnectorOption* Options::read(std::string_view name) {
  known_.emplace_back(name);
  return find(name);
}

Result<std::string> Options::text(std::string_view name, std::string_view otherwise) {
  const streams::ConnectorOption* const option = read(name);
  if (option == nullptr) return std::string(otherwise);
  if (option->value.contains("${env:") || option->value.contains("${file:"))
    return invalid(name, "only passwords and keys can refer to a secret");
  return option->value;
}

Result<std::string> Options::required(std::string_view name) {
  WEIR_TRY(std::string value, text(name));
  if (!value.empty()) return value;
  if (has(name)) return invalid(name, "it must not be empty");
  return option_error(options_.connector.value_at,
                      fmt::format("parameter \"{}\" is required for connector \"{}\"", name, connector()), "");
}

Result<std::string> Options::choice(std::string_view name, std::initializer_list<std::string_view> choices) {
  WEIR_TRY(const std::string value, text(name, *choices.begin()));
  for (const std::string_view one : choices) {
    if (equals_ignore_case(one, value)) return std::string(one);
  }
  return invalid(name, "expected " + alternatives_text(choices));
}

Result<bool> Options::boolean(std::string_view name, bool otherwise) {
  WEIR_TRY(const std::string value, text(name, otherwise ? "true" : "false"));
  const std::string word = ascii_lower(value);
  if (word == "true" || word == "on") return true;
  if (word == "false" || word == "off") return false;
  return invalid(name, "expected true or false");
}

Result<int64_t> Options::integer(std::string_view name, int64_t otherwise, int64_t min, int64_t max) {
  const streams::ConnectorOption* const option = read(name);
  if (option == nullptr) return otherwise;
  if (const std::optional<int64_t> number = parse_integer<int64_t>(option->value, {.min = min, .max = max})) return *number;
  return invalid(name, fmt::format("expected an integer from {} to {}", min, max));
}

Result<Duration> Options::duration(std::string_view name, Duration otherwise, Duration min, Duration max) {
  constexpr int32_t kDaysMax = 36'500;  // far below an overflow of Duration
  const streams::ConnectorOption* const option = read(name);
  if (option == nullptr) return otherwise;
  const std::optional<columnar::Interval> interval = columnar::parse_interval(option->value);
  if (interval && interval->months == 0 && interval->days >= 0 && interval->days <= kDaysMax && interval->microseconds >= 0 &&
      std::chrono::microseconds(interval->microseconds) <= std::chrono::days(kDaysMax)) {
    const Duration duration = std::chrono::days(interval->days) + std::chrono::microseconds(interval->microseconds);
    if (duration >= min && duration <= max) return duration;
  }
  return invalid(name, fmt::format("expected an interval from {} to {}, such as '10 minutes'", option_duration_text(min),
                                   option_duration_text(max)));
}

Result<int64_t> Options::bytes(std::string_view name, int64_t otherwise, int64_t min, int64_t max) {
  const streams::ConnectorOption* const option = read(name);
  if (option == nullptr) return otherwise;
  const std::string digits = option->value.substr(0, option->value.find_first_not_of("0123456789"));
  const std::optional<int64_t> number = parse_integer<int64_t>(digits);
  const std::string unit = ascii_lower(trim(option->value.substr(digits.size())));
  int shift = 0;
  for (const std::string_view prefix : {"", "k", "m", "g", "t"}) {
    const bool matches = unit.empty() || unit == fmt::format("{}b", prefix) || unit == fmt::format("{}ib", prefix);
    if (matches && number && *number <= max >> shift && *number << shift >= min) return *number << shift;
    if (matches) break;
    shift += 10;
  }
  return invalid(name, fmt::format("expected a size from {} to {} bytes, such as '128MB'", min, max));
}

Result<std::string> Options::secret(std::string_view name) {
  const streams::ConnectorOption* const option = read(name);
  if (option == nullptr) return std::string();
  if (option->value.contains("${") && !streams::parse_secret_reference(option->value))
    return invalid(name, "expected ${file:/path/to/file.properties:KEY} or ${env:NAME}");
  return option->value;
}

std::unexpected<Error> Options::invalid(std::string_view name, std::string_view hint) const {
  const streams::ConnectorOption* const option = find(name);
  if (option == nullptr) return option_error(options_.connector.value_at, fmt::format("parameter \"{}\" is missing", name), hint);
  return option_error(option->value_at, fmt::format("invalid value for parameter \"{}\": \"{}\"", name, option->value), hint);
}

Result<void> Options::check_all_read() const {
  constexpr size_t kDistanceMax = 2;
  for (const streams::ConnectorOption& option : options_.others) {
    const std::string_view closest = closest_match(option.name, known_, kDistanceMax);
    if (!closest.empty() && closest == option.name) continue;
    return option_error(option.name_at, fmt::format("unrecognized parameter \"{}\"", option.name),
                        closest.empty() ? fmt::format("connector \"{}\" accepts {}", connector(), fmt::join(known_, ", "))
                                        : fmt::format("did you mean \"{}\"?", closest));
  }
  return {};
}

}  // namespace weir::connect
