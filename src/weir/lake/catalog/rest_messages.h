// Interprets the responses of an Iceberg REST catalog, except for the metadata of tables. Pure.
//
// Input: untrusted.
//
// Errors: kMalformedFrame. Messages never quote a credential.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "weir/lake/iceberg/table_metadata.h"
#include "weir/s3/renewable.h"
#include "weir/s3/signature.h"

namespace weir::lake {

// Iceberg's properties, such as "prefix" and "s3.endpoint".
using CatalogProperties = Properties;

// The defaults of a CatalogConfig, with its overrides applied.
Result<CatalogProperties> parse_catalog_config(std::string_view json);

// What a LoadTableResult says about the access to files.
struct StorageAccess {
  CatalogProperties config;
  std::map<std::string, CatalogProperties> by_prefix;

  // `config`, with the properties of the longest prefix of the directory `location` applied.
  CatalogProperties at(std::string_view location) const;
};
Result<StorageAccess> parse_storage_access(std::string_view json);

std::optional<s3::Expiring<s3::Credentials>> vended_credentials(const CatalogProperties& properties);

// The response of an OAuth token endpoint to a request that was sent at `now`.
Result<s3::Expiring<auth::Secret>> parse_access_token(std::string_view json, TimestampMs now);

// The error for a response whose status is not 2xx: kNotFound, kAlreadyExists, kPermissionDenied, kUnavailable or kInvalidConfig.
Error catalog_error(const http::Response& response);

}  // namespace weir::lake
