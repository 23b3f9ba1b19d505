<!-- An old Java client of Apache Kafka, with the command line tools of its time where they are asked for. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>samsa.test</groupId>
  <artifactId>kafka-client</artifactId>
  <version>2.8.2</version>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_2.13</artifactId>
      <version>2.8.2</version>
    </dependency>
  </dependencies>
</project>
