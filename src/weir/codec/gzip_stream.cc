#include "weir/codec/gzip_stream.h"

#include <limits>

#include <fmt/format.h>
#include <zlib.h>

#include "weir/base/assert.h"

namespace weir::codec {

struct GzipStream::State {
  z_stream stream = {};
  std::string input;
  bool is_inside_member = false;
};

GzipStream::GzipStream() : state_(std::make_unique<State>()) {
  constexpr int kGzipHeaderOnly = 16;
  const int status = inflateInit2(&state_->stream, MAX_WBITS + kGzipHeaderOnly);
  WEIR_ASSERT(status == Z_OK, status);
}

GzipStream::~GzipStream() { inflateEnd(&state_->stream); }

void GzipStream::add(std::string input) {
  WEIR_ASSERT(state_->stream.avail_in == 0, state_->stream.avail_in);
  WEIR_ASSERT(input.size() <= std::numeric_limits<uInt>::max(), input.size());
  state_->input = std::move(input);
  state_->stream.next_in = reinterpret_cast<Bytef*>(state_->input.data());
  state_->stream.avail_in = static_cast<uInt>(state_->input.size());
}

Result<std::string> GzipStream::read(size_t bytes_max) {
  WEIR_ASSERT(bytes_max > 0 && bytes_max <= std::numeric_limits<uInt>::max(), bytes_max);
  z_stream& stream = state_->stream;
  std::string output(bytes_max, '\0');
  stream.next_out = reinterpret_cast<Bytef*>(output.data());
  stream.avail_out = static_cast<uInt>(bytes_max);
  while (stream.avail_out > 0 && (stream.avail_in > 0 || state_->is_inside_member)) {
    const int status = inflate(&stream, Z_NO_FLUSH);
    if (status == Z_BUF_ERROR) break;  // needs more input
    if (status != Z_OK && status != Z_STREAM_END) {
      return fail(ErrorCode::kCorruptMessage,
                  fmt::format("invalid gzip data: {}", stream.msg == nullptr ? zError(status) : stream.msg));
    }
    state_->is_inside_member = status == Z_OK;
    if (status == Z_STREAM_END) inflateReset(&stream);
  }
  output.resize(bytes_max - stream.avail_out);
  return output;
}

Result<void> GzipStream::finish() const {
  if (state_->is_inside_member) return fail(ErrorCode::kCorruptMessage, "truncated gzip data");
  return {};
}

}  // namespace weir::codec
