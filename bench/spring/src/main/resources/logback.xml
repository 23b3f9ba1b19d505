<!-- Keeps the embedded broker from logging before Spring Boot has configured the log level. -->
<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%level %logger: %message%n</pattern></encoder>
  </appender>
  <root level="error"><appender-ref ref="console"/></root>
</configuration>
