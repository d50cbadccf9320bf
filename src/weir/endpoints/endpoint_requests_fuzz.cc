// Any bytes as a request to an endpoint: the query, the content type and a header, each on a line, and then the body.
// Property: no crash; a claim keeps its value; every value has the type of its parameter; no signature is accepted.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "weir/base/assert.h"
#include "weir/endpoints/arguments.h"
#include "weir/endpoints/signature.h"

namespace weir::endpoints {
namespace {

using columnar::TypeKind;
using sql::ParameterSource;

sql::Endpoint endpoint_with(ParameterSource source) {
  sql::Endpoint endpoint;
  endpoint.parameters.push_back({"me", {TypeKind::kBigint}, ParameterSource::kClaim, "sub"});
  const columnar::Type types[] = {{TypeKind::kText},     {TypeKind::kInteger},     {TypeKind::kNumeric},
                                  {TypeKind::kJsonb},    {TypeKind::kTimestamptz}, {TypeKind::kBytea},
                                  {TypeKind::kInterval}, {TypeKind::kUuid},        columnar::array_of(TypeKind::kText)};
  for (const columnar::Type& type : types) {
    const std::string name(1, static_cast<char>('a' + endpoint.parameters.size() - 1));
    const bool takes_body = type.kind == TypeKind::kBytea || type.kind == TypeKind::kJsonb;
    if (source != ParameterSource::kBody || takes_body)
      endpoint.parameters.push_back({name, type, source, name, columnar::Value{type, {}}});
  }
  return endpoint;
}

std::string take_line(std::string_view& input) {
  const std::string_view line = input.substr(0, input.find('\n'));
  input.remove_prefix(std::min(line.size() + 1, input.size()));
  return std::string(line);
}

void check_request(std::string_view input) {
  http::Request request{.method = "POST", .target = "/e?" + take_line(input), .fields = {}, .body = {}};
  request.fields.push_back({"Content-Type", take_line(input)});
  const std::string header = take_line(input);
  for (const char* const name : {"a", "X-Hub-Signature-256", "Stripe-Signature", "webhook-signature", "X-Slack-Signature"})
    request.fields.push_back({name, header});
  request.body = input;
  const codec::JsonValue claims = *codec::parse_json(R"({"sub":"7"})");
  for (const auto source :
       {ParameterSource::kRequest, ParameterSource::kField, ParameterSource::kHeader, ParameterSource::kBody}) {
    const sql::Endpoint endpoint = endpoint_with(source);
    const Result<std::vector<columnar::Value>> values = arguments_of(endpoint, request, &claims);
    WEIR_ASSERT(values ? columnar::text_of(values->front()) == "7" : !values.error().message().empty());
    for (size_t i = 0; values && i < values->size(); ++i) WEIR_ASSERT((*values)[i].type == endpoint.parameters[i].type, i);
  }
  using enum sql::WebhookSignature::Scheme;
  for (const auto scheme : {kGitHub, kStripe, kStandardWebhooks, kSlack, kHmacSha256})
    WEIR_ASSERT(!verify_signature({.scheme = scheme, .header = "a"}, "c2VjcmV0", request, 0));
}

}  // namespace
}  // namespace weir::endpoints

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  weir::endpoints::check_request({reinterpret_cast<const char*>(data), size});
  return 0;
}
