// Reads and validates the options of one connector. Performs no I/O.
//
//   Options options(definition);
//   WEIR_TRY(url, options.required("url"));
//   WEIR_TRY(interval, options.duration("commit_interval", 10min, 1s, 24h));
//   WEIR_CHECK(options.check_all_read());
//
// Errors: kInvalidParameterValue. SqlDetail::position is the byte offset of the option plus 1, from which the engine builds the
// usual message with the line and a caret (engine/connector/connector_sinks.cc).
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/time.h"
#include "weir/streams/connector_options.h"

namespace weir::connect {

class Options {
 public:
  explicit Options(streams::ConnectorOptions options) : options_(std::move(options)) {}

  const std::string& connector() const { return options_.connector.value; }
  bool has(std::string_view name) const { return find(name) != nullptr; }
  std::vector<std::string> names_with_prefix(std::string_view prefix) const;

  // These reject a secret reference, because the value may appear in messages.
  Result<std::string> text(std::string_view name, std::string_view otherwise = {});
  Result<std::string> required(std::string_view name);
  // The first of `choices` is the default.
  Result<std::string> choice(std::string_view name, std::initializer_list<std::string_view> choices);
  Result<bool> boolean(std::string_view name, bool otherwise);
  Result<int64_t> integer(std::string_view name, int64_t otherwise, int64_t min, int64_t max);
  // An interval such as '10 minutes'.
  Result<Duration> duration(std::string_view name, Duration otherwise, Duration min, Duration max);
  // A size such as '128MB'. As in PostgreSQL, the units kB, MB, GB and TB are powers of 1024.
  Result<int64_t> bytes(std::string_view name, int64_t otherwise, int64_t min, int64_t max);

  // The value for Context::resolve_secret(): a well-formed reference, a literal such as an access key ID, or empty if absent.
  Result<std::string> secret(std::string_view name);

  // "invalid value for parameter ...", positioned at the value of `name`.
  [[nodiscard]] std::unexpected<Error> invalid(std::string_view name, std::string_view hint) const;
  // Fails for the first option that no call above has asked for, and suggests the closest name that one has.
  Result<void> check_all_read() const;

 private:
  const streams::ConnectorOption* find(std::string_view name) const;
  const streams::ConnectorOption* read(std::string_view name);

  streams::ConnectorOptions options_;
  std::vector<std::string> known_;
};

}  // namespace weir::connect
