// Resolves a conflict between the local topic _schemas and that of a mirror's source.
#pragma once

#include "weir/cli/mirror/mirror.h"
#include "weir/registry/records.h"

namespace weir::cli {

// If a local _schemas keeps the mirror from copying the source's, deletes it if it never had a record, and warns otherwise.
Task<void> replace_unused_registry(ClientContext& context, admin::MirrorStatus* mirror);

}  // namespace weir::cli
