// The parts of an epoch's record that a follower has read, in a temporary file until the rest of the record follows.
//
// Owner: JobFollower.
//
// Errors: those of Disk.
#pragma once

#include <deque>
#include <memory>

#include "weir/base/callback.h"
#include "weir/runtime/temporary_file.h"

namespace weir::streams {

class PendingParts {
 public:
  using CreateFile = Callback<Result<std::unique_ptr<runtime::TemporaryFile>>>;

  explicit PendingParts(CreateFile create_file) : create_file_(create_file) {}

  bool is_empty() const { return sizes_.empty(); }

  Result<void> add(ByteView body) {
    if (file_ == nullptr) {
      WEIR_TRY(file_, create_file_());
    }
    sizes_.push_back(body.size());
    return file_->append(body);
  }

  // Removes the first part.
  Result<Bytes> take() {
    Bytes body(sizes_.front());
    WEIR_CHECK(file_->read_at(position_, body));
    position_ += body.size();
    sizes_.pop_front();
    if (is_empty()) clear();
    return body;
  }

  void clear() {
    file_.reset();
    sizes_.clear();
    position_ = 0;
  }

 private:
  CreateFile create_file_;
  std::unique_ptr<runtime::TemporaryFile> file_;
  std::deque<size_t> sizes_;
  uint64_t position_ = 0;
};

}  // namespace weir::streams
