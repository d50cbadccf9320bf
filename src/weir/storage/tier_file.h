// The file that marks a log as tiered. With it, the log start offset can be below the first segment.
//
// Owner: LogContext. Changes require the maintenance lock, except during loading.
//
// Format: docs/formats/tier.md.
#pragma once

#include <string_view>

#include "weir/storage/log_files.h"

namespace weir::storage {

inline constexpr std::string_view kTierFile = "weir-tiered";

class TierFile {
 public:
  struct Offsets {
    Offset start;
    Offset first_segment;
  };

  bool exists() const { return exists_; }
  Offset start() const { return start_; }
  // Errors: kMalformedFile; propagates disk errors.
  runtime::Task<Result<Offsets>> load(const LogFiles& files);
  runtime::Task<Result<void>> save(const LogFiles& files, Offsets offsets);
  runtime::Task<Result<void>> remove(const LogFiles& files);

 private:
  bool exists_ = false;
  Offset start_;
};

}  // namespace weir::storage
