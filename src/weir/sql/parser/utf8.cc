#include "weir/sql/parser/utf8.h"

namespace weir::sql {

size_t columns_of(const Character& one) {
  const auto within = [&](uint32_t first, uint32_t last) { return one.code >= first && one.code <= last; };
  if (!one.is_valid || one.code < 0x300) return 1;
  if (within(0x300, 0x36f) || within(0x200b, 0x200f) || within(0xfe00, 0xfe0f)) return 0;
  const bool is_wide = within(0x1100, 0x115f) || within(0x2e80, 0xa4cf) || within(0xac00, 0xd7a3) || within(0xf900, 0xfaff) ||
                       within(0xff01, 0xff60) || within(0x1f300, 0x1faff) || within(0x20000, 0x3fffd);
  return is_wide ? 2 : 1;
}

}  // namespace weir::sql
