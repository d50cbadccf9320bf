#include "weir/storage/txn_index_list.h"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/storage/log_directory.h"
#include "weir/storage/text_fields.h"

namespace weir::storage {
namespace {

constexpr uint64_t kTxnIndexListBytesMax = 64 << 20;  // three million segments

std::optional<std::vector<Offset>> parse_txn_index_list(std::string_view text) {
  const std::vector<std::string_view> lines = split_lines(text);
  if (lines.size() < 2 || !text.ends_with('\n') || lines[0] != "0" || parse_integer<size_t>(lines[1]) != lines.size() - 2)
    return std::nullopt;
  std::vector<Offset> bases;
  for (const std::string_view line : std::span(lines).subspan(2)) {
    const std::optional<int64_t> base = parse_integer<int64_t>(line);
    if (!base || (!bases.empty() && Offset(*base) <= bases.back())) return std::nullopt;
    bases.emplace_back(*base);
  }
  return bases;
}

std::string format_txn_index_list(const std::vector<Offset>& bases) {
  std::string text = fmt::format("0\n{}\n", bases.size());
  for (const Offset base : bases) text += fmt::format("{}\n", base.value());
  return text;
}

}  // namespace

runtime::Task<Result<void>> TxnIndexList::load(const LogFiles& files) {
  WEIR_CO_TRY(const Bytes content,
              co_await runtime::read_file(files.disk(), files.path_of(kTxnIndexListFile), kTxnIndexListBytesMax));
  saved_ = parse_txn_index_list(as_text(content));
  co_return Result<void>();
}

std::optional<Offset> TxnIndexList::first_missing(Segments segments) const {
  for (const auto& segment : segments) {
    const Offset base = segment->base_offset();
    if (!segment->has_txn_index_file() && (!saved_ || std::ranges::binary_search(*saved_, base))) return base;
  }
  return std::nullopt;
}

runtime::Task<Result<void>> TxnIndexList::save(const LogFiles& files, Segments segments) {
  std::vector<Offset> bases;
  for (const auto& segment : segments) {
    if (segment->has_txn_index_file()) bases.push_back(segment->base_offset());
  }
  if (saved_ == bases) co_return Result<void>();
  const Result<void> written = co_await runtime::write_file_atomically(files.disk(), files.path_of(kTxnIndexListFile),
                                                                       to_bytes(format_txn_index_list(bases)));
  if (written) saved_ = std::move(bases);
  co_return written || is_passing(written.error()) ? Result<void>() : written;
}

}  // namespace weir::storage
