#include "weir/schema/schema_cases_test.h"

namespace weir::schema {
namespace {

const SchemaCases kJsonSchema{SchemaType::kJson, "", {{"http://x/id.json", R"({"$defs":{"id":{"type":"integer"}}})"}}};

std::string closed_object(const std::string& properties) {
  return "{'additionalProperties':false,'properties':{" + properties + "}}";
}
std::string one_of_defined(const std::string& definition) {
  return "{'oneOf':[{'$ref':'#/$defs/a'}],'$defs':{'a':" + definition + "}}";
}
std::string json_tree(const std::string& type) { return closed_object("'v':{'type':'" + type + "'},'next':{'$ref':'#'}"); }

// Property: a malformed schema is rejected. Fails if the comparison can meet a keyword of the wrong form.
TEST(JsonSchema, rejects_invalid_schemas) {
  kJsonSchema.rejects({
      {"7", "an object or a boolean"},
      {"{'properties':{'a':{'type':'int'}}}", "a: 'type' must be"},
      {"{'required':'a'}", "array of strings"},
      {"{'minimum':'1'}", "a number"},
      {"{'oneOf':{}}", "an array"},
      {"{'$ref':'#/$defs/a'}", "neither in the schema nor"},
      {"{'$ref':'other.json'}", "neither in the schema nor"},
  });
  EXPECT_EQ(kJsonSchema.valid("{'b': 1.50, 'a': 2}")->normalized_text(), R"({"a":2,"b":1.50})");
  kJsonSchema.decodes({{"{}", "5b20315d", "[1]"}, {"{}", "5b", "!invalid JSON"}});
}

// Property: the reader is compatible only if it accepts all of the writer's values. Fails if a change passes unreported.
TEST(JsonSchema, compares_conservatively) {
  kJsonSchema.compares({
      {"{'type':['number','null'],'title':'t'}", "{'type':'integer'}"},
      {"{'type':'integer'}", "{'type':'number'}", "type number"},
      {"{'type':'string'}", "true", "does not accept"},
      {"{'enum':['a','b'],'type':'string'}", "{'const':'a'}"},
      {"{'enum':['a']}", "{'enum':['a','b']}", "lacks the value 'b'"},
      {"{'enum':['a']}", "{'type':'string'}", "other values"},
      {"{'minimum':0,'maxLength':9,'minItems':0}", "{'exclusiveMinimum':0,'maxLength':8}"},
      {"{'exclusiveMaximum':5}", "{'maximum':5}", "maximum is stricter"},
      {"{'minimum':5,'exclusiveMinimum':true}", "{'minimum':5}", "minimum is stricter"},
      {"{'maximum':9007199254740992}", "{'maximum':9007199254740993}", "stricter"},
      {"{'minLength':1}", "{'type':'integer'}"},
      {"{'required':['a']}", "{}", "requires the property 'a'"},
      {closed_object("'a':{'type':'string'}"), closed_object("")},
      {closed_object(""), closed_object("'a':{}"), "#/properties/a: the reader does not allow"},
      {"{'properties':{'a':{'type':'string'}}}", "{}", "adds the property 'a'"},
      {"{}", "{'properties':{'a':{'type':'string'}}}"},
      {closed_object(""), "{}", "#/additionalProperties"},
      {"{'items':{'type':'string'}}", "{'items':{'type':'null'}}", "#/items:"},
      {"{'items':[{'type':'string'}]}", "{'items':[{}]}", "cannot compare items"},
      {"{'uniqueItems':true}", "{}", "uniqueItems"},
      {json_tree("number"), json_tree("integer")},
      {json_tree("integer"), json_tree("number"), "#/properties/v:"},
      {"{'$id':'http://x/a.json','$ref':'id.json#/$defs/id'}", "{'type':'string'}", "type string"},
      {"{'$ref':'#'}", "{'type':'string'}", "cannot compare $ref"},
      {one_of_defined("{'type':'string','title':'t'}"), one_of_defined("{'type':'string'}")},
      {one_of_defined("{'type':'string'}"), one_of_defined("{'type':'null'}"), "cannot compare oneOf"},
      {one_of_defined(closed_object("'title':{}")), one_of_defined(closed_object("")), "cannot compare oneOf"},
      {"{'pattern':'a'}", "{'pattern':'b'}", "cannot compare pattern"},
      {"{'type':'string'}", "{'type':'string','pattern':'b'}"},
      {closed_object(""), "{'additionalProperties':false,'patternProperties':{'a':{}}}", "cannot compare patternProperties"},
      {"{'unevaluatedProperties':false}", "{'unevaluatedProperties':false,'properties':{'a':{}}}", "cannot compare"},
  });
}

// Property: annotations never affect compatibility. Fails if one does, or if a property or a target is taken for one.
TEST(JsonSchema, ignores_annotations_beside_dynamic_references) {
  const auto tree = [](const std::string& top, const std::string& property = "") {
    return "{" + top + "'type':'object','properties':{" + property + "'c':{'$recursiveRef':'#'}}}";
  };
  const auto dynamic = [](const std::string& place, const std::string& target) {
    return "{'items':{'$dynamicRef':'#/" + place + "/a'},'" + place + "':{'a':" + target + "}}";
  };
  kJsonSchema.compares({
      {tree("'$recursiveAnchor':true,'description':'new',"), tree("'$recursiveAnchor':true,")},
      {tree("", "'description':{'title':'a'},"), tree("'x-owner':'b',", "'description':{},")},
      {tree("'$recursiveAnchor':true,"), tree(""), "cannot compare $recursiveRef"},
      {tree("", "'description':{'type':'number'},"), tree("", "'description':{'type':'integer'},"), "cannot compare"},
      {dynamic("$defs", "{'title':'t'}"), dynamic("$defs", "{}")},
      {dynamic("$defs", "{'const':{'title':'a'}}"), dynamic("$defs", "{'const':{'title':'b'}}"), "cannot compare $dynamicRef"},
      {dynamic("x", "{'type':'null'}"), dynamic("x", "{}"), "cannot compare $dynamicRef"},
      {"{'$ref':'#/x','x':{'type':'null'}}", "{'$ref':'#/x','x':{}}", "does not accept"},
  });
}

}  // namespace
}  // namespace weir::schema
