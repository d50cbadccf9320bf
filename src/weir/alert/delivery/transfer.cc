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
#include "weir/http/text.h"

namespace weir::alert {
namespace {

// The packages bundle Debian's libcurl, which knows only the first of these. Returns null if none exists.
const char* system_ca_file() {
  for (const char* const path :
       {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/ca-bundle.pem"}) {
    if (::access(path, R_OK) == 0) return path;
  }
  return nullptr;
}

constexpr size_t kReplyBytesMax = 300;
// The number of progress callbacks allowed after a mail was accepted. libcurl waits for the reply to QUIT, and calls the callback
// once per second meanwhile.
constexpr int kQuitCallsMax = 4;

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
  for (char& c : result) {
    if (static_cast<uint8_t>(c) < 0x20 || c == 0x7f) c = ' ';
  }
  return result;
}

long milliseconds(Duration duration) { return std::chrono::duration_cast<std::chrono::milliseconds>(duration).count(); }

}  // namespace

struct Transfer::State {
  State(TransferRequest given, const http::OutboundRules& rules) : request(std::move(given)), rules(rules) {}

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
  bool is_rejected(CURLcode code) const;
  bool may_use_utf8(std::string_view line);

  static curl_socket_t open_socket(void* self, curlsocktype, curl_sockaddr* address);
  static int close_socket(void* self, curl_socket_t socket);
  static size_t on_header(char* text, size_t, size_t size, void* self);
  static size_t on_body(char* text, size_t, size_t size, void* self);
  static size_t on_read(char* into, size_t, size_t size, void* self);
  static int on_progress(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t);

  TransferRequest request;
  const http::OutboundRules& rules;
  TransferResult result;
  std::string denial_reason;  // for the last address that was tried
  size_t sent = 0;            // the bytes of the e-mail sent so far
  size_t response_bytes = 0;
  int calls_after_end = 0;
  bool is_decided = false;  // the server has replied to the complete e-mail
  bool has_progressed = false;
  int greetings = 0;  // responses to EHLO so far
  bool offers_utf8 = false;
  bool lacks_utf8 = false;
  std::atomic<bool> is_cancelled = false;
  std::vector<curl_socket_t> sockets;  // those that are open
  char error[CURL_ERROR_SIZE] = "";
  std::unique_ptr<curl_slist, Freed<&Libcurl::slist_free_all>> headers;
  std::unique_ptr<curl_slist, Freed<&Libcurl::slist_free_all>> proxy_headers;
  std::unique_ptr<curl_slist, Freed<&Libcurl::slist_free_all>> recipients;
  // The easy handle is removed from the multi handle before either is destroyed.
  std::unique_ptr<CURL, Freed<&Libcurl::easy_cleanup>> easy;
  std::unique_ptr<CURLM, Freed<&Libcurl::multi_cleanup>> multi;
};

void Transfer::State::set_up() {
  easy.reset(libcurl().easy_init());
  multi.reset(libcurl().multi_init());
  WEIR_ASSERT(easy != nullptr && multi != nullptr);
  set(CURLOPT_URL, request.url.c_str());
  set(CURLOPT_ERRORBUFFER, error);
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_QUICK_EXIT, 1L);  // cleanup does not wait for a pending DNS lookup
  set(CURLOPT_PROXY, "");       // ignore proxy environment variables
  set(CURLOPT_TIMEOUT_MS, milliseconds(request.timeout));
  set(CURLOPT_CONNECTTIMEOUT_MS, milliseconds(std::min(request.timeout, kConnectTimeMax)));
  set(CURLOPT_FORBID_REUSE, 1L);
  set(CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
  const char* const ca_file = request.ca_file.empty() ? system_ca_file() : request.ca_file.c_str();
  if (ca_file != nullptr) set(CURLOPT_CAINFO, ca_file);
  set(CURLOPT_OPENSOCKETFUNCTION, &State::open_socket);
  set(CURLOPT_OPENSOCKETDATA, this);
  set(CURLOPT_CLOSESOCKETFUNCTION, &State::close_socket);
  set(CURLOPT_CLOSESOCKETDATA, this);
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
  libcurl().multi_add_handle(multi.get(), easy.get());
}

void Transfer::State::set_up_mail() {
  set(CURLOPT_PROTOCOLS_STR, "smtp,smtps");
  set(CURLOPT_USE_SSL, static_cast<long>(request.needs_tls ? CURLUSESSL_ALL : CURLUSESSL_NONE));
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
  state.sockets.push_back(fd);
  return fd;
}

int Transfer::State::close_socket(void* self, curl_socket_t socket) {
  std::erase(static_cast<State*>(self)->sockets, socket);
  return ::close(socket);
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
  if (state.request.kind == TransferRequest::Kind::kMail) {
    // Replies after the one to the message, including the reply to QUIT, do not concern the message.
    if (state.is_decided || line.starts_with("221")) return size;
    state.result.reply = printable(line);
    const bool is_last = line.size() < 4 || line[3] != '-';
    if (state.request.needs_utf8 && !state.may_use_utf8(line)) return 0;
    state.is_decided = is_last && state.sent == state.request.body.size();
    state.result.is_accepted = state.is_decided && line.starts_with('2');
  } else if (line.starts_with("HTTP/")) {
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
  State& state = *static_cast<State*>(self);
  return state.is_cancelled || (state.result.is_accepted && ++state.calls_after_end > kQuitCallsMax) ? 1 : 0;
}

void Transfer::State::end(CURLcode code) {
  long status = 0;
  curl_off_t retry_after = 0;
  libcurl().easy_getinfo(easy.get(), CURLINFO_RESPONSE_CODE, &status);
  libcurl().easy_getinfo(easy.get(), CURLINFO_RETRY_AFTER, &retry_after);
  result.status = static_cast<int>(status);
  result.retry_after_s = retry_after;
  result.is_rejected = lacks_utf8 || is_rejected(code);
  char* location = nullptr;
  libcurl().easy_getinfo(easy.get(), CURLINFO_REDIRECT_URL, &location);
  if (location != nullptr) result.location = location;
  if (code == CURLE_OK) return;
  result.failure = error[0] != '\0' ? printable(error) : libcurl().easy_strerror(code);
  if (code == CURLE_COULDNT_CONNECT && !denial_reason.empty()) result.failure = denial_reason;
  long tunnel_status = 0;
  libcurl().easy_getinfo(easy.get(), CURLINFO_HTTP_CONNECTCODE, &tunnel_status);
  if (tunnel_status >= 300) result.failure = http::proxy_rejection(static_cast<int>(tunnel_status));
}

bool Transfer::State::is_rejected(CURLcode code) const {
  if (request.kind == TransferRequest::Kind::kPost) {
    return code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_URL_MALFORMAT;
  }
  // A rejection of MAIL, RCPT or DATA is a send error. A rejection of the greeting or of authentication concerns no message.
  const bool is_about_message = code == CURLE_SEND_ERROR || sent == request.body.size();
  const bool is_about_login = result.status == 530 || result.status == 534 || result.status == 535 || result.status == 538;
  return !result.is_accepted && is_about_message && result.status >= 500 && !is_about_login;
}

Transfer::Transfer(TransferRequest request, const http::OutboundRules& rules)
    : state_(std::make_unique<State>(std::move(request), rules)) {}

Transfer::~Transfer() {
  // Otherwise libcurl would end an incomplete e-mail with a dot, which submits it, and wait for the response.
  for (const curl_socket_t socket : state_->sockets) ::shutdown(socket, SHUT_RDWR);
  if (state_->easy != nullptr) libcurl().multi_remove_handle(state_->multi.get(), state_->easy.get());
}

Transfer::Progress Transfer::advance() {
  if (state_->easy == nullptr) state_->set_up();
  state_->has_progressed = false;
  int running = 0;
  const CURLMcode code = libcurl().multi_perform(state_->multi.get(), &running);
  WEIR_ASSERT(code == CURLM_OK, static_cast<int>(code));
  int left = 0;
  while (const CURLMsg* message = libcurl().multi_info_read(state_->multi.get(), &left)) {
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
