// tests/connectors/test_lake_s3.py compares the signatures with botocore's, and tests/connectors/test_lake_minio.py uses a real
// store.
#include <gtest/gtest.h>

#include <string>
#include <tuple>
#include <vector>

#include "weir/s3/client.h"
#include "weir/s3/response.h"

namespace weir::s3 {
namespace {

// Property: the host and the path follow the endpoint, the region and the style. Fails if a request would go to another server,
// or an invalid name became part of a host name.
TEST(S3, addresses) {
  const auto text = [](const char* bucket, const char* region, const char* endpoint, bool is_path_style) -> std::string {
    const Result<Address> address = bucket_address(bucket, region, endpoint, is_path_style);
    return address ? address->url.server.text() + ' ' + address->url.authority + address->root : "invalid";
  };
  EXPECT_EQ(text("b", "eu-west-1", "", false), "b.s3.eu-west-1.amazonaws.com:443 b.s3.eu-west-1.amazonaws.com/");
  EXPECT_EQ(text("b.c", "cn-north-1", "", true), "s3.cn-north-1.amazonaws.com.cn:443 s3.cn-north-1.amazonaws.com.cn/b.c/");
  EXPECT_EQ(text("b", "r", "http://store:9000/", false), "b.store:9000 b.store:9000/");
  EXPECT_EQ(text("b", "r", "http://[::1]", true), "[::1]:80 [::1]/b/");
  EXPECT_EQ(text("b", "r", "http://store/s%203/", true), "store:80 store/s 3/b/");
  EXPECT_EQ(text("b", "r", "http://store/s3", false), "b.store:80 b.store/s3/");
  for (const char* endpoint :
       {"store", "ftp://store", "http://", "http://:1", "http://u@store", "http://store/?b", "http://store:x"})
    EXPECT_EQ(text("b", "r", endpoint, true), "invalid") << endpoint;
  EXPECT_EQ(text("b#", "r", "", false), "invalid");
  EXPECT_EQ(text("b", "r.example/", "", false), "invalid");
}

// Property: errors are classified by status and code, and quote only the code and the message. Fails if a permanent error were
// retried, a missing bucket looked like an empty table, or the session token appeared in a message.
TEST(S3, errors) {
  const std::tuple<int, std::string, ErrorCode> cases[] = {
      {404, "NoSuchKey", ErrorCode::kNotFound},
      {404, "NoSuchBucket", ErrorCode::kInvalidConfig},
      {412, "PreconditionFailed", ErrorCode::kAlreadyExists},
      {409, "ConditionalRequestConflict", ErrorCode::kUnavailable},
      {503, "SlowDown", ErrorCode::kUnavailable},
      {400, "RequestTimeout", ErrorCode::kUnavailable},
      {400, "KMS.ThrottlingException", ErrorCode::kUnavailable},
      {400, "ExpiredToken", ErrorCode::kUnavailable},
      {403, "SignatureDoesNotMatch", ErrorCode::kPermissionDenied},
      {501, "NotImplemented", ErrorCode::kInvalidConfig},
      {507, "XMinioStorageFull", ErrorCode::kNoSpace},
  };
  for (const auto& [status, code, expected] : cases) {
    http::Response response;
    response.status = status;
    response.body =
        "<Error><Code>" + code + "</Code><Message>a &lt; b</Message><CanonicalRequest>token</CanonicalRequest></Error>";
    const Error error = response_error(response);
    EXPECT_EQ(error.code(), expected) << code;
    EXPECT_EQ(error.message(), "HTTP status " + std::to_string(status) + " (" + code + "): a < b");
  }
}

// Property: a listing yields decoded keys and prefixes, and is complete or rejected. Fails if another page were taken for an
// empty listing, which would hide an existing table.
TEST(S3, listings) {
  const Result<ListingPage> page = parse_listing(
      "<ListBucketResult xmlns=\"x\"><Prefix>p/</Prefix><IsTruncated>true</IsTruncated><EncodingType>url</EncodingType>"
      "<NextContinuationToken>a&amp;b</NextContinuationToken><Contents><Key>p/a+b%2B</Key></Contents>"
      "<CommonPrefixes><Prefix>p/d/</Prefix></CommonPrefixes></ListBucketResult>");
  ASSERT_TRUE(page.has_value());
  EXPECT_EQ(page->keys, (std::vector<std::string>{"p/a b+", "p/d/"}));
  EXPECT_EQ(page->continuation_token, "a&b");
  for (const char* xml :
       {"", "<html></html>", "<ListBucketResult>", "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"})
    EXPECT_FALSE(parse_listing(xml).has_value()) << xml;
}

// Property: an expiration is read in any zone, or rejected. Fails if credentials were renewed too late.
TEST(S3, expirations) {
  const auto expires = [](const std::string& time) {
    const auto parsed = parse_json_credentials(R"({"AccessKeyId": "a", "SecretAccessKey": "s", "Expiration": ")" + time + "\"}");
    return parsed ? parsed->expires : -1;
  };
  for (const char* time : {"2024-01-01T00:00:01Z", "2024-01-01T00:00:01.999Z", "2023-12-31T22:30:01-01:30"})
    EXPECT_EQ(expires(time), 1'704'067'201'000) << time;
  for (const char* time : {"2024-01-01", "2024-01-01T00:00:01", "2024-02-30T00:00:01Z", "2024-01-01T00:00:01+1"})
    EXPECT_EQ(expires(time), -1) << time;
  EXPECT_FALSE(parse_sts_credentials("<html></html>").has_value());
}

}  // namespace
}  // namespace weir::s3
