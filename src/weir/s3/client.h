// A client for one bucket of S3 or a compatible store. A PUT or DELETE is sent once: the caller retries.
// Redirects are not followed, and credentials are never looked up.
//
// Owner: the caller. The services of the environment outlive it.
//
// Shard: runs on the environment's shard. Large bodies are hashed through Offload.
//
// Errors: those of response_error() and http::Client::send(), after the method and the URL of the object.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "weir/http/client.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"
#include "weir/s3/signature.h"

namespace weir::s3 {

struct Address {
  http::Url url;
  std::string root;  // the path of the bucket: "/BUCKET/" or "/"
  std::string bucket;
  std::string region;
};

// `endpoint` is "http[s]://HOST[:PORT]", or empty for Amazon S3 in `region`. Without `is_path_style` the bucket becomes part of
// the host name. Errors: kInvalidConfig.
Result<Address> bucket_address(std::string_view bucket, std::string_view region, std::string_view endpoint, bool is_path_style);

enum class PutMode : uint8_t { kReplace, kIfAbsent };

class Client {
 public:
  static constexpr size_t kListedKeysMax = 1'000'000;

  // `http` is a client for `address.url`. `stop` cancels all requests, with kCancelled. Errors: kInvalidConfig for a credential
  // that cannot be sent in a header.
  static Result<std::unique_ptr<Client>> open(const runtime::Environment& env, Address address, Credentials credentials,
                                              std::unique_ptr<http::Client> http, runtime::StopToken stop);

  const Address& address() const { return address_; }

  runtime::Task<Result<std::string>> get(std::string key);
  // kIfAbsent fails with kAlreadyExists, but only on a store that passes check_conditional_writes(). `body` must not be empty.
  runtime::Task<Result<void>> put(std::string key, std::string body, PutMode mode);
  // Succeeds if the object does not exist.
  runtime::Task<Result<void>> remove(std::string key);
  // The keys that begin with `prefix`, cut after the next '/'. Errors: kOutputTooLarge above kListedKeysMax.
  runtime::Task<Result<std::vector<std::string>>> list(std::string prefix);

  // Verifies that the store refuses to overwrite the object `key`, which is created if necessary and left in place. Errors:
  // kUnsupportedFeature if it ignores If-None-Match.
  runtime::Task<Result<void>> check_conditional_writes(std::string key);

 private:
  Client(const runtime::Environment& env, Address address, Credentials credentials, std::unique_ptr<http::Client> http,
         runtime::StopToken stop);
  // Returns the body of the response. The target of `request` is set from `key` and `parameters`.
  runtime::Task<Result<std::string>> call(http::Request request, std::string key, std::vector<http::Field> parameters = {});
  runtime::Task<Result<std::string>> send(http::Request request);

  runtime::Environment env_;
  std::unique_ptr<http::Client> http_;
  Address address_;
  Credentials credentials_;
  runtime::StopToken stop_;
};

}  // namespace weir::s3
