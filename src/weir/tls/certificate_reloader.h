// Holds the Context of one side and reloads it when its files change, so that certificates can be renewed without a restart.
//
// The files are checked every kCheckInterval. A change is applied if the key, certificate and chain match and are valid.
// Otherwise the old Context remains, and one warning is logged for each change. Open connections are not affected.
//
// Owner: the node, or a client.
//
// Shard: runs on its owner's shard.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "weir/runtime/environment.h"
#include "weir/runtime/semaphore.h"
#include "weir/runtime/stop.h"
#include "weir/tls/context.h"
#include "weir/tls/rotation.h"
#include "weir/tls/settings.h"

namespace weir::tls {

class CertificateReloader {
 public:
  static constexpr Duration kCheckInterval = 10s;

  // Propagates errors from read_material() and Context::make(), with a message for the operator.
  static runtime::Task<Result<std::unique_ptr<CertificateReloader>>> open(runtime::Environment env, Side side, Settings settings);
  ~CertificateReloader();

  // The context for a new connection.
  const ContextRef& context() const { return context_; }

  // Checks the files periodically until `stop`. Without this call, the initial context remains.
  runtime::Task<void> watch(runtime::StopToken stop);
  // Checks the files once.
  runtime::Task<void> check();

  const Settings& settings() const { return settings_; }
  // Checks that `settings` can replace the current ones under `rules`, without changing anything. Errors: as for open() and
  // check_rotation().
  runtime::Task<Result<void>> validate(Settings settings, RotationRules rules);
  // Uses `settings` for new connections and watches their files. Errors: as for open(); the current settings then remain.
  runtime::Task<Result<void>> reconfigure(Settings settings);

  uint64_t reloads() const { return reloads_; }        // number of reloads since startup
  uint64_t rejections() const { return rejections_; }  // number of invalid changes
  // Days until the presented certificate expires, rounded down and negative after expiry. Nullopt without a certificate.
  std::optional<int64_t> days_left() const;

 private:
  CertificateReloader(const runtime::Environment& env, Side side, Settings settings);
  runtime::Task<Result<Material>> read();
  runtime::Task<Result<void>> activate(bool is_new);
  runtime::Task<Result<ContextRef>> make(const Material* material);

  runtime::Environment env_;
  Side side_;
  Settings settings_;
  std::unique_ptr<Material> last_material_;  // the file contents at the last check
  ContextRef context_;
  Bytes active_override_;       // the override certificate in use; empty if none
  std::string override_error_;  // the last error from reading the override certificate
  std::string logged_error_;    // the logged read error, while it persists
  bool was_rejected_ = false;   // last_material_ was invalid
  runtime::Semaphore busy_{1};  // serializes check() and reconfigure()
  uint64_t reloads_ = 0;
  uint64_t rejections_ = 0;
};

}  // namespace weir::tls
