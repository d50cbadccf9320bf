#include "random_records.h"

#include <algorithm>
#include <sstream>

#include <fmt/format.h>

#include "weir/columnar/time/time_text.h"

namespace weir::replay {
namespace {

constexpr columnar::TimestampUs kFirstTime = int64_t{1'767'225'600} * 1'000'000;  // 2026-01-01

struct RandomColumn {
  explicit RandomColumn(std::string text) : is_nullable(text.ends_with('?')) {
    std::ranges::replace_if(text, [](char c) { return c == '=' || c == ':' || c == '?'; }, ' ');
    std::istringstream(text) >> name >> kind >> size >> jitter;
  }

  columnar::TimestampUs time(int64_t number, Prng& random) const {
    return kFirstTime + (number * size - random.between(0, jitter)) * 1'000'000;
  }

  std::string json(int64_t number, Prng& random) const {
    if (is_nullable && random.chance(10)) return "null";
    if (kind == "serial") return std::to_string(number);
    if (kind == "time") return fmt::format("\"{}\"", columnar::iso_text(time(number, random)));
    if (kind == "int" && size > 0) return std::to_string(random.between(0, size - 1));
    if (kind == "text" && size > 0) return fmt::format("\"t{}\"", random.between(0, size - 1));
    throw Failure{"invalid kind of column " + name};
  }

  bool is_nullable;
  std::string name;
  std::string kind;
  int64_t size = 0;
  int64_t jitter = 0;
};

std::string key_of(const streams::SourceDefinition& source, const std::map<std::string, std::string>& fields) {
  std::vector<std::string> parts;
  for (const size_t column : source.key) {
    const std::string& name = source.schema->fields[column].name;
    if (!fields.contains(name)) throw Failure{"no values for key column " + name};
    std::string value = fields.at(name);
    if (source.key.size() == 1) {
      std::erase(value, '"');
      return value;
    }
    parts.push_back(fmt::format("\"{}\":{}", name, value));
  }
  return fmt::format("{{{}}}", fmt::join(parts, ","));
}

}  // namespace

std::vector<Record> random_records(const streams::SourceDefinition& source, std::span<const std::string> columns, int64_t first,
                                   int64_t count, columnar::TimestampUs now, Prng& random) {
  const std::vector<RandomColumn> kinds(columns.begin(), columns.end());
  std::vector<Record> records;
  for (int64_t number = first; number < first + count; ++number) {
    Record& record = records.emplace_back(Record{.key = {}, .value = {}, .timestamp = now});
    std::map<std::string, std::string> fields;
    std::vector<std::string> members;
    for (const RandomColumn& column : kinds) {
      if (column.name == "_timestamp")
        record.timestamp = column.time(number, random);
      else
        members.push_back(fmt::format("\"{}\":{}", column.name, fields[column.name] = column.json(number, random)));
    }
    if (!source.key.empty()) record.key = key_of(source, fields);
    if (source.key.empty() || !random.chance(25)) record.value = fmt::format("{{{}}}", fmt::join(members, ","));
  }
  return records;
}

}  // namespace weir::replay
