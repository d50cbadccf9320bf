#include "weir/tls/certificate.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/utf8.h"
#include "weir/tls/openssl.h"

namespace weir::tls {
namespace {

constexpr uint32_t kReplacement = 0xfffd;

// The attributes that Java writes as keywords. It writes all others as OIDs.
std::string_view keyword_of(int id) {
  switch (id) {
    case NID_commonName: return "CN";
    case NID_countryName: return "C";
    case NID_localityName: return "L";
    case NID_stateOrProvinceName: return "ST";
    case NID_streetAddress: return "STREET";
    case NID_organizationName: return "O";
    case NID_organizationalUnitName: return "OU";
    case NID_domainComponent: return "DC";
    case NID_userId: return "UID";
    default: return "";
  }
}

// Java treats these types as strings and decodes all of them as UTF-8.
bool is_text(int type) {
  constexpr int kTexts[] = {V_ASN1_PRINTABLESTRING, V_ASN1_T61STRING, V_ASN1_IA5STRING, V_ASN1_BMPSTRING, V_ASN1_UTF8STRING};
  return std::find(std::begin(kTexts), std::end(kTexts), type) != std::end(kTexts);
}

// Replaces each invalid UTF-8 sequence with one U+FFFD.
std::string readable_utf8(std::string_view bytes) {
  std::string text;
  while (!bytes.empty()) {
    const Character one = first_character(bytes);
    if (one.is_valid) {
      text += bytes.substr(0, one.bytes);
      bytes.remove_prefix(one.bytes);
      continue;
    }
    append_utf8(text, kReplacement);
    const auto lead = static_cast<unsigned char>(bytes.front());
    bytes.remove_prefix(1);
    for (int more = lead >= 0xf0   ? 2
                    : lead >= 0xe0 ? 1
                                   : 0;
         more > 0 && !bytes.empty() && is_utf8_continuation(static_cast<char>(bytes.front())); --more) {
      bytes.remove_prefix(1);
    }
  }
  return text;
}

std::string escaped(std::string_view text) {
  constexpr std::string_view kSpaces = " \r";
  const size_t first = std::min(text.find_first_not_of(kSpaces), text.size());
  const size_t last = text.find_last_not_of(kSpaces);
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool is_outside = i < first || i > last;
    if (is_outside || std::string_view(",=+<>#;\"\\").find(text[i]) != std::string_view::npos) out += '\\';
    if (text[i] == '\0')
      out += "\\00";
    else
      out += text[i];
  }
  return out;
}

std::string hex_der(ASN1_STRING* value) {
  ASN1_TYPE any;
  any.type = ASN1_STRING_type(value);
  any.value.asn1_string = value;
  Bytes der(static_cast<size_t>(std::max(i2d_ASN1_TYPE(&any, nullptr), 0)));
  auto* at = reinterpret_cast<unsigned char*>(der.data());
  i2d_ASN1_TYPE(&any, &at);
  return fmt::format("#{:02x}", fmt::join(der, ""));
}

std::string attribute_text(const X509_NAME_ENTRY* entry) {
  const ASN1_OBJECT* const object = X509_NAME_ENTRY_get_object(entry);
  ASN1_STRING* const value = X509_NAME_ENTRY_get_data(entry);
  const std::string_view keyword = keyword_of(OBJ_obj2nid(object));
  if (keyword.empty()) {
    char number[128];
    OBJ_obj2txt(number, sizeof number, object, 1);
    return fmt::format("{}={}", number, hex_der(value));
  }
  if (!is_text(ASN1_STRING_type(value))) return fmt::format("{}={}", keyword, hex_der(value));
  const std::string_view bytes(reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)),
                               static_cast<size_t>(ASN1_STRING_length(value)));
  return fmt::format("{}={}", keyword, escaped(readable_utf8(bytes)));
}

}  // namespace

// RDNs are written in reverse order. The attributes within an RDN keep their order.
std::string name_text(const X509_NAME* name) {
  std::string text;
  for (int end = X509_NAME_entry_count(name); end > 0;) {
    int begin = end - 1;
    const int part = X509_NAME_ENTRY_set(X509_NAME_get_entry(name, begin));
    while (begin > 0 && X509_NAME_ENTRY_set(X509_NAME_get_entry(name, begin - 1)) == part) --begin;
    for (int i = begin; i < end; ++i) {
      const std::string_view separator = i > begin ? "+" : text.empty() ? "" : ",";
      text += fmt::format("{}{}", separator, attribute_text(X509_NAME_get_entry(name, i)));
    }
    end = begin;
  }
  return text;
}

bool is_node_certificate(ByteView certificate) {
  const Result<CertificatePtr> parsed = from_der(certificate);
  ERR_clear_error();
  if (!parsed) return false;
  const X509_NAME* const subject = X509_get_subject_name(parsed->get());
  const int at = X509_NAME_get_index_by_NID(subject, NID_organizationalUnitName, -1);
  if (at < 0) return false;
  const ASN1_STRING* const unit = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at));
  return std::string_view(reinterpret_cast<const char*>(ASN1_STRING_get0_data(unit)),
                          static_cast<size_t>(ASN1_STRING_length(unit))) == kNodeUnit;
}

Result<std::string> subject_of(ByteView certificate) {
  WEIR_TRY(const CertificatePtr parsed, from_der(certificate));
  return name_text(X509_get_subject_name(parsed.get()));
}

Result<TimestampMs> certificate_expiry(ByteView certificate) {
  WEIR_TRY(const CertificatePtr parsed, from_der(certificate));
  return to_timestamp(X509_get0_notAfter(parsed.get()));
}

}  // namespace weir::tls
