// Reads small files into memory.
#pragma once

#include <string>

#include "weir/base/error.h"

namespace weir::command {

// Reads a file of at most `bytes_max` bytes. Errors: kNotFound, kPermissionDenied, kOutputTooLarge, kDiskError.
Result<std::string> read_whole_file(const std::string& path, size_t bytes_max);

// Reads a file as text and removes a byte order mark (base/text_file.h). Fails like read_whole_file(), or with kMalformedFile if
// the encoding is unsupported; the message suggests a fix.
Result<std::string> read_text_file(const std::string& path, size_t bytes_max);
// Reads standard input to its end, as text.
Result<std::string> read_text_input(size_t bytes_max);

}  // namespace weir::command
