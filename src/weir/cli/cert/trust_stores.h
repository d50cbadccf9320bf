// Where this machine's programs, and this user's browsers, keep whom they trust.
#pragma once

#include <string>
#include <vector>

#include "weir/base/error.h"

namespace weir::cli {

struct TrustedCa {
  std::string name;  // "weir-3fa0b1c2d3e4f5a6", of its fingerprint: by that it is found again
  std::string pem;
};

// One of the system: a directory of certificates, and the program that makes it count.
struct SystemStore {
  std::string dir;
  std::string program;  // empty: none is run
};
// The one of this system; none when it is none that we know.
const SystemStore* system_store();
// Errors: kPermissionDenied, kDiskError; those of run_program.
Result<void> add_to(const SystemStore& store, const TrustedCa& authority);
// Whether it was there.
Result<bool> remove_from(const SystemStore& store, const TrustedCa& authority);

// Directories of NSS databases below `home`: Chromium's, and one for each profile of Firefox.
std::vector<std::string> browser_stores(const std::string& home);
// By certutil. Errors: those of run_program.
Result<void> add_to_browser(const std::string& dir, const TrustedCa& authority);
Result<bool> remove_from_browser(const std::string& dir, const TrustedCa& authority);

}  // namespace weir::cli
