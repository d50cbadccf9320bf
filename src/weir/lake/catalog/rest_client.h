// Implements RestCatalog over HTTP. Requests are retried like those to S3, and a rejected login is renewed once.
//
// Invariants: requests go only to the given server. Neither a redirect nor the property `uri` is followed.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/lake/catalog/rest_catalog.h"
#include "weir/lake/catalog/rest_messages.h"
#include "weir/s3/credential_providers.h"

namespace weir::lake {

using TokenProvider = s3::Renewable<auth::Secret>;

// Opens a location that a catalog has named, if the node allows it.
class StoreOpener {
 public:
  virtual ~StoreOpener() = default;
  // `vended` is null unless the catalog supplies credentials.
  virtual runtime::Task<Result<std::unique_ptr<s3::ObjectStore>>> open(std::string location, CatalogProperties properties,
                                                                       std::unique_ptr<s3::CredentialProvider> vended) = 0;
};

struct RestClientSettings {
  std::unique_ptr<http::Client> http;  // its URL is that of the catalog, without /v1
  std::vector<http::Field> headers;    // for every request
  std::string warehouse;
  std::vector<std::string> table;  // at least one level of a namespace, then the name
  bool uses_vended_credentials = true;
  std::unique_ptr<StoreOpener> stores;

  // The login: a bearer token, a signature, or neither.
  std::unique_ptr<TokenProvider> token;
  std::unique_ptr<s3::CredentialProvider> signing_credentials;
  std::string signing_name;
  std::string signing_region;
};

// Reads the configuration of the catalog. `stop` cancels this and all later requests.
runtime::Task<Result<std::unique_ptr<RestCatalog>>> open_rest_catalog(runtime::Environment env, RestClientSettings settings,
                                                                      runtime::StopToken stop);

// Exchanges `credential`, "CLIENT_ID:SECRET" or only a secret, for tokens at the URL of `http` (RFC 6749, section 4.4).
// If the server rejects one of `scopes`, the next is tried.
std::unique_ptr<TokenProvider> make_oauth_login(const runtime::Environment& env, std::unique_ptr<http::Client> http,
                                                std::unique_ptr<TokenProvider> credential, std::vector<std::string> scopes,
                                                std::vector<http::Field> headers, runtime::StopToken stop);

}  // namespace weir::lake
