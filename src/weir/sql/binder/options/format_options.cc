#include "weir/sql/binder/options/format_options.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "weir/codec/csv_options.h"
#include "weir/schema/schema.h"
#include "weir/sql/binder/options/bind_options.h"
#include "weir/sql/statement_options.h"

namespace weir::sql {
namespace {

using streams::DataFormat;
using streams::FormatKind;

class FormatOptionBinder {
 public:
  FormatOptionBinder(const SourceText& text, const std::vector<Option>& options) : text_(text), options_(options) {}

  Result<streams::RecordFormatPtr> bind() {
    for (const Option& option : options_) {
      if (option.name.text.starts_with("registry_")) WEIR_CHECK(reject_literal_secret(option));
    }
    for (const Option& option : options_) {
      if (is_format_option(option)) WEIR_CHECK(reject_repeated_option(text_, options_, option));
    }
    auto format = std::make_shared<streams::RecordFormat>();
    WEIR_TRY(format->value, data_format(""));
    WEIR_TRY(DataFormat key, data_format("key_"));
    if (find_option(options_, "key_format") != nullptr) format->key = std::move(key);
    WEIR_CHECK(bind_csv(*format));
    WEIR_CHECK(bind_registry(*format));
    if (format->value.kind == FormatKind::kJson && format->key_or_default().kind == FormatKind::kJson) return nullptr;
    return format;
  }

 private:
  // The option `name`, or null. It is an error unless it `applies`.
  Result<const Option*> applicable(const std::string& name, bool applies, std::string_view requirement) const {
    const Option* const option = find_option(options_, name);
    if (option == nullptr || applies) return option;
    return text_.error_at(option->name.at, SqlState::kInvalidParameterValue,
                          fmt::format("parameter \"{}\" requires {}", name, requirement), "remove it, or change the format");
  }

  // `prefix` is "key_" or empty.
  Result<DataFormat> data_format(const std::string& prefix) const {
    DataFormat format;
    if (const Option* const option = find_option(options_, prefix + "format")) {
      const std::optional<FormatKind> kind = streams::format_named(option->value.text);
      format.kind = kind.value_or(FormatKind::kJson);
      if (!kind || (prefix.empty() ? format.is_integer() : kind == FormatKind::kDebezium))
        return invalid_option_value(text_, *option,
                                    fmt::format("supported formats: json, avro, protobuf, registry, {}",
                                                prefix.empty() ? "debezium, csv, text" : "csv, text, long, integer"));
    }
    const bool is_avro = format.kind == FormatKind::kAvro;
    const bool is_protobuf = format.kind == FormatKind::kProtobuf;
    WEIR_TRY(const Option* const inline_schema,
             applicable(prefix + "schema", is_avro || is_protobuf, prefix + "format = 'avro' or 'protobuf'"));
    if (inline_schema != nullptr) {
      auto parsed =
          schema::parse_schema(is_avro ? schema::SchemaType::kAvro : schema::SchemaType::kProtobuf, inline_schema->value.text);
      if (!parsed)
        return text_.error_at(inline_schema->value.at, SqlState::kInvalidParameterValue,
                              fmt::format("invalid {} schema: {}", is_avro ? "Avro" : "Protobuf", parsed.error().message()));
      format.schema = std::move(*parsed);
    }
    WEIR_TRY(const Option* const message, applicable(prefix + "message", is_protobuf || format.kind == FormatKind::kRegistry,
                                                     prefix + "format = 'protobuf' or 'registry'"));
    if (message != nullptr) format.message = message->value.text;
    WEIR_TRY(const Option* const subject, applicable(prefix + "subject", format.uses_registry(),
                                                     fmt::format("a {}format that uses a schema registry", prefix)));
    if (subject != nullptr && subject->value.text.empty())
      return invalid_option_value(text_, *subject, "expected the name of a subject");
    if (subject != nullptr) format.subject = subject->value.text;
    return format;
  }

  Result<void> bind_csv(streams::RecordFormat& format) const {
    const bool is_csv = format.value.kind == FormatKind::kCsv || format.key_or_default().kind == FormatKind::kCsv;
    WEIR_TRY(const Option* const delimiter, applicable("delimiter", is_csv, "format = 'csv'"));
    if (delimiter != nullptr) {
      const std::string& value = delimiter->value.text;
      const bool is_tab = value == "tab" || value == "\\t";
      if (!is_tab && (value.size() != 1 || value.find_first_of("\"\r\n") == 0))
        return invalid_option_value(text_, *delimiter,
                                    "expected 'tab' or a single one-byte character other than a quote or a line break");
      format.csv.delimiter = is_tab ? '\t' : value.front();
    }
    WEIR_TRY(const Option* const null, applicable("null", is_csv, "format = 'csv'"));
    if (null != nullptr) format.csv.null_text = null->value.text;
    if (null != nullptr && null->value.text.find_first_of(std::string("\"\r\n") + format.csv.delimiter) != std::string::npos)
      return invalid_option_value(text_, *null, "it must not contain the delimiter, a quote or a line break");
    WEIR_TRY(const Option* const decimal, applicable("decimal", is_csv, "format = 'csv'"));
    if (decimal != nullptr) {
      codec::CsvOptions parsed;
      if (!parsed.set("decimal", decimal->value.text))
        return invalid_option_value(text_, *decimal, "expected 'point' or 'comma'");
      format.csv.decimal_mark = parsed.decimal_mark;
    }
    WEIR_TRY(const Option* const order, applicable("date_order", is_csv, "format = 'csv'"));
    if (order != nullptr) format.csv.date_order = codec::date_order_named(order->value.text);
    if (order != nullptr && !format.csv.date_order) return invalid_option_value(text_, *order, "expected 'dmy' or 'mdy'");
    WEIR_TRY(const Option* const header, applicable("header", format.value.kind == FormatKind::kCsv, "format = 'csv'"));
    if (header == nullptr) return {};
    format.csv.has_header = header->value.text == "true";
    if (!format.csv.has_header && header->value.text != "false")
      return invalid_option_value(text_, *header, "expected true or false");
    return {};
  }

  Result<void> bind_registry(streams::RecordFormat& format) const {
    WEIR_TRY(const Option* const url, applicable("registry_url", format.uses_registry(), "a format that uses a schema registry"));
    WEIR_TRY(const Option* const user, applicable("registry_user", url != nullptr, "registry_url"));
    WEIR_TRY(const Option* const password, applicable("registry_password", user != nullptr, "registry_user"));
    WEIR_TRY(const Option* const ca, applicable("registry_ca_file", url != nullptr && url->value.text.starts_with("https:"),
                                                "a registry_url with https"));
    if (url == nullptr) return {};
    std::string address = url->value.text;
    while (address.ends_with('/')) address.pop_back();
    if ((!address.starts_with("http://") && !address.starts_with("https://")) ||
        address.find_first_of("?#@ \r\n") != std::string::npos)
      return invalid_option_value(text_, *url, "expected http://HOST[:PORT][/PATH] or https://HOST[:PORT][/PATH]");
    format.registry = {.url = std::move(address),
                       .user = user == nullptr ? "" : user->value.text,
                       .password = password == nullptr ? "" : password->value.text,
                       .ca_file = ca == nullptr ? "" : ca->value.text};
    return {};
  }

  const SourceText& text_;
  const std::vector<Option>& options_;
};

}  // namespace

bool is_format_option(const Option& option) {
  return std::ranges::find(kFormatOptions, option.name.text) != std::end(kFormatOptions);
}

Result<streams::RecordFormatPtr> bind_format_options(const SourceText& text, const std::vector<Option>& options) {
  return FormatOptionBinder(text, options).bind();
}

}  // namespace weir::sql
