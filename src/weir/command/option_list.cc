#include "weir/command/option_list.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "weir/base/text.h"
#include "weir/codec/compression.h"
#include "weir/command/client_command.h"
#include "weir/command/command_tree.h"

namespace weir::command {
namespace {

// Returns the name for error messages: "--max" for "--max,-n", and "COUNT" for the positional argument "count".
std::string typed_name(std::string_view name) {
  const std::string_view first = name.substr(0, name.find(','));
  return first.starts_with('-') ? std::string(first) : ascii_upper(first);
}

// Returns the parsed value of option `name`, or throws a usage error.
template <typename Number>
Number checked(const char* name, const Result<Number>& number, Number max, std::string_view max_text) {
  if (!number) throw CLI::ValidationError(fmt::format("invalid value for {}: {}", name, number.error().message()));
  if (*number > max) throw CLI::ValidationError(fmt::format("invalid value for {}: the maximum is {}", name, max_text));
  return *number;
}

CLI::Option* add_texts(CLI::App& app, const char* name, std::vector<std::string>& into) {
  CLI::Option* const option = app.add_option(name, into);
  const bool is_word = *name != '-';
  return is_word ? option : option->allow_extra_args(false)->take_all();
}

template <typename Into>
Option add_milliseconds(CLI::App& app, const char* name, Into& into, int64_t max_ms) {
  return Option(app.add_option_function<std::string>(name, [&into, name, max_ms](const std::string& text) {
    const bool is_bare = text.find_first_not_of("0123456789.") == std::string::npos;
    into = checked(name, parse_timespan(is_bare ? text + "s" : text), max_ms, fmt::format("{} days", max_ms / 86'400'000));
  }));
}

}  // namespace

Option Option::required() {
  option_->required();
  return *this;
}

Option Option::needs(const Option& other) {
  option_->needs(other.option_);
  return *this;
}

Option Option::excludes(const Option& other) {
  option_->excludes(other.option_);
  return *this;
}

Option OptionList::text(const char* name, std::string& into) { return Option(app_.add_option(name, into)); }
Option OptionList::text(const char* name, std::optional<std::string>& into) { return Option(app_.add_option(name, into)); }

Option OptionList::single_argument(const char* name, std::string& into) {
  const auto take = [&into](const std::vector<std::string>& names) { into = names.front(); };
  return Option(app_.add_option_function<std::vector<std::string>>(name, take)->required()->expected(1));
}

Option OptionList::texts(const char* name, std::vector<std::string>& into) { return Option(add_texts(app_, name, into)); }

Option OptionList::one_of(const char* name, std::string& into, std::vector<std::string> choices) {
  return Option(app_.add_option(name, into)->check(CLI::IsMember(std::move(choices))));
}

Option OptionList::any_of(const char* name, std::vector<std::string>& into, std::vector<std::string> choices) {
  return Option(add_texts(app_, name, into)->check(CLI::IsMember(std::move(choices))));
}

Option OptionList::parsed(const char* name, std::function<Result<void>(const std::string&)> parse) {
  return Option(app_.add_option_function<std::string>(name, [parse = std::move(parse)](const std::string& text) {
    if (const Result<void> done = parse(text); !done) throw CLI::ValidationError(done.error().message());
  }));
}

Option OptionList::flag(const char* name, bool& into) { return Option(app_.add_flag(name, into)); }
Option OptionList::flag(const char* name) { return Option(app_.add_flag(name)); }

template <typename Number>
Option OptionList::number(const char* name, Number& into) {
  const NumberRange<typename RemoveOptional<Number>::Type> all;
  return number(name, into, all.min, all.max);
}

template <typename Number>
Option OptionList::number(const char* name, Number& into, typename RemoveOptional<Number>::Type min,
                          typename RemoveOptional<Number>::Type max) {
  using Plain = typename RemoveOptional<Number>::Type;
  return Option(app_.add_option_function<std::string>(name, [&into, name, min, max](const std::string& text) {
    const Result<Plain> number = parse_number<Plain>(text, {min, max});
    if (!number) throw CLI::ValidationError(fmt::format("invalid value for {}: {}", typed_name(name), number.error().message()));
    into = *number;
  }));
}

#define WEIR_NUMBER(Number)                                                                               \
  template Option OptionList::number<Number>(const char*, Number&);                                       \
  template Option OptionList::number<Number>(const char*, Number&, typename RemoveOptional<Number>::Type, \
                                             typename RemoveOptional<Number>::Type)
WEIR_NUMBER(uint64_t);
WEIR_NUMBER(uint32_t);
WEIR_NUMBER(uint16_t);
WEIR_NUMBER(int64_t);
WEIR_NUMBER(int32_t);
WEIR_NUMBER(int16_t);
WEIR_NUMBER(double);
WEIR_NUMBER(std::optional<uint16_t>);
WEIR_NUMBER(std::optional<int64_t>);
WEIR_NUMBER(std::optional<int32_t>);
WEIR_NUMBER(std::optional<int16_t>);
#undef WEIR_NUMBER

Option OptionList::bytes(const char* name, uint64_t& into, uint64_t max) {
  return Option(app_.add_option_function<std::string>(name, [&into, name, max](const std::string& text) {
    into = checked(name, parse_byte_count(text), max, fmt::format("{} bytes", max));
  }));
}

Option OptionList::duration(const char* name, int64_t& into_ms, int64_t max_ms) {
  return add_milliseconds(app_, name, into_ms, max_ms);
}
Option OptionList::duration(const char* name, std::optional<int64_t>& into_ms, int64_t max_ms) {
  return add_milliseconds(app_, name, into_ms, max_ms);
}

Option OptionList::compression(std::string& into) {
  std::vector<std::string> names;
  for (int i = 0; i < codec::kCompressionCount; ++i) names.emplace_back(codec::name_of(static_cast<codec::Compression>(i)));
  return one_of("--compression", into, std::move(names));
}

Option OptionList::bootstrap(std::string& into) { return text("--bootstrap-server,-b", into); }
Option OptionList::bootstrap(std::optional<std::string>& into) { return text("--bootstrap-server,-b", into); }

void OptionList::cluster(ClusterArgs& into) {
  const std::string path = command_path(&app_);  // "weir topic list"
  into.command = path.substr(path.find(' ') + 1);
  bootstrap(into.bootstrap);
  flag("--json", into.json);
  text("--command-config", into.config);
  text("--data-dir", into.data_dir);
}

}  // namespace weir::command
