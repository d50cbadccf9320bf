#include "weir/schema/protobuf/proto_cost.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/unknown_field_set.h>

#include <algorithm>
#include <set>
#include <utility>

#include "weir/schema/limits.h"
#include "weir/schema/value_text.h"

namespace weir::schema {
namespace {

namespace pb = google::protobuf;

constexpr size_t kProtoPartBytes = 128;   // of a declaration or option, without its names
constexpr size_t kDynamicFieldBytes = 8;  // of each field of a message in an option's value, whether it is set or not
// The name of a type is looked up in each enclosing scope. So many lookups cost as much as one copy of the name.
constexpr size_t kLookupsPerCopy = 8;

using ProtoRanges = std::vector<std::pair<int64_t, int64_t>>;  // the ends are exclusive

// libprotobuf compares each number with each range, and composes an error for every match.
Result<void> add_proto_ranges(ProtoRanges ranges, int numbers, ExpandedSize& size) {
  std::erase_if(ranges, [](const auto& range) { return range.first >= range.second; });
  std::ranges::sort(ranges);
  for (size_t i = 1; i < ranges.size(); ++i) {
    if (ranges[i].first < ranges[i - 1].second) return invalid("reserved or extension ranges overlap");
  }
  return size.add(ranges.size() * static_cast<size_t>(numbers));
}

const pb::FieldDescriptor* field_or_extension(const pb::Descriptor& type, int number) {
  const pb::FieldDescriptor* field = type.FindFieldByNumber(number);
  return field != nullptr ? field : type.file()->pool()->FindExtensionByNumber(&type, number);
}

}  // namespace

std::vector<const pb::Message*> proto_parts_of(const pb::Message& part) {
  const pb::Reflection& reflection = *part.GetReflection();
  std::vector<const pb::FieldDescriptor*> fields;
  reflection.ListFields(part, &fields);
  std::vector<const pb::Message*> parts;
  for (const pb::FieldDescriptor* field : fields) {
    if (field->message_type() == nullptr) continue;
    if (!field->is_repeated()) parts.push_back(&reflection.GetMessage(part, field));
    for (int i = 0; field->is_repeated() && i < reflection.FieldSize(part, field); ++i)
      parts.push_back(&reflection.GetRepeatedMessage(part, field, i));
  }
  return parts;
}

Result<void> ProtoCost::add_file(const pb::FileDescriptorProto& file) {
  declaration_count_ = option_messages_ = largest_option_ = 0;
  const Scope package{file.package().size(), static_cast<size_t>(std::ranges::count(file.package(), '.'))};
  WEIR_CHECK(size.add(package.bytes * package.levels));  // each prefix is a package too
  for (const pb::Message* part : proto_parts_of(file)) WEIR_CHECK(add_declarations(*part, package));
  // A declaration can repeat any other name: that of its oneof, of its default, or of the one that it conflicts with.
  WEIR_CHECK(size.add(declaration_count_ * longest_name_));
  // The values of options are built one after another.
  return size.add((option_messages_ + largest_option_ * kDynamicFieldBytes) * widest_message_);
}

Result<void> ProtoCost::add_declarations(const pb::Message& part, Scope scope) {
  if (const auto* option = pb::DynamicCastToGenerated<pb::UninterpretedOption>(&part)) {
    const auto messages =
        static_cast<size_t>(std::ranges::count_if(option->aggregate_value(), [](char c) { return c == '{' || c == '<'; })) +
        (option->has_aggregate_value() ? 1 : 0);
    option_messages_ += messages;
    largest_option_ = std::max(largest_option_, messages);
    // Extensions in a value are looked up like types.
    const auto lookups = static_cast<size_t>(std::ranges::count(option->aggregate_value(), '['));
    WEIR_CHECK(size.add(lookups * scope.bytes * (1 + scope.levels / kLookupsPerCopy)));
  } else if (const pb::FieldDescriptor* name = part.GetDescriptor()->FindFieldByName("name")) {
    const size_t bytes = part.GetReflection()->GetString(part, name).size();
    longest_name_ = std::max(longest_name_, bytes);
    scope = {scope.bytes + 1 + bytes, scope.levels + 1};
  }
  ProtoRanges ranges;
  if (const auto* message = pb::DynamicCastToGenerated<pb::DescriptorProto>(&part)) {
    widest_message_ = std::max(widest_message_, static_cast<size_t>(message->field_size()));
    field_count_ += static_cast<size_t>(message->field_size()) + 1;
    for (const auto& range : message->reserved_range()) ranges.emplace_back(range.start(), range.end());
    for (const auto& range : message->extension_range()) ranges.emplace_back(range.start(), range.end());
    WEIR_CHECK(add_proto_ranges(std::move(ranges), message->field_size(), size));
  } else if (const auto* type = pb::DynamicCastToGenerated<pb::EnumDescriptorProto>(&part)) {
    for (const auto& range : type->reserved_range()) ranges.emplace_back(range.start(), int64_t{range.end()} + 1);
    WEIR_CHECK(add_proto_ranges(std::move(ranges), type->value_size(), size));
  }
  ++declaration_count_;
  WEIR_CHECK(size.add(kProtoPartBytes + scope.bytes * (1 + scope.levels / kLookupsPerCopy)));
  const std::vector<const pb::Message*> parts = proto_parts_of(part);
  // Each option is compared with the earlier ones of its declaration.
  if (part.GetDescriptor()->name().ends_with("Options")) WEIR_CHECK(size.add(parts.size() * parts.size() / 2));
  for (const pb::Message* inner : parts) WEIR_CHECK(add_declarations(*inner, scope));
  return {};
}

// After a file is built, the values of its custom options are unknown fields.
Result<void> ProtoCost::add_printing(const pb::Message& part, const pb::DescriptorPool& pool) {
  const pb::UnknownFieldSet& values = part.GetReflection()->GetUnknownFields(part);
  const pb::Descriptor* options = values.empty() ? nullptr : pool.FindMessageTypeByName(part.GetDescriptor()->full_name());
  if (options != nullptr) {
    WEIR_CHECK(add_option_types(*options, values));
    WEIR_CHECK(add_option_values(*options, values, 0));
  }
  for (const pb::Message* inner : proto_parts_of(part)) WEIR_CHECK(add_printing(*inner, pool));
  return {};
}

// For each declaration, libprotobuf lays out all types that the values of its options can contain.
Result<void> ProtoCost::add_option_types(const pb::Descriptor& options, const pb::UnknownFieldSet& values) {
  std::set<const pb::Descriptor*> seen;
  std::vector<const pb::Descriptor*> open;
  const auto enter = [&](const pb::FieldDescriptor* field) {
    if (field != nullptr && field->message_type() != nullptr && seen.insert(field->message_type()).second)
      open.push_back(field->message_type());
  };
  for (int i = 0; i < values.field_count(); ++i) enter(field_or_extension(options, values.field(i).number()));
  while (!open.empty()) {
    const pb::Descriptor& type = *open.back();
    open.pop_back();
    WEIR_CHECK(size.add(kProtoPartBytes + kDynamicFieldBytes * static_cast<size_t>(type.field_count())));
    for (int i = 0; i < type.field_count(); ++i) enter(type.field(i));
  }
  return {};
}

// Each value is printed on its own line, with its indentation, the name of its field, and for an enum the name of the value.
Result<void> ProtoCost::add_option_values(const pb::Descriptor& type, const pb::UnknownFieldSet& values, size_t depth) {
  if (depth > kOptionBracketsMax + kDepthMax) return nested_too_deeply();
  WEIR_CHECK(size.add(kDynamicFieldBytes * static_cast<size_t>(type.field_count())));
  for (int i = 0; i < values.field_count(); ++i) {
    const pb::UnknownField& value = values.field(i);
    const pb::FieldDescriptor* field = field_or_extension(type, value.number());
    const bool is_delimited = value.type() == pb::UnknownField::TYPE_LENGTH_DELIMITED;
    const size_t bytes = is_delimited ? value.length_delimited().size() : 0;
    if (field == nullptr) {
      WEIR_CHECK(size.add((1 + bytes) * (kProtoPartBytes + 2 * depth)));
      continue;
    }
    const size_t line = kProtoPartBytes + 2 * depth + field->full_name().size() + (field->enum_type() ? longest_name_ : 0);
    WEIR_CHECK(size.add(field->is_packable() ? line * (1 + bytes) : line + bytes));
    if (type.full_name() == "google.protobuf.Any") {  // its bytes are printed as a message of any type
      WEIR_CHECK(size.add(bytes * (line + 2 * longest_name_ + kDynamicFieldBytes * widest_message_)));
      WEIR_CHECK(size.add(kDynamicFieldBytes * field_count_));
    }
    if (field->message_type() == nullptr) continue;
    if (field->is_extension() && depth > 0) WEIR_CHECK(size.add(kDynamicFieldBytes * field_count_));  // more types to lay out
    pb::UnknownFieldSet inner;
    if (value.type() == pb::UnknownField::TYPE_GROUP)
      WEIR_CHECK(add_option_values(*field->message_type(), value.group(), depth + 1));
    else if (is_delimited && inner.ParseFromString(value.length_delimited()))
      WEIR_CHECK(add_option_values(*field->message_type(), inner, depth + 1));
    else
      WEIR_CHECK(size.add(bytes * (line + kDynamicFieldBytes * widest_message_)));  // it is parsed up to its error
  }
  return {};
}

}  // namespace weir::schema
