// Decompresses gzip data (RFC 1952) that arrives in pieces, in constant memory. Concatenated members form one stream.
//
// Owner: the reader of one stream.
//
// Errors: kCorruptMessage. The checksum of a member is verified at its end, after its earlier output has been returned.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "weir/base/error.h"

namespace weir::codec {

class GzipStream {
 public:
  GzipStream();
  ~GzipStream();

  // Supplies more input, at most 4 GiB. Call only after read() has returned an empty string.
  void add(std::string input);
  // Returns up to `bytes_max` decompressed bytes. An empty string means that all input has been consumed.
  Result<std::string> read(size_t bytes_max);
  // Checks that the input ended at the end of a member.
  Result<void> finish() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace weir::codec
