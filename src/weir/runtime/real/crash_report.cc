#include "weir/runtime/real/crash_report.h"

#include <cxxabi.h>
#include <elf.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>

#include <fmt/core.h>

#include "weir/base/split.h"

namespace weir::runtime {
namespace {

constexpr size_t kFunctionNameBytesMax = 240;
constexpr size_t kMangledNameBytesMax = 4096;

// The function symbols of this program.
class ProgramSymbols {
 public:
  ProgramSymbols() : fd_(::open("/proc/self/exe", O_RDONLY | O_CLOEXEC)) {
    const auto header = read<Elf64_Ehdr>(0, 1);
    if (header.empty()) return;
    const auto sections = read<Elf64_Shdr>(header.front().e_shoff, header.front().e_shnum);
    const auto table = std::ranges::find(sections, Elf64_Word{SHT_SYMTAB}, &Elf64_Shdr::sh_type);
    if (table == sections.end() || table->sh_link >= sections.size()) return;
    symbols_ = read<Elf64_Sym>(table->sh_offset, table->sh_size / sizeof(Elf64_Sym));
    names_offset_ = sections[table->sh_link].sh_offset;
  }
  ProgramSymbols(const ProgramSymbols&) = delete;
  ProgramSymbols& operator=(const ProgramSymbols&) = delete;
  ~ProgramSymbols() {
    if (fd_ >= 0) ::close(fd_);
  }

  // Empty if unknown. A return address may be the first byte after its function.
  std::string function_at(uint64_t address) const {
    const auto symbol = std::ranges::find_if(symbols_, [&](const Elf64_Sym& one) {
      return ELF64_ST_TYPE(one.st_info) == STT_FUNC && address > one.st_value && address <= one.st_value + one.st_size;
    });
    if (symbol == symbols_.end()) return "";
    std::vector<char> mangled = read<char>(names_offset_ + symbol->st_name, kMangledNameBytesMax);
    mangled.push_back('\0');
    char* const demangled = abi::__cxa_demangle(mangled.data(), nullptr, nullptr, nullptr);
    const std::string name = demangled == nullptr ? mangled.data() : demangled;
    std::free(demangled);
    return name.substr(0, kFunctionNameBytesMax);
  }

 private:
  template <typename T>
  std::vector<T> read(uint64_t offset, size_t count) const {
    std::vector<T> items(count);
    const ssize_t bytes = ::pread(fd_, items.data(), count * sizeof(T), static_cast<off_t>(offset));
    items.resize(bytes < 0 ? 0 : static_cast<size_t>(bytes) / sizeof(T));
    return items;
  }

  int fd_;
  std::vector<Elf64_Sym> symbols_;
  uint64_t names_offset_ = 0;
};

uint64_t report_number(std::string_view digits) {
  uint64_t number = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), number, 16);
  return number;
}

void take_activity(std::string_view line, std::string_view& text, CrashReport& report) {
  const bool is_object = take_part(line, ' ') == "object";
  const uint64_t hash = report_number(take_part(line, ' '));
  const std::string_view name = text.substr(0, report_number(line));
  text.remove_prefix(std::min(text.size(), name.size() + 1));
  if (report.kind != Activity::Kind::kNone) return;
  report.kind = is_object ? Activity::Kind::kObject : Activity::Kind::kStatement;
  report.name = name;
  report.name_hash = hash;
}

}  // namespace

CrashReport parse_crash_report(std::string_view text) {
  const ProgramSymbols symbols;
  CrashReport report;
  while (!text.empty()) {
    const std::string_view line = take_part(text, '\n');
    if (line == "out-of-memory") {
      report.is_out_of_memory = true;
    } else if (line.starts_with("object ") || line.starts_with("statement ")) {
      take_activity(line, text, report);
    } else if (line.starts_with("thread ")) {
      report.backtrace.push_back(fmt::format("{}:", line));
    } else if (line.starts_with('+')) {
      const uint64_t address = report_number(line.substr(1));
      report.backtrace.push_back(fmt::format("  {:#x} {}", address, symbols.function_at(address)));
    } else {
      report.backtrace.push_back(fmt::format("  {}", line));
    }
  }
  return report;
}

}  // namespace weir::runtime
