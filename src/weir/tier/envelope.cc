#include "weir/tier/envelope.h"

#include <fmt/core.h>

#include "weir/base/crc32c.h"
#include "weir/base/reader.h"
#include "weir/base/writer.h"

namespace weir::tier {
namespace {

constexpr uint16_t kEnvelopeVersion = 1;

}  // namespace

std::string seal(std::string_view magic, ByteView body) {
  Writer out;
  out.bytes(as_bytes(magic));
  out.u16(kEnvelopeVersion);
  out.bytes(body);
  out.u32(crc32c(out.view()));
  return std::string(as_text(out.view()));
}

Result<ByteView> unseal(std::string_view magic, ByteView sealed) {
  Reader in(sealed);
  const bool has_magic = as_text(in.bytes(magic.size())) == magic;
  const uint16_t version = in.u16();
  if (!has_magic || in.remaining() < sizeof(uint32_t))
    return fail(ErrorCode::kMalformedFile, "the object is corrupt: unknown format");
  const ByteView body = in.bytes(in.remaining() - sizeof(uint32_t));
  if (in.u32() != crc32c(sealed.first(sealed.size() - sizeof(uint32_t))))
    return fail(ErrorCode::kMalformedFile, "the object is corrupt: CRC mismatch");
  if (version != kEnvelopeVersion)
    return fail(ErrorCode::kUnsupportedVersion,
                fmt::format("the object has format version {}, but this release reads {}", version, kEnvelopeVersion));
  return body;
}

}  // namespace weir::tier
