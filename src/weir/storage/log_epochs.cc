#include "weir/storage/log_epochs.h"

#include <algorithm>
#include <string>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/bytes.h"

namespace weir::storage {
namespace {

constexpr uint64_t kEpochFileBytesMax = 16 << 20;

}  // namespace

void LogEpochs::mark_unsaved(Offset start) { unsaved_from_ = std::min(unsaved_from_.value_or(start), start); }

void LogEpochs::restart_at(Offset start) {
  cache_.clear();
  unsaved_from_ = start;
}

void LogEpochs::adopt(const LogEpochs& other, Offset from) {
  if (cache_.entries() == other.cache_.entries()) return;
  cache_ = other.cache_;
  mark_unsaved(from);
}

runtime::Task<Result<void>> LogEpochs::load(const LogFiles& files) {
  WEIR_ASSERT(cache_.entries().empty() && !unsaved_from_);
  const Result<Bytes> content = co_await runtime::read_file(files.disk(), files.path_of(kLeaderEpochFile), kEpochFileBytesMax);
  if (!content) {
    if (content.error().code() == ErrorCode::kNotFound) co_return Result<void>();
    co_return fail(content.error());
  }
  Result<LeaderEpochCache> parsed = LeaderEpochCache::parse(as_text(*content));
  if (!parsed) co_return fail(parsed.error().within(files.path_of(kLeaderEpochFile)));
  cache_ = std::move(*parsed);
  co_return Result<void>();
}

runtime::Task<Result<void>> LogEpochs::save(const LogFiles& files) {
  WEIR_ASSERT(unsaved_from_.has_value());
  const std::string text = cache_.format();
  WEIR_CO_CHECK(co_await runtime::write_file_atomically(files.disk(), files.path_of(kLeaderEpochFile), to_bytes(text)));
  // An epoch that started during the write holds the recovery point back until the next flush.
  if (cache_.format() == text) unsaved_from_.reset();
  co_return Result<void>();
}

}  // namespace weir::storage
