// Runs random authorization checks against random ACLs in Apache Kafka's authorizer, and prints the ACLs, checks and results:
//
//   java -cp 'libs/*' AccessQuestions.java SEED WORLDS QUESTIONS      for each world its ACLs, then QUESTIONS checks
//
//   world ALLOWS_WITHOUT_RULE
//   rule TYPE NAME PATTERN PRINCIPAL HOST OPERATION PERMISSION        Kafka's wire values
//   ask PRINCIPAL HOST TYPE NAME OPERATION ANSWER                     1: allowed
//
// Names sort after "*" in ASCII. With a name that sorts before it, Kafka's authorizer returns a wrong result or none.
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;

public class AccessQuestions {
  static final String[] NAMES = {"a", "ab", "abc", "abcd", "b", "ba", "orders", "orders.new", "orders.old", "x"};
  static final String[] USERS = {"User:alice", "User:bob", "User:carol"};
  static final String[] HOSTS = {"10.0.0.1", "10.0.0.2"};
  static final ResourceType[] TYPES = {ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID};
  static final AclOperation[] OPERATIONS = {AclOperation.READ, AclOperation.WRITE, AclOperation.CREATE, AclOperation.DELETE,
      AclOperation.ALTER, AclOperation.DESCRIBE, AclOperation.DESCRIBE_CONFIGS, AclOperation.ALTER_CONFIGS};

  record Caller(KafkaPrincipal principal, InetAddress clientAddress) implements AuthorizableRequestContext {
    public String listenerName() { return "SASL_SSL"; }
    public SecurityProtocol securityProtocol() { return SecurityProtocol.SASL_SSL; }
    public int requestType() { return 0; }
    public int requestVersion() { return 0; }
    public String clientId() { return "questions"; }
    public int correlationId() { return 0; }
  }

  static <T> T any(Random random, T[] of) { return of[random.nextInt(of.length)]; }

  static StandardAcl rule(Random random) {
    final String name = random.nextInt(6) == 0 ? "*" : any(random, NAMES);
    final boolean isPrefix = !name.equals("*") && random.nextBoolean();
    final AclOperation operation = random.nextInt(8) == 0 ? AclOperation.ALL : any(random, OPERATIONS);
    return new StandardAcl(any(random, TYPES), name, isPrefix ? PatternType.PREFIXED : PatternType.LITERAL,
        random.nextInt(5) == 0 ? "User:*" : any(random, USERS), random.nextInt(4) == 0 ? any(random, HOSTS) : "*", operation,
        random.nextInt(4) == 0 ? AclPermissionType.DENY : AclPermissionType.ALLOW);
  }

  public static void main(String[] args) throws Exception {
    final Random random = new Random(Long.parseLong(args[0]));
    final int worlds = Integer.parseInt(args[1]);
    final int questions = Integer.parseInt(args[2]);
    final StringBuilder out = new StringBuilder();
    for (int world = 0; world < worlds; ++world) {
      final boolean allows = random.nextInt(4) == 0;
      out.append("world ").append(allows ? 1 : 0).append('\n');
      final StandardAuthorizer authorizer = new StandardAuthorizer();
      authorizer.withPluginMetrics(new PluginMetricsImpl(new Metrics(), Map.of()));
      authorizer.configure(Map.of(StandardAuthorizer.ALLOW_EVERYONE_IF_NO_ACL_IS_FOUND_CONFIG, Boolean.toString(allows)));
      final Map<Uuid, StandardAcl> rules = new HashMap<>();
      for (int i = random.nextInt(40); i > 0; --i) {
        final StandardAcl rule = rule(random);
        if (rules.containsValue(rule)) continue;  // no duplicates
        rules.put(new Uuid(1, i), rule);
        out.append("rule ").append(rule.resourceType().code()).append(' ').append(rule.resourceName()).append(' ')
            .append(rule.patternType().code()).append(' ').append(rule.principal()).append(' ').append(rule.host()).append(' ')
            .append(rule.operation().code()).append(' ').append(rule.permissionType().code()).append('\n');
      }
      authorizer.loadSnapshot(rules);
      authorizer.completeInitialLoad();
      for (int i = 0; i < questions; ++i) {
        final String user = any(random, USERS);
        final String host = any(random, HOSTS);
        final ResourceType type = any(random, TYPES);
        final String name = any(random, NAMES);
        final AclOperation operation = any(random, OPERATIONS);
        final Caller caller = new Caller(new KafkaPrincipal("User", user.substring(5)), InetAddress.getByName(host));
        final Action action = new Action(operation, new ResourcePattern(type, name, PatternType.LITERAL), 1, false, false);
        final boolean may = authorizer.authorize(caller, List.of(action)).get(0) == AuthorizationResult.ALLOWED;
        out.append("ask ").append(user).append(' ').append(host).append(' ').append(type.code()).append(' ').append(name)
            .append(' ').append(operation.code()).append(' ').append(may ? 1 : 0).append('\n');
      }
      System.out.print(out);
      out.setLength(0);
    }
  }
}
