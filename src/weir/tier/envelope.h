// The frame around the metadata in tiered storage: four magic bytes, a version, the body and a CRC-32C.
//
// Format: docs/formats/tier.md.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/bytes.h"
#include "weir/base/error.h"

namespace weir::tier {

std::string seal(std::string_view magic, ByteView body);
// Returns the body. Errors: kMalformedFile, kUnsupportedVersion.
Result<ByteView> unseal(std::string_view magic, ByteView sealed);

}  // namespace weir::tier
