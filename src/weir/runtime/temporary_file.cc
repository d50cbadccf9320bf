#include "weir/runtime/temporary_file.h"

namespace weir::runtime {
namespace {

class MemoryTemporaryFile final : public TemporaryFile {
 public:
  Result<void> append(ByteView bytes) override {
    content_.append(as_text(bytes));
    return {};
  }

  Result<void> read_at(uint64_t position, MutableBytes into) const override {
    if (position + into.size() > content_.size()) return fail(ErrorCode::kDiskError, "read beyond the end of a temporary file");
    content_.copy(reinterpret_cast<char*>(into.data()), into.size(), position);
    return {};
  }

  Result<DiskSpace> space() const override { return fail(ErrorCode::kUnsupportedFeature, "the file is in memory"); }

 private:
  std::string content_;
};

}  // namespace

std::unique_ptr<TemporaryFile> create_memory_temporary_file() { return std::make_unique<MemoryTemporaryFile>(); }

}  // namespace weir::runtime
