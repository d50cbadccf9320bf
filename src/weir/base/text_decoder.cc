#include "weir/base/text_decoder.h"

#include <cerrno>
#include <cstdint>
#include <utility>

#include <fmt/format.h>

#include "weir/base/utf8.h"

namespace weir {

std::optional<Encoding> marked_encoding(std::string_view bytes) {
  using std::string_view_literals::operator""sv;
  if (bytes.starts_with(kUtf8Mark)) return Encoding::kUtf8;
  if (bytes.starts_with("\xFF\xFE\0\0"sv) || bytes.starts_with("\0\0\xFE\xFF"sv)) return Encoding::kUtf32;
  if (bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF")) return Encoding::kUtf16;
  return std::nullopt;
}

std::string_view name_of(Encoding encoding) {
  constexpr std::string_view kIconvNames[] = {"UTF-8", "ISO-8859-1", "Windows-1252", "UTF-16", "UTF-16BE", "UTF-32"};
  return kIconvNames[std::to_underlying(encoding)];
}

Result<void> TextDecoder::add(std::string_view piece, std::string& out) {
  constexpr size_t kMarkBytesMax = 4;
  pending_ += piece;
  if (!has_begun_ && pending_.size() < kMarkBytesMax && !piece.empty()) return {};
  if (!has_begun_) WEIR_CHECK(begin());
  if (converter_ != nullptr) return convert(piece.empty(), out);
  out += pending_;
  pending_.clear();
  return {};
}

Result<void> TextDecoder::begin() {
  encoding_ = marked_encoding(pending_).value_or(encoding_);
  if (pending_.starts_with(kUtf8Mark)) pending_.erase(0, kUtf8Mark.size());  // iconv removes the other marks
  if (encoding_ != Encoding::kUtf8) {
    iconv_t converter = iconv_open("UTF-8", std::string(name_of(encoding_)).c_str());
    if (reinterpret_cast<intptr_t>(converter) == -1)
      return fail(ErrorCode::kInvalidArgument, fmt::format("this system lacks glibc's iconv module for {}", name_of(encoding_)));
    converter_.reset(converter);
  }
  has_begun_ = true;
  return {};
}

Result<void> TextDecoder::convert(bool is_last, std::string& out) {
  constexpr size_t kGrowthMax = 3;  // the euro sign of Windows-1252
  char* in = pending_.data();
  size_t unread = pending_.size();
  int error = 0;
  while (unread > 0 && error == 0) {
    out.resize_and_overwrite(out.size() + kGrowthMax * unread, [&, used = out.size()](char* text, size_t size) {
      char* end = text + used;
      size_t room = size - used;
      if (iconv(converter_.get(), &in, &unread, &end, &room) == SIZE_MAX) error = errno;
      return static_cast<size_t>(end - text);
    });
    if (error != EILSEQ || encoding_ != Encoding::kWindows1252) continue;
    // MySQL and browsers read its five unassigned bytes as control characters.
    append_utf8(out, static_cast<uint8_t>(*in++));
    --unread;
    error = 0;
  }
  pending_.erase(0, pending_.size() - unread);
  if (error == 0 || (error == EINVAL && !is_last)) return {};
  return fail(ErrorCode::kInvalidArgument, fmt::format("invalid or truncated {}; save the input as UTF-8", name_of(encoding_)));
}

Result<std::string> to_utf8(std::string_view bytes, Encoding encoding) {
  TextDecoder decoder(encoding);
  std::string text;
  if (!bytes.empty()) WEIR_CHECK(decoder.add(bytes, text));
  WEIR_CHECK(decoder.add({}, text));
  return text;
}

}  // namespace weir
