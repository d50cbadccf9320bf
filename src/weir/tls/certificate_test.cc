// Subject names in Java's format. The vectors are the results of X500Principal.getName() in Java 17.
#include "weir/tls/certificate.h"

#include "weir/tls/fixture_test.h"
#include "weir/tls/principal_mapper.h"

namespace weir::tls {
namespace {

struct NameVector {
  std::string_view der;  // of the name, in hexadecimal
  std::string_view java;
};
constexpr NameVector kNameVectors[] = {
    {"304d310b300906035504061302444531133011060355040a0c0a41636d652c20496e632e3119300a060355040b0c034f7073300b060355040b0c0444617"
     "461310e300c06035504030c056361726f6c",
     "CN=carol,OU=Ops+OU=Data,O=Acme\\, Inc.,C=DE"},
    {"3000", ""},
    {"301c311a301806035504030c11613d6223632b643c653e663b6722685c69", "CN=a\\=b\\#c\\+d\\<e\\>f\\;g\\\"h\\\\i"},
    {"3011310f300d06035504030c06237374617274", "CN=\\#start"},
    {"30163114301206035504030c0b202074776f2020696e2020", "CN=\\ \\ two  in\\ \\ "},
    {"30133111300f06035504030c080d0a207461620920", "CN=\\\x0d\x0a tab\x09\\ "},
    {"300c310a300806035504030c0120", "CN=\\ "},
    {"300b3109300706035504030c00", "CN="},
    {"301e311c301a06035504030c134ac3bc7267656e20e4b8ade6968720f09f9880",
     "CN=J\xc3\xbcrgen \xe4\xb8\xad\xe6\x96\x87 \xf0\x9f\x98\x80"},
    {"3011310f300d06035504030c066e756c00696e", "CN=nul\\00in"},
    {"306c31143012060a0992268993f22c6401191604636f727031153013060a0992268993f22c64011916056b61666b6131123010060a0992268993f22c640"
     "1010c027531310c300a06035504070c03556c6d310b300906035504080c024257310e300c06035504090c055765672031",
     "STREET=Weg 1,ST=BW,L=Ulm,UID=u1,DC=kafka,DC=corp"},
    {"304a310b30090603550405130234323114301206092a864886f70d01090116056140622e63310b3009060355040c0c024472310c300a06035504040c034"
     "46f65310a30080603550403130178",
     "CN=x,2.5.4.4=#0c03446f65,2.5.4.12=#0c024472,1.2.840.113549.1.9.1=#16056140622e63,2.5.4.5=#13023432"},
    {"300e310c300a060355040314034afc72", "CN=J\xef\xbf\xbdr"},
    {"3011310f300d06035504031e06004a00fc0072", "CN=\\00J\\00\xef\xbf\xbd\\00r"},
    {"300e310c300a06035504031203313233", "CN=#1203313233"},
    {"300e310c300a06035504030303000102", "CN=#0303000102"},
    {"3021311f300806035504030c017a3009060355040613024445300806035504030c0161", "CN=z+C=DE+CN=a"},
    {"30819031818d30818a06035504030c818278787878787878787878787878787878787878787878787878787878787878787878787878787878787878787"
     "878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878"
     "787878787878787878787878787878787878787878787878",
     "CN="
     "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"
     "xxxxxxx"},
    {"30819031818d30818a060355040513818279797979797979797979797979797979797979797979797979797979797979797979797979797979797979797"
     "979797979797979797979797979797979797979797979797979797979797979797979797979797979797979797979797979797979797979797979797979"
     "797979797979797979797979797979797979797979797979",
     "2.5.4.5=#"
     "138182797979797979797979797979797979797979797979797979797979797979797979797979797979797979797979797979797979797979797979797"
     "979797979797979797979797979797979797979797979797979797979797979797979797979797979797979797979797979797979797979797979797979"
     "79797979797979797979"},
    {"3011310f300d06035504030c06c2a06e62c2a0", "CN=\xc2\xa0nb\xc2\xa0"},
};

std::string from_hex(std::string_view hex) {
  std::string bytes;
  for (size_t i = 0; i < hex.size(); i += 2) bytes += static_cast<char>(std::stoi(std::string(hex.substr(i, 2)), nullptr, 16));
  return bytes;
}

// Property: a subject is formatted exactly as in Java, including escapes, because ACLs name users in that form. Fails if
// OpenSSL's format is used.
TEST(TlsCertificate, subjects_match_javas_format) {
  for (const NameVector& vector : kNameVectors) {
    const std::string der = from_hex(vector.der);
    const auto* at = reinterpret_cast<const unsigned char*>(der.data());
    X509_NAME* const name = d2i_X509_NAME(nullptr, &at, static_cast<long>(der.size()));
    ASSERT_NE(name, nullptr) << vector.der;
    EXPECT_EQ(name_text(name), vector.java);
    X509_NAME_free(name);
  }
  const Issued carol = issue({.common_name = "carol, of Ops", .not_before = 0, .not_after = 1}, nullptr);
  EXPECT_EQ(subject_of(to_der(carol.certificate.get())).value_or("none"), "CN=carol\\, of Ops");
  EXPECT_FALSE(subject_of(as_bytes("no certificate")));
}

}  // namespace
}  // namespace weir::tls
