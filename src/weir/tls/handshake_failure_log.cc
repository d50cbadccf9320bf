#include "weir/tls/handshake_failure_log.h"

namespace weir::tls {

void HandshakeFailureLog::add(std::string_view line, MonoTime now) {
  if (now - since_ >= kPeriod) {
    if (suppressed_ > 0) log_.warning("{} more TLS handshake failures were not logged", suppressed_);
    since_ = now;
    lines_ = suppressed_ = 0;
  }
  if (++lines_ > kLinesMax) {
    ++suppressed_;
    return;
  }
  log_.warning("{}", line);
}

}  // namespace weir::tls
