#include "weir/cli/cert/trust_stores.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <system_error>

#include <fmt/format.h>

#include "weir/cli/cert/program.h"

namespace weir::cli {
namespace {

// Debian, Fedora, Arch, SUSE.
const SystemStore kSystemStores[] = {{"/usr/local/share/ca-certificates", "update-ca-certificates"},
                                     {"/etc/pki/ca-trust/source/anchors", "update-ca-trust"},
                                     {"/etc/ca-certificates/trust-source/anchors", "update-ca-trust"},
                                     {"/usr/share/pki/trust/anchors", "update-ca-certificates"}};

// Relative to the home directory. A Firefox home has one subdirectory per profile.
constexpr std::string_view kChromiumStores[] = {".pki/nssdb", ".local/share/pki/nssdb", "snap/chromium/current/.pki/nssdb"};
constexpr std::string_view kFirefoxHomes[] = {".mozilla/firefox", ".config/mozilla/firefox",
                                              "snap/firefox/common/.mozilla/firefox",
                                              ".var/app/org.mozilla.firefox/.mozilla/firefox"};

bool path_exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

std::unexpected<Error> cannot_change(const std::string& path) {
  const int error = errno;
  const ErrorCode code = error == EACCES || error == EPERM ? ErrorCode::kPermissionDenied : ErrorCode::kDiskError;
  return fail(code, fmt::format("{}: {}", path, std::generic_category().message(error)));
}

struct CloseFile {
  void operator()(FILE* file) const { std::fclose(file); }
};

// Writes a file that all users can read.
Result<void> write_public_file(const std::string& path, const std::string& text) {
  std::unique_ptr<FILE, CloseFile> file(std::fopen(path.c_str(), "we"));
  if (file == nullptr) return cannot_change(path);
  const bool is_written = std::fwrite(text.data(), 1, text.size(), file.get()) == text.size();
  if (!is_written || std::fclose(file.release()) != 0) return cannot_change(path);
  return {};
}

std::string file_in(const SystemStore& store, const TrustedCa& ca) { return fmt::format("{}/{}.crt", store.dir, ca.name); }

Result<void> run_store_update(const SystemStore& store) {
  return store.program.empty() ? Result<void>() : run_program({store.program});
}

}  // namespace

const SystemStore* system_store() {
  const auto* const found = std::ranges::find_if(kSystemStores, [](const SystemStore& one) { return path_exists(one.dir); });
  return found == std::end(kSystemStores) ? nullptr : found;
}

Result<void> add_to(const SystemStore& store, const TrustedCa& ca) {
  WEIR_CHECK(write_public_file(file_in(store, ca), ca.pem));
  return run_store_update(store);
}

Result<bool> remove_from(const SystemStore& store, const TrustedCa& ca) {
  const std::string file = file_in(store, ca);
  if (!path_exists(file)) return false;
  if (::unlink(file.c_str()) != 0) return cannot_change(file);
  WEIR_CHECK(run_store_update(store));
  return true;
}

std::vector<std::string> browser_stores(const std::string& home) {
  std::vector<std::string> found;
  for (const std::string_view one : kChromiumStores) {
    const std::string dir = fmt::format("{}/{}", home, one);
    if (path_exists(dir + "/cert9.db")) found.push_back(dir);
  }
  for (const std::string_view one : kFirefoxHomes) {
    std::error_code error;
    for (std::filesystem::directory_iterator entry(fmt::format("{}/{}", home, one), error), end; !error && entry != end;
         entry.increment(error)) {
      const std::string dir = entry->path().string();
      if (!entry->path().filename().string().starts_with('.') && path_exists(dir + "/cert9.db")) found.push_back(dir);
    }
  }
  return found;
}

Result<void> add_to_browser(const std::string& dir, const TrustedCa& ca) {
  std::string file = fmt::format("{}/{}.pem", dir, ca.name);
  WEIR_CHECK(write_public_file(file, ca.pem));
  const Result<void> added = run_program({"certutil", "-A", "-d", "sql:" + dir, "-n", ca.name, "-t", "C,,", "-i", file});
  ::unlink(file.c_str());
  return added;
}

Result<bool> remove_from_browser(const std::string& dir, const TrustedCa& ca) {
  const Result<void> is_known = run_program({"certutil", "-L", "-d", "sql:" + dir, "-n", ca.name});
  if (!is_known && is_known.error().code() == ErrorCode::kNotFound) return fail(is_known.error());
  if (!is_known) return false;
  WEIR_CHECK(run_program({"certutil", "-D", "-d", "sql:" + dir, "-n", ca.name}));
  return true;
}

}  // namespace weir::cli
