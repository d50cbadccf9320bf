// Brings the schemas of a mirror's source into the local registry.
#pragma once

#include "weir/cli/mirror/mirror.h"
#include "weir/registry/records.h"

namespace weir::cli {

struct SchemaImport {
  std::string url;     // empty: nothing is imported
  std::string config;  // --registry-config
  bool is_repeated = true;
  bool is_dry_run = false;
};

// Reads a registry through its REST API, and adds its schemas with the same IDs and versions.
// Errors: kAlreadyExists, before any change, if an ID or a version has another meaning here; kInvalidArgument; kUnavailable.
Task<Result<void>> import_schemas(ClientContext& context, SchemaImport from);

// If a local _schemas keeps the mirror from copying the source's, deletes it if it never had a record, and warns otherwise.
Task<void> replace_unused_registry(ClientContext& context, admin::MirrorStatus* mirror);

}  // namespace weir::cli
