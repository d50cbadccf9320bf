// The options of a lake sink that name a table in an Iceberg REST catalog, and the login (docs/lake-access.md).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/http/message.h"
#include "weir/lake/catalog/rest_catalog.h"
#include "weir/runtime/stop.h"

namespace weir::connect {

class Context;
class Options;
struct LakeOptions;

struct CatalogOptions {
  std::string url;
  std::string warehouse;
  std::vector<std::string> table;  // the levels of the namespace, then the name
  // At most one of these three is set. The first two are references to secrets.
  std::string token;
  std::string credential;
  std::string signing_name;
  std::string oauth_url;
  std::vector<std::string> scopes;  // to try, in this order
  std::vector<http::Field> headers;
  std::string ca_file;
  bool uses_vended_credentials = true;
};

// Performs no I/O. Errors: those of Options.
Result<CatalogOptions> read_catalog_options(Options& options);

// Logs in and reads the configuration of `options.catalog`. `stop` cancels the requests of the catalog and of its stores.
// Errors: those of Context and lake::RestCatalog.
runtime::Task<Result<std::unique_ptr<lake::RestCatalog>>> open_lake_catalog(Context& context, LakeOptions options,
                                                                            runtime::StopToken stop);

}  // namespace weir::connect
