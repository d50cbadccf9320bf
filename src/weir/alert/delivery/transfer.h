// One libcurl transfer: the submission of an e-mail or a webhook request. transfer.cc contains all code that drives libcurl.
//
// Owner: Sender.
//
// Shard: none. advance() runs on a thread of a pool, one call at a time. Only cancel() may be called meanwhile.
//
// Invariants:
// - advance() does not block on the network, so a slow server holds no thread of the pool. The exception is the response to
//   the end of an e-mail.
// - Destroying an unfinished transfer sends nothing more.
// - Proxy environment variables are ignored, and certificates are verified.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "weir/base/time.h"
#include "weir/http/outbound.h"
#include "weir/http/outbound_proxy.h"

namespace weir::alert {

inline constexpr size_t kResponseBytesMax = 1 << 20;
inline constexpr Duration kConnectTimeMax = 10s;

struct TransferRequest {
  enum class Kind : uint8_t { kMail, kPost };
  Kind kind = Kind::kPost;
  std::string url;
  std::string body;                  // a complete e-mail with its headers, or the POST body
  std::vector<std::string> headers;  // kPost: "Name: value"
  bool is_get = false;               // kPost: use GET, after a 303
  std::string from, to;              // kMail: the envelope addresses
  std::string user, password;        // both empty for no authentication
  bool needs_utf8 = false;           // kMail: an address is not ASCII, so the server must offer SMTPUTF8
  bool needs_tls = true;             // kMail: require STARTTLS unless the URL is smtps
  std::string login_options;         // kMail: the allowed SASL mechanisms, in libcurl's syntax
  std::string bearer_token;          // kMail: for XOAUTH2
  std::string ca_certificates;       // in PEM format; if empty, those of system_ca_file()
  Duration timeout = 30s;
  // kPost: if set, the caller has applied the outbound rules to `url`. It outlives the transfer.
  const http::OutboundProxy* proxy = nullptr;
};

// The step of an SMTP session: up to STARTTLS, AUTH, MAIL FROM, RCPT TO, and from DATA on.
enum class MailStage : uint8_t { kGreeting, kLogin, kSender, kRecipient, kData };

struct TransferResult {
  bool is_accepted = false;  // the server accepted the e-mail; for kPost, see `status`
  int status = 0;            // the status code of the last response; 0 if there was none
  std::string reply;         // the last response's status line and the start of its body
  std::string failure;       // why the transfer failed; empty if it completed
  bool is_rejected = false;  // the message can never be sent, whatever `status` is
  int64_t retry_after_s = 0;
  std::string location;                    // the absolute URL of a redirect, which Transfer does not follow
  MailStage stage = MailStage::kGreeting;  // kMail: the last step, to which `status` and `reply` belong
};

// Returns null if the system has no file of CA certificates.
const char* system_ca_file();

// Keeps the connection of an e-mail open for the next one. It serves one Transfer at a time. Destroying it does not block.
class TransferSession {
 public:
  TransferSession();
  ~TransferSession();

 private:
  friend class Transfer;
  struct State;
  std::unique_ptr<State> state_;
};

class Transfer {
 public:
  // `rules` and `session` must outlive this object.
  Transfer(TransferRequest request, const http::OutboundRules& rules, TransferSession& session);
  ~Transfer();

  enum class Progress : uint8_t { kDone, kProgressed, kIdle };
  // Makes progress without blocking.
  Progress advance();
  // Returns the result. Call it only after advance() has returned kDone.
  TransferResult result();
  // Whether the server may have received the whole message, and has not rejected it.
  bool may_have_arrived() const;
  // Makes a running advance() return within a second.
  void cancel();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// The parts of a URL, with the user and password decoded and the host in ASCII. A part is empty if it is absent or the URL is
// invalid. The port defaults to the scheme's.
struct UrlParts {
  std::string scheme, user, password, host, port;
  std::string url;  // without user and password

  std::string origin() const { return scheme + "://" + host + ":" + port; }
};
UrlParts parts_of(const std::string& url);

}  // namespace weir::alert
