// Everything that a handler calls is async-signal-safe, except backtrace(), which alarm() bounds.
#include "weir/runtime/real/crash_handler.h"

#include <execinfo.h>
#include <link.h>
#include <signal.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#include <atomic>
#include <charconv>
#include <cstdlib>

#include "weir/base/assert.h"
#include "weir/runtime/child_process.h"

namespace weir::runtime {
namespace {

constexpr int kFatalSignals[] = {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, SIGTRAP};
constexpr int kReportThreadSignal = SIGUSR2;
constexpr size_t kReportedThreadsMax = 4;
constexpr size_t kHandlerStackBytes = 256 << 10;
constexpr int kReportedFramesMax = 48;
constexpr unsigned kReportSecondsMax = 3;
constexpr int kThreadReportMillisecondsMax = 500;

struct CrashHandlerState {
  int fd = -1;
  uintptr_t load_bias = 0;
  uintptr_t code_end = 0;
  struct sigaction previous[NSIG] = {};  // a sanitizer's, if any
  std::atomic<pid_t> threads[kReportedThreadsMax] = {};
  std::atomic<size_t> thread_count = 0;
  std::atomic<bool> is_crashing = false;
  std::atomic<bool> is_out_of_memory = false;
  std::atomic<bool> has_thread_reported = false;
};
CrashHandlerState crash_state;
alignas(16) char handler_stacks[kReportedThreadsMax][kHandlerStackBytes];

void report_text(std::string_view text) { (void)!::write(crash_state.fd, text.data(), text.size()); }

void report_hex(uint64_t number, std::string_view suffix) {
  char digits[16];
  report_text({digits, std::to_chars(digits, digits + sizeof digits, number, 16).ptr});
  report_text(suffix);
}

void report_activity() {
  const Activity activity = current_activity();
  if (activity.kind == Activity::Kind::kNone) return;
  const uint64_t hash = activity_hash(activity.name);
  const std::string_view name = activity.name.substr(0, CrashReport::kNameBytesMax);
  report_text(activity.kind == Activity::Kind::kObject ? "object " : "statement ");
  report_hex(hash, " ");
  report_hex(name.size(), "\n");
  report_text(name);
  report_text("\n");
}

void report_backtrace() {
  void* frames[kReportedFramesMax];
  const int count = ::backtrace(frames, kReportedFramesMax);
  for (int i = 0; i < count; ++i) {
    const auto address = reinterpret_cast<uintptr_t>(frames[i]);
    if (address < crash_state.load_bias || address >= crash_state.code_end) {
      ::backtrace_symbols_fd(&frames[i], 1, crash_state.fd);
      continue;
    }
    report_text("+");
    report_hex(address - crash_state.load_bias, "\n");
  }
}

void report_this_thread() {
  char name[16] = {};
  ::prctl(PR_GET_NAME, name);
  report_text("thread ");
  report_text(name);
  report_text(crash_state.is_out_of_memory ? "\nout-of-memory\n" : "\n");
  report_activity();
  report_backtrace();
}

void report_other_threads() {
  for (const std::atomic<pid_t>& thread : crash_state.threads) {
    if (thread == 0 || thread == ::gettid()) continue;
    crash_state.has_thread_reported = false;
    if (::tgkill(::getpid(), thread, kReportThreadSignal) != 0) continue;
    const timespec millisecond{.tv_sec = 0, .tv_nsec = 1'000'000};
    for (int i = 0; i < kThreadReportMillisecondsMax && !crash_state.has_thread_reported; ++i) ::nanosleep(&millisecond, nullptr);
  }
}

[[noreturn]] void wait_for_process_exit() {
  for (;;) ::pause();
}

void on_report_thread_signal(int /*signal*/) {
  if (!crash_state.is_crashing) return;
  report_this_thread();
  crash_state.has_thread_reported = true;
  wait_for_process_exit();
}

void on_fatal_signal(int signal, siginfo_t* info, void* /*context*/) {
  if (crash_state.is_crashing.exchange(true)) wait_for_process_exit();  // another thread is reporting
  ::alarm(kReportSecondsMax);
  report_this_thread();
  const bool is_sent = info->si_code <= 0;
  if (is_sent && info->si_pid != ::getpid()) report_other_threads();
  ::alarm(0);
  ::sigaction(signal, &crash_state.previous[signal], nullptr);
  // A fault repeats when the handler returns.
  if (is_sent || signal == SIGTRAP) ::raise(signal);
}

// The first object is the program.
int note_program_addresses(dl_phdr_info* program, size_t /*size*/, void* /*data*/) {
  crash_state.load_bias = program->dlpi_addr;
  for (int i = 0; i < program->dlpi_phnum; ++i) {
    const auto& segment = program->dlpi_phdr[i];
    if (segment.p_type == PT_LOAD && (segment.p_flags & PF_X) != 0)
      crash_state.code_end = program->dlpi_addr + segment.p_vaddr + segment.p_memsz;
  }
  return 1;
}

}  // namespace

void install_crash_handler(int report_fd) {
  crash_state.fd = report_fd;
  ::dl_iterate_phdr(&note_program_addresses, nullptr);
  void* frame = nullptr;
  ::backtrace(&frame, 1);  // the first call loads the unwinder, which allocates
  register_thread_for_crash_reports();

  struct sigaction fatal{};
  fatal.sa_sigaction = &on_fatal_signal;
  fatal.sa_flags = SA_SIGINFO | SA_ONSTACK;
  for (const int signal : kFatalSignals) ::sigaction(signal, &fatal, &crash_state.previous[signal]);
  struct sigaction report{};
  report.sa_handler = &on_report_thread_signal;
  report.sa_flags = SA_ONSTACK | SA_RESTART;
  ::sigaction(kReportThreadSignal, &report, nullptr);
}

void register_thread_for_crash_reports() {
  const size_t index = crash_state.thread_count++;
  WEIR_ASSERT(index < kReportedThreadsMax, index);
  crash_state.threads[index] = ::gettid();
  stack_t stack{};
  // AddressSanitizer has its own, and unmaps it when the thread exits.
  if (::sigaltstack(nullptr, &stack) == 0 && (stack.ss_flags & SS_DISABLE) == 0) return;
  stack = {.ss_sp = handler_stacks[index], .ss_flags = 0, .ss_size = kHandlerStackBytes};
  ::sigaltstack(&stack, nullptr);
}

void abort_out_of_memory(Activity cause) {
  crash_state.is_out_of_memory = true;
  const ActivityScope scope(cause.kind, cause.name);
  std::abort();
}

}  // namespace weir::runtime
