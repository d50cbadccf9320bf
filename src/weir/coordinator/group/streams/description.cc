#include "weir/coordinator/group/streams/description.h"

#include <fmt/format.h>

namespace weir::coordinator::streams {
namespace {

using GraphNode = protocol::StreamsGroupDescribeResponse::TopologyDescriptionNode;

constexpr int8_t kSourceNode = 1;
constexpr int8_t kProcessorNode = 2;
constexpr int8_t kSinkNode = 3;

GraphNode copy_graph_node(const DescriptionUpdate::TopologyDescriptionNode& sent, size_t& bytes) {
  bytes += sizeof(GraphNode) + sent.name.size() + (sent.sink_topic ? sent.sink_topic->size() : 0);
  for (const auto* names : {&sent.source_topics, &sent.stores, &sent.successors}) {
    for (const std::string& name : *names) bytes += sizeof(std::string) + name.size();
  }
  return {.name = sent.name,
          .node_type = sent.node_type,
          .source_topics = sent.source_topics,
          .sink_topic = sent.sink_topic,
          .stores = sent.stores,
          .successors = sent.successors};
}

}  // namespace

Result<Description> read_description(const DescriptionUpdate& request) {
  Description description{.status = DescriptionStatus::kAvailable};
  auto& graph = description.graph.emplace();
  for (const auto& sent : request.topology_description.subtopologies) {
    auto& part = graph.subtopologies.emplace_back();
    part.subtopology_id = sent.subtopology_id;
    description.bytes += sizeof(part) + part.subtopology_id.size();
    for (const auto& node : sent.nodes) {
      if (node.node_type < kSourceNode || node.node_type > kSinkNode)
        return fail(ErrorCode::kInvalidRequest, fmt::format("A node has the type {}; expected 1, 2 or 3.", node.node_type));
      part.nodes.push_back(copy_graph_node(node, description.bytes));
    }
  }
  for (const auto& store : request.topology_description.global_stores) {
    if (store.source.node_type != kSourceNode || store.processor.node_type != kProcessorNode)
      return fail(ErrorCode::kInvalidRequest, "A global store needs one source node and one processor node.");
    graph.global_stores.push_back({.source = copy_graph_node(store.source, description.bytes),
                                   .processor = copy_graph_node(store.processor, description.bytes)});
  }
  return description;
}

}  // namespace weir::coordinator::streams
