#include "weir/storage/tier_file.h"

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/storage/text_fields.h"

namespace weir::storage {

runtime::Task<Result<TierFile::Offsets>> TierFile::load(const LogFiles& files) {
  constexpr uint64_t kBytesMax = 1 << 10;
  WEIR_CO_TRY(const Bytes content, co_await runtime::read_file(files.disk(), files.path_of(kTierFile), kBytesMax));
  std::vector<int64_t> numbers;
  for (const std::string_view line : split_lines(as_text(content))) numbers.push_back(parse_integer<int64_t>(line).value_or(-1));
  if (numbers.size() != 3 || numbers[0] != 0 || numbers[1] < 0 || numbers[2] < 0)
    co_return fail(ErrorCode::kMalformedFile, files.path_of(kTierFile) + ": expected version 0 and two offsets");
  exists_ = true;
  start_ = Offset(numbers[1]);
  co_return Offsets{start_, Offset(numbers[2])};
}

runtime::Task<Result<void>> TierFile::save(const LogFiles& files, Offsets offsets) {
  const std::string text = fmt::format("0\n{}\n{}\n", offsets.start.value(), offsets.first_segment.value());
  WEIR_CO_CHECK(co_await runtime::write_file_atomically(files.disk(), files.path_of(kTierFile), to_bytes(text)));
  exists_ = true;
  start_ = offsets.start;
  co_return Result<void>();
}

runtime::Task<Result<void>> TierFile::remove(const LogFiles& files) {
  if (!exists_) co_return Result<void>();
  WEIR_CO_CHECK(co_await files.disk().remove(files.path_of(kTierFile)));
  exists_ = false;
  co_return co_await files.disk().sync_directory(files.path());
}

}  // namespace weir::storage
