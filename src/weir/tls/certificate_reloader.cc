#include "weir/tls/certificate_reloader.h"

#include "weir/runtime/wait_queue.h"
#include "weir/tls/material.h"

namespace weir::tls {

CertificateReloader::CertificateReloader(const runtime::Environment& env, Side side, Settings settings)
    : env_(env), side_(side), settings_(std::move(settings)), last_material_(std::make_unique<Material>()) {
  env_.log = env.log.named("tls");
}

CertificateReloader::~CertificateReloader() = default;

runtime::Task<Result<std::unique_ptr<CertificateReloader>>> CertificateReloader::open(runtime::Environment env, Side side,
                                                                                      Settings settings) {
  std::unique_ptr<CertificateReloader> reloader(new CertificateReloader(env, side, std::move(settings)));
  WEIR_CO_TRY(*reloader->last_material_, co_await reloader->read());
  const Result<void> taken = co_await reloader->activate(true);
  if (!taken && reloader->context_ == nullptr) co_return fail(taken.error());
  if (!taken)
    reloader->env_.log.warning("{}; using the node's own certificate until a valid one is provided", taken.error().message());
  co_return reloader;
}

// An unreadable override certificate is treated as unchanged, so that it does not block changes to the other files.
runtime::Task<Result<Material>> CertificateReloader::read() {
  WEIR_CO_TRY(Material found, co_await read_material(env_.disk, settings_));
  if (settings_.override_certificate.empty()) co_return found;
  Result<Bytes> override_certificate = co_await runtime::read_file(env_.disk, settings_.override_certificate, kStoreBytesMax);
  if (override_certificate) {
    found.override_certificate = std::move(*override_certificate);
  } else if (override_certificate.error().code() != ErrorCode::kNotFound) {
    found.override_certificate = active_override_;
    if (std::exchange(override_error_, override_certificate.error().message()) != override_certificate.error().message())
      env_.log.warning("{}; the certificate presented to clients is unchanged", override_error_);
  }
  co_return found;
}

// Builds a context from last_material_. If the override certificate is invalid, falls back to the previous one, and then to the
// node's own.
runtime::Task<Result<void>> CertificateReloader::activate(bool is_new) {
  Result<ContextRef> made = co_await make(last_material_.get());
  was_rejected_ = !made;  // retried later: it may not be valid yet
  if (made) {
    context_ = std::move(*made);
    active_override_ = last_material_->override_certificate;
    co_return Result<void>();
  }
  Error why = made.error();
  if (!is_new || last_material_->override_certificate.empty()) co_return fail(std::move(why));
  Material rest = *last_material_;
  rest.override_certificate = active_override_;
  made = co_await make(&rest);
  if (!made) {
    rest.override_certificate.clear();
    made = co_await make(&rest);
  }
  if (made) {
    context_ = std::move(*made);
    active_override_ = std::move(rest.override_certificate);
  }
  co_return fail(std::move(why));
}

runtime::Task<Result<ContextRef>> CertificateReloader::make(const Material* material) {
  const TimestampMs now = env_.clock.wall_ms();
  co_return co_await env_.offload.run(env_.executor,
                                      [this, material, now] { return Context::make(side_, settings_, *material, now); });
}

runtime::Task<void> CertificateReloader::watch(runtime::StopToken stop) {
  while (!stop.stop_requested()) {
    const Result<void> slept = co_await runtime::sleep_until(env_.executor, env_.executor.now() + kCheckInterval, stop);
    if (!slept) break;
    co_await check();
  }
}

runtime::Task<Result<void>> CertificateReloader::validate(Settings settings, RotationRules rules) {
  WEIR_CO_TRY(const std::unique_ptr<CertificateReloader> candidate, co_await open(env_, side_, std::move(settings)));
  WEIR_CO_CHECK(co_await busy_.acquire(env_.executor));
  const runtime::HeldPermit held(busy_);
  const CertificateReloader* const next = candidate.get();
  const TimestampMs now = env_.clock.wall_ms();
  co_return co_await env_.offload.run(env_.executor, [this, next, rules, now] {
    return check_rotation(settings_, *last_material_, next->settings_, *next->last_material_, rules, now);
  });
}

runtime::Task<Result<void>> CertificateReloader::reconfigure(Settings settings) {
  WEIR_CO_CHECK(co_await busy_.acquire(env_.executor));
  const runtime::HeldPermit held(busy_);
  Result<std::unique_ptr<CertificateReloader>> opened = co_await open(env_, side_, std::move(settings));
  if (!opened) {
    ++rejections_;
    co_return fail(opened.error());
  }
  CertificateReloader& next = **opened;
  settings_ = std::move(next.settings_);
  last_material_ = std::move(next.last_material_);
  context_ = std::move(next.context_);
  active_override_ = std::move(next.active_override_);
  was_rejected_ = next.was_rejected_;
  logged_error_.clear();
  ++reloads_;
  co_return Result<void>();
}

runtime::Task<void> CertificateReloader::check() {
  const Result<void> acquired = co_await busy_.acquire(env_.executor);
  if (!acquired) co_return;
  const runtime::HeldPermit held(busy_);
  Result<Material> found = co_await read();
  if (!found) {
    if (logged_error_ != found.error().message()) {
      ++rejections_;
      logged_error_ = found.error().message();
      env_.log.warning("{}; the previous certificate remains in use", logged_error_);
    }
    co_return;
  }
  logged_error_.clear();
  const bool is_new = *found != *last_material_;
  if (!is_new && !was_rejected_) co_return;
  *last_material_ = std::move(*found);
  const Result<void> taken = co_await activate(is_new);
  if (!taken) {
    if (!is_new) co_return;
    ++rejections_;
    env_.log.warning("{}; the previous certificate remains in use", taken.error().message());
    co_return;
  }
  ++reloads_;
  const std::string& own = settings_.certificate.empty() ? settings_.trusted.file : settings_.certificate.file;
  env_.log.info("reloaded certificates from {}",
                last_material_->override_certificate.empty() ? own : settings_.override_certificate);
}

std::optional<int64_t> CertificateReloader::days_left() const {
  if (context_->expires_ms() == kNoTimestamp) return std::nullopt;
  constexpr int64_t kDayMs = 86'400'000;
  const int64_t left = context_->expires_ms() - env_.clock.wall_ms();
  return left / kDayMs - (left % kDayMs < 0 ? 1 : 0);
}

}  // namespace weir::tls
