// Avro's rules of schema resolution, applied to two schemas instead of a value.
#include <deque>
#include <map>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "weir/schema/avro/avro_schema.h"
#include "weir/schema/avro/avro_text.h"
#include "weir/schema/reasons.h"

namespace weir::schema {
namespace {

// How well the reader's type matches the writer's, without their contents. In a union, the best branch is used.
enum class AvroMatch : uint8_t { kNone, kPromoted, kRenamed, kSame };

AvroMatch match_avro(const AvroType& reader, const AvroType& writer) {
  if (reader.kind == writer.kind) {
    if (reader.name == writer.name) return AvroMatch::kSame;
    const bool is_renamed = avro_simple_name(reader.name) == avro_simple_name(writer.name) || is_avro_alias(reader, writer.name);
    return is_renamed ? AvroMatch::kRenamed : AvroMatch::kNone;
  }
  const auto is_text = [](AvroKind kind) { return kind == AvroKind::kBytes || kind == AvroKind::kString; };
  const bool is_widened = writer.kind >= AvroKind::kInt && writer.kind < reader.kind && reader.kind <= AvroKind::kDouble;
  return is_widened || (is_text(reader.kind) && is_text(writer.kind)) ? AvroMatch::kPromoted : AvroMatch::kNone;
}

// The "logicalType" of a type that has one.
std::string avro_logical_name(const AvroType& type) {
  // In the order of AvroLogical.
  constexpr std::string_view kNames[] = {"", "decimal", "uuid", "date", "time", "timestamp", "local-timestamp", "duration"};
  std::string name(kNames[static_cast<size_t>(type.logical)]);
  if (type.logical == AvroLogical::kDecimal) return fmt::format("{}({}, {})", name, type.precision, type.scale);
  if (type.scale == 0) return name;
  if (type.scale == 3) return name + "-millis";
  return name + (type.scale == 6 ? "-micros" : "-nanos");
}

// Schema resolution does not convert between logical types or units. A type without a logical type has neither to compare.
bool misreads_avro_logical(const AvroType& reader, const AvroType& writer) {
  if (reader.logical == AvroLogical::kNone || writer.logical == AvroLogical::kNone) return false;
  return reader.logical != writer.logical || reader.scale != writer.scale || reader.precision < writer.precision;
}

class AvroComparison {
 public:
  AvroComparison(const AvroSchema& reader, const AvroSchema& writer) : reader_(reader), writer_(writer) {}

  std::vector<std::string> run() {
    enqueue({reader_.root, writer_.root});
    for (; !pending_.empty() && reasons_.spend(1); pending_.pop_front()) compare(pending_.front());
    return reasons_.take();
  }

 private:
  struct Pair {
    uint32_t reader;
    uint32_t writer;
    const AvroType* record = nullptr;  // the reader's nearest enclosing record and field
    const AvroField* field = nullptr;
  };

  // Each pair is compared once, which also ends the recursion of types.
  void enqueue(const Pair& pair) {
    if (seen_.emplace(pair.reader, pair.writer).second) pending_.push_back(pair);
  }

  void report(const Pair& pair, std::string_view what) {
    reasons_.add(pair.record == nullptr ? "schema" : fmt::format("{}.{}", pair.record->name, pair.field->name), what);
  }

  bool spend_on_aliases(const std::vector<std::string>& aliases) {
    for (const std::string& alias : aliases) reasons_.spend_bytes(alias.size());
    return reasons_.spend(aliases.size());
  }

  bool spend_on_names(const AvroType& type) {
    for (const AvroField& field : type.fields) reasons_.spend_bytes(field.name.size());
    for (const std::string& symbol : type.symbols) reasons_.spend_bytes(symbol.size());
    return spend_on_aliases(type.aliases);
  }

  void compare(const Pair& pair) {
    const AvroType& reader = reader_.types[pair.reader];
    const AvroType& writer = writer_.types[pair.writer];
    if (!reasons_.spend(reader.children.size() + reader.fields.size() + reader.symbols.size() + writer.children.size() +
                        writer.fields.size() + writer.symbols.size())) {
      return;
    }
    if (!spend_on_names(reader) || !spend_on_names(writer)) return;
    if (writer.kind == AvroKind::kUnion) {
      for (const uint32_t branch : writer.children) enqueue({pair.reader, branch, pair.record, pair.field});
    } else if (reader.kind == AvroKind::kUnion) {
      choose_branch(pair, reader, writer);
    } else if (match_avro(reader, writer) == AvroMatch::kNone) {
      report(pair, fmt::format("the reader's type {} cannot read the writer's type {}", reader.name, writer.name));
    } else if (reader.kind == AvroKind::kRecord) {
      compare_fields(reader, writer);
    } else if (reader.kind == AvroKind::kEnum) {
      compare_symbols(reader, writer);
    } else if (!reader.children.empty()) {
      enqueue({reader.children[0], writer.children[0], pair.record, pair.field});
    } else if (reader.size != writer.size) {
      report(pair, fmt::format("the reader's fixed has {} bytes, but the writer's has {}", reader.size, writer.size));
    } else if (misreads_avro_logical(reader, writer)) {
      report(pair, fmt::format("the reader's {} cannot read the writer's {}: values are not converted", avro_logical_name(reader),
                               avro_logical_name(writer)));
    }
  }

  void choose_branch(Pair pair, const AvroType& reader, const AvroType& writer) {
    AvroMatch best = AvroMatch::kNone;
    for (const uint32_t branch : reader.children) {
      spend_on_aliases(reader_.types[branch].aliases);
      const AvroMatch match = match_avro(reader_.types[branch], writer);
      if (match <= best) continue;
      best = match;
      pair.reader = branch;
    }
    if (best == AvroMatch::kNone)
      report(pair, fmt::format("the reader's union has no branch for the writer's type {}", writer.name));
    else
      enqueue(pair);
  }

  void compare_fields(const AvroType& reader, const AvroType& writer) {
    std::map<std::string_view, uint32_t> written;
    for (const AvroField& field : writer.fields) written[field.name] = field.type;
    for (const AvroField& field : reader.fields) {
      spend_on_aliases(field.aliases);
      auto found = written.find(field.name);
      for (const std::string& alias : field.aliases) found = found == written.end() ? written.find(alias) : found;
      if (found != written.end())
        enqueue({field.type, found->second, &reader, &field});
      else if (!field.default_json)
        report({0, 0, &reader, &field}, "the field is missing in the writer's schema and has no valid default");
    }
  }

  void compare_symbols(const AvroType& reader, const AvroType& writer) {
    if (reader.default_symbol) return;
    const std::set<std::string_view> known(reader.symbols.begin(), reader.symbols.end());
    for (const std::string& symbol : writer.symbols) {
      if (!known.contains(symbol))
        reasons_.add(reader.name, fmt::format("the reader's enum lacks the symbol {} and has no default", symbol));
    }
  }

  const AvroSchema& reader_;
  const AvroSchema& writer_;
  std::deque<Pair> pending_;
  std::set<std::pair<uint32_t, uint32_t>> seen_;
  Reasons reasons_;
};

}  // namespace

std::vector<std::string> avro_incompatibilities(const AvroSchema& reader, const AvroSchema& writer) {
  return AvroComparison(reader, writer).run();
}

}  // namespace weir::schema
