// What a certificate says of its owner, in the words of Java, which are those of Kafka's ACLs.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/base/ids.h"

namespace weir::tls {

// The subject of a certificate (DER, as Stream::peer_certificate() has it) as X500Principal.getName() writes it:
// "CN=carol,OU=Ops+OU=Data,O=Acme\, Inc.,C=DE". Errors: kInvalidArgument when it is no certificate.
Result<std::string> subject_of(ByteView certificate);
// When it ends. Errors: the same.
Result<TimestampMs> end_of(ByteView certificate);

// Whether an authority of ours made it for a node of a cluster. Means something only where such an authority is the only one that
// is trusted: others write into subjects what they like.
bool is_node_certificate(ByteView certificate);

// What the subject of such a certificate has as its OU.
inline constexpr std::string_view kNodeUnit = "Weir node";

}  // namespace weir::tls
