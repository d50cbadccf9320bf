// Any bytes as a CSV file. Property: no crash; every row is a JSON object; an error has a message; the result does not depend on
// how the input is divided into pieces.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "weir/base/assert.h"
#include "weir/codec/csv_converter.h"
#include "weir/codec/json.h"

namespace weir::codec {
namespace {

// The rows, one per line.
Result<std::string> convert_csv_in_pieces(std::string_view input, size_t piece_bytes) {
  CsvConverter converter{CsvOptions()};
  std::string rows;
  for (bool is_at_end = false; !is_at_end;) {
    const std::string_view piece = input.substr(0, piece_bytes);
    input.remove_prefix(piece.size());
    is_at_end = piece.empty();
    WEIR_CHECK(converter.add(piece));
    for (;;) {
      WEIR_TRY(const std::optional<std::string_view> row, converter.next());
      if (!row) break;
      WEIR_ASSERT(row->starts_with('{') && parse_json(*row).has_value(), *row);
      rows.append(*row).append("\n");
    }
  }
  return rows;
}

}  // namespace
}  // namespace weir::codec

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace weir;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const Result<std::string> whole = codec::convert_csv_in_pieces(input, std::max<size_t>(size, 1));
  const Result<std::string> divided = codec::convert_csv_in_pieces(input, 1 + size % 7);
  WEIR_ASSERT(whole.has_value() == divided.has_value());
  WEIR_ASSERT(whole ? *whole == *divided : !whole.error().message().empty());
  (void)codec::looks_like_csv(input);
  return 0;
}
