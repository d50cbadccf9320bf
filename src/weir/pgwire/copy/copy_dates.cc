#include "weir/pgwire/copy/copy_dates.h"

#include <algorithm>
#include <charconv>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/codec/csv_reader.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/pgwire/positions.h"

namespace weir::pgwire {

using codec::CsvDate;
using codec::DateOrder;

namespace {

// The type of the column is known, so this accepts every form of a cast that depends on the order, such as "Tue 4 3 2025 UTC".
// The cast validates the text after the year.
std::optional<CsvDate> leading_copy_date(std::string_view text) {
  constexpr std::string_view kWeekdays[] = {"mon", "tue", "wed", "thu", "fri", "sat", "sun"};
  const auto skip = [&](size_t count) { text.remove_prefix(std::min(count, text.size())); };
  text = trim(text);
  if (std::ranges::any_of(kWeekdays, [&](std::string_view day) { return equals_ignore_case(text.substr(0, 3), day); }))
    skip(text.find_first_of(" ,0123456789"));
  skip(text.find_first_not_of(" ,"));
  CsvDate date;
  for (int* const number : {&date.first, &date.second, &date.year}) {
    const bool is_year = number == &date.year;
    const size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
    if (digits == 0 || digits > (is_year ? 4 : 2)) return std::nullopt;
    std::from_chars(text.data(), text.data() + digits, *number);
    date.has_century = digits > 2;
    skip(digits);
    if (!text.empty() && text.find_first_of(is_year ? " ,Tt" : " ,./-") != 0) return std::nullopt;
    skip(text.find_first_not_of(' ', 1));
  }
  if (!date.has_century) date.year += date.year < 70 ? 2000 : 1900;
  date.time = text;
  if (!date.fits(DateOrder::kDayFirst) && !date.fits(DateOrder::kMonthFirst)) return std::nullopt;
  return date;
}

}  // namespace

CopyDates::CopyDates(const CopyOptions& options, const columnar::Schema& columns) : options_(options), schema_(columns) {
  for (const columnar::Field& field : columns.fields) {
    columns_.push_back(
        {.has_dates = columnar::has_date(field.type.kind), .order = options.date_order.value_or(DateOrder::kMonthFirst)});
    if (columns_.back().has_dates && options.is_csv() && !options.date_order) is_inspected_ = false;
  }
}

bool CopyDates::inspect(std::string_view input, bool is_whole, size_t head_bytes, uint64_t header_line) {
  if (is_inspected_) return true;
  const std::string_view head = input.substr(0, kInspectedBytes);
  const bool is_truncated = head.size() < input.size();
  std::string_view rest = head.substr(inspected_bytes_);
  for (CopyRow row; inspected_bytes_ < head_bytes || std::ranges::any_of(columns_, &Column::is_undecided);) {
    // The reader reports an error when it gets there.
    const Result<bool> has_row = splitter_.next(rest, is_whole && !is_truncated, options_, row);
    if (has_row && !*has_row && !is_whole && !is_truncated) return false;
    if (!has_row.value_or(false)) break;
    inspected_bytes_ = head.size() - rest.size();
    if (row.line <= header_line || row.fields.size() < columns_.size()) continue;
    for (size_t i = 0; i < columns_.size(); ++i) {
      const CopyField& field = row.fields[i];
      const std::optional<CsvDate> date = columns_[i].has_dates && !field.is_null ? leading_copy_date(field.text) : std::nullopt;
      if (date) columns_[i].evidence.observe(*date, field.text, row.line);
    }
  }
  for (Column& column : columns_) column.order = column.evidence.order().value_or(column.order);
  is_inspected_ = true;
  return true;
}

Result<void> CopyDates::normalize(size_t column, std::string& text, uint64_t line) {
  const columnar::Type& type = schema_.fields[column].type;
  if (columns_[column].has_dates) return normalize_date(columns_[column], text, line);
  if (type.kind != columnar::TypeKind::kArray || !columnar::has_date(type.element)) return {};
  std::string array;
  bool is_quoted = false;
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find_first_of(is_quoted ? "\"" : "{},\"", at), text.size());
    std::string element = text.substr(at, end - at);
    WEIR_CHECK(normalize_date(columns_[column], element, line));
    array.append(element).append(text, end, 1);
    is_quoted = is_quoted != (text[end] == '"');
    at = end + 1;
  }
  text = std::move(array);
  return {};
}

Result<void> CopyDates::normalize_date(Column& dates, std::string& text, uint64_t line) {
  const std::optional<CsvDate> date = leading_copy_date(text);
  if (!date) return {};
  dates.evidence.observe(*date, text, line);
  if (!date->fits(dates.order)) {
    const DateOrder other = dates.order == DateOrder::kDayFirst ? DateOrder::kMonthFirst : DateOrder::kDayFirst;
    const codec::DateOrderEvidence::Example& example = dates.evidence.against(other);
    return fail_with_hint(SqlState::kDatetimeFieldOverflow, fmt::format("date/time field value out of range: \"{}\"", text),
                          example.line != 0 ? fmt::format("Line {} has the {}: {}.", example.line,
                                                          codec::date_order_text(dates.order), codec::csv_excerpt(example.text))
                                            : fmt::format("To read the {}, specify the option DATE_ORDER {}.",
                                                          codec::date_order_text(other), codec::date_order_name(other)));
  }
  text = date->iso_text(dates.order);
  return {};
}

std::vector<std::string> CopyDates::notes() const {
  std::vector<std::string> notes;
  for (size_t i = 0; i < columns_.size() && !options_.date_order; ++i) {
    const codec::DateOrderEvidence& evidence = columns_[i].evidence;
    if (columns_[i].order == DateOrder::kDayFirst) {
      notes.push_back(
          fmt::format("line {}: column {} is read with the day first because of {}; specify DATE_ORDER dmy to confirm this",
                      evidence.day_first.line, schema_.fields[i].name, codec::csv_excerpt(evidence.day_first.text)));
    } else if (const std::optional<CsvDate> date = leading_copy_date(evidence.ambiguous.text);
               date && columns_[i].is_undecided()) {
      notes.push_back(
          fmt::format("line {}: {} in column {} is ambiguous, and is read as {} because DateStyle has MDY; specify DATE_ORDER "
                      "dmy or mdy, or SET DateStyle = 'ISO, DMY'",
                      evidence.ambiguous.line, codec::csv_excerpt(evidence.ambiguous.text), schema_.fields[i].name,
                      date->iso_text(DateOrder::kMonthFirst)));
    }
  }
  return notes;
}

}  // namespace weir::pgwire
