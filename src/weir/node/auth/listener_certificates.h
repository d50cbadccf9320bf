// Applies the dynamic listener.name.NAME.ssl.* options to listeners and to the connections to other nodes.
//
// The options in effect are also kept in a file, because a starting node needs its certificates before it can read the metadata.
//
// Owner: Encryption.
//
// Shard: the broker shard.
//
// Invariants: options that cannot be applied leave the previous certificates in use.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/metadata/image.h"
#include "weir/node/options.h"
#include "weir/runtime/environment.h"
#include "weir/tls/certificate_reloader.h"

namespace weir::node {

class ListenerCertificates {
 public:
  static constexpr uint64_t kSavedBytesMax = 16 << 20;

  ListenerCertificates(runtime::Environment environment, const NodeOptions& options)
      : environment_(environment), options_(options) {}

  // Reads the options that the previous run had in effect. Call it first.
  runtime::Task<void> load();
  // Returns `configured` with the listener's saved options, or unchanged if those are not usable.
  runtime::Task<tls::Settings> initial_settings(std::string listener, tls::Side side, tls::Settings configured);
  // Adds a reloader that was opened with initial_settings(). It must outlive this object's calls.
  void add(std::string_view listener, tls::Side side, tls::Settings configured, tls::CertificateReloader& reloader);

  // Checks the options of `listener` in `proposed`, a broker's dynamic configuration. Errors: kInvalidRequest.
  runtime::Task<Result<void>> validate(std::string listener, metadata::ConfigMap proposed);
  // Applies a committed configuration, and logs what cannot be applied. Calls must not overlap.
  runtime::Task<void> apply(metadata::ConfigMap committed);

 private:
  using Overrides = std::map<std::string, std::string, std::less<>>;  // by option name, without the prefix
  struct Target {
    std::string listener;  // in lowercase
    tls::Side side;
    tls::Settings configured;  // from the configuration file
    tls::CertificateReloader* reloader;
    Overrides applied;
  };

  static Overrides overrides_of(const metadata::ConfigMap& config, std::string_view listener);
  tls::RotationRules rules_for(std::string_view listener) const;
  std::string saved_file() const;
  runtime::Task<void> save();

  runtime::Environment environment_;
  const NodeOptions& options_;
  metadata::ConfigMap saved_;  // the contents of saved_file()
  Overrides initial_;          // what the last call of initial_settings() applied
  std::vector<Target> targets_;
};

}  // namespace weir::node
