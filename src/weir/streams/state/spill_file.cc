#include "weir/streams/state/spill_file.h"

#include "weir/runtime/temporary_file.h"

namespace weir::streams {

SpillFile::SpillFile(std::shared_ptr<SpillSpace> space) : space_(std::move(space)) {}
SpillFile::~SpillFile() { mark_obsolete(); }

void SpillFile::mark_obsolete() {
  if (!std::exchange(is_obsolete_, true)) space_->used_bytes -= size_;
}

Result<void> SpillFile::append(ByteView bytes) {
  if (bytes.size() > space_->room()) return fail(ErrorCode::kOutputTooLarge, "the spilled state has reached its limit");
  if (file_ == nullptr) {
    WEIR_TRY(file_, space_->options.create_file());
  }
  WEIR_CHECK(file_->append(bytes));
  size_ += bytes.size();
  space_->used_bytes += bytes.size();
  return {};
}

Result<void> SpillFile::link_as(const std::string& path) const { return file_->link_as(path); }

Result<void> SpillFile::adopt(const std::string& path) {
  space_->used_bytes += size_;
  WEIR_TRY(file_, runtime::adopt_temporary_file(path));
  return {};
}

void SpillFile::read_at(uint64_t position, MutableBytes into) const {
  const Result<void> read = file_->read_at(position, into);
  if (!read) throw SpillFailure(read.error().message());
}

}  // namespace weir::streams
