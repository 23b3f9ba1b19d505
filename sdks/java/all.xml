<?xml version="1.0" encoding="UTF-8"?>
<!-- Builds both jars in one Maven run. It is not a parent, so each jar's POM stands alone. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.samsa</groupId>
  <artifactId>all</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <modules>
    <module>pom.xml</module>
    <module>embedded-kafka</module>
  </modules>
  <build>
    <!-- Otherwise `clean` would delete the jar that pom.xml has just built. -->
    <directory>${project.basedir}/target/all</directory>
    <plugins>
      <plugin>
        <artifactId>maven-clean-plugin</artifactId>
        <version>3.5.0</version>
      </plugin>
      <plugin>
        <artifactId>maven-install-plugin</artifactId>
        <version>3.2.0</version>
        <configuration><skip>true</skip></configuration>
      </plugin>
    </plugins>
  </build>
</project>
