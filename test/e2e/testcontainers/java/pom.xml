<?xml version="1.0" encoding="UTF-8"?>
<!-- Tests that use Testcontainers and know nothing of Samsa. The profile v1 has Testcontainers 1.19 and Spring Boot 3,
     and v2 has Testcontainers 2 and Spring Boot 4. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>testcontainers-suite</artifactId>
  <version>1</version>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <argLine>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC</argLine>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.testcontainers</groupId>
        <artifactId>testcontainers-bom</artifactId>
        <version>${testcontainers.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-dependencies</artifactId>
        <version>${boot.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-test</artifactId>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-testcontainers</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
    </dependency>
  </dependencies>

  <build>
    <testSourceDirectory>src</testSourceDirectory>
    <plugins>
      <plugin>
        <artifactId>maven-resources-plugin</artifactId>
        <version>3.5.0</version>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
        <configuration>
          <testIncludes>
            <include>common/*.java</include>
            <include>${suite}/*.java</include>
          </testIncludes>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.7.0</version>
        <!-- Naming the provider makes Maven download it without running a test. -->
        <dependencies>
          <dependency>
            <groupId>org.apache.maven.surefire</groupId>
            <artifactId>surefire-junit-platform</artifactId>
            <version>3.7.0</version>
          </dependency>
        </dependencies>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>v1</id>
      <properties>
        <suite>v1</suite>
        <testcontainers.version>1.19.8</testcontainers.version>
        <boot.version>3.3.13</boot.version>
        <!-- This Spring Boot supports Java 17 to 23. -->
        <maven.compiler.release>21</maven.compiler.release>
      </properties>
      <dependencies>
        <!-- This Spring Boot's client 3.7 cannot use SASL on Java 25. -->
        <dependency>
          <groupId>org.apache.kafka</groupId>
          <artifactId>kafka-clients</artifactId>
          <version>3.9.2</version>
        </dependency>
        <!-- Testcontainers 1 brings JUnit 4, for which Surefire would download this during the offline run. -->
        <dependency>
          <groupId>org.junit.vintage</groupId>
          <artifactId>junit-vintage-engine</artifactId>
        </dependency>
        <dependency>
          <groupId>org.testcontainers</groupId>
          <artifactId>kafka</artifactId>
        </dependency>
        <dependency>
          <groupId>org.testcontainers</groupId>
          <artifactId>redpanda</artifactId>
        </dependency>
        <dependency>
          <groupId>org.springframework.kafka</groupId>
          <artifactId>spring-kafka</artifactId>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <id>v2</id>
      <properties>
        <suite>v2</suite>
        <testcontainers.version>2.0.5</testcontainers.version>
        <boot.version>4.2.1</boot.version>
      </properties>
      <dependencies>
        <dependency>
          <groupId>org.testcontainers</groupId>
          <artifactId>testcontainers-kafka</artifactId>
        </dependency>
        <dependency>
          <groupId>org.testcontainers</groupId>
          <artifactId>testcontainers-redpanda</artifactId>
        </dependency>
        <dependency>
          <groupId>org.springframework.boot</groupId>
          <artifactId>spring-boot-starter-kafka</artifactId>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
