#include "weir/alert/delivery/transfer.h"

#include <algorithm>
#include <atomic>
#include <cstring>

#include <sys/socket.h>
#include <unistd.h>

#include "weir/alert/delivery/domain_name.h"
#include "weir/alert/delivery/libcurl.h"
#include "weir/alert/delivery/template.h"
#include "weir/base/assert.h"
#include "weir/base/text.h"
#include "weir/http/outbound_socket.h"

namespace weir::alert {
namespace {

constexpr size_t kReplyBytesMax = 300;

template <auto Free>
struct Freed {
  void operator()(auto* handle) const { (libcurl().*Free)(handle); }
};
using Url = std::unique_ptr<CURLU, Freed<&Libcurl::url_cleanup>>;

std::string part_of(const Url& url, CURLUPart part, unsigned flags = 0) {
  char* text = nullptr;
  if (libcurl().url_get(url.get(), part, &text, flags) != CURLUE_OK || text == nullptr) return {};
  std::string result(text);
  libcurl().free(text);
  return result;
}

std::string printable(std::string_view text) {
  std::string result(truncate_text(text, kReplyBytesMax));
  while (!result.empty() && (result.back() == '\r' || result.back() == '\n' || result.back() == ' ')) result.pop_back();
  return one_line(std::move(result));
}

long milliseconds(Duration duration) { return std::chrono::duration_cast<std::chrono::milliseconds>(duration).count(); }

}  // namespace

// The packages bundle Debian's libcurl, which knows only the first of these.
const char* system_ca_file() {
  for (const char* const path :
       {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/ca-bundle.pem"}) {
    if (::access(path, R_OK) == 0) return path;
  }
  return nullptr;
}

struct TransferSession::State {
  void shut_down(int direction) const {
    for (const curl_socket_t socket : sockets) ::shutdown(socket, direction);
  }
  static int close_socket(void* self, curl_socket_t socket) {
    std::erase(static_cast<State*>(self)->sockets, socket);
    return ::close(socket);
  }

  std::vector<curl_socket_t> sockets;                            // those that are open
  std::unique_ptr<CURLM, Freed<&Libcurl::multi_cleanup>> multi;  // owns the connection
};

TransferSession::TransferSession() : state_(std::make_unique<State>()) {}
// libcurl sends QUIT, and would wait for the reply.
TransferSession::~TransferSession() { state_->shut_down(SHUT_RD); }

struct Transfer::State {
  State(TransferRequest given, const http::OutboundRules& rules, TransferSession::State& session)
      : request(std::move(given)), rules(rules), session(session) {}

  void set_up();
  void set_up_mail();
  void set_up_post();
  void set_up_proxy();
  template <typename T>
  void set(CURLoption option, T value) {
    const CURLcode code = libcurl().easy_setopt(easy.get(), option, value);
    WEIR_ASSERT(code == CURLE_OK, static_cast<int>(option), static_cast<int>(code));
  }
  void add(std::unique_ptr<curl_slist, Freed<&Libcurl::slist_free_all>>& list, const std::string& text) {
    curl_slist* const longer = libcurl().slist_append(list.get(), text.c_str());
    WEIR_ASSERT(longer != nullptr);  // out of memory
    static_cast<void>(list.release());
    list.reset(longer);
  }
  void end(CURLcode code);
  void on_mail_command(std::string_view line);
  bool on_mail_reply(std::string_view line);
  bool may_use_utf8(std::string_view line);

  static curl_socket_t open_socket(void* self, curlsocktype, curl_sockaddr* address);
  static int on_trace(CURL*, curl_infotype type, char* text, size_t size, void* self);
  static size_t on_header(char* text, size_t, size_t size, void* self);
  static size_t on_body(char* text, size_t, size_t size, void* self);
  static size_t on_read(char* into, size_t, size_t size, void* self);
  static int on_progress(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t);

  TransferRequest request;
  const http::OutboundRules& rules;
  TransferSession::State& session;
  TransferResult result;
  std::string denial_reason;  // for the last address that was tried
  size_t sent = 0;            // the bytes of the e-mail sent so far
  size_t response_bytes = 0;
  bool is_done = false;
  bool is_quitting = false;
  bool is_within_reply = false;  // more lines of an SMTP reply follow
  bool is_decided = false;       // the server has replied to the complete e-mail
  bool has_progressed = false;
  int greetings = 0;  // responses to EHLO so far
  bool offers_utf8 = false;
  bool lacks_utf8 = false;
  std::atomic<bool> is_cancelled = false;
  char error[CURL_ERROR_SIZE] = "";
  std::unique_ptr<curl_slist, Freed<&Libcurl::slist_free_all>> headers;
  std::unique_ptr<curl_slist, Freed<&Libcurl::slist_free_all>> proxy_headers;
  std::unique_ptr<curl_slist, Freed<&Libcurl::slist_free_all>> recipients;
  // The easy handle is removed from the multi handle before either is destroyed.
  std::unique_ptr<CURL, Freed<&Libcurl::easy_cleanup>> easy;
};

void Transfer::State::set_up() {
  easy.reset(libcurl().easy_init());
  if (session.multi == nullptr) session.multi.reset(libcurl().multi_init());
  WEIR_ASSERT(easy != nullptr && session.multi != nullptr);
  set(CURLOPT_URL, request.url.c_str());
  set(CURLOPT_ERRORBUFFER, error);
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_QUICK_EXIT, 1L);  // cleanup does not wait for a pending DNS lookup
  set(CURLOPT_PROXY, "");       // ignore proxy environment variables
  set(CURLOPT_TIMEOUT_MS, milliseconds(request.timeout));
  set(CURLOPT_CONNECTTIMEOUT_MS, milliseconds(std::min(request.timeout, kConnectTimeMax)));
  set(CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
  if (!request.ca_certificates.empty()) {
    curl_blob certificates{request.ca_certificates.data(), request.ca_certificates.size(), CURL_BLOB_COPY};
    set(CURLOPT_CAINFO_BLOB, &certificates);
  } else if (const char* const ca_file = system_ca_file()) {
    set(CURLOPT_CAINFO, ca_file);
  }
  set(CURLOPT_OPENSOCKETFUNCTION, &State::open_socket);
  set(CURLOPT_OPENSOCKETDATA, this);
  set(CURLOPT_CLOSESOCKETFUNCTION, &TransferSession::State::close_socket);
  set(CURLOPT_CLOSESOCKETDATA, &session);
  set(CURLOPT_HEADERFUNCTION, &State::on_header);
  set(CURLOPT_HEADERDATA, this);
  set(CURLOPT_WRITEFUNCTION, &State::on_body);
  set(CURLOPT_WRITEDATA, this);
  set(CURLOPT_NOPROGRESS, 0L);
  set(CURLOPT_XFERINFOFUNCTION, &State::on_progress);
  set(CURLOPT_XFERINFODATA, this);
  if (!request.user.empty() || (request.kind == TransferRequest::Kind::kPost && !request.password.empty())) {
    set(CURLOPT_USERNAME, request.user.c_str());
    set(CURLOPT_PASSWORD, request.password.c_str());
  }
  if (request.kind == TransferRequest::Kind::kMail) {
    set_up_mail();
  } else {
    set_up_post();
  }
  libcurl().multi_add_handle(session.multi.get(), easy.get());
}

void Transfer::State::set_up_mail() {
  set(CURLOPT_PROTOCOLS_STR, "smtp,smtps");
  set(CURLOPT_USE_SSL, static_cast<long>(request.needs_tls ? CURLUSESSL_ALL : CURLUSESSL_NONE));
  if (!request.user.empty()) set(CURLOPT_LOGIN_OPTIONS, request.login_options.c_str());
  if (!request.bearer_token.empty()) set(CURLOPT_XOAUTH2_BEARER, request.bearer_token.c_str());
  // Only the trace tells which command a reply belongs to.
  set(CURLOPT_DEBUGFUNCTION, &State::on_trace);
  set(CURLOPT_DEBUGDATA, this);
  set(CURLOPT_VERBOSE, 1L);
  set(CURLOPT_MAIL_FROM, request.from.c_str());
  add(recipients, request.to);
  set(CURLOPT_MAIL_RCPT, recipients.get());
  set(CURLOPT_UPLOAD, 1L);
  set(CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
  set(CURLOPT_READFUNCTION, &State::on_read);
  set(CURLOPT_READDATA, this);
}

void Transfer::State::set_up_post() {
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_FORBID_REUSE, 1L);
  if (!request.is_get) {
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    set(CURLOPT_POSTFIELDS, request.body.data());
  }
  add(headers, "Expect:");  // otherwise a server without 100-continue costs a second
  for (const std::string& header : request.headers) add(headers, header);
  set(CURLOPT_HTTPHEADER, headers.get());
  if (request.proxy != nullptr) set_up_proxy();
}

void Transfer::State::set_up_proxy() {
  set(CURLOPT_PROXY, ("http://" + request.proxy->server().text()).c_str());
  set(CURLOPT_NOPROXY, "");  // otherwise $no_proxy could cause a direct connection, which open_socket() would not check
  set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
  set(CURLOPT_HEADEROPT, static_cast<long>(CURLHEADER_SEPARATE));
  if (!request.proxy->authorization().empty()) add(proxy_headers, "Proxy-Authorization: " + request.proxy->authorization());
  set(CURLOPT_PROXYHEADER, proxy_headers.get());
}

curl_socket_t Transfer::State::open_socket(void* self, curlsocktype, curl_sockaddr* address) {
  State& state = *static_cast<State*>(self);
  const std::string host = parts_of(state.request.url).host;
  const http::OutboundRules* const rules = state.request.proxy == nullptr ? &state.rules : nullptr;
  const int fd =
      http::open_outbound_socket(rules, address->addr, address->socktype, address->protocol, host, state.denial_reason);
  if (fd < 0) return CURL_SOCKET_BAD;
  state.session.sockets.push_back(fd);
  state.is_quitting = false;
  return fd;
}

int Transfer::State::on_trace(CURL*, curl_infotype type, char* text, size_t size, void* self) {
  if (type == CURLINFO_HEADER_OUT) static_cast<State*>(self)->on_mail_command({text, size});
  return 0;
}

void Transfer::State::on_mail_command(std::string_view line) {
  has_progressed = true;
  if (line == "QUIT\r\n") {
    is_quitting = true;
    session.shut_down(SHUT_RD);  // libcurl would block until the reply arrives
    return;
  }
  if (line.starts_with("AUTH ")) result.stage = MailStage::kLogin;
  if (line.starts_with("MAIL FROM:")) result.stage = MailStage::kSender;
  if (line.starts_with("RCPT TO:")) result.stage = MailStage::kRecipient;
  if (line == "DATA\r\n") result.stage = MailStage::kData;
  result.status = 0;
}

// Returns false to end the transfer.
bool Transfer::State::on_mail_reply(std::string_view line) {
  constexpr size_t kCodeBytes = 3;
  if (is_decided || is_quitting) return true;
  const std::string_view text = line.substr(std::min(line.size(), kCodeBytes + 1));
  result.reply = printable(is_within_reply ? result.reply + " " + std::string(text) : std::string(line));
  result.status = parse_integer<int>(line.substr(0, kCodeBytes)).value_or(0);
  is_within_reply = line.size() > kCodeBytes && line[kCodeBytes] == '-';
  if (request.needs_utf8 && !may_use_utf8(line)) return false;
  is_decided = !is_within_reply && sent == request.body.size();
  result.is_accepted = is_decided && line.starts_with('2');
  return true;
}

// Returns false at the end of the last EHLO response if it did not offer SMTPUTF8. libcurl would send the address anyway.
bool Transfer::State::may_use_utf8(std::string_view line) {
  const int greetings_expected = request.needs_tls && parts_of(request.url).scheme == "smtp" ? 2 : 1;  // again after STARTTLS
  if (greetings == greetings_expected || !line.starts_with("250")) return true;
  offers_utf8 = offers_utf8 || (line.size() > 4 && equals_ignore_case(line.substr(4, 8), "smtputf8"));
  if (line.size() > 3 && line[3] == '-') return true;
  lacks_utf8 = ++greetings == greetings_expected && !offers_utf8;
  offers_utf8 = false;
  if (lacks_utf8)
    result.reply = "the mail server does not support SMTPUTF8, which is required for non-ASCII characters before the @";
  is_decided = lacks_utf8;
  return !lacks_utf8;
}

// Receives one line of an SMTP reply or of an HTTP response header.
size_t Transfer::State::on_header(char* text, size_t, size_t size, void* self) {
  State& state = *static_cast<State*>(self);
  const std::string_view line(text, size);
  state.has_progressed = true;
  if (state.request.kind == TransferRequest::Kind::kMail) return state.on_mail_reply(line) ? size : 0;
  if (line.starts_with("HTTP/")) {
    state.result.reply = printable(line);
    state.response_bytes = 0;
  }
  return size;
}

size_t Transfer::State::on_body(char* text, size_t, size_t size, void* self) {
  State& state = *static_cast<State*>(self);
  state.has_progressed = true;
  if (state.response_bytes == 0) state.result.reply += ": ";
  if (state.response_bytes < kReplyBytesMax)
    state.result.reply = printable(state.result.reply + std::string(text, std::min(size, kReplyBytesMax)));
  state.response_bytes += size;
  return state.response_bytes > kResponseBytesMax ? 0 : size;
}

size_t Transfer::State::on_read(char* into, size_t, size_t size, void* self) {
  State& state = *static_cast<State*>(self);
  const size_t count = std::min(size, state.request.body.size() - state.sent);
  std::memcpy(into, state.request.body.data() + state.sent, count);
  state.sent += count;
  state.has_progressed = true;
  return count;
}

int Transfer::State::on_progress(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<State*>(self)->is_cancelled ? 1 : 0;
}

void Transfer::State::end(CURLcode code) {
  long status = 0;
  curl_off_t retry_after = 0;
  libcurl().easy_getinfo(easy.get(), CURLINFO_RESPONSE_CODE, &status);
  libcurl().easy_getinfo(easy.get(), CURLINFO_RETRY_AFTER, &retry_after);
  is_done = true;
  const bool is_post = request.kind == TransferRequest::Kind::kPost;
  if (is_post) result.status = static_cast<int>(status);
  if (code == CURLE_LOGIN_DENIED) result.stage = MailStage::kLogin;  // also without a common mechanism
  result.retry_after_s = retry_after;
  result.is_rejected = lacks_utf8 || (is_post && (code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_URL_MALFORMAT));
  char* location = nullptr;
  libcurl().easy_getinfo(easy.get(), CURLINFO_REDIRECT_URL, &location);
  if (location != nullptr) result.location = location;
  if (code == CURLE_OK) return;
  result.failure = error[0] != '\0' ? printable(error) : libcurl().easy_strerror(code);
  if (code == CURLE_COULDNT_CONNECT && !denial_reason.empty()) result.failure = denial_reason;
  if (code == CURLE_PEER_FAILED_VERIFICATION) result.failure += "; to trust a private CA, set weir.alerts.truststore.location";
  if (code == CURLE_SSL_CACERT_BADFILE) result.failure += "; set weir.alerts.truststore.location to a PEM file";
  if (code == CURLE_LOGIN_DENIED) result.failure += "; check the credentials and weir.smtp.auth.mechanism";
  if (code == CURLE_USE_SSL_FAILED && request.user.empty())
    result.failure = "STARTTLS is not supported; for a relay without TLS, set weir.smtp.starttls=disabled";
  long tunnel_status = 0;
  libcurl().easy_getinfo(easy.get(), CURLINFO_HTTP_CONNECTCODE, &tunnel_status);
  if (tunnel_status >= 300) result.failure = http::proxy_rejection(static_cast<int>(tunnel_status));
}

Transfer::Transfer(TransferRequest request, const http::OutboundRules& rules, TransferSession& session)
    : state_(std::make_unique<State>(std::move(request), rules, *session.state_)) {}

Transfer::~Transfer() {
  // Otherwise libcurl would end an incomplete e-mail with a dot, which submits it, and wait for the response.
  if (!state_->is_done) state_->session.shut_down(SHUT_RDWR);
  if (state_->easy != nullptr) libcurl().multi_remove_handle(state_->session.multi.get(), state_->easy.get());
}

Transfer::Progress Transfer::advance() {
  if (state_->easy == nullptr) state_->set_up();
  state_->has_progressed = false;
  int running = 0;
  const CURLMcode code = libcurl().multi_perform(state_->session.multi.get(), &running);
  WEIR_ASSERT(code == CURLM_OK, static_cast<int>(code));
  int left = 0;
  while (const CURLMsg* message = libcurl().multi_info_read(state_->session.multi.get(), &left)) {
    if (message->msg != CURLMSG_DONE) continue;
    state_->end(message->data.result);
    return Progress::kDone;
  }
  return state_->has_progressed ? Progress::kProgressed : Progress::kIdle;
}

TransferResult Transfer::result() { return state_->result; }

bool Transfer::may_have_arrived() const {
  if (state_->request.kind == TransferRequest::Kind::kMail)
    return state_->sent == state_->request.body.size() && (!state_->is_decided || state_->result.is_accepted);
  if (state_->easy == nullptr) return false;
  if (state_->request.proxy != nullptr && state_->request.url.starts_with("https:")) {
    curl_off_t handshake_us = 0;
    libcurl().easy_getinfo(state_->easy.get(), CURLINFO_APPCONNECT_TIME_T, &handshake_us);
    if (handshake_us == 0) return false;  // the size of the request includes CONNECT
  }
  long request_bytes = 0;
  long status = 0;
  libcurl().easy_getinfo(state_->easy.get(), CURLINFO_REQUEST_SIZE, &request_bytes);
  libcurl().easy_getinfo(state_->easy.get(), CURLINFO_RESPONSE_CODE, &status);
  return request_bytes > 0 && status < 400;
}

void Transfer::cancel() { state_->is_cancelled = true; }

UrlParts parts_of(const std::string& url) {
  const Url parsed(libcurl().url());
  if (libcurl().url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK) return {};
  UrlParts parts;
  parts.scheme = part_of(parsed, CURLUPART_SCHEME);
  parts.user = part_of(parsed, CURLUPART_USER, CURLU_URLDECODE);
  parts.password = part_of(parsed, CURLUPART_PASSWORD, CURLU_URLDECODE);
  parts.host = part_of(parsed, CURLUPART_HOST);
  // libcurl's own conversion depends on the locale.
  if (!is_ascii(parts.host)) {
    parts.host = ascii_domain(parts.host).value_or("");
    if (parts.host.empty() || libcurl().url_set(parsed.get(), CURLUPART_HOST, parts.host.c_str(), 0) != CURLUE_OK) return {};
  }
  parts.port = part_of(parsed, CURLUPART_PORT, CURLU_DEFAULT_PORT);
  libcurl().url_set(parsed.get(), CURLUPART_USER, nullptr, 0);
  libcurl().url_set(parsed.get(), CURLUPART_PASSWORD, nullptr, 0);
  parts.url = part_of(parsed, CURLUPART_URL);
  return parts;
}

}  // namespace weir::alert
