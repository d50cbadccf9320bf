// MD5, only for PostgreSQL's legacy password authentication and S3's Content-MD5. It is implemented in digest.cc.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/bytes.h"

struct evp_md_ctx_st;

namespace weir::auth {

// Returns 32 lowercase hexadecimal digits, or "" if OpenSSL does not provide MD5 (FIPS mode).
std::string md5_hex(std::string_view bytes);

class Md5 {
 public:
  Md5();
  ~Md5();
  Md5(const Md5&) = delete;
  Md5& operator=(const Md5&) = delete;

  // Returns false if OpenSSL does not provide MD5.
  bool add(ByteView bytes);
  // Requires that add() has succeeded.
  Bytes finish();

 private:
  evp_md_ctx_st* context_;
  bool is_available_;
};

}  // namespace weir::auth
