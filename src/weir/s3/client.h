// A client for one bucket of S3 or a compatible store. Each request is retried (http/request_retry.h), and rejected credentials
// are renewed once. Redirects are not followed.
//
// Owner: the caller. The services of the environment outlive it.
//
// Shard: runs on the environment's shard. Large bodies are hashed through Offload.
//
// Errors: those of response_error(), the credential provider and http::Client::send(), after the method and the URL of the
// object.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "weir/http/client.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"
#include "weir/s3/credential_providers.h"
#include "weir/s3/object_store.h"

namespace weir::s3 {

struct Address {
  http::Url url;
  std::string root;  // the path of the bucket: that of the endpoint, then "/BUCKET/" or "/"
  std::string bucket;
  std::string region;
};

inline constexpr char kDefaultRegion[] = "us-east-1";

// Amazon's certificates do not cover bucket names with dots.
inline bool prefers_path_style(std::string_view bucket, std::string_view endpoint) {
  return !endpoint.empty() || bucket.contains('.');
}

// `endpoint` is "http[s]://HOST[:PORT][/PATH]", or empty for Amazon S3 in `region`. Without `is_path_style` the bucket becomes
// part of the host name. Errors: kInvalidConfig.
Result<Address> bucket_address(std::string_view bucket, std::string_view region, std::string_view endpoint, bool is_path_style);

// The headers that request server-side encryption. `type` is empty or a value of Iceberg's s3.sse.type: none, s3, kms or
// dsse-kms. Errors: kInvalidConfig.
Result<std::vector<http::Field>> encryption_headers(std::string_view type, std::string_view kms_key_id);

enum class PutMode : uint8_t { kReplace, kIfAbsent };

class Client {
 public:
  static constexpr size_t kListedKeysMax = 1'000'000;

  // `http` is a client for `address.url`. `stop` cancels all requests, with kCancelled.
  Client(const runtime::Environment& env, Address address, std::unique_ptr<CredentialProvider> credentials,
         std::vector<http::Field> put_headers, std::unique_ptr<http::Client> http, runtime::StopToken stop);

  const Address& address() const { return address_; }
  // `stop` does not interrupt an attempt to connect.
  void set_connect_timeout(Duration timeout) { connect_timeout_ = timeout; }

  runtime::Task<Result<std::string>> get(std::string key);
  // Returns fewer than `bytes`, which is positive, only at the end of the object.
  runtime::Task<Result<std::string>> get_range(std::string key, int64_t offset, int64_t bytes);
  // kIfAbsent fails with kAlreadyExists, but only on a store that passes check_conditional_writes(). `body` must not be empty.
  // A retry that finds an object equal to `body` succeeds, so competing writers must have different bodies.
  runtime::Task<Result<void>> put(std::string key, std::string body, PutMode mode);
  // Succeeds if the object does not exist.
  runtime::Task<Result<void>> remove(std::string key);
  // The keys that begin with `prefix`, cut after the next '/'. Errors: kOutputTooLarge above kListedKeysMax;
  // kUnsupportedFeature if the bucket cannot be listed, like those of S3 Tables.
  runtime::Task<Result<std::vector<std::string>>> list(std::string prefix);

  // As in ObjectStore. A version is an ETag.
  runtime::Task<Result<SharedBytes>> read(std::string key, int64_t offset, int64_t bytes);
  runtime::Task<Result<VersionedObject>> get_versioned(std::string key);
  runtime::Task<Result<std::string>> replace(std::string key, std::string body, std::string version);
  runtime::Task<Result<void>> upload(std::string key, ObjectSource& source);

  // Verifies that the store refuses to overwrite the object `key`, which is created if necessary and left in place. Errors:
  // kUnsupportedFeature if it ignores If-None-Match.
  runtime::Task<Result<void>> check_conditional_writes(std::string key);

 private:
  class Upload;

  struct Call {
    std::string key;
    http::Request request;  // not signed
    int attempts = 0;
    int status = 0;  // of the last response
    Upload* upload = nullptr;
    SharedBytes* partial_content = nullptr;
    size_t response_bytes_max = http::kResponseBytesMax;
  };

  Call make_call(const char* method, std::string key, const std::vector<http::Field>& parameters = {}) const;
  Call make_put(std::string key, std::string body, PutMode mode) const;
  runtime::Task<Result<http::Response>> perform(Call& call);
  runtime::Task<Result<http::Response>> send_with_retries(Call& call);
  runtime::Task<Result<http::Response>> send_once(const Call& call, const Credentials& credentials);

  runtime::Environment env_;
  std::unique_ptr<http::Client> http_;
  Address address_;
  std::unique_ptr<CredentialProvider> credentials_;
  std::vector<http::Field> put_headers_;
  runtime::StopToken stop_;
  Duration connect_timeout_ = 10s;
  bool has_responded_ = false;
  int64_t clock_skew_ms_ = 0;  // the store's clock minus this node's, once the store has rejected a request for it
};

}  // namespace weir::s3
