// Valid and invalid keystores and options, as they occur in practice.
#include <openssl/pem.h>

#include "weir/base/text_file.h"
#include "weir/tls/fixture_test.h"
#include "weir/tls/keytool_vectors_test.h"
#include "weir/tls/material.h"
#include "weir/tls/options.h"
#include "weir/tls/pem.h"

namespace weir::tls {
namespace {

using runtime::SimWorld;
using testing::AllOf;
using testing::HasSubstr;

constexpr TimestampMs kNow = 1'000 * kTestDayMs;

// The startup error of a server with these options and files, or empty if it starts.
std::string start_with(const std::map<std::string, std::string, std::less<>>& options,
                       std::map<std::string, std::string> files = {}) {
  const Result<Settings> settings = settings_of(options);
  if (!settings) return settings.error().message();
  SimWorld world(1);
  runtime::SimNode& node = world.add_node("localhost");
  return world.run(
      node,
      [](runtime::Environment env, Settings settings, std::map<std::string, std::string> files) -> runtime::Task<std::string> {
        for (const auto& [path, content] : files)
          (void)co_await runtime::write_file_atomically(env.disk, path, to_bytes(content));
        const auto reloader = co_await CertificateReloader::open(env, Side::kServer, settings);
        co_return reloader ? "" : reloader.error().message();
      }(node.environment(), *settings, std::move(files)));
}

std::string start_with_file(const std::string& content) {
  return start_with({{"ssl.keystore.location", "/node.pem"}}, {{"/node.pem", content}});
}

std::string encrypted_pem(EVP_PKEY* key, const std::string& password) {
  const BioPtr out(BIO_new(BIO_s_mem()));
  EXPECT_EQ(PEM_write_bio_PKCS8PrivateKey(out.get(), key, EVP_aes_256_cbc(), password.data(), static_cast<int>(password.size()),
                                          nullptr, nullptr),
            1);
  char* text = nullptr;
  const long size = BIO_get_mem_data(out.get(), &text);
  return {text, static_cast<size_t>(size)};
}

std::string pkcs12_of(const Issued& issued, const std::string& password) {
  const Pkcs12Ptr store(
      PKCS12_create(password.c_str(), "node", issued.key.get(), issued.certificate.get(), nullptr, 0, 0, 0, 0, 0));
  EXPECT_NE(store, nullptr);
  std::string der(static_cast<size_t>(i2d_PKCS12(store.get(), nullptr)), '\0');
  auto* at = reinterpret_cast<unsigned char*>(der.data());
  i2d_PKCS12(store.get(), &at);
  return der;
}

std::string replaced(std::string text, std::string_view from, std::string_view to) {
  for (size_t at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size()))
    text.replace(at, from.size(), to);
  return text;
}

struct TestFiles {
  TestCa ca;
  Issued node = ca.sign({.common_name = "node", .names = {"localhost"}, .not_before = 0, .not_after = TestCa::kFarMs});
  std::string key = key_pem(node.key.get());
  std::string certificate = certificate_pem(node.certificate.get());
};

// Property: the key and chain are found in all common layouts: one file in any order, two files, CRLF line endings, a byte order
// mark, text between blocks, a single line as in a .properties file, and literal \n. Fails if they are passed to OpenSSL
// unchanged.
TEST(TlsSettings, accepts_common_pem_layouts) {
  const TestFiles files;
  const std::string all = files.key + files.certificate + files.ca.pem();
  EXPECT_EQ(start_with_file(all), "");
  EXPECT_EQ(start_with_file(files.ca.pem() + files.certificate + files.key), "");
  EXPECT_EQ(start_with_file("\xef\xbb\xbf" + replaced(all, "\n", "\r\n")), "");
  EXPECT_EQ(start_with_file("Bag Attributes\n    friendlyName: node\n" + all), "");
  for (const std::string_view line_end : {" ", "\\n", "\n"}) {
    EXPECT_EQ(start_with({{"ssl.keystore.type", "PEM"},
                          {"ssl.keystore.key", replaced(files.key, "\n", line_end)},
                          {"ssl.keystore.certificate.chain", replaced(files.certificate + files.ca.pem(), "\n", line_end)}}),
              "");
  }
}

// Property: encrypted keys and PKCS12 files open with their password, and the error names a missing one. Fails if a wrong
// password is reported as a corrupt file.
TEST(TlsSettings, passwords) {
  const TestFiles files;
  const std::map<std::string, std::string> pem = {
      {"/node.pem", encrypted_pem(files.node.key.get(), "secret") + files.certificate}};
  std::map<std::string, std::string, std::less<>> options = {{"ssl.keystore.location", "/node.pem"}};
  EXPECT_EQ(start_with(options, pem), "the private key in /node.pem is encrypted; set ssl.key.password");
  options["ssl.key.password"] = "wrong";
  EXPECT_EQ(start_with(options, pem), "incorrect password for the private key in /node.pem; check ssl.key.password");
  options["ssl.key.password"] = "secret";
  EXPECT_EQ(start_with(options, pem), "");

  const std::map<std::string, std::string> store = {{"/node.p12", pkcs12_of(files.node, "secret")}};
  options = {{"ssl.keystore.location", "/node.p12"}};
  EXPECT_EQ(start_with(options, store), "/node.p12 requires a password; set ssl.keystore.password");
  options["ssl.keystore.password"] = "wrong";
  EXPECT_EQ(start_with(options, store), "incorrect password for /node.p12; check ssl.keystore.password");
  options["ssl.keystore.password"] = "secret";
  EXPECT_EQ(start_with(options, store), "");
}

std::string from_base64(std::string_view text) {
  std::string bytes(text.size(), '\0');
  const int size = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                                   reinterpret_cast<const unsigned char*>(text.data()), static_cast<int>(text.size()));
  const auto padding = std::count(text.end() - 2, text.end(), '=');
  bytes.resize(static_cast<size_t>(size - padding));
  return bytes;
}

// Property: stores written by Java's keytool are read whatever their configured type. The error for Java 8's encryption includes
// the conversion command. Fails if certificates without a key, as in a truststore, are skipped.
TEST(TlsSettings, reads_keytool_stores) {
  std::map<std::string, std::string, std::less<>> options = {
      {"ssl.keystore.type", "JKS"},           {"ssl.keystore.location", "/node.p12"}, {"ssl.keystore.password", "secret"},
      {"ssl.truststore.location", "/ca.p12"}, {"ssl.truststore.password", "secret"},  {"ssl.client.auth", "required"}};
  std::map<std::string, std::string> files = {{"/node.p12", from_base64(kKeytoolKeystore)},
                                              {"/ca.p12", from_base64(kKeytoolTruststore)}};
  EXPECT_EQ(start_with(options, files), "");
  options["ssl.truststore.password"] = "wrong";
  EXPECT_EQ(start_with(options, files), "incorrect password for /ca.p12; check ssl.truststore.password");
  files["/node.p12"] = from_base64(kKeytoolOldKeystore);
  EXPECT_THAT(start_with(options, files),
              AllOf(HasSubstr("/node.p12 uses an obsolete encryption algorithm"), HasSubstr("keytool")));
}

// Property: every invalid file causes an error that names the file and the fix. Fails if the error is OpenSSL's or is empty, or
// if the server starts.
TEST(TlsSettings, invalid_files_are_explained) {
  const TestFiles files;
  const TestFiles others;
  EXPECT_EQ(start_with({}), "TLS requires a certificate and its private key; set ssl.keystore.location to a PEM or PKCS12 file");
  EXPECT_EQ(start_with({{"ssl.keystore.location", "/gone.pem"}}), "/gone.pem does not exist; check ssl.keystore.location");
  EXPECT_EQ(start_with_file(""), "/node.pem is empty");
  EXPECT_THAT(start_with_file("certificate"), HasSubstr("/node.pem contains no complete PEM block"));
  EXPECT_EQ(start_with_file(files.certificate), "/node.pem contains no private key; add the certificate's private key");
  EXPECT_EQ(start_with_file(files.key), "/node.pem contains no certificate; add the certificate and its chain");
  EXPECT_THAT(start_with_file(others.key + files.certificate),
              HasSubstr("key in /node.pem does not match the certificate in /node.pem"));
  EXPECT_THAT(start_with_file(files.key + files.certificate + others.ca.pem()),
              HasSubstr("none of the other certificates in /node.pem signed the leaf certificate"));
  EXPECT_THAT(start_with_file(replaced(files.key + files.certificate, "MII", "MIJ")),
              AllOf(HasSubstr("/node.pem"), HasSubstr("corrupt")));
  EXPECT_EQ(start_with_file("\xfe\xed\xfe\xed and more"),
            "/node.pem is a JKS or JCEKS keystore, which is not supported; convert it: keytool -importkeystore -srckeystore "
            "/node.pem -destkeystore /node.pem.p12 "
            "-deststoretype PKCS12");
  EXPECT_THAT(start_with_file(std::string(kStoreBytesMax + 1, 'x')),
              HasSubstr("cannot read /node.pem (from ssl.keystore.location)"));
  EXPECT_EQ(start_with_file(files.ca.identity({.common_name = "old", .not_before = 0, .not_after = kNow})),
            "the certificate in /node.pem expired on 1972-09-27; renew it");
  EXPECT_THAT(start_with_file(
                  files.ca.identity({.common_name = "new", .not_before = 99 * 365 * kTestDayMs, .not_after = TestCa::kFarMs})),
              HasSubstr("the certificate in /node.pem is not valid before 2068-"));
}

// Property: options that weaken or change TLS are applied as written or rejected by name. Fails if an invalid value selects a
// default.
TEST(TlsSettings, options_are_applied_or_rejected) {
  const Result<Settings> settings = settings_of({{"ssl.client.auth", "required"},
                                                 {"ssl.endpoint.identification.algorithm", ""},
                                                 {"ssl.enabled.protocols", "TLSv1.1,TLSv1.2"},
                                                 {"ssl.truststore.location", "/trusted.jks"}});
  ASSERT_TRUE(settings);
  EXPECT_EQ(settings->client_certificate, ClientCertificate::kRequired);
  EXPECT_FALSE(settings->verifies_name);
  EXPECT_EQ(settings->max_version, Version::k12);
  EXPECT_EQ(settings->trusted.file, "/trusted.jks");
  EXPECT_TRUE(settings_of({})->verifies_name);
  EXPECT_EQ(settings_of({{"ssl.client.auth", "yes"}}).error().message(),
            "invalid value \"yes\" for ssl.client.auth; supported values: none, requested, required");
  EXPECT_FALSE(settings_of({{"ssl.enabled.protocols", "TLSv1.1"}}));
  EXPECT_FALSE(settings_of({{"ssl.endpoint.identification.algorithm", "htps"}}));
  EXPECT_FALSE(settings_of({{"ssl.keystore.type", "BCFKS"}}));
}

// Property: cipher suites are accepted by their Java and OpenSSL names, and an unknown one is reported. Fails if a list that
// OpenSSL knows only in part is accepted.
TEST(TlsSettings, cipher_names) {
  const TestFiles files;
  const auto with = [&](const std::string& names) {
    return start_with({{"ssl.keystore.location", "/node.pem"}, {"ssl.cipher.suites", names}},
                      {{"/node.pem", files.key + files.certificate}});
  };
  EXPECT_EQ(with("TLS_AES_256_GCM_SHA384,TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"), "");
  EXPECT_EQ(with("TLS_AES_256_GCM_SHA384"), "");
  EXPECT_EQ(with("ECDHE-ECDSA-AES256-GCM-SHA384"), "");
  EXPECT_THAT(with("TLS_ECDHE_ECDSA_WITH_NOTHING"), HasSubstr("unknown cipher suite TLS_ECDHE_ECDSA_WITH_NOTHING"));
  EXPECT_THAT(with("ECDHE-ECDSA-AES256-GCM-SHA384,SECRET-SAUCE"), HasSubstr("unknown cipher suite SECRET-SAUCE"));
  EXPECT_THAT(with("TLS_AES_257_GCM_SHA384"), HasSubstr("unknown cipher suite TLS_AES_257_GCM_SHA384"));
}

}  // namespace
}  // namespace weir::tls
