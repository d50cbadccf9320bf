// Any bytes as the body of a REST catalog's response. Property: no crash; an error has a message of one line.
#include <cstdint>

#include "weir/base/assert.h"
#include "weir/lake/catalog/rest_messages.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace weir::lake;
  weir::http::Response response;
  response.status = 400;
  response.body.assign(reinterpret_cast<const char*>(data), size);
  WEIR_ASSERT(!catalog_error(response).message().contains('\n'));
  (void)parse_catalog_config(response.body);
  (void)parse_access_token(response.body, 1);
  if (const auto access = parse_storage_access(response.body)) (void)vended_credentials(access->at("s3://b/t"));
  return 0;
}
