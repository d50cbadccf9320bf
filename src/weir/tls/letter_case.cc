#include "weir/tls/letter_case.h"

#include <clocale>
#include <cwctype>

#include "weir/base/text_file.h"
#include "weir/base/utf8.h"

namespace weir::tls {

std::string convert_case(std::string_view text, LetterCase target) {
  // Uses the C library's tables, independent of the system locale.
  static const locale_t letters = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  if (target == LetterCase::kUnchanged || letters == nullptr) return std::string(text);
  std::string out;
  while (!text.empty()) {
    const Character one = first_character(text);
    text.remove_prefix(one.bytes);
    const wint_t changed = target == LetterCase::kLower ? ::towlower_l(one.code, letters) : ::towupper_l(one.code, letters);
    append_utf8(out, changed);
  }
  return out;
}

}  // namespace weir::tls
