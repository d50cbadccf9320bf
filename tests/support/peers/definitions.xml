<?xml version="1.0" encoding="UTF-8"?>
<!-- The jars that contain Apache Kafka's message definitions, without their dependencies. For `tests/support/peers/kafka definitions`. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>weir.tests</groupId>
    <artifactId>parent</artifactId>
    <version>1</version>
    <relativePath>parent.xml</relativePath>
  </parent>
  <artifactId>kafka-definitions</artifactId>
  <packaging>pom</packaging>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <configuration>
          <outputDirectory>${libs}</outputDirectory>
          <artifactItems>
            <artifactItem>
              <groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>${release}</version>
            </artifactItem>
            <artifactItem>
              <groupId>org.apache.kafka</groupId><artifactId>kafka-metadata</artifactId><version>${release}</version>
            </artifactItem>
            <artifactItem>
              <groupId>org.apache.kafka</groupId><artifactId>kafka-raft</artifactId><version>${release}</version>
            </artifactItem>
            <artifactItem>
              <groupId>org.apache.kafka</groupId><artifactId>kafka-storage</artifactId><version>${release}</version>
            </artifactItem>
            <artifactItem>
              <groupId>org.apache.kafka</groupId><artifactId>kafka-group-coordinator</artifactId><version>${release}</version>
            </artifactItem>
            <artifactItem>
              <groupId>org.apache.kafka</groupId><artifactId>kafka-share-coordinator</artifactId><version>${release}</version>
            </artifactItem>
            <artifactItem>
              <groupId>org.apache.kafka</groupId><artifactId>kafka-transaction-coordinator</artifactId><version>${release}</version>
            </artifactItem>
          </artifactItems>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
