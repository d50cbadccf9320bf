#include "weir/database/link.h"

#include <algorithm>

#include "weir/runtime/close_timer.h"
#include "weir/tls/certificate_reloader.h"
#include "weir/tls/network.h"

namespace weir::database {
namespace {

constexpr size_t kReadBytes = 64u << 10;
constexpr size_t kIdleBufferBytesMax = 1u << 20;
constexpr size_t kWriteStepBytes = 1u << 20;  // the timeout applies to each step

tls::Settings tls_settings_of(const Address& address) {
  tls::Settings settings;
  settings.trusted.file = address.ca_file;
  settings.certificate.file = address.certificate_file;
  settings.key.file = address.key_file;
  settings.verifies_server = address.ssl_mode >= SslMode::kVerifyCa || !address.ca_file.empty();
  settings.verifies_name = address.ssl_mode == SslMode::kVerifyFull;
  return settings;
}

}  // namespace

Link::Link(runtime::Environment& environment, runtime::Endpoint at, std::unique_ptr<runtime::Stream> stream)
    : environment_(environment), at_(std::move(at)), stream_(std::move(stream)) {}

Link::~Link() = default;

Task<Result<std::unique_ptr<Link>>> Link::open(runtime::Environment* environment, runtime::Endpoint at, Deadline deadline,
                                               runtime::StopToken stop) {
  WEIR_CO_TRY(std::unique_ptr<runtime::Stream> stream, co_await environment->network.connect(at, deadline));
  std::unique_ptr<Link> link(new Link(*environment, std::move(at), std::move(stream)));
  if (!link->attach(stop)) co_return fail(ErrorCode::kCancelled);
  co_return link;
}

Task<Result<void>> Link::begin_tls(const Address* address, tls::Network* network) {
  if (network == nullptr) {
    WEIR_CO_TRY(tls_context_,
                co_await tls::CertificateReloader::open(environment_, tls::Side::kClient, tls_settings_of(*address)));
    tls_network_ = std::make_unique<tls::Network>(environment_, nullptr, tls_context_.get());
    network = tls_network_.get();
  }
  stream_ = network->dial(std::move(stream_), at_.host);
  co_return Result<void>();
}

void Link::on_stop() {
  is_stopped_ = true;
  stream_->close();
}

std::unexpected<Error> Link::failure(Error error, bool has_timed_out) {
  stream_->close();
  if (is_stopped_) return fail(ErrorCode::kCancelled);
  if (has_timed_out) return fail(ErrorCode::kDeadlineExceeded, at_.text() + " did not respond");
  return fail(std::move(error));
}

Task<Result<void>> Link::receive() {
  if (read_ > 0) std::memmove(in_.data(), in_.data() + read_, received_ - read_);
  received_ -= std::exchange(read_, 0);
  if (in_.size() > kIdleBufferBytesMax && received_ < kReadBytes) in_ = Bytes(in_.data(), in_.data() + received_);
  // The buffer grows with the bytes that arrive, not with the length that a message claims.
  if (in_.size() - received_ < kReadBytes) in_.resize(2 * std::max(received_, kReadBytes));
  runtime::CloseTimer timer(*stream_);
  if (timeout_) environment_.executor.arm(timer, environment_.executor.now() + *timeout_);
  const Result<size_t> count = co_await stream_->read_some(MutableBytes(in_).subspan(received_));
  if (!count) co_return failure(count.error(), timer.has_fired);
  if (*count == 0) co_return failure({ErrorCode::kConnectionClosed, at_.text() + " closed the connection"}, timer.has_fired);
  received_ += *count;
  co_return Result<void>();
}

Task<Result<void>> Link::send(Bytes bytes) {
  runtime::CloseTimer timer(*stream_);
  for (ByteView rest(bytes); !rest.empty();) {
    const ByteView part = rest.first(std::min(rest.size(), kWriteStepBytes));
    rest = rest.subspan(part.size());
    if (timeout_) environment_.executor.arm(timer, environment_.executor.now() + *timeout_);
    const Result<void> written = co_await stream_->write_all({&part, 1});
    if (!written) co_return failure(written.error(), timer.has_fired);
  }
  co_return Result<void>();
}

LinkReceiver::LinkReceiver(runtime::Executor& executor, Link& link) : executor_(executor), link_(link), tasks_(executor) {
  tasks_.spawn(&receive_on_demand, this);
}

Task<void> LinkReceiver::wait(Deadline deadline) {
  if (failure_) co_return;
  has_received_.reset();
  is_data_wanted_.set();
  (void)co_await has_received_.wait(executor_, deadline);
}

void LinkReceiver::record_failure(const Error& error) {
  if (!failure_) failure_ = error;
  has_received_.set();
}

Task<void> LinkReceiver::receive_on_demand(LinkReceiver* self) {
  for (;;) {
    const Result<void> wanted = co_await self->is_data_wanted_.wait(self->executor_, Deadline::never(), self->closing_.token());
    if (!wanted) co_return;
    const Result<void> received = co_await self->link_.receive();
    if (!received) co_return self->record_failure(received.error());
    self->is_data_wanted_.reset();
    self->has_received_.set();
  }
}

Task<void> LinkReceiver::close() {
  closing_.request_stop();
  link_.stream().close();
  (void)co_await tasks_.join();
}

}  // namespace weir::database
