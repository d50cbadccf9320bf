// Obtains temporary AWS credentials for the identity of this machine. The variables are those of AWS's SDKs
// (docs/lake-access.md).
//
// Errors: kPermissionDenied if STS denies the role; otherwise kUnavailable, because tokens and agents are replaced while a
// process runs.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "weir/http/client.h"
#include "weir/s3/renewable.h"
#include "weir/s3/signature.h"

namespace weir::s3 {

using CredentialProvider = Renewable<Credentials>;

enum class ProviderKind : uint8_t { kWebIdentity, kContainer, kInstance };

// `name` is web_identity, container or instance.
std::optional<ProviderKind> provider_kind(std::string_view name);

// Through a proxy, a link-local address would return the identity of the proxy's machine.
inline bool may_use_proxy(ProviderKind kind) { return kind == ProviderKind::kWebIdentity; }

struct ProviderSettings {
  ProviderKind kind = ProviderKind::kWebIdentity;
  http::Url url;
  std::string ca_file;
  std::string token_file;  // read for each request
  auth::Secret token;      // used if there is no file
  std::string role;
  std::string session_name;
};

using VariableReader = std::optional<std::string> (*)(const std::string& name);

// Performs no I/O. Errors: kInvalidConfig.
Result<ProviderSettings> provider_settings(ProviderKind kind, VariableReader variables);

// `http` is a client for `settings.url`.
std::unique_ptr<CredentialProvider> make_credential_provider(const runtime::Environment& env, ProviderSettings settings,
                                                             std::unique_ptr<http::Client> http, runtime::StopToken stop);

}  // namespace weir::s3
