#include "weir/sql/binder/options/bind_options.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/sql/binder/statement/dataflow_plan.h"
#include "weir/sql/statement_options.h"
#include "weir/streams/secret_reference.h"

namespace weir::sql {
namespace {

constexpr std::string_view kEndpointOptions[] = {"access",    "max_rows", "timeout",          "rate_limit", "burst",
                                                 "signature", "secret",   "signature_header", "tolerance"};
// By WebhookSignature::Scheme.
constexpr std::string_view kSignatureSchemes[] = {"github", "stripe", "standard_webhooks", "slack", "hmac_sha256"};
constexpr uint64_t kEndpointRowsMax = 100'000;
constexpr uint64_t kEndpointRateMax = 1'000'000'000;
constexpr uint64_t kBurstSeconds = 5;
constexpr int64_t kEndpointTimeoutUsMax = 300'000'000;

std::unexpected<Error> invalid_endpoint_option(const SourceText& text, const Option& option, std::string_view hint) {
  return text.error_at(option.value.at, SqlState::kInvalidParameterValue,
                       fmt::format("invalid value for option \"{}\"", option.name.text), hint);
}

Result<void> bind_endpoint_count(const SourceText& text, const Option* option, uint64_t max, uint64_t& count) {
  if (option == nullptr) return {};
  const std::optional<uint64_t> number = parse_integer<uint64_t>(option->value.text, {.min = 1, .max = max});
  if (!number) return invalid_endpoint_option(text, *option, fmt::format("expected an integer from 1 to {}", max));
  count = *number;
  return {};
}

Result<void> bind_endpoint_limits(const SourceText& text, const std::vector<Option>& options, Endpoint& endpoint) {
  WEIR_CHECK(bind_endpoint_count(text, find_option(options, "max_rows"), kEndpointRowsMax, endpoint.rows_max));
  WEIR_CHECK(bind_endpoint_count(text, find_option(options, "rate_limit"), kEndpointRateMax, endpoint.requests_per_second));
  endpoint.burst = kBurstSeconds * endpoint.requests_per_second;
  WEIR_CHECK(bind_endpoint_count(text, find_option(options, "burst"), kEndpointRateMax, endpoint.burst));
  if (const Option* const timeout = find_option(options, "timeout")) {
    WEIR_TRY(endpoint.timeout_us, bind_duration_text(text, timeout->value, false));
    if (endpoint.timeout_us > kEndpointTimeoutUsMax) return invalid_endpoint_option(text, *timeout, "expected at most 5 minutes");
  }
  return {};
}

Result<WebhookSignature> bind_webhook_signature(const SourceText& text, const std::vector<Option>& options, const Option& named) {
  using Scheme = WebhookSignature::Scheme;
  const auto* const scheme = std::ranges::find(kSignatureSchemes, named.value.text);
  if (scheme == std::end(kSignatureSchemes))
    return invalid_endpoint_option(text, named, fmt::format("expected {}", fmt::join(kSignatureSchemes, ", ")));
  WebhookSignature signature{.scheme = static_cast<Scheme>(scheme - std::begin(kSignatureSchemes))};
  const Option* const secret = find_option(options, "secret");
  if (secret == nullptr || !streams::parse_secret_reference(secret->value.text))
    return text.error_at(secret == nullptr ? named.name.at : secret->name.at, SqlState::kInvalidParameterValue,
                         "a signature requires a reference to its secret",
                         "use secret = '${file:/path/to/secret}' or secret = '${env:NAME}'");
  signature.secret = secret->value.text;
  const Option* const header = find_option(options, "signature_header");
  if ((header != nullptr) != (signature.scheme == Scheme::kHmacSha256))
    return invalid_endpoint_option(text, named, "signature = 'hmac_sha256' requires signature_header, and the others have none");
  if (header != nullptr) signature.header = header->value.text;
  if (const Option* const tolerance = find_option(options, "tolerance")) {
    if (signature.scheme == Scheme::kGitHub || signature.scheme == Scheme::kHmacSha256)
      return invalid_endpoint_option(text, *tolerance, "this scheme signs no time; ignore repeated requests with ON CONFLICT");
    WEIR_TRY(signature.tolerance_us, bind_duration_text(text, tolerance->value, false));
  }
  return signature;
}

Result<void> bind_endpoint_access(const SourceText& text, const std::vector<Option>& options, Endpoint& endpoint) {
  const Option* const access = find_option(options, "access");
  const Option* const signature = find_option(options, "signature");
  if (access != nullptr && access->value.text != "token" && access->value.text != "public")
    return invalid_endpoint_option(text, *access, "expected 'token' or 'public'");
  if (access != nullptr && access->value.text == "public") endpoint.access = Endpoint::Access::kPublic;
  for (const std::string_view name : {"secret", "signature_header", "tolerance"}) {
    const Option* const option = find_option(options, name);
    if (option != nullptr && signature == nullptr)
      return text.error_at(option->name.at, SqlState::kInvalidParameterValue,
                           fmt::format("option \"{}\" requires the option \"signature\"", name));
  }
  if (signature != nullptr) {
    if (!endpoint.is_insert) return invalid_endpoint_option(text, *signature, "only an INSERT endpoint can verify signatures");
    if (access != nullptr) return invalid_endpoint_option(text, *access, "remove it: the signature decides who has access");
    endpoint.access = Endpoint::Access::kSignature;
    WEIR_TRY(endpoint.signature, bind_webhook_signature(text, options, *signature));
  }
  if (endpoint.access != Endpoint::Access::kToken &&
      std::ranges::count(endpoint.parameters, ParameterSource::kClaim, &Endpoint::Parameter::source) > 0)
    return invalid_endpoint_option(text, access != nullptr ? *access : *signature, "a parameter FROM CLAIM requires a token");
  return {};
}

}  // namespace

Result<void> bind_endpoint_options(const SourceText& text, const std::vector<Option>& options, Endpoint& endpoint) {
  for (const Option& option : options) {
    const Identifier& name = option.name;
    if (!std::ranges::contains(kEndpointOptions, name.text))
      return text.error_at(name.at, SqlState::kInvalidParameterValue, fmt::format("endpoints have no option \"{}\"", name.text),
                           fmt::format("the options are {}", fmt::join(kEndpointOptions, ", ")));
    if (find_option(options, name.text) != &option)
      return text.error_at(name.at, SqlState::kSyntaxError, fmt::format("option \"{}\" specified more than once", name.text));
  }
  WEIR_CHECK(bind_endpoint_limits(text, options, endpoint));
  return bind_endpoint_access(text, options, endpoint);
}

}  // namespace weir::sql
