package dev.samsa.kafka.embedded;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

class ReplacementTest {
  @TempDir private Path work;

  /** Returns a loader for a made-up release, whose class files are edited as Latin-1 text. */
  private URLClassLoader release(String version, UnaryOperator<String> edit) throws IOException {
    Manifest manifest = new Manifest();
    manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
    manifest.getMainAttributes().put(Attributes.Name.IMPLEMENTATION_VERSION, version);
    Path file = work.resolve("spring-kafka-test.jar");
    try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(file), manifest)) {
      for (String name :
          List.of("context/EmbeddedKafka", "EmbeddedKafkaBroker", "EmbeddedKafkaKraftBroker")) {
        String resource = "org/springframework/kafka/test/" + name + ".class";
        jar.putNextEntry(new JarEntry(resource));
        try (InputStream in = getClass().getResourceAsStream("/" + resource)) {
          String text = new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
          jar.write(edit.apply(text).getBytes(StandardCharsets.ISO_8859_1));
        }
      }
    }
    return new URLClassLoader(new URL[] {file.toUri().toURL()}, null);
  }

  private static void assertRejects(String part, Executable action) {
    String message = assertThrows(IllegalStateException.class, action).getMessage();
    assertTrue(message.contains(part) && message.contains(Replacement.SWITCH), message);
  }

  @Test
  void rejectsAnUnknownMajorVersion() throws IOException {
    try (URLClassLoader loader = release("5.0.0", UnaryOperator.identity())) {
      assertRejects("found version 5.0.0", () -> Replacement.replaceIn(loader));
    }
  }

  @Test
  void asksToUpgradeAReleaseThatIsTooOld() throws IOException {
    try (URLClassLoader loader = release("2.5.17", UnaryOperator.identity())) {
      assertRejects("Upgrade spring-kafka-test.", () -> Replacement.replaceIn(loader));
    }
  }

  @Test
  void rejectsABrokerClassWithAnUnknownStructure() throws IOException {
    try (var loader = release("4.9.0", text -> text.replace("kafkaPorts", "otherPorts"))) {
      assertRejects("has no member kafkaPorts", () -> Replacement.replaceIn(loader));
    }
  }

  @Test
  void rejectsABrokerClassThatIsAlreadyLoaded() {
    assertRejects("already loaded", () -> Replacement.replaceIn(getClass().getClassLoader()));
  }

  @Test
  void doesNothingWithoutSpringKafkaTest() {
    assertDoesNotThrow(() -> Replacement.replaceIn(ClassLoader.getPlatformClassLoader()));
  }

  @Test
  void theSwitchAcceptsOnlyTrueAndFalse() {
    assertFalse(Replacement.isEnabled("FALSE"));
    assertRejects("Invalid value 'apache'", () -> Replacement.isEnabled("apache"));
  }
}
