// Logs failed handshakes, with a rate limit so that unauthenticated clients cannot flood the log.
#pragma once

#include <string_view>

#include "weir/base/log.h"
#include "weir/base/time.h"

namespace weir::tls {

class HandshakeFailureLog {
 public:
  static constexpr int kLinesMax = 20;  // maximum lines per kPeriod
  static constexpr Duration kPeriod = 60s;

  explicit HandshakeFailureLog(Logger log) : log_(log) {}
  void add(std::string_view line, MonoTime now);

 private:
  Logger log_;
  MonoTime since_;
  int lines_ = 0;
  int suppressed_ = 0;
};

}  // namespace weir::tls
