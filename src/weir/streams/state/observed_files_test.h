// Spill files for tests.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "weir/runtime/temporary_file.h"
#include "weir/streams/state/spill.h"

namespace weir::streams {

// Counts the use of the spill files, and makes them fail.
struct ObservedFiles {
  class File final : public runtime::TemporaryFile {
   public:
    explicit File(ObservedFiles& files) : files_(files) { ++files_.open; }
    ~File() override { --files_.open; }

    Result<void> append(ByteView bytes) override {
      if (files_.is_full) return fail(ErrorCode::kNoSpace, "no space");
      files_.written_bytes += bytes.size();
      return file_->append(bytes);
    }
    Result<void> read_at(uint64_t position, MutableBytes into) const override {
      ++files_.reads;
      if (files_.fails_reads) return fail(ErrorCode::kUnavailable, "I/O error");
      WEIR_CHECK(file_->read_at(position, into));
      if (files_.corrupts_reads) into[into.size() / 2] ^= std::byte{1};
      return {};
    }
    Result<runtime::DiskSpace> space() const override { return file_->space(); }

   private:
    ObservedFiles& files_;
    std::unique_ptr<runtime::TemporaryFile> file_ = runtime::create_memory_temporary_file();
  };

  SpillOptions options(uint64_t bytes_max = UINT64_MAX) {
    return {[this]() -> Result<std::unique_ptr<runtime::TemporaryFile>> { return std::make_unique<File>(*this); }, bytes_max};
  }

  size_t open = 0;
  size_t reads = 0;
  size_t written_bytes = 0;
  bool is_full = false;
  bool fails_reads = false;
  bool corrupts_reads = false;
};

}  // namespace weir::streams
