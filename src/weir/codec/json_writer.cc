#include "weir/codec/json_writer.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/codec/json.h"

namespace weir::codec {

JsonWriter& JsonWriter::key(std::string_view name) {
  value(name);
  out_ += ':';
  needs_comma_ = false;
  return *this;
}

JsonWriter& JsonWriter::value(std::string_view text) {
  const auto needs_escape = [](char c) { return c == '"' || c == '\\' || static_cast<unsigned char>(c) < 0x20; };
  if (std::ranges::any_of(text, needs_escape)) return raw(json_string(text));
  begin_value();
  out_ += '"';
  out_ += text;
  out_ += '"';
  return *this;
}

JsonWriter& JsonWriter::value(double number) { return std::isfinite(number) ? raw(fmt::format("{}", number)) : null(); }

JsonWriter& JsonWriter::fixed(double number, int decimals) {
  WEIR_ASSERT(decimals >= 0, decimals);
  return std::isfinite(number) ? raw(fmt::format("{:.{}f}", number, decimals)) : null();
}

JsonWriter& JsonWriter::raw(std::string_view json) {
  begin_value();
  out_ += json;
  return *this;
}

std::string JsonWriter::take() {
  WEIR_ASSERT(depth_ == 0, depth_);
  needs_comma_ = false;
  return std::exchange(out_, {});
}

std::string JsonWriter::take_line() {
  out_ += '\n';
  return take();
}

JsonWriter& JsonWriter::open(char bracket) {
  begin_value();
  out_ += bracket;
  ++depth_;
  needs_comma_ = false;
  return *this;
}

JsonWriter& JsonWriter::close(char bracket) {
  WEIR_ASSERT(depth_ > 0, bracket);
  out_ += bracket;
  --depth_;
  needs_comma_ = true;
  return *this;
}

JsonWriter& JsonWriter::signed_integer(int64_t number) {
  const fmt::format_int digits(number);
  return raw({digits.data(), digits.size()});
}

JsonWriter& JsonWriter::unsigned_integer(uint64_t number) {
  const fmt::format_int digits(number);
  return raw({digits.data(), digits.size()});
}

void JsonWriter::begin_value() {
  if (needs_comma_) out_ += ',';
  needs_comma_ = true;
}

}  // namespace weir::codec
