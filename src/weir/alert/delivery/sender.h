// Sends notifications: e-mails by SMTP and webhooks by HTTP, using libcurl on thread pools.
//
// Owner: the engine. The alerts of all jobs share one Sender.
//
// Shard: runs on the engine's shard.
//
// Invariants:
// - At most kMailsMax e-mails are in flight, all to one server. Webhooks never wait for them or for each other.
// - The e-mails of jobs share their connections and their backoff. A test message always opens a connection of its own.
// - Without an SMTP server, an e-mail counts as sent only if the operator has chosen the inbox.
// - No connection is made to an address that OutboundRules denies. This is checked when libcurl opens a socket, including after
//   redirects. With a proxy, the receiver's addresses are checked before each transfer instead.
// - A failure that the operator can fix, such as a password, a certificate or a rule, is retried and not treated as a rejection.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "weir/alert/delivery/send_outcome.h"
#include "weir/alert/firing/firing.h"
#include "weir/auth/token_source.h"
#include "weir/http/outbound.h"
#include "weir/http/outbound_proxy.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"

namespace weir::streams {
class Job;
}

namespace weir::alert {

enum class StartTls : uint8_t { kAuto, kRequired, kDisabled };
enum class SmtpMechanism : uint8_t { kAuto, kPlain, kLogin, kXoauth2 };

struct SenderOptions {
  std::string smtp_url;                      // weir.smtp.url: smtp://user@host:587, smtps://host; empty without a server
  std::string smtp_from;                     // weir.smtp.from
  std::string smtp_password_file;            // weir.smtp.password.file
  std::string ca_file;                       // weir.alerts.truststore.location: CAs that are trusted besides the system's
  http::OutboundRules outbound;              // weir.outbound.allow
  http::OutboundProxy proxy = {};            // weir.outbound.proxy.*; not used for e-mail
  Duration timeout = 30s;                    // the timeout of one attempt
  bool calls_webhooks = true;                // if false, a valid request counts as delivered
  StartTls smtp_starttls = StartTls::kAuto;  // weir.smtp.starttls
  SmtpMechanism smtp_mechanism = SmtpMechanism::kAuto;        // weir.smtp.auth.mechanism
  std::string console_url = {};                               // for {{alert.url}}, without a final slash; empty if unknown
  bool delivers_to_inbox = false;                             // weir.smtp.url=inbox: an e-mail counts as delivered
  std::shared_ptr<const auth::TokenSource> smtp_tokens = {};  // weir.smtp.oauth.*; if set, it replaces the password file
};

// The outcome of an e-mail that waits until a server is configured.
SendOutcome no_mail_server_outcome();

// Ties an attempt to the job whose message it sends.
struct SendGuard {
  streams::Job* job = nullptr;    // the attempt proceeds only while this process owns the job
  runtime::StopToken drain = {};  // ends the attempt unless the receiver may already have the message
};

class Sender {
 public:
  static constexpr size_t kMailsMax = 8;

  Sender(runtime::Environment& env, SenderOptions options);
  ~Sender();

  // Makes one attempt. After `stop` it returns promptly with kRetry.
  runtime::Task<SendOutcome> send(Message message, runtime::StopToken stop = {}, SendGuard guard = {});
  // Closes the connections to the mail server that are idle for too long at `now`. Returns when to call it again.
  MonoTime close_idle_connections(MonoTime now);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace weir::alert
