<?xml version="1.0" encoding="UTF-8"?>
<!-- main.ts selects the jar with the properties samsa.artifact, samsa.version and classifier. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>4.2.1</version>
    <relativePath/>
  </parent>
  <groupId>example</groupId>
  <artifactId>release-files</artifactId>
  <version>1</version>
  <properties>
    <java.version>25</java.version>
    <classifier/>
  </properties>
  <dependencies>
    <dependency>
      <groupId>dev.samsa</groupId>
      <artifactId>${samsa.artifact}</artifactId>
      <version>${samsa.version}</version>
      <classifier>${classifier}</classifier>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-test</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.kafka</groupId>
      <artifactId>spring-kafka-test</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
