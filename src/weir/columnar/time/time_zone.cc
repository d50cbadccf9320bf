// The only file that uses cctz. It reads the tz database from $TZDIR or /usr/share/zoneinfo.
#include "weir/columnar/time/time_zone.h"

#include <cctz/civil_time.h>
#include <cctz/time_zone.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <memory>
#include <mutex>
#include <system_error>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/infinity.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/columnar/time/zoned_text.h"

namespace weir::columnar {

struct TimeZone::Rules {
  // Null if the zone cannot be read. The result lives until the process ends.
  static const Rules* load(const std::string& file, std::string_view abbreviation = {});
  // In seconds east of Greenwich. `found` is the zone's state at `instant`.
  int offset_at(cctz::time_point<cctz::seconds> instant, const cctz::time_zone::absolute_lookup& found) const;

  cctz::time_zone zone;
  std::string_view abbreviation;  // unless it is empty, only the offsets that had this name count
};

namespace {

using detail::kSecondUs;
using ZoneInstant = cctz::time_point<cctz::seconds>;

constexpr size_t kZoneNameBytesMax = 255;
constexpr int32_t kPosixHoursMax = 167;
// cctz lists transitions for about 400 years after a zone's last change of rules. Later moments are looked up one by one.
constexpr int64_t kListedTransitionsEnd = detail::days_of({.year = 2300, .month = 1, .day = 1}) * detail::kDayUs;

// These need no tz database.
constexpr std::string_view kUtcNames[] = {"UTC",     "GMT",     "UCT",     "Universal",     "Zulu",     "Greenwich",    "GMT0",
                                          "Etc/UTC", "Etc/GMT", "Etc/UCT", "Etc/Universal", "Etc/Zulu", "Etc/Greenwich"};

struct ZoneAbbreviation {
  std::string_view name;
  int32_t east_minutes;
};
// The common abbreviations, with the meaning that PostgreSQL gives them by default.
constexpr ZoneAbbreviation kZoneAbbreviations[] = {
    {"ACDT", 630}, {"ACST", 570}, {"ADT", -180}, {"AEDT", 660}, {"AEST", 600}, {"AKDT", -480}, {"AKST", -540}, {"AST", -240},
    {"AWST", 480}, {"BRT", -180}, {"BST", 60},   {"CDT", -300}, {"CEST", 120}, {"CET", 60},    {"CST", -360},  {"EAT", 180},
    {"EDT", -240}, {"EEST", 180}, {"EET", 120},  {"EST", -300}, {"HKT", 480},  {"HST", -600},  {"IDT", 180},   {"IST", 120},
    {"JST", 540},  {"KST", 540},  {"MDT", -360}, {"MEST", 120}, {"MESZ", 120}, {"MET", 60},    {"MEZ", 60},    {"MST", -420},
    {"NDT", -150}, {"NST", -210}, {"NZDT", 780}, {"NZST", 720}, {"PDT", -420}, {"PHT", 480},   {"PKT", 300},   {"PST", -480},
    {"SAST", 120}, {"UT", 0},     {"WAT", 60},   {"WET", 0},    {"Z", 0},
};

// The abbreviations whose offset has changed. They follow a zone.
struct ChangingAbbreviation {
  std::string_view name;
  std::string_view zone;
  bool is_in_database = false;  // the tz database has the name, and another for daylight saving time
};
constexpr ChangingAbbreviation kChangingAbbreviations[] = {
    {"ART", "America/Argentina/Buenos_Aires"},
    {"CLT", "America/Santiago"},
    {"IRKT", "Asia/Irkutsk"},
    {"KRAT", "Asia/Krasnoyarsk"},
    {"MSK", "Europe/Moscow", true},
    {"NOVT", "Asia/Novosibirsk"},
    {"OMST", "Asia/Omsk"},
    {"SGT", "Asia/Singapore"},
    {"VET", "America/Caracas"},
    {"VLAT", "Asia/Vladivostok"},
    {"YAKT", "Asia/Yakutsk"},
    {"YEKT", "Asia/Yekaterinburg"},
};

bool is_zone_letter(char c) { return (c | 0x20) >= 'a' && (c | 0x20) <= 'z'; }

// Maps each lowercase name to its spelling. Zones and their directories start with a capital letter; the other files do not.
std::map<std::string, std::string> list_zone_files() {
  const char* const configured = std::getenv("TZDIR");  // NOLINT(concurrency-mt-unsafe): the environment is never modified
  const std::filesystem::path root = configured != nullptr && *configured != '\0' ? configured : "/usr/share/zoneinfo";
  std::map<std::string, std::string> names;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator entry(root, error), end; !error && entry != end; entry.increment(error)) {
    const char first = entry->path().filename().native().front();
    std::error_code ignored;
    if (first < 'A' || first > 'Z') {
      entry.disable_recursion_pending();
    } else if (entry->is_regular_file(ignored)) {
      const std::string name = entry->path().lexically_relative(root).native();
      names.emplace(ascii_lower(name), name);
    }
  }
  return names;
}

const std::map<std::string, std::string>& zone_files() {
  static const auto kFiles = list_zone_files();
  return kFiles;
}

// The length of the abbreviation that starts a POSIX zone: "UTC", or "<+02>" with its brackets.
size_t posix_abbreviation_length(std::string_view name) {
  if (name.starts_with('<')) return name.find('>') + 1;  // 0 if it is not closed
  return static_cast<size_t>(std::ranges::find_if_not(name, is_zone_letter) - name.begin());
}

// "UTC+2", "-05:30" or "<+02>-02", as seconds east of Greenwich.
std::optional<int32_t> parse_posix_offset(std::string_view name) {
  const auto is_plain = [](char c) { return c > ' ' && c <= '~'; };
  if (!std::ranges::all_of(name, is_plain)) return std::nullopt;
  name.remove_prefix(posix_abbreviation_length(name));
  const bool is_east = name.starts_with('-');
  if (is_east || name.starts_with('+')) name.remove_prefix(1);
  int32_t seconds = 0;
  for (int32_t unit = 3600; unit >= 1; unit /= 60) {
    const size_t digits = std::min(name.find_first_not_of("0123456789"), name.size());
    if (digits == 0 || digits > 3) return std::nullopt;
    int32_t part = 0;
    for (const char digit : name.substr(0, digits)) part = part * 10 + (digit - '0');
    if (part > (unit == 3600 ? kPosixHoursMax : 59)) return std::nullopt;
    seconds += part * unit;
    name.remove_prefix(digits);
    if (name.empty()) return is_east ? seconds : -seconds;
    if (!name.starts_with(':')) return std::nullopt;
    name.remove_prefix(1);
  }
  return std::nullopt;
}

ZoneInstant instant_of(TimestampUs moment) { return ZoneInstant(cctz::seconds(detail::floor_divide(moment, kSecondUs))); }

}  // namespace

const TimeZone::Rules* TimeZone::Rules::load(const std::string& file, std::string_view abbreviation) {
  static std::mutex mutex;
  static auto& loaded = *new std::map<std::string, Rules>;  // never destroyed, because other threads may outlive main()
  const std::scoped_lock lock(mutex);
  const std::string key = file + std::string(abbreviation);
  if (const auto known = loaded.find(key); known != loaded.end()) return &known->second;
  Rules read{.zone = {}, .abbreviation = abbreviation};
  return cctz::load_time_zone(file, &read.zone) ? &loaded.emplace(key, read).first->second : nullptr;
}

// As in PostgreSQL, an abbreviation has its latest meaning until then, or else its first.
int TimeZone::Rules::offset_at(ZoneInstant instant, const cctz::time_zone::absolute_lookup& found) const {
  if (abbreviation.empty() || found.abbr == abbreviation) return found.offset;
  constexpr cctz::seconds kSecond(1);
  cctz::time_zone::civil_transition change;
  for (ZoneInstant at = instant; zone.prev_transition(at + kSecond, &change);) {
    at = zone.lookup(change.to).trans - kSecond;
    if (const auto earlier = zone.lookup(at); earlier.abbr == abbreviation) return earlier.offset;
  }
  for (ZoneInstant at = instant; zone.next_transition(at, &change);) {
    at = zone.lookup(change.to).trans;
    if (const auto later = zone.lookup(at); later.abbr == abbreviation) return later.offset;
  }
  return found.offset;
}

std::optional<TimeZone> TimeZone::find(std::string_view name) {
  if (name.size() > kZoneNameBytesMax) return std::nullopt;
  const std::string upper = ascii_upper(name);
  const auto* const known = std::ranges::find(kZoneAbbreviations, upper, &ZoneAbbreviation::name);
  if (known != std::end(kZoneAbbreviations)) return fixed(known->east_minutes * 60);
  const auto* const changing = std::ranges::find(kChangingAbbreviations, upper, &ChangingAbbreviation::name);
  if (changing == std::end(kChangingAbbreviations) || !handles_edge_cases()) return find_setting(name);
  TimeZone zone;
  zone.rules_ = Rules::load(std::string(changing->zone), changing->is_in_database ? changing->name : std::string_view());
  zone.name_ = upper;
  return zone.rules_ == nullptr ? std::nullopt : std::optional(zone);
}

std::optional<TimeZone> TimeZone::find_setting(std::string_view name) {
  if (name.size() > kZoneNameBytesMax) return std::nullopt;
  const std::string lower = ascii_lower(name);
  TimeZone zone;
  for (const std::string_view utc : kUtcNames) {
    if (lower != ascii_lower(utc)) continue;
    zone.name_ = utc;
    return zone;
  }
  const auto file = zone_files().find(lower);
  if (file == zone_files().end()) {
    const auto east_seconds = parse_posix_offset(name);
    if (!east_seconds) return std::nullopt;
    zone.offset_us_ = *east_seconds * kSecondUs;
    zone.name_ = ascii_upper(name);
    return zone;
  }
  zone.rules_ = Rules::load(file->second);
  if (zone.rules_ == nullptr) return std::nullopt;
  zone.name_ = file->second;
  return zone;
}

TimeZone TimeZone::fixed(int32_t east_seconds) {
  TimeZone zone;
  zone.offset_us_ = east_seconds * kSecondUs;
  zone.name_ = fmt::format("<{}>{}", offset_text(zone.offset_us_), east_seconds == 0 ? "-00" : offset_text(-zone.offset_us_));
  return zone;
}

std::vector<std::string> TimeZone::names() {
  std::vector<std::string> names;
  for (const auto& [lower, name] : zone_files()) names.push_back(name);
  std::ranges::sort(names);
  return names;
}

ZonePeriod TimeZone::period_at(TimestampUs moment) const {
  if (rules_ == nullptr) return {.begin = INT64_MIN, .end = INT64_MAX, .offset_us = offset_us_};
  const ZoneInstant instant = instant_of(moment);
  const cctz::time_zone::absolute_lookup found = rules_->zone.lookup(instant);
  ZonePeriod period{.begin = INT64_MIN,
                    .end = kListedTransitionsEnd,
                    .offset_us = rules_->offset_at(instant, found) * kSecondUs,
                    .is_daylight_saving = found.is_dst};
  if (moment >= kListedTransitionsEnd) {
    period.begin = moment - moment % kSecondUs;
    period.end = ZoneConverter::saturating_sum(period.begin, kSecondUs);
    return period;
  }
  const auto moment_of = [&](cctz::civil_second local) { return (local - cctz::civil_second() - found.offset) * kSecondUs; };
  cctz::time_zone::civil_transition transition;
  if (rules_->zone.prev_transition(instant + cctz::seconds(1), &transition)) period.begin = moment_of(transition.to);
  if (rules_->zone.next_transition(instant, &transition)) period.end = moment_of(transition.from);
  return period;
}

std::string TimeZone::abbreviation_at(TimestampUs moment) const {
  if (rules_ != nullptr) return rules_->zone.lookup(instant_of(moment)).abbr;
  if (std::ranges::find(kUtcNames, name_) != std::end(kUtcNames)) return name_.contains('G') ? "GMT" : "UTC";
  const size_t length = posix_abbreviation_length(name_);
  return name_.starts_with('<') ? name_.substr(1, length - 2) : name_.substr(0, length);
}

int64_t TimeZone::to_local(TimestampUs moment) const {
  if (rules_ == nullptr) return ZoneConverter::saturating_sum(moment, offset_us_);
  const ZoneInstant instant = instant_of(moment);
  return ZoneConverter::saturating_sum(moment, rules_->offset_at(instant, rules_->zone.lookup(instant)) * kSecondUs);
}

TimestampUs TimeZone::to_utc(int64_t local) const {
  if (is_infinite_time(local)) return local;
  if (rules_ == nullptr) return ZoneConverter::saturating_sum(local, -offset_us_);
  const int64_t seconds = detail::floor_divide(local, kSecondUs);
  const cctz::time_zone::civil_lookup found = rules_->zone.lookup(cctz::civil_second() + seconds);
  // In a gap the earlier offset gives the later moment, and in an overlap the later offset does.
  const ZoneInstant instant = std::max(found.pre, found.post);
  const int64_t offset = rules_->abbreviation.empty() ? seconds - instant.time_since_epoch().count()
                                                      : rules_->offset_at(instant, rules_->zone.lookup(instant));
  return ZoneConverter::saturating_sum(local, -offset * kSecondUs);
}

}  // namespace weir::columnar
