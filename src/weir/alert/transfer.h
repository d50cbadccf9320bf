// One conversation with a server, by libcurl: an e-mail handed over or a webhook called. transfer.cc is the only file that knows
// libcurl.
//
// Owner    Sender. Shard    none: advance() runs on the offload pool, one call at a time.
// Holds    - advance() does not wait for the network, so that slow servers hold no thread of the pool (a farewell to a mail
// server
//            that hangs may take a second)
//          - proxies of the environment are not used; certificates are checked
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "weir/alert/outbound.h"
#include "weir/base/time.h"

namespace weir::alert {

inline constexpr size_t kResponseBytesMax = 1 << 20;
inline constexpr Duration kConnectTimeMax = 10s;

struct TransferRequest {
  enum class Kind : uint8_t { kMail, kPost };
  Kind kind = Kind::kPost;
  std::string url;
  std::string body;                  // a whole e-mail with its head, or what is posted
  std::vector<std::string> headers;  // "Name: value", of kPost
  bool is_get = false;               // of kPost, after a 303
  std::string from, to;              // addresses, of kMail
  std::string user, password;        // neither: no login
  bool needs_utf8 = false;           // of kMail: an address is not ASCII, so the server must offer SMTPUTF8
  bool needs_tls = true;             // of kMail, where the URL is not smtps
  std::string ca_file;               // PEM, instead of the system's authorities
  Duration timeout = 30s;
};

struct TransferResult {
  bool is_accepted = false;  // the server has answered that it has the e-mail; for kPost the status tells
  int status = 0;            // of the last answer; 0: there was none
  std::string reply;         // the last answer's line, or the beginning of its body
  std::string failure;       // why the conversation ended early; empty: it did not
  bool is_rejected = false;  // this message; a later try would fare alike
  int64_t retry_after_s = 0;
  std::string location;  // the absolute URL that a redirect names; Transfer follows none
};

class Transfer {
 public:
  // `rules` outlives it.
  Transfer(TransferRequest request, const OutboundRules& rules);
  ~Transfer();

  enum class Progress : uint8_t { kDone, kProgressed, kIdle };
  // Does what can be done now.
  Progress advance();
  // After kDone.
  TransferResult result();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// Parts of a URL, user and password decoded, the host in ASCII; empty where there is none or `url` is not valid. The port may be
// the scheme's.
struct UrlParts {
  std::string scheme, user, password, host, port;
  std::string url;  // without user and password

  std::string origin() const { return scheme + "://" + host + ":" + port; }
};
UrlParts parts_of(const std::string& url);

}  // namespace weir::alert
