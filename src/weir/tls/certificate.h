// Reads a certificate's subject and expiry. Subjects are formatted as in Java, because Kafka's ACLs use that form.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/base/ids.h"

namespace weir::tls {

// The subject of a DER certificate, such as Stream::peer_certificate(), formatted like X500Principal.getName():
// "CN=carol,OU=Ops+OU=Data,O=Acme\, Inc.,C=DE". Errors: kInvalidArgument if the certificate is invalid.
Result<std::string> subject_of(ByteView certificate);
// Returns the certificate's expiry time. Returns the same errors as subject_of().
Result<TimestampMs> certificate_expiry(ByteView certificate);

// Returns true if the subject marks a cluster node. This is meaningful only if the cluster CA is the only trusted CA, because
// other CAs can issue any subject.
bool is_node_certificate(ByteView certificate);

// The OU in the subject of a node certificate.
inline constexpr std::string_view kNodeUnit = "Weir node";

}  // namespace weir::tls
