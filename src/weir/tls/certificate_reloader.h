// Keeps the Context of one side, and takes up new files: certificates end, and whoever renews them only replaces files.
//
// Every kLookInterval the files are looked at. What is new is taken when key, certificate and chain fit and are valid; otherwise
// the old Context stays, and a warning says why, once for each change. Connections under way are left alone.
//
// Owner    the node, or a client. Shard: its own.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"
#include "weir/tls/context.h"
#include "weir/tls/settings.h"

namespace weir::tls {

class CertificateReloader {
 public:
  static constexpr Duration kCheckInterval = 10s;

  // Errors: those of read_material and Context::make, with a sentence for the operator.
  static runtime::Task<Result<std::unique_ptr<CertificateReloader>>> open(runtime::Environment env, Side side, Settings settings);
  ~CertificateReloader();

  // For each new connection.
  const ContextRef& context() const { return context_; }

  // Looks at the files until `stop`. Who never calls it keeps what there was.
  runtime::Task<void> watch(runtime::StopToken stop);
  // One look.
  runtime::Task<void> check();

  uint64_t reloads() const { return reloads_; }        // since the start
  uint64_t rejections() const { return rejections_; }  // changes that were of no use
  // Until the certificate that is shown ends, rounded down; negative afterwards. Nothing where none is shown.
  std::optional<int64_t> days_left() const;

 private:
  CertificateReloader(const runtime::Environment& env, Side side, Settings settings);
  runtime::Task<Result<Material>> read();
  runtime::Task<Result<void>> activate(bool is_new);
  runtime::Task<Result<ContextRef>> make(const Material* material);

  runtime::Environment env_;
  Side side_;
  Settings settings_;
  std::unique_ptr<Material> seen_;  // by the last look
  ContextRef context_;
  Bytes active_override_;      // Settings::instead, as it is in use; empty when it is not
  std::string unreadable_;     // why it cannot be read
  std::string warned_;         // why files could not be read, while that is so
  bool was_rejected_ = false;  // what seen_ has
  uint64_t reloads_ = 0;
  uint64_t rejections_ = 0;
};

}  // namespace weir::tls
