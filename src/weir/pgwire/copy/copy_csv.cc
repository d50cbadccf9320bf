#include "weir/pgwire/copy/copy_csv.h"

#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/codec/csv_number.h"
#include "weir/codec/csv_reader.h"
#include "weir/pgwire/positions.h"

namespace weir::pgwire {
namespace {

using columnar::TypeKind;

constexpr size_t kLayoutRowsMax = 100;    // examined for the delimiter and the header
constexpr size_t kDecimalRowsMax = 5000;  // examined for the decimal mark

bool has_content(const CopyField& field) { return !trim(field.text).empty(); }
size_t count_content(const CopyRow& row) { return static_cast<size_t>(std::ranges::count_if(row.fields, has_content)); }

bool has_width(const CopyRow& row, size_t width) {
  return row.fields.size() >= width && std::ranges::none_of(std::span(row.fields).subspan(width), has_content);
}

bool is_heading_of(const CopyField& field, const columnar::Field& column) {
  return equals_ignore_case(trim(field.text), column.name);
}

// Stops at an error, which the reader reports when it gets there.
std::vector<CopyRow> leading_rows(std::string_view head, bool is_whole, const CopyOptions& options, size_t most) {
  std::vector<CopyRow> rows;
  CopySplitter splitter;
  for (CopyRow row; rows.size() < most && splitter.next(head, is_whole, options, row).value_or(false);) rows.push_back(row);
  return rows;
}

// The mark without which `text` is not a number.
std::optional<char> required_mark(const std::optional<std::string>& with_point, const std::optional<std::string>& with_comma) {
  if (with_point.has_value() == with_comma.has_value()) return std::nullopt;
  return with_point ? '.' : ',';
}

}  // namespace

SpreadsheetCsv::SpreadsheetCsv(std::string_view head, bool is_whole, CopyOptions& options, const columnar::Schema& columns)
    : options_(options), columns_(columns), decimal_mark_(options.decimal_mark) {
  has_typed_column_ =
      std::ranges::any_of(columns.fields, [](const columnar::Field& field) { return field.type.kind != TypeKind::kText; });
  choose_delimiter(head, is_whole, options);
  std::vector<CopyRow> rows = leading_rows(head, is_whole, options, kDecimalRowsMax);
  if (names_delimiter_ && !rows.empty()) rows.erase(rows.begin());
  if (rows.empty()) return;
  if (options.header == CopyOptions::Header::kPresent) {
    header_ = rows[find_header(rows)];
    if (names_columns(header_) &&
        !std::ranges::equal(std::span(header_.fields).first(columns.fields.size()), columns.fields, is_heading_of))
      note(header_, "the header has the columns in another order, but COPY assigns them by position; list them after the table");
    if (header_.fields.size() > 1 && header_.fields.back().text.starts_with(' '))
      note(header_, "a space follows the delimiter; as in PostgreSQL, such spaces are part of text values");
  } else if (options.header == CopyOptions::Header::kNone && names_columns(rows.front())) {
    note(rows.front(), "looks like a header, but is read as a row; specify HEADER to skip it");
  }
  for (const CopyRow& row : rows) {
    for (size_t i = 0; i < columns.fields.size() && !decimal_mark_ && row.line > header_.line && i < row.fields.size(); ++i) {
      if (!columnar::is_number(columns.fields[i].type.kind)) continue;
      const std::string_view text = trim(row.fields[i].text);
      decimal_mark_ = required_mark(codec::csv_number(text, '.'), codec::csv_number(text, ','));
    }
  }
}

// Chooses the delimiter with which the most rows have one field for each column, and the comma if there is a tie.
void SpreadsheetCsv::choose_delimiter(std::string_view head, bool is_whole, CopyOptions& options) {
  constexpr std::string_view kDelimiters = ",;\t|";
  names_delimiter_ =
      head.size() > 5 && head.starts_with("sep=") && kDelimiters.contains(head[4]) && (head[5] == '\r' || head[5] == '\n');
  if (options.has_delimiter) return;
  if (names_delimiter_) {
    options.delimiter = head[4];
    return;
  }
  const size_t width = columns_.fields.size();
  if (width == 1 && !columnar::is_number(columns_.fields.front().type.kind)) return;  // every other delimiter would fit
  CopyOptions tried = options;
  ptrdiff_t most = 0;
  for (const char delimiter : kDelimiters) {
    if (delimiter == options.quote || options.null.contains(delimiter)) continue;
    tried.delimiter = delimiter;
    const ptrdiff_t fitting = std::ranges::count_if(leading_rows(head, is_whole, tried, kLayoutRowsMax),
                                                    [&](const CopyRow& row) { return has_width(row, width); });
    if (fitting > most) options.delimiter = delimiter;
    most = std::max(most, fitting);
  }
}

bool SpreadsheetCsv::names_columns(const CopyRow& row) const {
  return has_width(row, columns_.fields.size()) && std::ranges::all_of(columns_.fields, [&](const columnar::Field& column) {
           return std::ranges::any_of(row.fields, [&](const CopyField& field) { return is_heading_of(field, column); });
         });
}

size_t SpreadsheetCsv::find_header(const std::vector<CopyRow>& rows) const {
  const size_t width = columns_.fields.size();
  const size_t end = std::min(rows.size(), kLayoutRowsMax);
  for (size_t i = 0; i < end; ++i) {
    if (names_columns(rows[i])) return i;
    if (!has_typed_column_ && count_content(rows[i]) >= width) break;
  }
  // The headings are not the names of the columns. A title has one cell, and a data frame's index column has no heading.
  for (size_t i = 0; i < end && width > 1; ++i) {
    const size_t cells = count_content(rows[i]);
    if (cells == 0 || (cells == 1 && has_content(rows[i].fields.front()))) continue;
    return std::ranges::any_of(rows[i].fields, codec::looks_like_csv_value, &CopyField::text) ? 0 : i;
  }
  return 0;
}

bool SpreadsheetCsv::note(const CopyRow& row, std::string_view remark) {
  Lines& lines = notes_[remark];
  if (lines.count++ == 0) lines.first = row.line;
  return false;
}

bool SpreadsheetCsv::accept(CopyRow& row) {
  const size_t width = columns_.fields.size();
  if (names_delimiter_ && row.line == 1) return false;
  const bool is_empty = std::ranges::none_of(row.fields, has_content);
  if (row.line < header_.line) return is_empty ? false : note(row, "skipped, because it precedes the header");
  if (row.line == header_.line) return true;
  if (width > 1 && row.fields.size() == 1 && is_empty) return false;
  if (width > 1 && row.fields.size() == 1 && row.fields.front().text.starts_with('#')) return note(row, "skipped as a comment");
  if (header_.line != 0 && width > 1) {
    const bool has_string = row.fields.size() == width && std::ranges::any_of(row.fields, &CopyField::is_quoted);
    if (is_empty && !has_string && !options_.has_null)
      return note(row, "skipped as an empty row; specify NULL '' to read it as a row of nulls");
    if (has_typed_column_ && std::ranges::equal(row.fields, header_.fields, {}, &CopyField::text, &CopyField::text))
      return note(row, "skipped as a repeated header");
  }
  if (has_width(row, width)) row.fields.resize(width);
  return true;
}

Result<void> SpreadsheetCsv::normalize(size_t column, CopyField& field) {
  const TypeKind kind = columns_.fields[column].type.kind;
  if (field.is_null || kind == TypeKind::kText || kind == TypeKind::kJsonb || kind == TypeKind::kBytea) return {};
  constexpr std::string_view kMissing[] = {"", "NULL", "null", "NA", "N/A", "n/a", "#N/A", "\\N"};
  field.is_null = !options_.has_null && std::ranges::contains(kMissing, trim(field.text));
  if (field.is_null || !columnar::is_number(kind) || field.text.find_first_not_of("0123456789") == std::string::npos) return {};
  WEIR_CHECK(normalize_number(field));
  const size_t point = field.text.find('.');
  const bool is_integer = kind != TypeKind::kNumeric && !columnar::is_float(kind);
  // Data frames write 3.0 in a column of integers that has missing values. 3.000 may be three thousand.
  if (is_integer && point != std::string::npos && point > 0 &&
      (field.text.substr(point) == ".0" || field.text.substr(point) == ".00"))
    field.text.resize(point);
  return {};
}

Result<void> SpreadsheetCsv::normalize_number(CopyField& field) {
  const std::string_view text = trim(field.text);
  std::optional<std::string> with_point = codec::csv_number(text, '.');
  std::optional<std::string> with_comma = codec::csv_number(text, ',');
  if (with_point != with_comma && !options_.decimal_mark) {
    std::optional<char> mark = required_mark(with_point, with_comma);
    // PostgreSQL accepts this file so far, and reads 1.234 as it is written.
    if (!mark && !decimal_mark_ && !text.contains(',') && (options_.has_delimiter || options_.delimiter == ',')) mark = '.';
    if (mark && !decimal_mark_) decimal_mark_ = mark;
    if (!decimal_mark_ || (mark && mark != decimal_mark_)) {
      return fail_with_hint(
          SqlState::kInvalidTextRepresentation,
          fmt::format("{} is ambiguous: {}", codec::csv_excerpt(text),
                      mark ? "other numbers have another decimal mark" : "it has either a decimal mark or a thousands separator"),
          "Specify the option DECIMAL point or DECIMAL comma.");
    }
  }
  std::optional<std::string>& number = decimal_mark_ == ',' ? with_comma : with_point;
  if (number) field.text = std::move(*number);
  return {};
}

std::vector<std::string> SpreadsheetCsv::notes() const {
  std::vector<std::string> notes;
  for (const auto& [remark, lines] : notes_)
    notes.push_back(
        fmt::format("line {}{}: {}", lines.first, lines.count > 1 ? fmt::format(" and {} more", lines.count - 1) : "", remark));
  return notes;
}

}  // namespace weir::pgwire
