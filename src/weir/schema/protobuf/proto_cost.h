// Adds the work of libprotobuf on a schema and its imports to their expanded size, before each step of that work. Pure.
//
// Errors: kInvalidArgument if the step must not be taken.
#pragma once

#include <cstddef>
#include <vector>

#include "weir/base/error.h"
#include "weir/schema/expanded_size.h"

namespace google::protobuf {
class Descriptor;
class DescriptorPool;
class FileDescriptorProto;
class Message;
class UnknownFieldSet;
}  // namespace google::protobuf

namespace weir::schema {

// The messages directly within a part of a descriptor.
std::vector<const google::protobuf::Message*> proto_parts_of(const google::protobuf::Message& part);

class ProtoCost {
 public:
  // Before a file is built, and after its imports.
  Result<void> add_file(const google::protobuf::FileDescriptorProto& file);
  // Before a file that `pool` has built is printed. `part` is its descriptor.
  Result<void> add_printing(const google::protobuf::Message& part, const google::protobuf::DescriptorPool& pool);

  ExpandedSize size;

 private:
  // The full name of a package or declaration.
  struct Scope {
    size_t bytes = 0;
    size_t levels = 0;
  };
  Result<void> add_declarations(const google::protobuf::Message& part, Scope scope);
  Result<void> add_option_types(const google::protobuf::Descriptor& options, const google::protobuf::UnknownFieldSet& values);
  Result<void> add_option_values(const google::protobuf::Descriptor& type, const google::protobuf::UnknownFieldSet& values,
                                 size_t depth);

  // Of all files so far.
  size_t longest_name_ = 0;
  size_t widest_message_ = 0;
  size_t field_count_ = 0;
  // Of the current file.
  size_t declaration_count_ = 0;
  size_t option_messages_ = 0;  // in the values of all options
  size_t largest_option_ = 0;   // the most messages in the value of one
};

}  // namespace weir::schema
