#include "weir/codec/text_decoder.h"

#include <cstdint>

#include "weir/base/text_file.h"

namespace weir::codec {

Result<void> TextDecoder::add(std::string_view piece, std::string& out) {
  constexpr size_t kDetectionBytes = 256;
  constexpr std::string_view kBigEndian = "\xFE\xFF";
  constexpr std::string_view kLittleEndian = "\xFF\xFE";
  pending_ += piece;
  if (!has_begun_) {
    if (pending_.size() < kDetectionBytes && !piece.empty()) return {};
    has_begun_ = true;
    const Result<std::string_view> text = text_of_first_piece(pending_);
    is_unicode_ = !text || text->size() < pending_.size();
    if (text) {
      pending_.erase(0, pending_.size() - text->size());
    } else {
      // UTF-32 is rejected below, because it has zero code units.
      utf16_mark_ = pending_.starts_with(kBigEndian) || pending_.front() == '\0' ? kBigEndian : kLittleEndian;
      if (pending_.starts_with(utf16_mark_)) pending_.erase(0, utf16_mark_.size());
    }
  }
  if (utf16_mark_.empty()) {
    out += pending_;
    pending_.clear();
    return {};
  }
  size_t bytes = pending_.size();
  if (!piece.empty()) {  // keep half a code unit, or half a surrogate pair, for the next piece
    bytes -= bytes % 2;
    if (bytes > 0 && (static_cast<uint8_t>(pending_[bytes - (utf16_mark_ == kBigEndian ? 2 : 1)]) & 0xFC) == 0xD8) bytes -= 2;
  }
  const Result<std::string> text = text_of_file(std::string(utf16_mark_).append(pending_, 0, bytes));
  if (!text) return fail(ErrorCode::kInvalidArgument, "the input is neither UTF-8 nor valid UTF-16; save it as UTF-8");
  out += *text;
  pending_.erase(0, bytes);
  return {};
}

std::string from_windows_1252(std::string_view bytes) {
  // The characters of 0x80 to 0x9F. The five unassigned bytes keep their values.
  constexpr std::u16string_view kHigh = u"€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8DŽ\x8F\x90‘’“”•–—˜™š›œ\x9DžŸ";
  static_assert(kHigh.size() == 0x20);
  std::string text;
  for (const char c : bytes) {
    const uint32_t byte = static_cast<uint8_t>(c);
    append_utf8(text, byte >= 0x80 && byte < 0xA0 ? uint32_t{kHigh[byte - 0x80]} : byte);
  }
  return text;
}

}  // namespace weir::codec
