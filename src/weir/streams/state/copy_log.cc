#include "weir/streams/state/copy_log.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "weir/streams/state/epoch_record.h"
#include "weir/streams/state/frame_reader.h"
#include "weir/streams/state/unfinished_copy.h"

namespace weir::streams {
namespace {

constexpr size_t kCopyChunkBytes = size_t{1} << 20;

struct FileCopy {
  std::unique_ptr<runtime::File> from;
  std::unique_ptr<runtime::File> to;
  uint64_t read = 0;
  uint64_t written = 0;
};

// Copies up to position `end` of the original, or up to its end.
runtime::Task<Result<void>> copy_until(FileCopy* copy, uint64_t end) {
  Bytes chunk(std::min<uint64_t>(kCopyChunkBytes, end - copy->read));
  while (copy->read < end) {
    const MutableBytes into = MutableBytes(chunk).first(std::min<uint64_t>(chunk.size(), end - copy->read));
    WEIR_CO_TRY(const size_t size, co_await copy->from->read_at(copy->read, into));
    if (size == 0) break;
    const ByteView parts[] = {ByteView(chunk).first(size)};
    WEIR_CO_CHECK(co_await copy->to->write_at(copy->written, parts));
    copy->read += size;
    copy->written += size;
  }
  co_return Result<void>();
}

// Copies up to the end of the last valid catalog frame.
runtime::Task<Result<void>> copy_renamed_catalogs(FileCopy* copy, const LogRenames* renames) {
  FrameReader reader(*copy->from);
  for (;;) {
    const uint64_t begin = reader.position();
    WEIR_CO_TRY(const std::optional<ByteView> body, co_await reader.next());
    if (!body) co_return Result<void>();
    if (!parse_catalog_epoch(*body)) continue;
    WEIR_CO_TRY(const Bytes frame, renamed_catalog_frame(*body, *renames));
    WEIR_CO_CHECK(co_await copy_until(copy, begin));
    const ByteView parts[] = {ByteView(frame)};
    WEIR_CO_CHECK(co_await copy->to->write_at(copy->written, parts));
    copy->read = reader.position();
    copy->written += frame.size();
  }
}

runtime::Task<Result<void>> copy_file(runtime::Disk* disk, std::string from, std::string to, const LogRenames* renames) {
  const std::string unfinished = to + std::string(kUnfinishedCopySuffix);
  FileCopy copy;
  WEIR_CO_TRY(copy.from, co_await disk->open(std::move(from), runtime::OpenMode::kReadWrite));
  // After a power failure the copy must not be ahead of the original.
  WEIR_CO_CHECK(co_await copy.from->sync_data());
  WEIR_CO_TRY(copy.to, co_await disk->open(unfinished, runtime::OpenMode::kCreateNew));
  if (renames != nullptr) WEIR_CO_CHECK(co_await copy_renamed_catalogs(&copy, renames));
  WEIR_CO_CHECK(co_await copy_until(&copy, UINT64_MAX));
  WEIR_CO_CHECK(co_await copy.to->sync_data());
  co_return co_await disk->rename(unfinished, std::move(to));
}

}  // namespace

std::string renamed(std::string name, const LogRenames& renames) {
  for (const auto& [from, to] : renames.names) {
    if (name == from) name = to;
  }
  return name;
}

void rename_in_catalog(LogCatalog& catalog, const LogRenames& renames) {
  for (LogCatalog::Source& source : catalog.sources) source.name = renamed(source.name, renames);
  for (LogCatalog::DataflowState& dataflow : catalog.dataflows) {
    dataflow.name = renamed(dataflow.name, renames);
    const auto plan = renames.plans.find(dataflow.name);
    const size_t at = plan == renames.plans.end() ? std::string::npos : dataflow.plan_text.find(plan->second.first);
    if (at != std::string::npos) dataflow.plan_text.replace(at, plan->second.first.size(), plan->second.second);
  }
}

Result<Bytes> renamed_catalog_frame(ByteView body, const LogRenames& renames) {
  WEIR_TRY(LogCatalog catalog, parse_log_catalog(body));
  rename_in_catalog(catalog, renames);
  return encode(catalog);
}

runtime::Task<Result<void>> copy_epoch_log(runtime::Disk* disk, std::string from, std::string to, const LogRenames* renames) {
  WEIR_CO_CHECK(co_await disk->create_directories(from));
  WEIR_CO_TRY(const std::vector<runtime::DirEntry> entries, co_await disk->list(from));
  for (const runtime::DirEntry& entry : entries) {
    if (!entry.name.ends_with(".epochs")) continue;
    WEIR_CO_CHECK(co_await copy_file(disk, from + "/" + entry.name, to + "/" + entry.name, renames));
  }
  co_return co_await disk->sync_directory(to);
}

}  // namespace weir::streams
