// Takes notifications out of the process: e-mails by SMTP, webhooks by HTTP, through libcurl on the offload pool.
//
// Owner    engine; alerts of all jobs share one. Shard    the engine's.
// Holds    - at most kMailsMax e-mails are under way, which all go to one server; webhooks never wait for them or for each other
//          - without an SMTP server nothing is mailed: the message counts as sent and is in the inbox only
//          - an address outside OutboundRules is never dialled (checked where libcurl opens its socket, after every redirect)
//          - what the person who runs this can mend (a password, a certificate, a rule) is tried again, not refused
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "weir/alert/firing.h"
#include "weir/alert/outbound.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"

namespace weir::alert {

struct SenderOptions {
  std::string smtp_url;            // weir.smtp.url: smtp://user@host:587, smtps://host; empty: the inbox only
  std::string smtp_from;           // weir.smtp.from
  std::string smtp_password_file;  // weir.smtp.password.file
  std::string ca_file;             // PEM: who vouches for servers, instead of the system's authorities
  OutboundRules outbound;          // weir.outbound.allow
  Duration timeout = 30s;          // of one try
};

struct SendOutcome {
  enum class Kind : uint8_t { kSent, kRetry, kRejected };
  Kind kind = Kind::kSent;
  std::string reason;  // what the server, or the network, said
  Duration took{0};
  std::optional<Duration> retry_after;  // what a webhook's server asked for
  bool is_server_unavailable = false;   // kTryAgain, and other messages to the same server would fare alike
};

class Sender {
 public:
  static constexpr size_t kMailsMax = 8;

  Sender(runtime::Environment& env, SenderOptions options);
  ~Sender();

  // Tries once. After `stop` it ends soon, as kTryAgain.
  runtime::Task<SendOutcome> send(Message message, runtime::StopToken stop = {});

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace weir::alert
