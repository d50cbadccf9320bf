#include "weir/auth/digest.h"

#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "weir/auth/md5.h"
#include "weir/auth/secret.h"
#include "weir/base/assert.h"

namespace weir::auth {
namespace {

const EVP_MD* method_of(Hash hash) {
  return hash == Hash::kSha256 ? EVP_sha256() : hash == Hash::kSha1 ? EVP_sha1() : EVP_sha512();
}
const unsigned char* raw(ByteView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }
unsigned char* raw(Bytes& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

}  // namespace

void Secret::wipe() noexcept {
  OPENSSL_cleanse(text_.data(), text_.size());
  text_.clear();
}

size_t digest_bytes(Hash hash) { return hash == Hash::kSha256 ? 32 : hash == Hash::kSha1 ? 20 : 64; }

Bytes digest(Hash hash, ByteView bytes) {
  Bytes result(digest_bytes(hash));
  unsigned int size = 0;
  const int done = EVP_Digest(bytes.data(), bytes.size(), raw(result), &size, method_of(hash), nullptr);
  WEIR_ASSERT(done == 1 && size == result.size(), done, size);
  return result;
}

std::string md5_hex(std::string_view bytes) {
  Md5 md5;
  if (!md5.add(as_bytes(bytes))) return "";
  return fmt::format("{:02x}", fmt::join(md5.finish(), ""));
}

Md5::Md5() : context_(EVP_MD_CTX_new()), is_available_(context_ != nullptr && EVP_DigestInit(context_, EVP_md5()) == 1) {}

Md5::~Md5() { EVP_MD_CTX_free(context_); }

bool Md5::add(ByteView bytes) { return is_available_ && EVP_DigestUpdate(context_, bytes.data(), bytes.size()) == 1; }

Bytes Md5::finish() {
  Bytes result(16);
  const int done = EVP_DigestFinal(context_, raw(result), nullptr);
  WEIR_ASSERT(done == 1, done);
  return result;
}

Bytes hmac(Hash hash, ByteView key, ByteView message) {
  Bytes result(digest_bytes(hash));
  unsigned int size = 0;
  const void* const done =
      HMAC(method_of(hash), key.data(), static_cast<int>(key.size()), raw(message), message.size(), raw(result), &size);
  WEIR_ASSERT(done != nullptr && size == result.size(), size);
  return result;
}

Bytes salted_password(Hash hash, std::string_view password, ByteView salt, int32_t iterations) {
  WEIR_ASSERT(iterations > 0, iterations);
  Bytes result(digest_bytes(hash));
  const int done = PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), raw(salt), static_cast<int>(salt.size()),
                                     iterations, method_of(hash), static_cast<int>(result.size()), raw(result));
  WEIR_ASSERT(done == 1, done);
  return result;
}

bool constant_time_equal(ByteView a, ByteView b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

}  // namespace weir::auth
