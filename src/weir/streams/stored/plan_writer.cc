// store_plan().
#include <algorithm>
#include <bit>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/assert.h"
#include "weir/base/bytes.h"
#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/codec/json.h"
#include "weir/streams/stored/plan_fields.h"
#include "weir/streams/stored/stored_plan.h"

namespace weir::streams {
namespace stored {
namespace {

// The entries of one table, which are numbered from 1.
class WrittenTable {
 public:
  size_t add(std::string entry) {
    entries_.push_back(std::move(entry));
    return entries_.size();
  }
  // Equal entries get one number, so the result does not depend on which of them share their memory.
  size_t add_once(const std::string& entry) {
    size_t& number = numbers_[entry];
    if (number == 0) number = add(entry);
    return number;
  }
  std::string text() const { return fmt::format("[{}]", fmt::join(entries_, ",")); }

 private:
  std::vector<std::string> entries_;
  std::map<std::string, size_t> numbers_;
};

// Each write() returns JSON.
class PlanWriter {
 public:
  Result<std::string> store(const PlanNode& root) && {
    number_of(root);
    if (!transient_.empty()) return fail(ErrorCode::kUnsupportedVersion, fmt::format("a stored plan cannot have {}", transient_));
    return fmt::format(R"({{"version":{},"contexts":{},"schemas":{},"expressions":{},"steps":{}}})", kVersion, contexts_.text(),
                       schemas_.text(), expressions_.text(), steps_.text());
  }

 private:
  // Writes the fields of one struct, and omits those that are zero.
  struct Fields {
    template <typename T>
    void operator()(std::string_view name, const T& value) {
      ++count;
      const std::string json = writer.write(value);
      if (!is_zero(value, json)) written.push_back(fmt::format(R"("{}":{})", name, json));
    }

    PlanWriter& writer;
    std::vector<std::string> written = {};
    size_t count = 0;
  };

  template <typename T>
  static bool is_zero(const T& value, std::string_view json) {
    if constexpr (std::is_enum_v<T>)
      return value == T{};
    else if constexpr (kIsInstance<T, std::optional> || kIsInstance<T, std::shared_ptr> || kIsInstance<T, std::variant>)
      return json == "null";
    else
      return std::ranges::contains(names("0", "false", R"("")", "[]", "{}"), json);
  }

  template <typename T>
  std::string write_fields(const T& value) {
    Fields fields{*this};
    visit_fields(fields, value);
    // A field that plan_fields.h lacks would be lost.
    WEIR_ASSERT(fields.count == __builtin_structured_binding_size(T), fields.count);
    return fmt::format("{{{}}}", fmt::join(fields.written, ","));
  }

  template <typename T>
  std::string write(const T& value) {
    if constexpr (std::same_as<T, bool>) {
      return value ? "true" : "false";
    } else if constexpr (std::is_integral_v<T>) {
      return std::to_string(static_cast<int64_t>(value));
    } else if constexpr (std::is_enum_v<T>) {
      return codec::json_string(names_of(value).at(std::to_underlying(value)));
    } else if constexpr (kIsInstance<T, std::optional> || kIsInstance<T, std::shared_ptr>) {
      return value ? write(*value) : "null";
    } else if constexpr (std::ranges::range<T>) {
      std::vector<std::string> items;
      items.reserve(value.size());
      for (const typename T::value_type& item : value) items.push_back(write(item));
      return fmt::format("[{}]", fmt::join(items, ","));
    } else {
      return write_fields(value);
    }
  }

  template <typename... Alternatives>
  std::string write(const std::variant<Alternatives...>& value) {
    static_assert(std::tuple_size_v<decltype(names_of(value))> == sizeof...(Alternatives));
    const auto write_alternative = [&]<typename Alternative>(const Alternative& alternative) -> std::string {
      if constexpr (std::same_as<Alternative, std::monostate>)
        return "null";
      else
        return fmt::format(R"({{"{}":{}}})", names_of(value)[value.index()], write(alternative));
    };
    return std::visit(write_alternative, value);
  }

  std::string write(double number) { return write(std::bit_cast<int64_t>(number)); }
  static std::string write(const std::string& text) {
    return is_utf8(text) ? codec::json_string(text) : fmt::format(R"({{"base64":"{}"}})", base64_encode(as_bytes(text)));
  }
  static std::string write(const columnar::TimeZone& zone) { return write(zone.name()); }
  std::string write(const StepMethod& method) { return write(method.what); }
  std::string write(const CachedUpsertMethod& /*method*/) {
    transient_ = "the cache of a table";
    return "null";
  }
  std::string write(const WindowStarts& starts) { return write(WindowStartsEntry{starts.window(), starts.shift_us()}); }

  std::string write(const columnar::ZoneContext& context) { return write(contexts_.add_once(write_fields(context))); }
  std::string write(const columnar::Schema& schema) { return write(schemas_.add_once(write_fields(schema))); }
  std::string write(const PlanNode& step) { return write(number_of(step)); }
  std::string write(const ExpressionPtr& expression) {
    if (expression == nullptr) return "null";
    size_t& number = expression_numbers_[expression];
    if (number != 0) return write(number);
    const ExpressionEntry entry{.type = expression->type(),
                                .form = expression->form(),
                                .due_time = starts_of_due_time(*expression),
                                .operands = {std::from_range, expression->operands()}};
    if (entry.due_time == nullptr && std::holds_alternative<std::monostate>(entry.form.what)) transient_ = expression->text();
    number = expressions_.add_once(write_fields(entry));
    return write(number);
  }

  // A step is computed once for each of its entries, so only a shared one is used twice.
  size_t number_of(const PlanNode& step) {
    if (!step.is_shared) return steps_.add(write_fields(step));
    size_t& number = shared_numbers_[&step];
    if (number == 0) number = steps_.add(write_fields(step));
    return number;
  }

  WrittenTable contexts_;
  WrittenTable schemas_;
  WrittenTable expressions_;
  WrittenTable steps_;
  std::map<ExpressionPtr, size_t> expression_numbers_;
  std::map<const PlanNode*, size_t> shared_numbers_;
  std::string transient_;  // a part that cannot be stored
};

}  // namespace
}  // namespace stored

Result<std::string> store_plan(const PlanNode& plan) { return stored::PlanWriter().store(plan); }

}  // namespace weir::streams
