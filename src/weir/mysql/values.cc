#include "weir/mysql/values.h"

#include <bit>
#include <charconv>
#include <chrono>

#include "weir/base/text.h"
#include "weir/codec/json.h"

namespace weir::mysql {
namespace {

constexpr uint32_t kPowersOfTen[] = {1, 10, 100, 1'000, 10'000, 100'000, 1'000'000, 10'000'000, 100'000'000, 1'000'000'000};
constexpr size_t kMicrosecondDigits = 6;
constexpr size_t kJsonDepthMax = 200;  // the server's limit is 100
// Offsets could overlap, so the size of the input does not bound that of the output. An escape has six bytes.
constexpr size_t kJsonGrowthMax = 16;

template <typename Number>
void append_number(std::string& out, Number number, size_t digits_min = 0) {
  char digits[32];
  const auto size = static_cast<size_t>(std::to_chars(digits, digits + sizeof digits, number).ptr - digits);
  if (size < digits_min) out.append(digits_min - size, '0');
  out.append(digits, size);
}

void append_date(std::string& out, uint64_t year, uint64_t month, uint64_t day) {
  append_number(out, year, 4);
  append_number(out += '-', month, 2);
  append_number(out += '-', day, 2);
}

void append_clock(std::string& out, uint64_t hour, uint64_t minute, uint64_t second, uint64_t micros, size_t scale) {
  append_number(out, hour, 2);
  append_number(out += ':', minute, 2);
  append_number(out += ':', second, 2);
  if (scale > 0) append_number(out += '.', micros / kPowersOfTen[kMicrosecondDigits - scale], scale);
}

// `fields` has 17 bits for 13 * year + month, and 5, 5, 6 and 6 for the day, the hour, the minute and the second.
void append_datetime(std::string& out, uint64_t fields, uint64_t micros, size_t scale) {
  append_date(out, (fields >> 22) / 13, (fields >> 22) % 13, fields >> 17 & 31);
  append_clock(out += ' ', fields >> 12 & 31, fields >> 6 & 63, fields & 63, micros, scale);
}

// A fraction has one byte for each two digits.
uint64_t micros_of(uint64_t fraction, size_t bytes) { return fraction * kPowersOfTen[kMicrosecondDigits - 2 * bytes]; }

void append_time(std::string& out, int64_t packed, size_t fraction_bytes, size_t scale) {
  if (packed < 0) out += '-';
  const uint64_t magnitude = packed < 0 ? -static_cast<uint64_t>(packed) : static_cast<uint64_t>(packed);
  const uint64_t fields = magnitude >> 8 * fraction_bytes;
  const uint64_t micros = micros_of(magnitude - (fields << 8 * fraction_bytes), fraction_bytes);
  append_clock(out, fields >> 12 & 1023, fields >> 6 & 63, fields & 63, micros, scale);
}

void append_temporal(std::string& out, Reader& in, const Column& column) {
  if (column.scale > kMicrosecondDigits) return void(in.fail());
  const size_t bytes = (column.scale + 1) / 2;
  if (column.type == ColumnType::kTime)
    return append_time(out, static_cast<int64_t>(read_be(in, 3 + bytes)) - (int64_t{0x800000} << 8 * bytes), bytes, column.scale);
  const uint64_t whole = read_be(in, column.type == ColumnType::kDatetime ? 5 : 4);
  const uint64_t micros = micros_of(read_be(in, bytes), bytes);
  if (column.type == ColumnType::kDatetime || whole == 0) return append_datetime(out, whole & 0x7fffffffff, micros, column.scale);
  const std::chrono::year_month_day date(std::chrono::sys_days(std::chrono::days(whole / 86400)));
  append_date(out, static_cast<uint64_t>(int{date.year()}), unsigned{date.month()}, unsigned{date.day()});
  append_clock(out += ' ', whole / 3600 % 24, whole / 60 % 60, whole % 60, micros, column.scale);
}

// Groups of nine digits have four bytes, and shorter groups are at both ends. The first bit is set for a positive number, and
// all bits of a negative one are inverted.
void append_decimal(std::string& out, Reader& in, size_t precision, size_t scale) {
  if (precision == 0 || scale > precision || in.remaining() == 0) return void(in.fail());
  const bool is_negative = static_cast<uint8_t>(in.rest()[0]) < 0x80;
  if (is_negative) out += '-';
  const size_t start = out.size();
  out += '0';
  const auto append_group = [&](size_t digits) {
    if (digits == 0) return;
    constexpr size_t kGroupBytes[] = {0, 1, 1, 2, 2, 3, 3, 4, 4, 4};
    const size_t bits = 8 * kGroupBytes[digits];
    const uint64_t sign = out.size() == start + 1 ? uint64_t{1} << (bits - 1) : 0;
    append_number(out, read_be(in, bits / 8) ^ sign ^ (is_negative ? (uint64_t{1} << bits) - 1 : 0), digits);
  };
  append_group((precision - scale) % 9);
  for (size_t i = 0; i < (precision - scale) / 9 + scale / 9; ++i) append_group(9);
  append_group(scale % 9);
  const size_t point = out.size() - scale;
  if (scale > 0) out.insert(point, ".");
  out.erase(start, std::min(out.find_first_not_of('0', start), point - 1) - start);
}

// Converts MySQL's binary JSON.
class JsonPrinter {
 public:
  JsonPrinter(std::string& out, size_t input_bytes) : out_(out), bytes_max_(kJsonGrowthMax * (input_bytes + 4)) {}

  // Returns false for invalid input.
  bool print(uint64_t type, ByteView bytes, size_t depth = 0) {
    Reader in(bytes);
    if (type <= kLargeArray) return depth < kJsonDepthMax && print_container(type, bytes, depth);
    if (type == kLiteral) {
      const uint64_t literal = read_le(in, 1);
      out_ += literal == 0 ? "null" : literal == 1 ? "true" : "false";
    } else if (type < kDouble) {  // signed and unsigned integers of 2, 4 and 8 bytes
      const size_t size = size_t{2} << (type - kInt16) / 2;
      type % 2 == 1 ? append_number(out_, read_signed(in, size)) : append_number(out_, read_le(in, size));
    } else if (type == kDouble) {
      const size_t start = out_.size();
      append_number(out_, std::bit_cast<double>(read_le(in, 8)));
      if (out_.find_first_of(".e", start) == std::string::npos) out_ += ".0";
    } else if (type == kString) {
      out_ += codec::json_string(read_text(in, in.unsigned_varint()));
    } else {
      const uint64_t field_type = read_le(in, 1);
      Reader value(in.bytes(in.unsigned_varint()));
      print_opaque(field_type, value);
      if (type != kOpaque || value.failed()) return false;
    }
    return !in.failed();
  }

 private:
  enum : uint8_t {
    kLargeObject = 1,
    kLargeArray = 3,
    kLiteral,
    kInt16,
    kUint16,
    kInt32,
    kUint32,
    kDouble = 11,
    kString,
    kOpaque = 15
  };
  enum : uint8_t { kOldTimestamp = 7, kOldDate = 10, kOldTime, kOldDatetime };

  bool print_container(uint64_t type, ByteView bytes, size_t depth) {
    const bool is_object = type <= kLargeObject;
    const size_t width = type % 2 == 1 ? 4 : 2;
    const auto from = [&](uint64_t offset) { return bytes.subspan(std::min(offset, bytes.size())); };
    Reader keys(bytes);
    const uint64_t count = read_le(keys, width);
    keys.skip(width);
    Reader values(from(2 * width + (is_object ? count * (width + 2) : 0)));
    out_ += is_object ? '{' : '[';
    for (uint64_t i = 0; i < count; ++i) {
      if (i > 0) out_ += ", ";
      if (is_object) {
        const std::string_view key = as_text(from(read_le(keys, width)));
        out_.append(codec::json_string(key.substr(0, read_le(keys, 2)))).append(": ");
      }
      const uint64_t value_type = read_le(values, 1);
      const bool is_inline = value_type >= kLiteral && value_type <= (width == 4 ? kUint32 : kUint16);
      const ByteView value = is_inline ? values.bytes(width) : from(read_le(values, width));
      if (values.failed() || out_.size() > bytes_max_ || !print(value_type, value, depth + 1)) return false;
    }
    out_ += is_object ? '}' : ']';
    return !keys.failed();
  }

  void print_opaque(uint64_t type, Reader& in) {
    if (type == static_cast<uint8_t>(ColumnType::kDecimal)) {
      const uint64_t precision = read_le(in, 1);
      return append_decimal(out_, in, precision, read_le(in, 1));
    }
    out_ += '"';
    if (type == kOldTime) {
      append_time(out_, read_signed(in, 8), 3, kMicrosecondDigits);
    } else if (type == kOldDate || type == kOldDatetime || type == kOldTimestamp) {
      const uint64_t micros = read_le(in, 3);
      append_datetime(out_, read_le(in, 5), micros, kMicrosecondDigits);
      if (type == kOldDate) out_.resize(out_.rfind(' '));
    } else {
      append_number(out_ += "base64:type", type);
      std::string encoded = base64_encode(in.rest());
      for (size_t at = 0; at < encoded.size(); at += 76) out_.append(at == 0 ? ":" : "\\n").append(encoded, at, 76);
      if (encoded.empty()) out_ += ':';
    }
    out_ += '"';
  }

  std::string& out_;
  size_t bytes_max_;
};

void append_labels(std::string& out, Reader& in, const Column& column) {
  const uint64_t value = read_le(in, column.size);
  // Zero is the empty string that replaces an invalid label.
  if (column.type == ColumnType::kEnum && value > column.labels.size()) return void(in.fail());
  if (column.type == ColumnType::kEnum) return void(out += value == 0 ? "" : column.labels[value - 1]);
  for (size_t i = 0; i < std::min<size_t>(column.labels.size(), 64); ++i) {
    if ((value >> i & 1) != 0) out.append(out.empty() ? "" : ",").append(column.labels[i]);
  }
}

}  // namespace

std::string_view read_value(Reader& in, const Column& column, std::string& scratch) {
  using enum ColumnType;
  scratch.clear();
  const auto append_integer = [&](size_t size) {
    column.is_unsigned ? append_number(scratch, read_le(in, size)) : append_number(scratch, read_signed(in, size));
  };
  switch (column.type) {
    case kTiny: append_integer(1); break;
    case kShort: append_integer(2); break;
    case kInt24: append_integer(3); break;
    case kLong: append_integer(4); break;
    case kLongLong: append_integer(8); break;
    case kBit: append_number(scratch, read_be(in, (column.size + 7) / 8)); break;
    case kFloat: append_number(scratch, std::bit_cast<float>(static_cast<uint32_t>(read_le(in, 4)))); break;
    case kDouble: append_number(scratch, std::bit_cast<double>(read_le(in, 8))); break;
    case kDecimal: append_decimal(scratch, in, column.size, column.scale); break;
    case kYear: {
      const uint64_t since_1900 = read_le(in, 1);
      append_number(scratch, since_1900 == 0 ? 0 : 1900 + since_1900);
      break;
    }
    case kDate: {
      const uint64_t fields = read_le(in, 3);
      append_date(scratch, fields >> 9, fields >> 5 & 15, fields & 31);
      break;
    }
    case kTimestamp:
    case kDatetime:
    case kTime: append_temporal(scratch, in, column); break;
    case kEnum:
    case kSet: append_labels(scratch, in, column); break;
    case kVarchar:
    case kChar: {
      const std::string_view text = read_text(in, read_le(in, column.size > 255 ? 2 : 1));
      if (column.type == kVarchar || column.collation != kBinaryCollation) return text;
      scratch.assign(text).resize(column.size);  // the log omits the padding of a BINARY
      break;
    }
    case kBlob:
    case kVector:
    case kGeometry: return read_text(in, read_le(in, column.size));
    case kJson: {
      Reader json(in.bytes(read_le(in, column.size)));
      if (json.remaining() == 0) return "null";
      const uint64_t type = read_le(json, 1);
      if (!JsonPrinter(scratch, json.remaining()).print(type, json.rest())) in.fail();
      break;
    }
    default: in.fail();
  }
  return scratch;
}

}  // namespace weir::mysql
