// Parses and validates a Protobuf schema with libprotobuf, and builds its model.
//
// Invariants: libprotobuf never logs. Input on which it would recurse too deeply or take quadratic time is rejected first.
#include <google/protobuf/any.pb.h>
#include <google/protobuf/api.pb.h>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/empty.pb.h>
#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/wrappers.pb.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/schema/limits.h"
#include "weir/schema/protobuf/proto_cost.h"
#include "weir/schema/protobuf/proto_file.h"
#include "weir/schema/protobuf/proto_options.h"
#include "weir/schema/value_text.h"

namespace weir::schema {
namespace {

namespace pb = google::protobuf;

constexpr std::string_view kOwnProtoName = "default";  // the file name that clients expect

constexpr const char* kDescriptorProtoPath = "google/protobuf/descriptor.proto";
constexpr const char* kConfluentOptionsPath = "confluent/meta.proto";

enum class ProtoForm : uint8_t { kStored, kNormalized, kMapsLast, kWithoutNewerOptions };

// Keeps the first error of the tokenizer, the parser or the descriptor pool.
class FirstProtoError final : public pb::io::ErrorCollector, public pb::DescriptorPool::ErrorCollector {
 public:
  void AddError(int line, int column, const std::string& message) override {
    if (text.empty()) text = fmt::format("line {}, column {}: {}", line + 1, column + 1, message);
  }
  void AddError(const std::string&, const std::string& element, const pb::Message*, ErrorLocation,
                const std::string& message) override {
    if (text.empty()) text = element == kOwnProtoName ? message : fmt::format("{}: {}", element, message);
  }
  std::unexpected<Error> failure() const { return invalid(text.empty() ? "invalid Protobuf schema" : text); }

  std::string text;
};

// The parsers of .proto text and of option values recurse for each bracket, without a limit. The first also records the
// path to each token, until the file has been read.
Result<void> check_proto_nesting(std::string_view text) {
  constexpr size_t kPathBytesPerLevel = 8;
  ExpandedSize paths;
  pb::io::ArrayInputStream stream(text.data(), static_cast<int>(text.size()));
  FirstProtoError error;
  pb::io::Tokenizer tokens(&stream, &error);
  size_t braces = 0;
  size_t angles = 0;
  while (tokens.Next()) {
    const std::string& token = tokens.current().text;
    size_t& open = token == "{" || token == "}" ? braces : angles;
    if ((token == "{" || token == "<") && ++open > kDepthMax) return nested_too_deeply();
    if ((token == "}" || token == ">") && open > 0) --open;
    WEIR_CHECK(paths.add(braces * kPathBytesPerLevel));
  }
  return {};
}

// Checks every part of a FileDescriptorProto. `ranges` counts its reserved and extension ranges.
Result<void> check_proto_limits(const pb::Message& part, size_t& ranges) {
  if (part.GetDescriptor()->name().ends_with("Range") && ++ranges > kProtoRangesMax) {
    return invalid(fmt::format("the schema exceeds the limit of {} reserved and extension ranges", kProtoRangesMax));
  }
  if (const auto* option = pb::DynamicCastToGenerated<pb::UninterpretedOption>(&part)) {
    // The tokenizer of option values has other comments than that of .proto text, so every bracket is counted.
    const auto brackets = std::ranges::count_if(option->aggregate_value(), [](char c) { return c == '{' || c == '<'; });
    if (static_cast<size_t>(option->name_size()) > kDepthMax || static_cast<size_t>(brackets) > kOptionBracketsMax)
      return nested_too_deeply();
  }
  for (const pb::Message* inner : proto_parts_of(part)) WEIR_CHECK(check_proto_limits(*inner, ranges));
  return {};
}

std::unexpected<Error> proto_editions_unsupported() {
  return invalid(R"(Protobuf editions are not supported; use syntax = "proto2" or "proto3")");
}

bool begins_with_proto_edition(std::string_view text) {
  pb::io::ArrayInputStream stream(text.data(), static_cast<int>(text.size()));
  FirstProtoError error;
  pb::io::Tokenizer tokens(&stream, &error);
  return tokens.Next() && tokens.current().text == "edition";
}

// Valid .proto text is never valid base64: it has a semicolon or a brace.
Result<void> read_proto(std::string_view text, pb::FileDescriptorProto& file) {
  if (const std::optional<Bytes> bytes = base64_decode(trim(text))) {
    if (!file.ParseFromArray(bytes->data(), static_cast<int>(bytes->size()))) {
      return invalid("the schema is neither .proto text nor a FileDescriptorProto in base64");
    }
    if (file.syntax() == "editions") return proto_editions_unsupported();
  } else {
    if (begins_with_proto_edition(text)) return proto_editions_unsupported();
    WEIR_CHECK(check_proto_nesting(text));
    pb::io::ArrayInputStream stream(text.data(), static_cast<int>(text.size()));
    FirstProtoError error;
    pb::io::Tokenizer tokens(&stream, &error);
    pb::compiler::Parser parser;
    parser.RecordErrorsTo(&error);
    if (!parser.Parse(&tokens, &file) || !error.text.empty()) return error.failure();
  }
  // Clearing it would keep its memory.
  std::unique_ptr<pb::SourceCodeInfo>(file.release_source_code_info()).reset();
  size_t ranges = 0;
  return check_proto_limits(file, ranges);
}

const pb::FileDescriptor* well_known_proto(std::string_view path) {
  if (!path.starts_with("google/protobuf/")) return nullptr;
  for (const pb::Descriptor* type :
       {pb::Any::descriptor(), pb::Api::descriptor(), pb::Duration::descriptor(), pb::Empty::descriptor(),
        pb::FieldMask::descriptor(), pb::FileDescriptorProto::descriptor(), pb::SourceContext::descriptor(),
        pb::Struct::descriptor(), pb::Timestamp::descriptor(), pb::Type::descriptor(), pb::BoolValue::descriptor()}) {
    if (type->file()->name() == path) return type->file();
  }
  return nullptr;
}

// Compilers differ in whether they state the default JSON name of a field, which must not change the text.
void clear_default_json_name(pb::FieldDescriptorProto& field) {
  std::string derived;
  bool follows_underscore = false;
  for (const char c : field.name()) {
    if (c != '_') derived += follows_underscore ? ascii_upper(c) : c;
    follows_underscore = c == '_';
  }
  if (field.json_name() == derived) field.clear_json_name();
}

// libprotobuf prints a map as map<K, V> after all nested messages, which would change the index of a nested message that is
// declared after a map. Such an entry type is printed as a message instead, with this obsolete option in place of map_entry.
constexpr std::string_view kMapEntryPlaceholder = " option no_standard_descriptor_accessor = true;\n";
constexpr std::string_view kMapEntryOption = " option map_entry = true;\n";

// In a file that was parsed but not built, only map<K, V> has set the option.
bool has_map_before_message(const pb::RepeatedPtrField<pb::DescriptorProto>& messages) {
  bool has_map = false;
  for (const pb::DescriptorProto& message : messages) {
    if ((has_map && !message.options().map_entry()) || has_map_before_message(message.nested_type())) return true;
    has_map = message.options().map_entry();
  }
  return false;
}

void prepare_for_printing(pb::DescriptorProto& message, bool is_normalized, bool keeps_indexes) {
  if (message.has_options()) message.mutable_options()->clear_no_standard_descriptor_accessor();
  for (pb::FieldDescriptorProto& field : *message.mutable_field()) clear_default_json_name(field);
  for (pb::FieldDescriptorProto& field : *message.mutable_extension()) clear_default_json_name(field);
  bool precedes_message = false;
  for (int i = message.nested_type_size() - 1; i >= 0; --i) {
    pb::DescriptorProto& nested = *message.mutable_nested_type(i);
    prepare_for_printing(nested, is_normalized, keeps_indexes);
    if (!nested.options().map_entry()) {
      precedes_message = true;
    } else if (precedes_message && keeps_indexes) {
      nested.mutable_options()->clear_map_entry();
      nested.mutable_options()->set_no_standard_descriptor_accessor(true);
    }
  }
  if (!is_normalized) return;
  // By number, but the fields of a oneof must stay together.
  std::map<int32_t, int32_t> first_of_oneof;
  for (const pb::FieldDescriptorProto& field : message.field()) {
    if (!field.has_oneof_index()) continue;
    int32_t& first = first_of_oneof.try_emplace(field.oneof_index(), field.number()).first->second;
    first = std::min(first, field.number());
  }
  const auto place = [&](const pb::FieldDescriptorProto* field) {
    return std::pair(field->has_oneof_index() ? first_of_oneof[field->oneof_index()] : field->number(), field->number());
  };
  std::sort(message.mutable_field()->pointer_begin(), message.mutable_field()->pointer_end(),
            [&](const pb::FieldDescriptorProto* a, const pb::FieldDescriptorProto* b) { return place(a) < place(b); });
}

// The imports of one schema. The pool also keeps the schema itself.
class ProtoPool {
 public:
  explicit ProtoPool(std::span<const Reference> references) : references_(references) { pool_.EnforceWeakDependencies(true); }

  Result<const pb::FileDescriptor*> add(std::string_view text) {
    pb::FileDescriptorProto file;
    WEIR_CHECK(read_proto(text, file));
    has_map_first = has_map_before_message(file.message_type());
    return build(file, std::string(kOwnProtoName), 0);
  }

  Result<const pb::FileDescriptor*> build(pb::FileDescriptorProto& file, const std::string& name, size_t depth) {
    if (depth > kDepthMax) return invalid(fmt::format("imports are cyclic or exceed the limit of {} levels", kDepthMax));
    file.set_name(name);
    for (const std::string& path : file.dependency()) {
      if (pool_.FindFileByName(path) != nullptr) continue;
      const Result<void> loaded = load(path, depth + 1);
      if (!loaded) return fail(depth == 0 ? loaded.error().within(fmt::format("import \"{}\"", path)) : loaded.error());
    }
    WEIR_CHECK(load_options(file, depth + 1));
    WEIR_CHECK(cost.add_file(file));
    FirstProtoError error;
    const pb::FileDescriptor* built = pool_.BuildFileCollectingErrors(file, &error);
    if (built == nullptr) return error.failure();
    return built;
  }

  bool is_built_in(const pb::FileDescriptor& file) const { return built_in_.contains(file.name()); }

  ProtoCost cost;
  bool has_map_first = false;  // has_map_before_message() of the schema itself

 private:
  // libprotobuf looks up standard options in the pool's descriptor.proto, if it has one. Confluent's options need an import,
  // which Kafka Connect's converter omits.
  Result<void> load_options(pb::FileDescriptorProto& file, size_t depth) {
    if (built_in_.contains(file.name())) return {};
    const UsedProtoOptions used = find_proto_options(file);
    if (used.has_newer && pool_.FindFileByName(kDescriptorProtoPath) == nullptr) WEIR_CHECK(load(kDescriptorProtoPath, depth));
    if (!used.has_confluent || sees_confluent_package(file)) return {};
    file.add_dependency(kConfluentOptionsPath);
    return pool_.FindFileByName(kConfluentOptionsPath) == nullptr ? load(kConfluentOptionsPath, depth) : Result<void>();
  }

  bool sees_confluent_package(const pb::FileDescriptorProto& file) const {
    std::vector<const pb::FileDescriptor*> open;
    for (const std::string& path : file.dependency()) open.push_back(pool_.FindFileByName(path));
    std::set<const pb::FileDescriptor*> seen;
    while (!open.empty()) {
      const pb::FileDescriptor* const next = open.back();
      open.pop_back();
      if (!seen.insert(next).second) continue;
      if (next->package().ends_with("confluent") && next->extension_count() > 0) return true;
      for (int i = 0; i < next->public_dependency_count(); ++i) open.push_back(next->public_dependency(i));
    }
    return file.package().ends_with("confluent") && file.extension_size() > 0;
  }

  // libprotobuf's own files take precedence over references, which take precedence over the other built-in files.
  Result<void> load(const std::string& path, size_t depth) {
    pb::FileDescriptorProto file;
    const auto reference = std::ranges::find(references_, path, &Reference::name);
    if (const pb::FileDescriptor* known = well_known_proto(path)) {
      known->CopyTo(&file);
      if (pb::FileDescriptorProto newer; path == kDescriptorProtoPath) {
        WEIR_CHECK(read_proto(newer_proto_options(), newer));
        declare_newer_proto_options(newer, file);
      }
      built_in_.insert(path);
    } else if (reference != references_.end()) {
      WEIR_CHECK(read_proto(reference->text, file));
      // It stays in memory while its own imports are read.
      WEIR_CHECK(cost.size.add(file.SpaceUsedLong() / 2));
    } else if (const std::string text = built_in_proto(path); !text.empty()) {
      WEIR_CHECK(read_proto(text, file));
      built_in_.insert(path);
    } else {
      return invalid(fmt::format("\"{}\" is not among the references of the schema", path));
    }
    WEIR_CHECK(build(file, path, depth));
    return {};
  }

  std::span<const Reference> references_;
  pb::DescriptorPool pool_;
  std::set<std::string> built_in_;
};

Result<std::string> print_proto(const pb::FileDescriptor& source, std::span<const Reference> references, ProtoForm form,
                                size_t& expanded_bytes) {
  pb::FileDescriptorProto file;
  source.CopyTo(&file);
  if (form == ProtoForm::kWithoutNewerOptions && !remove_newer_proto_options(file)) return std::string();
  const bool is_normalized = form == ProtoForm::kNormalized || form == ProtoForm::kMapsLast;
  for (pb::DescriptorProto& message : *file.mutable_message_type())
    prepare_for_printing(message, is_normalized, form != ProtoForm::kMapsLast);
  for (pb::FieldDescriptorProto& field : *file.mutable_extension()) clear_default_json_name(field);
  // Public and weak imports are identified by their position.
  if (is_normalized && file.public_dependency().empty() && file.weak_dependency().empty()) {
    std::sort(file.mutable_dependency()->begin(), file.mutable_dependency()->end());
  }
  ProtoPool pool(references);
  WEIR_TRY(const pb::FileDescriptor* prepared, pool.build(file, source.name(), 0));
  WEIR_CHECK(pool.cost.add_printing(file, *prepared->pool()));
  expanded_bytes = std::max(expanded_bytes, pool.cost.size.bytes());
  const std::string printed = prepared->DebugString();
  std::string text;
  size_t from = 0;
  for (size_t at = 0; (at = printed.find(kMapEntryPlaceholder, from)) != std::string::npos;
       from = at + kMapEntryPlaceholder.size()) {
    text.append(printed, from, at - from).append(kMapEntryOption);
  }
  text.append(printed, from);
  return std::string(trim(text)) + "\n";
}

std::string proto_default_json(const pb::FieldDescriptor& field) {
  using Field = pb::FieldDescriptor;
  if (!field.has_default_value()) return {};
  switch (field.cpp_type()) {
    case Field::CPPTYPE_INT32: return std::to_string(field.default_value_int32());
    case Field::CPPTYPE_INT64: return std::to_string(field.default_value_int64());
    case Field::CPPTYPE_UINT32: return std::to_string(field.default_value_uint32());
    case Field::CPPTYPE_UINT64: return std::to_string(field.default_value_uint64());
    case Field::CPPTYPE_DOUBLE: return json_of_double(field.default_value_double());
    case Field::CPPTYPE_FLOAT: return json_of_float(field.default_value_float());
    case Field::CPPTYPE_BOOL: return field.default_value_bool() ? "true" : "false";
    case Field::CPPTYPE_ENUM: return std::to_string(field.default_value_enum()->number());
    default: break;
  }
  const std::string_view text = field.default_value_string();
  if (field.type() == Field::TYPE_BYTES) return codec::json_string(base64_encode(as_bytes(text)));
  return is_utf8(text) ? codec::json_string(text) : "";
}

class ProtoModelBuilder {
 public:
  ProtoModelBuilder(const ProtoPool& pool, const pb::FileDescriptor& file, ProtoFile& model)
      : pool_(pool), file_(file), model_(model) {}

  void run() {
    model_.package = file_.package();
    for (int i = 0; i < file_.message_type_count(); ++i) model_.top_level.push_back(index_of(file_.message_type(i)));
    // Converting a message can discover more.
    while (model_.messages.size() < found_.size()) model_.messages.push_back(convert(*found_[model_.messages.size()]));
  }

 private:
  uint32_t index_of(const pb::Descriptor* message) {
    const auto [entry, is_new] = indexes_.try_emplace(message, static_cast<uint32_t>(found_.size()));
    if (is_new) found_.push_back(message);
    return entry->second;
  }

  uint32_t index_of(const pb::EnumDescriptor* type) {
    const auto [entry, is_new] = indexes_.try_emplace(type, static_cast<uint32_t>(model_.enums.size()));
    if (is_new) model_.enums.emplace_back();
    for (int i = 0; is_new && i < type->value_count(); ++i)
      model_.enums.back().try_emplace(type->value(i)->number(), type->value(i)->name());
    return entry->second;
  }

  ProtoMessage convert(const pb::Descriptor& source) {
    ProtoMessage message{.name = source.full_name(),
                         .is_map_entry = source.options().map_entry() && source.field_count() == 2,
                         .is_imported = source.file() != &file_,
                         .is_built_in = pool_.is_built_in(*source.file())};
    for (int i = 0; i < source.nested_type_count(); ++i) message.nested.push_back(index_of(source.nested_type(i)));
    for (int i = 0; i < source.field_count(); ++i) {
      const pb::FieldDescriptor& from = *source.field(i);
      ProtoField field{.name = from.name(),
                       .number = from.number(),
                       .type = static_cast<ProtoType>(from.type()),
                       .type_name = from.type_name(),
                       .is_repeated = from.is_repeated(),
                       .is_required = from.is_required(),
                       .has_presence = from.has_presence(),
                       .default_json = proto_default_json(from)};
      if (const pb::OneofDescriptor* oneof = from.real_containing_oneof()) {
        field.oneof = oneof->name();
        field.oneof_index = oneof->index();
      }
      if (from.message_type() != nullptr) {
        field.type_name = from.message_type()->full_name();
        field.target = index_of(from.message_type());
      } else if (from.enum_type() != nullptr) {
        field.type_name = from.enum_type()->full_name();
        field.target = index_of(from.enum_type());
      }
      message.fields.push_back(std::move(field));
    }
    std::ranges::sort(message.fields, {}, &ProtoField::number);
    message.index_fields();
    return message;
  }

  const ProtoPool& pool_;
  const pb::FileDescriptor& file_;
  ProtoFile& model_;
  std::vector<const pb::Descriptor*> found_;
  std::map<const void*, uint32_t> indexes_;
};

// The model is built from the printed text, so that it is the same when the stored text is parsed later.
Result<ProtoFile> build_proto_file(std::string_view text, std::span<const Reference> references) {
  ProtoFile model;
  auto pool = std::make_unique<ProtoPool>(references);
  WEIR_TRY(const pb::FileDescriptor* file, pool->add(text));
  const bool is_descriptor = base64_decode(trim(text)).has_value();
  model.counts_map_entries = is_descriptor || !pool->has_map_first;
  WEIR_TRY(model.text, print_proto(*file, references, ProtoForm::kStored, model.expanded_bytes));
  if (model.text.size() > kSchemaBytesMax) return schema_too_large();
  if (model.text != text) {
    pool = std::make_unique<ProtoPool>(references);
    WEIR_TRY(file, pool->add(model.text));
  }
  WEIR_TRY(model.normalized_text, print_proto(*file, references, ProtoForm::kNormalized, model.expanded_bytes));
  if (is_descriptor) {
    WEIR_TRY(model.text_without_newer_options,
             print_proto(*file, references, ProtoForm::kWithoutNewerOptions, model.expanded_bytes));
  } else if (model.text.contains(kMapEntryOption)) {
    WEIR_TRY(model.text_with_maps_last, print_proto(*file, references, ProtoForm::kMapsLast, model.expanded_bytes));
  }
  model.expanded_bytes = std::max(model.expanded_bytes, pool->cost.size.bytes());
  ProtoModelBuilder(*pool, *file, model).run();
  pb::FileDescriptorProto descriptor;
  file->CopyTo(&descriptor);
  file->CopyJsonNameTo(&descriptor);
  model.descriptor = descriptor.SerializeAsString();
  return model;
}

}  // namespace

Result<ProtoFile> parse_proto(std::string_view text, std::span<const Reference> references) {
  [[maybe_unused]] static const auto kReplacedLogHandler = pb::SetLogHandler(nullptr);
  try {
    Result<ProtoFile> file = build_proto_file(text, references);
    // Messages quote names from a descriptor, and single bytes of a text.
    if (!file && !is_utf8(file.error().message())) return invalid("invalid Protobuf schema: unexpected byte outside ASCII");
    return file;
  } catch (const pb::FatalException& error) {  // a failed check inside libprotobuf
    return invalid(fmt::format("invalid Protobuf schema: {}", error.message()));
  }
}

}  // namespace weir::schema
