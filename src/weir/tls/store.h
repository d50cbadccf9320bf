// Parses a keystore or truststore in any supported format.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/tls/openssl.h"

namespace weir::tls {

struct StoreContent {
  KeyPtr key;  // the first key
  std::vector<CertificatePtr> certificates;
};

// The names of a store in error messages.
struct StoreName {
  std::string_view store;     // the file, or the option that holds the PEM text
  std::string_view password;  // the password option
};

// Errors: kInvalidArgument, with a message for the operator that names the store.
Result<StoreContent> read_store(ByteView content, const std::string& password, const StoreName& name);

}  // namespace weir::tls
