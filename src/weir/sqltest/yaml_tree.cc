#include "weir/sqltest/yaml_tree.h"

#include <set>
#include <sstream>

#include <fmt/core.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include "weir/base/text.h"
#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"

namespace weir::sqltest {
namespace {

constexpr size_t kYamlDepthMax = 64;
constexpr size_t kYamlBytesMax = 256 << 20;  // of the tree, which aliases can make much larger than the text

class TreeBuilder final : public YAML::EventHandler {
 public:
  explicit TreeBuilder(const std::string& file) : file_(file) { open_.push_back({node_at({}, Yaml::Kind::kList), 0}); }

  Result<Yaml> finish() {
    if (error_) return fail(*error_);
    std::vector<Yaml>& documents = open_.front().node.children;
    if (documents.size() > 1) return documents[1].error("unexpected content after the document");
    return documents.empty() ? node_at({}, Yaml::Kind::kNull) : std::move(documents.front());
  }
  Yaml node_at(const YAML::Mark& mark, Yaml::Kind kind) const { return {kind, fmt::format("{}:{}", file_, mark.line + 1)}; }

  void OnDocumentStart(const YAML::Mark&) override {}
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override { add(node_at(mark, Yaml::Kind::kNull), anchor); }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const auto found = anchors_.find(anchor);
    if (found == anchors_.end()) return reject(node_at(mark, Yaml::Kind::kNull), "an alias cannot be inside its own anchor");
    count_copy(found->second, open_.size());
    if (!error_) add(found->second, 0);
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor, const std::string& text) override {
    Yaml node = node_at(mark, Yaml::Kind::kScalar);
    if (tag != "?" && tag != "!") reject(node, "YAML tags are not supported; quote a string that begins with \"!\"");
    node.text = text;
    node.is_quoted = tag != "?";
    add(std::move(node), anchor);
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor, YAML::EmitterStyle::value) override {
    open_.push_back({node_at(mark, Yaml::Kind::kList), anchor});
  }
  void OnMapStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor, YAML::EmitterStyle::value) override {
    open_.push_back({node_at(mark, Yaml::Kind::kMap), anchor});
  }
  void OnSequenceEnd() override { end_collection(); }
  void OnMapEnd() override {
    pair_up(open_.back().node);
    end_collection();
  }

 private:
  struct Collection {
    Yaml node;
    YAML::anchor_t anchor;
  };

  void reject(const Yaml& at, std::string_view message) {
    if (!error_) error_ = at.error(message).error();
  }
  void count_copy(const Yaml& node, size_t depth) {
    copied_bytes_ += sizeof(Yaml) + node.place.size() + node.key.size() + node.text.size();
    if (copied_bytes_ > kYamlBytesMax || depth > kYamlDepthMax) reject(node, "aliases make the document too large");
    for (size_t i = 0; i < node.children.size() && !error_; ++i) count_copy(node.children[i], depth + 1);
  }
  void add(Yaml node, YAML::anchor_t anchor) {
    if (open_.size() > kYamlDepthMax) reject(node, "the document is nested too deeply");
    if (anchor != 0) count_copy(node, open_.size());
    if (error_) return;
    if (anchor != 0) anchors_[anchor] = node;
    open_.back().node.children.push_back(std::move(node));
  }
  void end_collection() {
    Collection ended = std::move(open_.back());
    open_.pop_back();
    add(std::move(ended.node), ended.anchor);
  }
  // The children alternate between keys and values until the mapping ends.
  void pair_up(Yaml& map) {
    std::vector<Yaml> parts = std::exchange(map.children, {});
    std::vector<Yaml> merged;
    std::set<std::string> keys;
    for (size_t i = 0; i + 1 < parts.size(); i += 2) {
      const Yaml& key = parts[i];
      Yaml& value = parts[i + 1];
      if (!key.is_scalar()) return reject(key, "a key must be a string");
      if (!keys.insert(key.text).second) return reject(key, fmt::format("duplicate key \"{}\"", key.text));
      value.key = key.text;
      value.place = key.place;
      if (key.text == "<<" && !key.is_quoted) {
        if (!value.is_map()) return reject(key, "<< requires one mapping");
        merged = std::move(value.children);
      } else {
        map.children.push_back(std::move(value));
      }
    }
    std::erase_if(merged, [&](const Yaml& entry) { return keys.contains(entry.key); });
    map.children.insert(map.children.begin(), merged.begin(), merged.end());
  }

  const std::string& file_;
  std::vector<Collection> open_;
  std::map<YAML::anchor_t, Yaml> anchors_;
  size_t copied_bytes_ = 0;
  std::optional<Error> error_;
};

Yaml from_json(const codec::JsonValue& json, const std::string& place) {
  using enum codec::JsonValue::Kind;
  Yaml node{.kind = Yaml::Kind::kScalar, .place = place, .text = json.text, .is_quoted = json.kind == kText};
  if (json.kind == kNull) node.kind = Yaml::Kind::kNull;
  if (json.kind == kArray) node.kind = Yaml::Kind::kList;
  if (json.kind == kObject) node.kind = Yaml::Kind::kMap;
  if (json.kind == kBool) node.text = json.flag ? "true" : "false";
  for (const codec::JsonValue& item : json.items) node.children.push_back(from_json(item, place));
  for (const codec::JsonField& field : json.fields) node.children.emplace_back(from_json(field.value, place)).key = field.name;
  return node;
}

}  // namespace

const Yaml* Yaml::find(std::string_view name) const {
  for (const Yaml& child : children) {
    if (is_map() && child.key == name) return &child;
  }
  return nullptr;
}

std::unexpected<Error> Yaml::error(std::string_view message) const {
  return fail(ErrorCode::kInvalidArgument, fmt::format("{}: {}", place, message));
}

std::unexpected<Error> Yaml::unknown_key(std::string_view what, const std::vector<std::string>& known) const {
  std::string hint;
  for (const std::string& name : known) hint += (hint.empty() ? "; expected one of: " : ", ") + name;
  if (const std::string_view closest = closest_match(key, known, 2); !closest.empty())
    hint = fmt::format("; did you mean \"{}\"?", closest);
  return error(fmt::format("unknown {} \"{}\"{}", what, key, hint));
}

Result<Yaml> parse_yaml(std::string_view text, const std::string& file) {
  TreeBuilder builder(file);
  try {
    std::istringstream in{std::string(text)};
    YAML::Parser parser(in);
    if (parser.HandleNextDocument(builder)) parser.HandleNextDocument(builder);
  } catch (const YAML::Exception& error) {
    return builder.node_at(error.mark, Yaml::Kind::kNull).error("invalid YAML: " + error.msg);
  }
  return builder.finish();
}

Result<Yaml> parse_json_at(std::string_view text, const std::string& place) {
  const Result<codec::JsonValue> json = codec::parse_json(text);
  if (!json) return Yaml{.place = place}.error(json.error().message());
  return from_json(*json, place);
}

std::string to_json(const Yaml& node) {
  if (node.is_null()) return "null";
  if (node.is_scalar()) return !node.is_quoted && codec::parse_json(node.text) ? node.text : codec::json_string(node.text);
  codec::JsonWriter json;
  node.is_map() ? json.begin_object() : json.begin_array();
  for (const Yaml& child : node.children) (node.is_map() ? json.key(child.key) : json).raw(to_json(child));
  return (node.is_map() ? json.end_object() : json.end_array()).take();
}

}  // namespace weir::sqltest
