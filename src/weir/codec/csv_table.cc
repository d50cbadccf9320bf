#include "weir/codec/csv_table.h"

#include <algorithm>
#include <set>
#include <span>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/codec/csv_number.h"

namespace weir::codec {
namespace {

// The header is searched for in this many rows or bytes.
constexpr size_t kCsvHeaderSearchRows = 64;
constexpr size_t kCsvHeaderSearchBytes = 1 << 20;
// Short rows may lack this many fields in total, and this many more for each field that is present. The limit keeps the time of a
// conversion proportional to its input.
constexpr uint64_t kCsvMissingFieldsMax = 1 << 20;
constexpr uint64_t kCsvMissingPerFieldMax = 100;
// Each converted row repeats the names of the columns. They may take this many bytes in total, and this many more for each byte
// of the rows.
constexpr uint64_t kCsvNameBytesMax = 64 << 20;
constexpr uint64_t kCsvNameBytesPerByteMax = 1024;

bool is_csv_field_filled(const CsvField& field) { return !trim(field.text).empty(); }
size_t filled_csv_fields(const CsvRow& row) {
  return static_cast<size_t>(std::ranges::count_if(row.fields, is_csv_field_filled));
}

// The first field that is a number, a date or a time.
const CsvField* find_csv_value(const CsvRow& row) {
  for (const CsvField& field : row.fields) {
    if (looks_like_csv_value(field.text)) return &field;
  }
  return nullptr;
}

// Returns the index of the header in `rows`, none of which is empty.
size_t find_csv_header(std::span<const CsvRow> rows, std::span<const uint64_t> lines_after_gap) {
  std::vector<size_t> filled;
  for (const CsvRow& row : rows) filled.push_back(filled_csv_fields(row));
  const size_t widest = std::ranges::max(filled);
  // A data frame's index column has no heading.
  const auto lacks_first_heading = [&](size_t i) {
    return !is_csv_field_filled(rows[i].fields[0]) && filled[i] + 1 == rows[i].fields.size() && filled[i] + 1 == widest;
  };
  const auto is_title = [&](size_t i) {
    const std::string_view first = trim(rows[i].fields[0].text);
    if (first.starts_with("# ") && (filled[i] < widest || widest == 1)) return true;
    return widest > 1 && ((filled[i] == 1 && !lacks_first_heading(i)) || (filled[i] == 2 && first.ends_with(':')));
  };
  size_t header = 0;
  while (header + 1 < rows.size() && is_title(header)) ++header;
  if (lacks_first_heading(header)) return header;
  // Rows such as "Account,1234" may precede a wider header.
  size_t above = filled[header];
  for (size_t i = header + 1; i < rows.size(); above = std::max(above, filled[i++])) {
    if (filled[i] <= above || find_csv_value(rows[i]) != nullptr) continue;
    const auto below = std::span(filled).subspan(i + 1);
    const auto wider = static_cast<size_t>(std::ranges::count_if(below, [&](size_t count) { return count > above; }));
    const bool follows_gap = std::ranges::binary_search(lines_after_gap, rows[i].line);
    const bool has_values = i + 1 < rows.size() && find_csv_value(rows[i + 1]) != nullptr;
    if (wider > 0 && 2 * wider >= below.size() && (follows_gap || (above <= 2 && has_values))) return i;
  }
  return header;
}

}  // namespace

Result<bool> CsvTable::read_filled_row(CsvRow& row) {
  for (;;) {
    line_ = reader_.line();
    const Result<bool> has_row = reader_.next(row);
    if (!has_row) line_ = reader_.line();
    if (!has_row || !*has_row || std::ranges::any_of(row.fields, is_csv_field_filled)) return has_row;
    if (!columns_.empty()) continue;
    if (!lines_after_gap_.empty() && lines_after_gap_.back() == row.line) lines_after_gap_.pop_back();
    lines_after_gap_.push_back(reader_.line());
  }
}

void CsvTable::name_columns() {
  std::set<std::string> taken;
  for (const CsvField& field : header_.fields) taken.emplace(trim(field.text));
  std::set<std::string_view> seen;
  for (const CsvField& field : header_.fields) {
    const std::string_view heading = trim(field.text);
    is_padded_ = is_padded_ || (!field.is_quoted && heading.size() < field.text.size());
    std::string name(heading);
    if (heading.empty() || !seen.insert(heading).second) {
      name = fmt::format("{}_{}", heading.empty() ? "column" : heading, columns_.size() + 1);
      while (!taken.insert(name).second) name += '_';
    }
    name_bytes_ += name.size();
    columns_.push_back({std::move(name), !heading.empty()});
  }
}

// Returns false if it needs more input, or if the input has no rows.
Result<bool> CsvTable::read_header() {
  if (!options().columns.empty()) {
    for (const std::string& name : options().columns) header_.fields.push_back({name});
    name_columns();
    return true;
  }
  while (head_.size() < kCsvHeaderSearchRows && head_bytes_ < kCsvHeaderSearchBytes) {
    CsvRow row;
    WEIR_TRY(const bool has_row, read_filled_row(row));
    if (!has_row && (!reader_.is_ended() || head_.empty())) return false;
    if (!has_row) break;
    for (const CsvField& field : row.fields) head_bytes_ += sizeof field + field.text.size();
    head_.push_back(std::move(row));
  }
  const size_t index = options().skip_lines ? 0 : find_csv_header(head_, lines_after_gap_);
  header_ = head_[index];
  line_ = header_.line;
  if (const CsvField* value = find_csv_value(header_); value != nullptr && !options().skip_lines) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("expected a header, but {} looks like data; specify {} if the file has no header, or {} if this line "
                            "is the header",
                            csv_excerpt(value->text), options().spelled("columns", "NAME,NAME,..."),
                            options().spelled("skip-lines", std::to_string(line_ - 1))));
  }
  for (size_t i = 0; i < index; ++i) titles_.add(head_[i].line);
  next_in_head_ = index + 1;
  name_columns();
  return true;
}

Result<bool> CsvTable::next(CsvRow& row) {
  if (columns_.empty()) {
    WEIR_TRY(const bool has_header, read_header());
    if (!has_header) return false;
  }
  const size_t width = columns_.size();
  const auto is_same = [](const CsvField& a, const CsvField& b) { return trim(a.text, "\uFEFF") == trim(b.text, "\uFEFF"); };
  for (;;) {
    if (next_in_head_ < head_.size()) {
      row = std::move(head_[next_in_head_++]);
    } else {
      WEIR_TRY(const bool has_row, read_filled_row(row));
      if (!has_row) return false;
    }
    line_ = row.line;
    if (width > 1 && row.fields.size() == 1 && row.fields[0].text.starts_with('#'))
      comments_.add(line_);
    else if (width > 1 && std::ranges::equal(row.fields, header_.fields, is_same))
      repeated_headers_.add(line_);
    else
      break;
  }
  while (row.fields.size() > width && !is_csv_field_filled(row.fields.back())) row.fields.pop_back();
  if (row.fields.size() > width) {
    const std::string expected = header_.line == 0 ? fmt::format("{} columns were specified", width)
                                                   : fmt::format("the header on line {} has {}", header_.line, width);
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("the row has {} fields, but {}; quote values that contain the delimiter, or specify {} or {}",
                            row.fields.size(), expected, options().spelled("delimiter", "CHARACTER"),
                            options().spelled("skip-lines", "N")));
  }
  if (row.fields.size() < width && columns_[row.fields.size()].has_heading) short_rows_.add(line_);
  present_fields_ += row.fields.size();
  missing_fields_ += width - row.fields.size();
  if (missing_fields_ > kCsvMissingFieldsMax + kCsvMissingPerFieldMax * present_fields_) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("the rows have far fewer fields than the {} columns; write the missing fields, or specify {}", width,
                            options().spelled("delimiter", "CHARACTER")));
  }
  repeated_name_bytes_ += name_bytes_;
  for (const CsvField& field : row.fields) row_bytes_ += field.text.size() + 1;
  if (repeated_name_bytes_ > kCsvNameBytesMax + kCsvNameBytesPerByteMax * row_bytes_) {
    return fail(
        ErrorCode::kInvalidArgument,
        fmt::format("the column names are more than {} times as long as the rows, and each record repeats them; shorten them",
                    kCsvNameBytesPerByteMax));
  }
  row.fields.resize(width);
  for (CsvField& field : row.fields) {
    if (is_padded_ && !field.is_quoted) field.text = std::string(trim(field.text));
  }
  const std::string_view label = trim(row.fields[0].text, " :");
  if (equals_ignore_case(label, "total") || equals_ignore_case(label, "grand total")) totals_.add(line_);
  return true;
}

std::vector<std::string> CsvTable::notes() const {
  std::vector<std::string> notes;
  const auto note = [&](const Lines& lines, std::string_view what) {
    if (lines.count == 0) return;
    notes.push_back(
        fmt::format("line {}{}: {}", lines.first, lines.count > 1 ? fmt::format(" and {} more", lines.count - 1) : "", what));
  };
  note(titles_, fmt::format("skipped, because the header is on line {}", header_.line));
  note(comments_, "skipped as a comment");
  note(repeated_headers_, "skipped as a repeated header");
  note(short_rows_, "fewer fields than columns; the missing values are null");
  note(totals_, "looks like a total, but is read as an ordinary row");
  return notes;
}

}  // namespace weir::codec
