// Fuzzes the COPY statement and the input of COPY FROM; the first byte chooses the options. Property: nothing crashes, and the
// rows are the same whether the input arrives whole or byte by byte.
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/assert.h"
#include "weir/pgwire/copy/copy_reader.h"

namespace {

using namespace weir;

// Nullopt after an error.
std::optional<std::string> copied_rows(const pgwire::CopyOptions& options, std::string_view input, size_t piece_bytes) {
  using columnar::TypeKind;
  pgwire::CopyReader reader(options, "t",
                            {{{"id", {TypeKind::kBigint}}, {"name", {TypeKind::kText}}, {"price", {TypeKind::kNumeric}}}});
  WEIR_ASSERT(reader.start().has_value());
  std::string rows;
  do {
    const std::string_view piece = input.substr(0, piece_bytes);
    input.remove_prefix(piece.size());
    const Result<std::vector<engine::CopyBatch>> batches = reader.add(piece, input.empty());
    if (!batches) return std::nullopt;
    for (const engine::CopyBatch& batch : *batches) {
      for (uint32_t row = 0; row < batch.rows.rows; ++row) {
        rows += std::to_string(batch.lines[row]);
        for (const columnar::ColumnPtr& column : batch.rows.columns)
          rows += column->is_null(row) ? "|" : ":" + text_of(column->value(row));
      }
    }
  } while (!input.empty());
  return rows;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  constexpr std::string_view kOptions[] = {"", "CSV", "CSV HEADER", "BINARY",
                                           "(FORMAT csv, HEADER MATCH, DELIMITER ';', QUOTE '''', ESCAPE '\\', NULL 'NA')"};
  constexpr size_t kInputBytesMax = 4096;  // reading byte by byte takes quadratic time
  if (size == 0 || size > kInputBytesMax) return 0;
  const std::string_view input(reinterpret_cast<const char*>(data) + 1, size - 1);
  if (data[0] >= std::size(kOptions)) {
    (void)pgwire::parse_copy(input);
    return 0;
  }
  const Result<pgwire::CopyStatement> copy = pgwire::parse_copy("COPY t FROM STDIN " + std::string(kOptions[data[0]]));
  WEIR_ASSERT(copy.has_value(), copy.error().message());
  WEIR_ASSERT(copied_rows(copy->options, input, input.size()) == copied_rows(copy->options, input, 1), input);
  return 0;
}
