#include "weir/pgwire/copy/copy_reader.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "weir/base/reader.h"
#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/codec/csv_reader.h"
#include "weir/pgwire/positions.h"
#include "weir/pgwire/types.h"

namespace weir::pgwire {
namespace {

columnar::SchemaPtr as_text_columns(columnar::Schema columns) {
  for (columnar::Field& field : columns.fields) field.type = {columnar::TypeKind::kText};
  return std::make_shared<const columnar::Schema>(std::move(columns));
}

Result<void> check_copied_text(std::string_view text) {
  if (text.contains('\0')) return fail(SqlState::kCharacterNotInRepertoire, "invalid byte sequence for encoding \"UTF8\": 0x00");
  if (is_utf8(text)) return {};
  return fail_with_hint(SqlState::kCharacterNotInRepertoire, "invalid byte sequence for encoding \"UTF8\"",
                        "Specify the input's encoding, as in ENCODING 'WIN1252'.");
}

std::unexpected<Error> bad_copy_format(std::string_view message) {
  return fail(SqlState::kBadCopyFileFormat, std::string(message));
}

}  // namespace

CopyReader::CopyReader(CopyOptions options, std::string table, columnar::Schema columns)
    : options_(std::move(options)), table_(std::move(table)), columns_(std::move(columns)), rows_(as_text_columns(columns_)) {}

Result<void> CopyReader::start() {
  WEIR_TRY(force_not_null_, forced_columns(options_.force_not_null, columns_));
  WEIR_TRY(force_null_, forced_columns(options_.force_null, columns_));
  return {};
}

Result<std::vector<engine::CopyBatch>> CopyReader::add(std::string_view piece, bool is_last) {
  const bool is_binary = options_.format == CopyOptions::Format::kBinary;
  Result<void> done;
  if (is_binary) {
    buffer_ += piece;
  } else {
    if (!piece.empty()) done = decoder_.add(piece, buffer_);
    if (done && is_last) done = decoder_.add({}, buffer_);
    if (!done) done = fail(SqlState::kCharacterNotInRepertoire, done.error().message());
  }
  std::string_view input = buffer_;
  if (done) done = is_binary ? read_binary(input, is_last) : read_lines(input, is_last);
  if (done && input.size() > kRowBytesMax) {
    done = fail_with_hint(SqlState::kProgramLimitExceeded, fmt::format("the row is longer than {} MiB", kRowBytesMax >> 20),
                          options_.is_csv() ? "A closing quote may be missing." : "Check the format of the input.");
  }
  if (!done) {
    const std::string column = failed_column_ ? ", column " + columns_.fields[*failed_column_].name : "";
    return fail(done.error().within(fmt::format("COPY {}, line {}{}", table_, std::max<uint64_t>(row_.line, 1), column)));
  }
  buffer_.erase(0, buffer_.size() - input.size());
  end_batch();
  return std::exchange(batches_, {});
}

Result<void> CopyReader::read_lines(std::string_view& input, bool is_last) {
  if (options_.is_csv() && !csv_) {
    if (!is_last && input.size() <= kHeadBytes) return {};
    csv_.emplace(input.substr(0, kHeadBytes), input.size() <= kHeadBytes, options_, columns_);
  }
  if (csv_ && !dates_.inspect(input, is_last, kHeadBytes, csv_->header_line())) return {};
  while (!has_ended_) {
    WEIR_TRY(const bool has_row, splitter_.next(input, is_last, options_, row_));
    if (!has_row) return {};
    has_ended_ = row_.is_end_marker;
    if (has_ended_ || (csv_ && !csv_->accept(row_))) continue;
    const bool is_header = options_.header != CopyOptions::Header::kNone && !std::exchange(has_read_header_, true);
    WEIR_CHECK(is_header ? check_header() : add_row());
  }
  if (!trim(std::exchange(input, {})).empty()) return bad_copy_format("data follows the end-of-copy marker \\.");
  return {};
}

Result<void> CopyReader::check_header() {
  if (options_.header != CopyOptions::Header::kMatch) return {};
  if (row_.fields.size() != columns_.fields.size()) {
    return bad_copy_format(
        fmt::format("wrong number of fields in header line: got {}, expected {}", row_.fields.size(), columns_.fields.size()));
  }
  for (size_t i = 0; i < row_.fields.size(); ++i) {
    WEIR_CHECK(check_copied_text(row_.fields[i].text));
    if (row_.fields[i].text == columns_.fields[i].name) continue;
    return bad_copy_format(fmt::format("column name mismatch in header line field {}: got {}, expected \"{}\"", i + 1,
                                       codec::csv_excerpt(row_.fields[i].text), columns_.fields[i].name));
  }
  return {};
}

Result<void> CopyReader::read_binary(std::string_view& input, bool is_last) {
  if (!has_read_header_) {
    Reader header(as_bytes(input));
    const std::string_view signature = as_text(header.bytes(kCopySignature.size()));
    const uint32_t flags = header.u32();
    header.skip(header.u32());
    if (header.failed() && !is_last && kCopySignature.starts_with(input.substr(0, kCopySignature.size()))) return {};
    if (header.failed() || signature != kCopySignature) return bad_copy_format("COPY file signature not recognized");
    if (flags >> 16 != 0) return bad_copy_format("unrecognized critical flags in COPY file header");
    input = input.substr(input.size() - header.remaining());
    has_read_header_ = true;
    row_.line = 1;
  }
  while (!input.empty()) {
    if (has_ended_) return bad_copy_format("received copy data after EOF marker");
    WEIR_TRY(const bool has_row, read_binary_row(input));
    if (!has_row) return is_last ? Result<void>(bad_copy_format("unexpected EOF in COPY data")) : Result<void>();
  }
  return {};
}

Result<bool> CopyReader::read_binary_row(std::string_view& input) {
  Reader reader(as_bytes(input));
  const int16_t count = reader.i16();
  if (reader.failed()) return false;
  has_ended_ = count == -1;
  if (!has_ended_ && count != std::ssize(columns_.fields))
    return bad_copy_format(fmt::format("row field count is {}, expected {}", count, columns_.fields.size()));
  row_.fields.assign(has_ended_ ? 0 : columns_.fields.size(), {});
  for (size_t i = 0; i < row_.fields.size(); ++i) {
    const int32_t size = reader.i32();
    const ByteView bytes = reader.bytes(static_cast<size_t>(std::max(size, 0)));
    if (reader.failed()) return false;
    row_.fields[i].is_null = size == -1;
    if (size == -1) continue;
    failed_column_ = i;
    if (size < 0) return bad_copy_format("invalid field size");
    WEIR_TRY(row_.fields[i].text, text_of_binary(oid_of(columns_.fields[i].type), bytes));
    failed_column_.reset();
  }
  input = input.substr(input.size() - reader.remaining());
  if (has_ended_) return true;
  WEIR_CHECK(add_row());
  ++row_.line;
  return true;
}

Result<void> CopyReader::add_row() {
  const size_t width = columns_.fields.size();
  if (row_.fields.size() > width) return bad_copy_format("extra data after last expected column");
  if (row_.fields.size() < width)
    return bad_copy_format(fmt::format("missing data for column \"{}\"", columns_.fields[row_.fields.size()].name));
  for (size_t column = 0; column < width; ++column) {
    failed_column_ = column;
    WEIR_CHECK(add_field(column));
  }
  failed_column_.reset();
  rows_.end_row();
  lines_.push_back(row_.line);
  if (rows_.is_full()) end_batch();
  return {};
}

Result<void> CopyReader::add_field(size_t column) {
  CopyField& field = row_.fields[column];
  WEIR_CHECK(check_copied_text(field.text));
  if (field.is_null ? force_not_null_[column] : force_null_[column] && field.text == options_.null) {
    field.is_null = !field.is_null;
  } else if (csv_) {
    WEIR_CHECK(csv_->normalize(column, field));
  }
  if (!field.is_null) WEIR_CHECK(dates_.normalize(column, field.text, row_.line));
  field.is_null ? rows_.column(column).add_null() : rows_.column(column).add_text(field.text);
  return {};
}

void CopyReader::end_batch() {
  if (rows_.rows() > 0) batches_.push_back({rows_.finish(), std::exchange(lines_, {})});
}

std::vector<std::string> CopyReader::notes() const {
  std::vector<std::string> notes = csv_ ? csv_->notes() : std::vector<std::string>();
  notes.insert(notes.end(), notes_.begin(), notes_.end());
  for (std::string& note : dates_.notes()) notes.push_back(std::move(note));
  return notes;
}

}  // namespace weir::pgwire
