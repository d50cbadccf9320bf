#include "weir/codec/csv_number.h"

#include <algorithm>

#include "weir/base/text.h"

namespace weir::codec {
namespace {

constexpr size_t kCsvIntegerDigitsMax = 15;

std::string_view take_csv_digits(std::string_view& text) {
  size_t count = 0;
  while (count < text.size() && text[count] >= '0' && text[count] <= '9') ++count;
  const std::string_view digits = text.substr(0, count);
  text.remove_prefix(count);
  return digits;
}

bool take_csv_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

// Appends the groups of digits that follow `first`. Returns false if they are not thousands.
bool take_csv_groups(std::string_view& text, std::string_view first, char decimal_mark, std::string& out) {
  const std::string_view separators[] = {decimal_mark == '.' ? "," : ".", "'", " ", "\u2019", "\u00A0", "\u202F", "\u2009"};
  for (const std::string_view separator : separators) {
    if (!text.starts_with(separator)) continue;
    if (first.empty() || first.size() > 3 || first.front() == '0') return false;
    size_t groups = 1;
    std::string_view largest = first.size() == 3 ? first : "";
    for (; take_csv_prefix(text, separator); ++groups) {
      const std::string_view group = take_csv_digits(text);
      const bool is_indian = group.size() == 2 && separator == "," && text.starts_with(',');  // 12,34,567
      if (group.size() != 3 && !is_indian) return false;
      largest = std::max(largest, group);
      out += group;
    }
    const bool is_address = separator == "." && groups == 4 && largest.compare("255") <= 0;
    const bool is_phone_number = separator == " " && groups == 3 && first.size() == 3;
    return !text.empty() || (!is_address && !is_phone_number);
  }
  return true;
}

}  // namespace

std::optional<std::string> csv_number(std::string_view text, char decimal_mark) {
  // Accounting formats write (7.25) or 7.25-. Without a fraction these may be references.
  const bool has_brackets = text.starts_with('(') && text.ends_with(')');
  if ((has_brackets || text.ends_with('-')) && text.contains(decimal_mark) && text.front() != '-') {
    text.remove_suffix(1);
    return csv_number("-" + std::string(text.substr(has_brackets ? 1 : 0)), decimal_mark);
  }
  std::string json;
  const bool has_plus = take_csv_prefix(text, "+");
  if (!has_plus && (take_csv_prefix(text, "-") || take_csv_prefix(text, "\u2212"))) json = "-";
  const size_t sign_bytes = json.size();
  const std::string_view first = take_csv_digits(text);
  if (first.size() > 1 && first.front() == '0') return std::nullopt;
  json += first.empty() ? "0" : first;
  if (!text.empty() && !take_csv_groups(text, first, decimal_mark, json)) return std::nullopt;
  const bool has_fraction = take_csv_prefix(text, {&decimal_mark, 1});
  if (has_fraction) {
    const std::string_view fraction = take_csv_digits(text);
    if (fraction.empty()) return std::nullopt;
    json.append(".").append(fraction);
  } else if (first.empty() || has_plus || json.size() - sign_bytes > kCsvIntegerDigitsMax) {
    return std::nullopt;
  }
  if (text.empty()) return json;
  json += text;
  if (!take_csv_prefix(text, "e") && !take_csv_prefix(text, "E")) return std::nullopt;
  const bool has_sign = take_csv_prefix(text, "+") || take_csv_prefix(text, "-");
  const size_t digits = take_csv_digits(text).size();
  if (digits == 0 || digits > 3 || !text.empty() || (!has_sign && !has_fraction)) return std::nullopt;
  return json;
}

bool looks_like_csv_value(std::string_view text) {
  text = trim(text);
  const bool is_year = text.size() == 4 && (text.starts_with("19") || text.starts_with("20")) && !text.contains('.');
  const bool has_digit = text.find_first_of("0123456789") != std::string_view::npos;
  return has_digit && !is_year && text.front() != 'T' && text.front() != 'Z' && trim(text, "0123456789+-.,:/ TZ").empty();
}

}  // namespace weir::codec
