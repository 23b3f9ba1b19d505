package dev.samsa.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;

/**
 * Writes a jar with only the JUnit probe, which `samsa run --chaos` adds to the class path of the
 * tests. The whole package would add Spring hooks too, and needs a newer Java.
 */
final class ProbeJar {
  private static final String PACKAGE = "dev.samsa.kafka.probe.";
  private static final List<String> CLASSES = List.of(
      "Agent", "Failures", "RepeatFilter", "SourceLine", "TestLog", "TestLogListener", "TestNames");
  private static final Map<String, String> SERVICES =
      Map.of("TestExecutionListener", "TestLogListener", "PostDiscoveryFilter", "RepeatFilter");

  private ProbeJar() {}

  static void write(Path file) throws IOException {
    Manifest manifest = new Manifest();
    manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
    manifest.getMainAttributes().putValue("Premain-Class", PACKAGE + "Agent");
    try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(file), manifest)) {
      for (String name : CLASSES) {
        String resource = (PACKAGE + name).replace('.', '/') + ".class";
        jar.putNextEntry(new JarEntry(resource));
        try (InputStream in = ProbeJar.class.getResourceAsStream("/" + resource)) {
          in.transferTo(jar);
        }
      }
      for (Map.Entry<String, String> service : SERVICES.entrySet()) {
        String type = "org.junit.platform.launcher." + service.getKey();
        jar.putNextEntry(new JarEntry("META-INF/services/" + type));
        jar.write((PACKAGE + service.getValue() + "\n").getBytes(UTF_8));
      }
    }
  }
}
