#include "weir/mysql/gtid.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include "weir/base/text.h"

namespace weir::mysql {
namespace {

constexpr IntegerRules<uint64_t> kGtidNumber{.max = UINT64_MAX - 1};

std::vector<std::string_view> split_at(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (const auto part : std::views::split(text, separator)) parts.push_back(trim(std::string_view(part.begin(), part.end())));
  return parts;
}

// With the separator before the number.
std::string origin_text(const GtidOrigin& origin) {
  if (origin.flavor == Flavor::kMariadb) return fmt::format("{}-{}-", origin.domain, origin.server);
  std::string text;
  for (size_t i = 0; i < origin.uuid.size(); ++i) {
    if (i == 4 || i == 6 || i == 8 || i == 10) text += '-';
    text.append({"0123456789abcdef"[origin.uuid[i] >> 4], "0123456789abcdef"[origin.uuid[i] & 15]});
  }
  return text + (origin.tag.empty() ? ":" : ":" + origin.tag + ":");
}

}  // namespace

std::optional<Gtid> Gtid::parse(std::string_view text) {
  const std::optional<GtidSet> set = GtidSet::parse(text);
  if (!set || set->intervals_.size() != 1) return std::nullopt;
  return Gtid{set->intervals_.begin()->first, set->intervals_.begin()->second.back().last};
}

std::string Gtid::text() const { return origin_text(origin) + std::to_string(number); }

std::optional<GtidSet> GtidSet::parse(std::string_view text) {
  GtidSet set;
  for (const std::string_view element : split_at(text, ',')) {
    if (!set.parse_element(element)) return std::nullopt;
  }
  return set;
}

bool GtidSet::parse_element(std::string_view text) {
  const std::vector<std::string_view> parts = split_at(text, text.contains(':') ? ':' : '-');
  if (!text.contains(':')) {
    if (parts.size() != 3) return false;
    const auto domain = parse_integer<uint32_t>(parts[0]);
    const auto server = parse_integer<uint32_t>(parts[1]);
    const auto number = parse_integer<uint64_t>(parts[2], kGtidNumber);
    if (domain && server && number) add({.flavor = Flavor::kMariadb, .domain = *domain, .server = *server}, {0, *number});
    return domain && server && number;
  }
  GtidOrigin origin;
  std::string digits(parts[0]);
  std::erase(digits, '-');
  if (digits.size() != 2 * origin.uuid.size()) return false;
  for (size_t i = 0; i < origin.uuid.size(); ++i) {
    const auto byte = parse_integer<uint32_t>(digits.substr(2 * i, 2), {.base = 16});
    if (!byte) return false;
    origin.uuid[i] = static_cast<uint8_t>(*byte);
  }
  for (const std::string_view part : std::span(parts).subspan(1)) {
    const auto first = parse_integer<uint64_t>(part.substr(0, part.find('-')), kGtidNumber);
    const auto last = parse_integer<uint64_t>(part.substr(part.find('-') + 1), kGtidNumber);
    if (first && last && *first <= *last)
      add(origin, {*first, *last});
    else if (first || last || part.empty())
      return false;
    else
      origin.tag = part;
  }
  return true;
}

std::string GtidSet::text() const {
  std::string text;
  for (const auto& [origin, intervals] : intervals_) {
    text += (text.empty() ? "" : ",") + origin_text(origin);
    for (const Interval& interval : intervals) {
      if (&interval != intervals.data()) text += ':';
      if (origin.flavor == Flavor::kMysql && interval.first < interval.last) text += fmt::format("{}-", interval.first);
      text += std::to_string(interval.last);
    }
  }
  return text;
}

Bytes GtidSet::encoded() const {
  // Servers before 8.3 know only the format without tags. The other has its number at both ends of the count.
  const bool has_tags = std::ranges::any_of(intervals_, [](const auto& entry) { return !entry.first.tag.empty(); });
  Writer out;
  write_le(out, has_tags ? uint64_t{1} << 56 | intervals_.size() << 8 | 1 : intervals_.size(), 8);
  for (const auto& [origin, intervals] : intervals_) {
    out.bytes(std::as_bytes(std::span(origin.uuid)));
    if (has_tags) write_le(out, origin.tag.size() << 1, 1);
    out.bytes(as_bytes(origin.tag));
    write_le(out, intervals.size(), 8);
    for (const Interval& interval : intervals) {
      write_le(out, interval.first, 8);
      write_le(out, interval.last + 1, 8);
    }
  }
  return std::move(out).take();
}

void GtidSet::add(const Gtid& gtid) {
  if (gtid.origin.flavor == Flavor::kMysql) return add(gtid.origin, {gtid.number, gtid.number});
  std::erase_if(intervals_, [&](const auto& entry) { return entry.first.domain == gtid.origin.domain; });
  add(gtid.origin, {0, gtid.number});
}

void GtidSet::add(const GtidOrigin& origin, Interval added) {
  std::vector<Interval>& intervals = intervals_[origin];
  const auto first = std::ranges::partition_point(intervals, [&](const Interval& one) { return one.last + 1 < added.first; });
  auto end = first;
  for (; end != intervals.end() && end->first <= added.last + 1; ++end)
    added = {std::min(added.first, end->first), std::max(added.last, end->last)};
  intervals.insert(intervals.erase(first, end), added);
}

bool GtidSet::contains(const GtidOrigin& origin, Interval wanted, bool matches_server) const {
  const auto is_within = [&](const Interval& one) { return one.first <= wanted.first && wanted.last <= one.last; };
  return std::ranges::any_of(intervals_, [&](const auto& entry) {
    const bool is_same_domain =
        origin.flavor == Flavor::kMariadb && entry.first.flavor == origin.flavor && entry.first.domain == origin.domain;
    return (entry.first == origin || (is_same_domain && !matches_server)) && std::ranges::any_of(entry.second, is_within);
  });
}

bool GtidSet::contains(const GtidSet& other, bool matches_server) const {
  return std::ranges::all_of(other.intervals_, [&](const auto& entry) {
    return std::ranges::all_of(entry.second, [&](Interval wanted) { return contains(entry.first, wanted, matches_server); });
  });
}

bool GtidSet::contains(const Gtid& gtid) const { return contains(gtid.origin, {gtid.number, gtid.number}, false); }
bool GtidSet::covers(const GtidSet& other) const { return contains(other, false); }
bool GtidSet::includes(const GtidSet& other) const { return contains(other, true); }

}  // namespace weir::mysql
