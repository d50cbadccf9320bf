// The system trust store and the current user's browser trust stores.
#pragma once

#include <string>
#include <vector>

#include "weir/base/error.h"

namespace weir::cli {

struct TrustedCa {
  std::string name;  // derived from the fingerprint, like "weir-3fa0b1c2d3e4f5a6"; identifies the CA in a store
  std::string pem;
};

// A system trust store: a directory of certificates, and the program that activates them.
struct SystemStore {
  std::string dir;
  std::string program;  // empty: no program is run
};
// Returns this system's trust store, or null if its layout is not supported.
const SystemStore* system_store();
// Installs the CA in the store. Errors: kPermissionDenied, kDiskError; any error from run_program().
Result<void> add_to(const SystemStore& store, const TrustedCa& ca);
// Removes the CA from the store. Returns whether the store contained it.
Result<bool> remove_from(const SystemStore& store, const TrustedCa& ca);

// Returns the NSS database directories under `home`: Chromium's, and one per Firefox profile.
std::vector<std::string> browser_stores(const std::string& home);
// These functions run certutil and propagate errors from run_program().
Result<void> add_to_browser(const std::string& dir, const TrustedCa& ca);
Result<bool> remove_from_browser(const std::string& dir, const TrustedCa& ca);

}  // namespace weir::cli
